package expr

import (
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// A key-value list is a LIST of STRUCTs that have a key field and a value field. Examples are
// OpenTelemetry attributes, container environment variables and cloud instance tags. For such a
// list, l['k'] is the value of the first pair whose key is 'k'.

// keyAndValueFields returns the indexes of the key and value fields of a STRUCT. ok is false if
// either is missing or ambiguous.
func keyAndValueFields(t types.Type) (key, value int, ok bool) {
	key, value = -1, -1
	for i, f := range t.Fields {
		switch strings.ToLower(f.Name) {
		case "key", "name", "k":
			if key >= 0 {
				return key, value, false
			}
			key = i
		case "value", "v":
			if value >= 0 {
				return key, value, false
			}
			value = i
		}
	}
	return key, value, key >= 0 && value >= 0 && t.Fields[key].Type.Kind == types.String
}

// hasPairs reports whether t is a key-value list, possibly nested in other lists.
func hasPairs(t types.Type) bool {
	if t.Kind != types.List {
		return false
	}
	_, _, ok := keyAndValueFields(*t.Elem)
	return ok || hasPairs(*t.Elem)
}

// lookUpPair builds an expression for the value of the first pair with the given key. For a list of
// lists, the lookup is applied to each inner list.
func lookUpPair(list, key Expr) Expr {
	elem := *list.Type().Elem
	e, inner := &Element{Name: "pair", T: elem}, shiftLambdaDepth(key, 1)
	each := func(fn string, list, body Expr) Expr {
		return MustBuild(NewLambda(fn, list, []string{"pair"}, body))
	}
	if elem.Kind == types.List {
		return each("list_transform", list, lookUpPair(e, inner))
	}
	k, v, _ := keyAndValueFields(elem)
	found := each("list_filter", list, MustCall("=", fieldAt(e, k), inner))
	return MustCall("list_extract", each("list_transform", found, unwrapTypedValue(fieldAt(e, v))), Constant(1))
}

func fieldAt(s Expr, i int) Expr {
	return MustCall("struct_extract", s, Constant(s.Type().Fields[i].Name))
}

// unwrapTypedValue extracts the non-NULL field of a STRUCT such as {stringValue, intValue}, which
// is how OpenTelemetry represents a typed value. The result is JSON if the fields have no common
// type. A string intValue is cast to INT, because protobuf encodes 64-bit integers as JSON strings.
// Any other kind of value is returned unchanged.
func unwrapTypedValue(value Expr) Expr {
	t := value.Type()
	if t.Kind != types.Struct {
		return value
	}
	fields := make([]Expr, len(t.Fields))
	for i, f := range t.Fields {
		if !strings.HasSuffix(strings.ToLower(f.Name), "value") {
			return value
		}
		fields[i] = fieldAt(value, i)
		if strings.EqualFold(f.Name, "intValue") && f.Type.Kind == types.String {
			fields[i] = MustBuild(NewCast(fields[i], types.INT, true))
		}
	}
	if _, err := commonType(fields); err != nil {
		for i, f := range fields {
			fields[i] = MustBuild(ParseJSON(MustCall("to_json", f), true))
		}
	}
	return MustCall("coalesce", fields...)
}
