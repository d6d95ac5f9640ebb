package expr

import (
	"slices"

	"github.com/rainsql/rainsql/expr/types"
)

// equivalentCall builds a call whose arguments have a form that is defined in terms of other calls.
// The function is given by its canonical name. It returns nil, nil for any other form.
func equivalentCall(fn string, args []Expr) (Expr, error) {
	is := func(i int, kind types.Kind) bool { return args[i].Type().Kind == kind }
	switch n := len(args); {
	case fn == "typeof" && n == 1:
		// The kernel sees only the Arrow layout, in which TIME and UUID are strings.
		if t := args[0].Type(); !t.Equal(t.WithoutDomains()) {
			return Constant(t.String()), nil
		}
	case fn == "age" && n == 1:
		return NewCall("age", MustCall("current_date"), args[0])
	case fn == "strftime" && n == 2 && is(0, types.String) && args[1].Type().IsTemporal():
		return NewCall(fn, args[1], args[0])
	case fn == "date_part" && n == 2 && is(0, types.List):
		return dateParts(args[0], args[1])
	case fn == "time_bucket" && n == 3 && isTextLiteral(args[2]):
		// A string is the name of a time zone only if it is not a valid offset for the buckets.
		if offset, err := coerce(args[2], types.INTERVAL); err == nil {
			return NewCall(fn, args[0], args[1], offset)
		}
	case fn == "list_has_all" && n == 2 && slices.ContainsFunc(args, isJSONDocument) &&
		!is(0, types.List) && !is(1, types.List):
		return NewCall("jsonb_contains", args...)
	case slices.Contains(pathFunctions, fn) && n == 2 && is(1, types.List):
		return atEachPath(fn, args[0], args[1])
	}
	return nil, nil
}

func isJSONDocument(e Expr) bool { return isJSON(e) || e.Type().HoldsJSON }

// pathFunctions lists the JSON functions that accept a list of paths.
var pathFunctions = []string{
	"json_extract", "json_extract_string", "json_value", "json_exists", "json_keys", "json_type", "json_array_length",
}

// atEachPath builds the list of the results of a JSON function for each of the paths.
func atEachPath(fn string, doc, paths Expr) (Expr, error) {
	body, err := NewCall(fn, shiftLambdaDepth(doc, 1), &Element{Name: "path", T: *paths.Type().Elem})
	if err == nil && fn == "json_extract" {
		body, err = ParseJSON(body, true)
	}
	if err != nil {
		return nil, err
	}
	return NewLambda("list_transform", paths, []string{"path"}, body)
}

// dateParts builds date_part(['year', 'month'], x), which is a STRUCT with a field for each part.
func dateParts(list, x Expr) (Expr, error) {
	call, ok := list.(*Call)
	if !ok || call.Fn != "list_value" || len(call.Args) == 0 {
		return nil, nil
	}
	names, values := make([]string, len(call.Args)), make([]Expr, len(call.Args))
	parameter := &Element{Name: "x", T: x.Type()} // so that x is evaluated once
	for i, part := range call.Args {
		if !isTextLiteral(part) {
			return nil, nil
		}
		var err error
		if values[i], err = NewCall("date_part", part, parameter); err != nil {
			return nil, err
		}
		names[i] = part.(*Literal).Value.(string)
	}
	fields, err := NewStruct(names, values)
	if err != nil {
		return nil, err
	}
	body := MustBuild(NewCase([]When{{If: MustCall("is_not_null", parameter), Then: fields}}, nil))
	structs := MustBuild(NewLambda("list_transform", MustCall("list_value", x), []string{"x"}, body))
	return NewCall("list_extract", structs, Constant(1))
}
