package types

import "slices"

// CommonType returns the narrowest type that both a and b convert to without loss
// of meaning, as operands of one operator, branches of a CASE and columns of a
// set operation need it. ok is false where there is none (INT and STRING).
//
// Integers of different widths meet in the wider; an integer with a DECIMAL in a
// DECIMAL wide enough for both (up to 38 digits); any number with a FLOAT in
// FLOAT; DATE with TIMESTAMP or DATETIME in that, and these two in TIMESTAMP; NULL
// in anything; STRUCTs that share a field in one with the fields of both; JSON with
// anything in JSON.
func CommonType(a, b Type) (t Type, ok bool) {
	switch {
	case a.Equal(b) && !b.ContainsJSONText():
		return a, true
	case a.Kind == String && b.Kind == String: // Equal ignores HoldsJSON, which either side may set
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

// ComparisonType returns the type in which values of a and b are compared: as CommonType has it, but JSON beside another type is the text that it says.
func ComparisonType(a, b Type) (t Type, ok bool) {
	if (a.Kind == Json) != (b.Kind == Json) && a.Kind != Null && b.Kind != Null {
		return STRING, true
	}
	return CommonType(a, b)
}

// commonStruct has the fields of a, and behind them those that only b has.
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

// FieldSources tells from which field of a STRUCT each field of another is converted: that of its name, -1 for one that is to be NULL.
// Where names differ and the numbers agree it is that of its position. ok is false if a field would get lost.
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

// AsDecimal returns the DECIMAL that holds every value of the integer type t;
// a DECIMAL is returned as it is.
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
