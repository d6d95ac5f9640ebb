package expr

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
)

// NewCall builds a call to the named function. It picks the overload that needs the fewest casts
// and inserts them. A string literal is coerced to the parameter type, as in ts > '2026-01-01'. The
// error is a *FuncError.
//
// The names "and", "or", "in" and "between" produce specialized nodes instead of a Call. The
// arguments of "in" are the value followed by the list.
func NewCall(name string, args ...Expr) (Expr, error) {
	switch strings.ToLower(name) {
	case "and", "or":
		return NewLogic(strings.EqualFold(name, "or"), args...)
	case "in":
		if len(args) >= 2 {
			return NewIn(args[0], args[1:], false)
		}
	case "between":
		if len(args) == 3 {
			return newBetween(args)
		}
	}
	e, ok := lookup(name)
	if !ok {
		return nil, &FuncError{Fn: name, Args: typesOf(args), Suggest: suggestFunction(name), Arg: -1}
	}
	if x, err := equivalentCall(e.Name, args); x != nil || err != nil {
		return x, err
	}
	switch e.Name {
	case "list_extract":
		if len(args) == 2 && args[1].Type().Kind == types.String && hasPairs(args[0].Type()) {
			return lookUpPair(args[0], args[1]), nil
		}
	case "timezone":
		if len(args) == 2 {
			return atTimeZone(e, name, args)
		}
	case "/":
		if q, ok := constantQuotient(args); ok {
			return q, nil
		}
	case "round", "trunc", "floor", "ceil":
		// Round a FLOAT32 from its shortest decimal form, because widening it to FLOAT would add
		// spurious digits.
		if len(args) == 2 && args[0].Type().Kind == types.Float32 {
			printed := MustBuild(NewCast(args[0], types.STRING, false))
			args = []Expr{MustBuild(NewCast(printed, types.FLOAT, false)), args[1]}
		}
	}
	if slices.ContainsFunc(args, isJSON) {
		return callWithJSON(e, name, args)
	}
	return resolveCall(e, name, args)
}

func newBetween(args []Expr) (Expr, error) {
	lo, err := NewCall(">=", args[0], args[1])
	if err != nil {
		return nil, err
	}
	hi, err := NewCall("<=", args[0], args[2])
	if err != nil {
		return nil, err
	}
	return NewLogic(false, lo, hi)
}

func typesOf(args []Expr) []types.Type {
	ts := make([]types.Type, len(args))
	for i, a := range args {
		ts[i] = a.Type()
	}
	return ts
}

func resolveCall(e *functions.Entry, name string, args []Expr) (Expr, error) {
	if op, ok := functions.CompareOps[e.Name]; ok {
		if at, v, ok := op.IntegerBound(describeArgs(args)); ok {
			args = slices.Clone(args)
			args[at] = Constant(v)
		}
	}
	best, bestTypes := e.Resolve(describeArgs(args))
	if best == nil {
		return nil, &FuncError{Fn: name, Args: typesOf(args), Accepts: e.Signatures, Arg: -1}
	}
	out := make([]Expr, len(args))
	for i, a := range args {
		var err error
		if out[i], err = coerce(a, bestTypes[i]); err != nil {
			return nil, &FuncError{Fn: name, Args: typesOf(args), Accepts: e.Signatures, Arg: i, Err: err}
		}
	}
	converted := describeArgs(out)
	t, err := best.ResultType(bestTypes, converted)
	if err != nil {
		return nil, &FuncError{Fn: name, Args: typesOf(args), Accepts: e.Signatures, Arg: -1, Err: err}
	}
	for i, a := range out {
		if list, ok := a.(*Call); ok && list.Fn == "list_value" {
			converted[i].Elements = describeArgs(list.Args)
		}
	}
	if i, err := best.Check(converted); err != nil {
		return nil, &FuncError{Fn: name, Args: typesOf(args), Accepts: e.Signatures, Arg: i, Err: err}
	}
	return &Call{Fn: e.Name, Args: out, T: t}, nil
}

// overloadOf returns the function and overload that c resolves to.
func overloadOf(c *Call) (*functions.Entry, *functions.Overload, error) {
	e, ok := lookup(c.Fn)
	if !ok {
		return nil, nil, &FuncError{Fn: c.Fn, Suggest: suggestFunction(c.Fn), Arg: -1}
	}
	best, _ := e.Resolve(describeArgs(c.Args))
	if best == nil {
		return nil, nil, &FuncError{Fn: c.Fn, Args: typesOf(c.Args), Accepts: e.Signatures, Arg: -1}
	}
	return e, best, nil
}

func isTextLiteral(a Expr) bool {
	l, ok := a.(*Literal)
	return ok && l.T.IsPlainString() && l.Value != nil
}

// describeArgs converts expressions to the form used by overload resolution.
func describeArgs(args []Expr) []functions.Arg {
	out := make([]functions.Arg, len(args))
	for i, a := range args {
		out[i].T = a.Type()
		if l, ok := a.(*Literal); ok {
			out[i].IsLiteral, out[i].Value = true, l.Value
		}
	}
	return out
}

// ConvertArgument coerces e to type t using the rules for function arguments: only lossless casts
// are implicit, and a string literal is converted to any type it can be parsed as.
func ConvertArgument(e Expr, t types.Type) (Expr, error) {
	if _, ok := functions.ConversionCost(describeArgs([]Expr{e})[0], t); !ok {
		return nil, fmt.Errorf("expected %s, found %s", t, e.Type())
	}
	return coerce(e, t)
}
