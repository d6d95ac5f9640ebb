// Package types defines the logical types of RQL, independent of their Arrow layouts. One logical
// type may have several layouts. For example, a STRING column is a view array when read from a text
// file and a dictionary when read from Parquet. The planner and functions deal only with logical
// types.
package types

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Kind identifies the category of a Type, without parameters such as precision or element type.
type Kind uint8

// The type kinds. Integer and float kinds are ordered from narrowest to widest, and CommonType
// depends on that order.
const (
	Null Kind = iota // the type of an untyped NULL, which can be cast to any type
	Bool
	Int8
	Int16
	Int32
	Int64
	Float32
	Float64
	Decimal
	String
	Bytes
	Date
	Timestamp
	Interval
	List
	Struct
	Datetime
	Json
)

// MaxPrecision is the maximum number of digits in a DECIMAL, which is stored in 128 bits.
const MaxPrecision = 38

// A Type is an immutable logical type. The zero value is the type of NULL. Compare types with Equal
// rather than ==.
type Type struct {
	Kind Kind
	// Domain distinguishes TIME and UUID, whose Kind is String, from STRING.
	Domain Domain
	// HoldsJSON marks a STRING produced by a JSON function, so that other JSON functions embed it
	// instead of quoting it. Only the binder uses it. It is ignored by Equal and is not serialized
	// in plans.
	HoldsJSON bool
	Precision int     // total digits of a DECIMAL, from 1 to MaxPrecision
	Scale     int     // fractional digits of a DECIMAL, from 0 to Precision
	Elem      *Type   // element type of a LIST
	Fields    []Field // fields of a STRUCT, in order

	// Catalog is the PostgreSQL type name of a system catalog column, such as oid, name or
	// regclass, and is empty otherwise. It determines how values are displayed. It is ignored by
	// Equal and is not serialized in plans.
	Catalog string
}

// Field is a named column or struct member.
type Field struct {
	Name string `json:"name"`
	Type Type   `json:"type"`
}

// A Schema is an ordered list of columns. Names may be duplicated, for example after a join.
type Schema []Field

// These are the types that have no parameters.
var (
	NULL      = Type{Kind: Null}
	BOOL      = Type{Kind: Bool}
	INT8      = Type{Kind: Int8}
	INT16     = Type{Kind: Int16}
	INT32     = Type{Kind: Int32}
	INT       = Type{Kind: Int64}
	FLOAT32   = Type{Kind: Float32}
	FLOAT     = Type{Kind: Float64}
	STRING    = Type{Kind: String}
	BYTES     = Type{Kind: Bytes}
	DATE      = Type{Kind: Date}
	TIMESTAMP = Type{Kind: Timestamp}
	DATETIME  = Type{Kind: Datetime} // a local date and time without a time zone
	INTERVAL  = Type{Kind: Interval}
	JSON      = Type{Kind: Json} // a JSON value, whose kind may differ from row to row
)

// DecimalOf returns DECIMAL(precision, scale), with both parameters clamped to their valid ranges.
func DecimalOf(precision, scale int) Type {
	precision = max(1, min(precision, MaxPrecision))
	return Type{Kind: Decimal, Precision: precision, Scale: max(0, min(scale, precision))}
}

// ListOf returns LIST<elem>.
func ListOf(elem Type) Type { return Type{Kind: List, Elem: &elem} }

// StructOf returns STRUCT<fields…>.
func StructOf(fields ...Field) Type { return Type{Kind: Struct, Fields: fields} }

// Equal reports whether t and u are the same type, including the names of struct fields.
func (t Type) Equal(u Type) bool {
	if t.Kind != u.Kind || t.Domain != u.Domain || t.Precision != u.Precision || t.Scale != u.Scale {
		return false
	}
	if t.Kind == List {
		return t.Elem.Equal(*u.Elem)
	}
	return slices.EqualFunc(t.Fields, u.Fields, func(a, b Field) bool {
		return a.Name == b.Name && a.Type.Equal(b.Type)
	})
}

// ContainsJSONText reports whether t or a type nested in it has HoldsJSON set.
func (t Type) ContainsJSONText() bool {
	return t.HoldsJSON || t.Elem != nil && t.Elem.ContainsJSONText() ||
		slices.ContainsFunc(t.Fields, func(f Field) bool { return f.Type.ContainsJSONText() })
}

// IsInt reports whether t is an integer type of any width.
func (t Type) IsInt() bool { return t.Kind >= Int8 && t.Kind <= Int64 }

// IsFloat reports whether t is FLOAT or FLOAT32.
func (t Type) IsFloat() bool { return t.Kind == Float32 || t.Kind == Float64 }

// IsNumeric reports whether t is an integer, floating-point or DECIMAL type.
func (t Type) IsNumeric() bool { return t.IsInt() || t.IsFloat() || t.Kind == Decimal }

// IsNested reports whether t is a LIST or STRUCT.
func (t Type) IsNested() bool { return t.Kind == List || t.Kind == Struct }

// ValuesPerRow returns how many values a column of this type stores for each row, even a NULL one.
// List elements are not included.
func (t Type) ValuesPerRow() int {
	n := 1
	for i := range t.Fields {
		n += t.Fields[i].Type.ValuesPerRow()
	}
	return n
}

// IsTemporal reports whether t is DATE, TIMESTAMP or DATETIME.
func (t Type) IsTemporal() bool { return t.Kind == Date || t.HasClock() }

// HasClock reports whether t is TIMESTAMP or DATETIME. Both are stored as microseconds since 1970,
// in UTC and local time respectively.
func (t Type) HasClock() bool { return t.Kind == Timestamp || t.Kind == Datetime }

var kindNames = [...]string{
	Null: "NULL", Bool: "BOOL", Int8: "INT8", Int16: "INT16", Int32: "INT32", Int64: "INT",
	Float32: "FLOAT32", Float64: "FLOAT", Decimal: "DECIMAL", String: "STRING", Bytes: "BYTES",
	Date: "DATE", Timestamp: "TIMESTAMP", Interval: "INTERVAL", List: "LIST", Struct: "STRUCT",
	Datetime: "DATETIME", Json: "JSON",
}

// String returns the type in RQL syntax. Parse is its inverse.
func (t Type) String() string {
	switch t.Domain {
	case TimeDomain:
		return "TIME"
	case UUIDDomain:
		return "UUID"
	}
	switch t.Kind {
	case Decimal:
		return fmt.Sprintf("DECIMAL(%d,%d)", t.Precision, t.Scale)
	case List:
		return "LIST<" + t.Elem.String() + ">"
	case Struct:
		parts := make([]string, len(t.Fields))
		for i, f := range t.Fields {
			parts[i] = quoteName(f.Name) + " " + f.Type.String()
		}
		return "STRUCT<" + strings.Join(parts, ", ") + ">"
	}
	if int(t.Kind) < len(kindNames) {
		return kindNames[t.Kind]
	}
	return "Kind(" + strconv.Itoa(int(t.Kind)) + ")"
}

func quoteName(name string) string {
	plain := name != ""
	for i, r := range name {
		letter := r == '_' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		if !letter && (i == 0 || r < '0' || r > '9') {
			plain = false
		}
	}
	if plain {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

// Index returns the index of the named column. An exact match takes precedence over a
// case-insensitive one. ok is false if no column matches, and ambiguous is true if several match
// equally well.
func (s Schema) Index(name string) (i int, ok, ambiguous bool) {
	i = -1
	for _, same := range []func(string) bool{
		func(have string) bool { return have == name },
		func(have string) bool { return strings.EqualFold(have, name) },
	} {
		for j, f := range s {
			if !same(f.Name) {
				continue
			}
			if i >= 0 {
				return i, true, true
			}
			i = j
		}
		if i >= 0 {
			return i, true, false
		}
	}
	return -1, false, false
}

// Equal reports whether s and o have the same names and types in the same order.
func (s Schema) Equal(o Schema) bool {
	return slices.EqualFunc(s, o, func(a, b Field) bool { return a.Name == b.Name && a.Type.Equal(b.Type) })
}

// WithTimestamps returns the schema with every DATETIME replaced by TIMESTAMP, as in versions that
// predate DATETIME.
func (s Schema) WithTimestamps() Schema {
	out := make(Schema, len(s))
	for i, f := range s {
		out[i] = Field{Name: f.Name, Type: f.Type.datetimesAsTimestamps()}
	}
	return out
}

func (t Type) datetimesAsTimestamps() Type {
	return t.replaceTypes(func(t Type) Type {
		if t.Kind == Datetime {
			return TIMESTAMP
		}
		return t
	})
}

// WithStringsForJSON returns the schema with every JSON replaced by STRING, as in versions that
// predate the JSON type.
func (s Schema) WithStringsForJSON() Schema {
	out := make(Schema, len(s))
	for i, f := range s {
		out[i] = Field{Name: f.Name, Type: f.Type.replaceTypes(func(t Type) Type {
			if t.Kind == Json {
				return STRING
			}
			return t
		})}
	}
	return out
}

// replaceTypes applies f to each non-nested type within t.
func (t Type) replaceTypes(f func(Type) Type) Type {
	switch t.Kind {
	case List:
		return ListOf(t.Elem.replaceTypes(f))
	case Struct:
		fields := make([]Field, len(t.Fields))
		for i, field := range t.Fields {
			fields[i] = Field{Name: field.Name, Type: field.Type.replaceTypes(f)}
		}
		return StructOf(fields...)
	}
	return f(t)
}

// Names returns the column names in order.
func (s Schema) Names() []string {
	names := make([]string, len(s))
	for i, f := range s {
		names[i] = f.Name
	}
	return names
}
