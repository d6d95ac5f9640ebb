package expr

import (
	"slices"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
)

func isJSON(e Expr) bool { return e.Type().Kind == types.Json }

// callWithJSON resolves a call in which some arguments are JSON. Each JSON argument is treated as
// the value that it encodes.
func callWithJSON(e *functions.Entry, name string, args []Expr) (Expr, error) {
	args = slices.Clone(args)
	switch op, compares := functions.CompareOps[e.Name]; {
	case compares && len(args) == 2, e.Name == "is_distinct", e.Name == "is_not_distinct":
		return compareWithJSON(e, name, op, args)
	case e.Category == "json" && e.Name != "json_order":
		for i, a := range args {
			if isJSON(a) && !slices.Contains([]string{"to_json", "json_array", "json_object"}, e.Name) {
				args[i] = MustCall("to_json", a)
			}
		}
	}
	call, err := resolveCall(e, name, args)
	if err == nil {
		return call, nil
	}
	for i, a := range args { // retry with the JSON arguments cast to lists
		if isJSON(a) {
			args[i] = &Cast{Arg: a, T: types.ListOf(types.JSON)}
		}
	}
	if call, listErr := resolveCall(e, name, args); listErr == nil {
		return call, nil
	}
	return nil, err
}

// compareWithJSON resolves a comparison with a JSON operand. If the other operand is a string, both
// are compared as strings. If it is a number, they are compared as numbers. Otherwise the JSON is
// cast to the other operand's type.
func compareWithJSON(e *functions.Entry, name string, op functions.CompareOp, args []Expr) (Expr, error) {
	if !isJSON(args[0]) {
		args[0], args[1] = args[1], args[0]
		if _, ok := functions.CompareOps[e.Name]; ok {
			for sign, o := range functions.CompareOps {
				if o == op.Mirror() {
					e, _ = lookup(sign)
				}
			}
		}
	}
	var err error
	switch other := args[1].Type(); {
	case isJSON(args[1]), other.Kind == types.Null:
	case isTextLiteral(args[1]), other.Kind == types.String:
		args[0], err = NewCast(args[0], types.STRING, false)
	case other.IsNumeric() && e.Name != "is_distinct" && e.Name != "is_not_distinct":
	default:
		args[0], err = NewCast(args[0], other, true)
	}
	if err != nil {
		return nil, err
	}
	return resolveCall(e, name, args)
}

// castToText casts args to STRING so that they can be compared with JSON.
func castToText(args []Expr) (err error) {
	for i, a := range args {
		if args[i], err = NewCast(a, types.STRING, false); err != nil {
			return err
		}
	}
	return nil
}

// SortedBy returns the sort key for e. This is e itself unless e has type JSON.
func SortedBy(e Expr) Expr {
	if !isJSON(e) {
		return e
	}
	return &Call{Fn: "json_order", Args: []Expr{e}, T: types.BYTES}
}

// ParseJSON builds an expression that parses a string as JSON. If the try flag is set, invalid JSON
// yields NULL instead of an error.
func ParseJSON(e Expr, try bool) (Expr, error) {
	if try {
		return NewCall("try_parse_json", e)
	}
	return NewCall("parse_json", e)
}

// NewAssignment converts e for storing in a column of type t. It is like NewCast, except that a
// string is parsed if t is JSON. A string that is not valid JSON becomes a JSON string.
func NewAssignment(e Expr, t types.Type) (Expr, error) {
	cast, err := NewCast(e, t, false)
	if err != nil || t.Kind != types.Json || e.Type().Kind != types.String {
		return cast, err
	}
	return NewCase([]When{{If: MustCall("json_valid", e), Then: MustCall("parse_json", e)}}, cast)
}
