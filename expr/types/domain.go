package types

// A Domain restricts a STRING to the canonical text of another type. The canonical text sorts and
// compares as the values do, so operators need no knowledge of domains. A value with a domain is
// implicitly cast to STRING, which is how earlier releases read such columns.
type Domain uint8

// The domains.
const (
	NoDomain   Domain = iota
	TimeDomain        // hh:mm:ss, followed by up to six fractional digits without trailing zeros
	UUIDDomain        // 32 lowercase hexadecimal digits in groups of 8, 4, 4, 4 and 12
)

// These are the types that have a domain.
var (
	TIME = Type{Kind: String, Domain: TimeDomain} // a time of day without a time zone
	UUID = Type{Kind: String, Domain: UUIDDomain}
)

// IsPlainString reports whether t is STRING rather than TIME or UUID.
func (t Type) IsPlainString() bool { return t.Kind == String && t.Domain == NoDomain }

// WithoutDomains returns the schema with every TIME and UUID replaced by STRING, as in versions
// that predate these types.
func (s Schema) WithoutDomains() Schema {
	out := make(Schema, len(s))
	for i, f := range s {
		out[i] = Field{Name: f.Name, Type: f.Type.WithoutDomains()}
	}
	return out
}

// WithoutDomains returns t with every TIME and UUID in it replaced by STRING.
func (t Type) WithoutDomains() Type {
	return t.replaceTypes(func(t Type) Type {
		t.Domain = NoDomain
		return t
	})
}
