package connect

// A Condition is a predicate of the form "column op value". Every row that the query needs
// satisfies the condition. A reader is allowed, but not required, to omit rows that fail the
// condition, for example by skipping row groups based on their statistics. NULL satisfies only
// IsNull. Multiple conditions are combined with AND.
type Condition struct {
	Index int // column index in Source.Schema
	Op    Comparison
	// Value is the constant to compare with. Its Go type depends on the column: int64 (INT of any
	// width, DATE in days, TIMESTAMP in microseconds), float64 (FLOAT, FLOAT32), bool, string
	// (STRING, BYTES) or decimal128.Num (at the column's scale). It is nil for IsNull and NotNull,
	// and is never NaN. It may also be a *Bound.
	Value any
	// Keys, if not nil, further limits the values of an integer column. Only WithBoundValue sets
	// this field, and a reader may ignore it.
	Keys *KeySet
}

// OneOf is a condition that requires a string column to equal one of the given values.
type OneOf struct {
	Index  int // column index in Source.Schema
	Values []string
}

// Comparison is the operator of a condition.
type Comparison uint8

// The comparison operators. Floats compare as they do in queries: NaN is greater than every other
// number and equal to itself, and -0.0 equals 0.0. Strings compare bytewise.
const (
	Equal Comparison = iota
	Less
	LessEqual
	Greater
	GreaterEqual
	IsNull
	NotNull
	Contains // the column's value contains the condition's Value as a substring
)
