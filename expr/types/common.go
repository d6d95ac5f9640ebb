package types

import "slices"

// CommonType returns the narrowest type that both a and b can be implicitly cast to. It is used for
// the operands of an operator, the branches of a CASE and the columns of a set operation. ok is
// false if there is no such type, as for INT and STRING.
//
// The rules are:
//   - Two integer types yield the wider type.
//   - An integer and a DECIMAL yield a DECIMAL wide enough for both, up to 38 digits.
//   - Any number and a FLOAT yield FLOAT.
//   - DATE widens to DATETIME, and both widen to TIMESTAMP.
//   - TIME or UUID and another string type yield STRING.
//   - NULL and another type yield the other type.
//   - STRUCTs that share a field yield a STRUCT with the fields of both.
//   - JSON and any other type yield JSON.
func CommonType(a, b Type) (t Type, ok bool) {
	switch {
	case a.Equal(b) && !b.ContainsJSONText():
		return a, true
	case a.Kind == String && b.Kind == String && a.Domain != b.Domain:
		return Type{Kind: String, HoldsJSON: a.HoldsJSON || b.HoldsJSON}, true
	case a.Kind == String && b.Kind == String: // Equal ignores HoldsJSON, which may be set on either type
		return b, true
	case a.Kind == Null:
		return b, true
	case b.Kind == Null:
		return a, true
	case a.Kind == Json || b.Kind == Json:
		return JSON, true
	case a.IsNumeric() && b.IsNumeric():
		return commonNumber(a, b), true
	case a.IsTemporal() && b.IsTemporal():
		if a.Kind == Timestamp || b.Kind == Timestamp {
			return TIMESTAMP, true
		}
		return DATETIME, true
	case a.Kind == List && b.Kind == List:
		elem, ok := CommonType(*a.Elem, *b.Elem)
		return ListOf(elem), ok
	case a.Kind == Struct && b.Kind == Struct:
		return commonStruct(a, b)
	}
	return Type{}, false
}

// ComparisonType returns the type in which values of types a and b are compared. It is the same as
// CommonType, except that JSON is compared with other types as STRING.
func ComparisonType(a, b Type) (t Type, ok bool) {
	if (a.Kind == Json) != (b.Kind == Json) && a.Kind != Null && b.Kind != Null {
		return STRING, true
	}
	return CommonType(a, b)
}

// commonStruct returns a STRUCT with the fields of a, followed by the fields that appear only in b.
func commonStruct(a, b Type) (Type, bool) {
	fields := make([]Field, 0, max(len(a.Fields), len(b.Fields)))
	shared := false
	for _, f := range a.Fields {
		if i := fieldIndex(b.Fields, f.Name); i >= 0 {
			t, ok := CommonType(f.Type, b.Fields[i].Type)
			if !ok {
				return Type{}, false
			}
			f.Type, shared = t, true
		}
		fields = append(fields, f)
	}
	for _, f := range b.Fields {
		if fieldIndex(a.Fields, f.Name) < 0 {
			fields = append(fields, f)
		}
	}
	return StructOf(fields...), shared || len(a.Fields) == 0 || len(b.Fields) == 0
}

func fieldIndex(list []Field, name string) int {
	return slices.IndexFunc(list, func(f Field) bool { return f.Name == name })
}

// FieldSources maps each field of the target STRUCT type to the index of the corresponding field in
// the source type. Fields are matched by name, and -1 marks a field that becomes NULL. If matching
// by name would drop a source field, fields are matched by position instead. In that case ok is
// false unless both types have the same number of fields.
func FieldSources(from, to Type) (at []int, ok bool) {
	found := 0
	at = make([]int, len(to.Fields))
	for i, f := range to.Fields {
		if at[i] = fieldIndex(from.Fields, f.Name); at[i] >= 0 {
			found++
		}
	}
	if found == len(from.Fields) {
		return at, true
	}
	for i := range at {
		at[i] = i
	}
	return at, len(from.Fields) == len(to.Fields)
}

func commonNumber(a, b Type) Type {
	switch {
	case a.IsInt() && b.IsInt():
		if a.Kind > b.Kind {
			return a
		}
		return b
	case a.IsFloat() || b.IsFloat():
		if a.Kind == Float32 && b.Kind == Float32 {
			return FLOAT32
		}
		return FLOAT
	}
	a, b = AsDecimal(a), AsDecimal(b)
	scale := max(a.Scale, b.Scale)
	return DecimalOf(max(a.Precision-a.Scale, b.Precision-b.Scale)+scale, scale)
}

// AsDecimal returns a DECIMAL type that can hold every value of the integer type t. A DECIMAL type
// is returned unchanged.
func AsDecimal(t Type) Type {
	switch t.Kind {
	case Int8:
		return DecimalOf(3, 0)
	case Int16:
		return DecimalOf(5, 0)
	case Int32:
		return DecimalOf(10, 0)
	case Int64:
		return DecimalOf(19, 0)
	}
	return t
}
