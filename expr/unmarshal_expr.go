package expr

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
)

// UnmarshalExpr decodes the output of MarshalExpr and treats it as untrusted. It validates
// functions, argument counts, types and values as the constructors do, and rejects unknown fields
// and nesting deeper than 2,000 levels. Evaluating a decoded expression never panics.
func UnmarshalExpr(data []byte) (Expr, error) {
	v, err := decodeJSON(data)
	if err != nil {
		return nil, err
	}
	return readExpr(v, 0)
}

func decodeJSON(data []byte) (any, error) {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		return nil, fmt.Errorf("expression is not valid JSON: %w", err)
	}
	if _, err := dec.Token(); err != io.EOF {
		return nil, fmt.Errorf("unexpected data after the expression")
	}
	return v, nil
}

// A wireObject is a decoded JSON object in which unknown fields are an error.
type wireObject map[string]any

func readObject(v any) (wireObject, error) {
	m, ok := v.(map[string]any)
	if !ok {
		return nil, fmt.Errorf("expected an object, not %T", v)
	}
	return m, nil
}

// only verifies that o has no fields other than the named ones.
func (o wireObject) only(names ...string) error {
	for k := range o {
		known := false
		for _, n := range names {
			known = known || n == k
		}
		if !known {
			return fmt.Errorf("unknown field %q", k)
		}
	}
	return nil
}

func (o wireObject) typeField() (types.Type, error) {
	s, ok := o["t"].(string)
	if !ok {
		return types.Type{}, fmt.Errorf("the type is missing")
	}
	return types.Parse(s)
}

func (o wireObject) flag(name string) (bool, error) {
	v, ok := o[name]
	if !ok {
		return false, nil
	}
	b, ok := v.(bool)
	if !ok {
		return false, fmt.Errorf("%q must be true or false", name)
	}
	return b, nil
}

func (o wireObject) zone() (string, error) {
	v, ok := o["zone"]
	if !ok {
		return "", nil
	}
	name, ok := v.(string)
	if !ok {
		return "", fmt.Errorf("time zone must be a string")
	}
	return name, CheckZone(name)
}

func readExprs(v any, depth int) ([]Expr, error) {
	list, ok := v.([]any)
	if !ok {
		return nil, fmt.Errorf("expected a list of expressions")
	}
	out := make([]Expr, len(list))
	for i, x := range list {
		var err error
		if out[i], err = readExpr(x, depth); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func readExpr(v any, depth int) (Expr, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("expression is nested more than %d levels deep", maxDepth)
	}
	o, err := readObject(v)
	if err != nil {
		return nil, err
	}
	depth++
	for name, read := range map[string]func(wireObject, int) (Expr, error){
		"col": readColumn, "lit": readLiteral, "fn": readCall, "cast": readCast, "case": readCase,
		"and": readLogic, "or": readLogic, "in": readIn,
		"lambda": readLambda, "element": readElement,
	} {
		if _, ok := o[name]; ok {
			return read(o, depth)
		}
	}
	return nil, fmt.Errorf("unknown kind of expression")
}

func readColumn(o wireObject, _ int) (Expr, error) {
	if err := o.only("col", "name", "t"); err != nil {
		return nil, err
	}
	id, err := readInt(o["col"], 0, math.MaxInt32)
	if err != nil {
		return nil, err
	}
	name, err := readText(o["name"])
	if err != nil {
		return nil, err
	}
	t, err := o.typeField()
	return &Column{ID: int(id), Name: name, T: t}, err
}

func readLiteral(o wireObject, _ int) (Expr, error) {
	if err := o.only("lit", "t"); err != nil {
		return nil, err
	}
	t, err := o.typeField()
	if err != nil {
		return nil, err
	}
	v, err := readValue(o["lit"], t)
	return &Literal{Value: v, T: t}, err
}

func readCall(o wireObject, depth int) (Expr, error) {
	if err := o.only("fn", "args", "t", "zone"); err != nil {
		return nil, err
	}
	name, ok := o["fn"].(string)
	if !ok {
		return nil, fmt.Errorf("function name is missing")
	}
	args, err := readExprs(o["args"], depth)
	if err != nil {
		return nil, err
	}
	t, err := o.typeField()
	if err != nil {
		return nil, err
	}
	f, ok := table()[name]
	if !ok || f.Name != name {
		return nil, &FuncError{Fn: name, Suggest: suggestFunction(name), Arg: -1}
	}
	// Resolve the call again and check that it is unchanged, which proves that no cast is missing.
	e, err := resolveCall(f, name, args)
	if err != nil {
		return nil, err
	}
	c, ok := e.(*Call)
	if !ok || !c.T.Equal(t) {
		return nil, fmt.Errorf("%s does not return %s for these arguments", name, t)
	}
	for i, a := range c.Args {
		if a != args[i] {
			return nil, fmt.Errorf("argument %d of %s is missing a cast to %s", i+1, name, a.Type())
		}
	}
	c.Zone, err = o.zone()
	return c, err
}

func readCast(o wireObject, depth int) (Expr, error) {
	if err := o.only("cast", "t", "try", "zone"); err != nil {
		return nil, err
	}
	arg, err := readExpr(o["cast"], depth)
	if err != nil {
		return nil, err
	}
	t, err := o.typeField()
	if err != nil {
		return nil, err
	}
	try, err := o.flag("try")
	if err != nil {
		return nil, err
	}
	zone, err := o.zone()
	if err != nil {
		return nil, err
	}
	return &Cast{Arg: arg, T: t, Try: try, Zone: zone}, functions.CheckCast(arg.Type(), t)
}

func readCase(o wireObject, depth int) (Expr, error) {
	if err := o.only("case", "else", "t"); err != nil {
		return nil, err
	}
	t, err := o.typeField()
	if err != nil {
		return nil, err
	}
	list, ok := o["case"].([]any)
	if !ok || len(list) == 0 {
		return nil, fmt.Errorf("CASE has no branches")
	}
	c := &Case{T: t}
	for _, x := range list {
		pair, err := readExprs(x, depth)
		if err != nil {
			return nil, err
		}
		if len(pair) != 2 || pair[0].Type().Kind != types.Bool || !pair[1].Type().Equal(t) {
			return nil, fmt.Errorf("a CASE branch must consist of a condition and a result of type %s", t)
		}
		c.Whens = append(c.Whens, When{If: pair[0], Then: pair[1]})
	}
	if x, ok := o["else"]; ok {
		if c.Else, err = readExpr(x, depth); err != nil {
			return nil, err
		}
		if !c.Else.Type().Equal(t) {
			return nil, fmt.Errorf("the ELSE branch of CASE must have type %s", t)
		}
	}
	return c, nil
}

func readLogic(o wireObject, depth int) (Expr, error) {
	name := "and"
	if _, ok := o["or"]; ok {
		name = "or"
	}
	if err := o.only(name); err != nil {
		return nil, err
	}
	args, err := readExprs(o[name], depth)
	if err != nil {
		return nil, err
	}
	if len(args) < 2 {
		return nil, fmt.Errorf("%s requires at least two conditions", name)
	}
	for _, a := range args {
		if a.Type().Kind != types.Bool {
			return nil, fmt.Errorf("%s requires BOOL arguments, not %s", name, a.Type())
		}
	}
	return &Logic{Or: name == "or", Args: args}, nil
}

func readIn(o wireObject, depth int) (Expr, error) {
	if err := o.only("in", "list", "not"); err != nil {
		return nil, err
	}
	arg, err := readExpr(o["in"], depth)
	if err != nil {
		return nil, err
	}
	list, err := readExprs(o["list"], depth)
	if err != nil {
		return nil, err
	}
	not, err := o.flag("not")
	if err != nil {
		return nil, err
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("IN list is empty")
	}
	for _, x := range list {
		if !x.Type().Equal(arg.Type()) {
			return nil, fmt.Errorf("IN cannot compare %s with %s", arg.Type(), x.Type())
		}
	}
	return &In{Arg: arg, List: list, Not: not}, nil
}

func readLambda(o wireObject, depth int) (Expr, error) {
	if err := o.only("lambda", "names", "list", "body", "t"); err != nil {
		return nil, err
	}
	fn, _ := o["lambda"].(string)
	texts, _ := o["names"].([]any)
	if !TakesLambda(fn) || len(texts) != 1 && len(texts) != 2 {
		return nil, fmt.Errorf("invalid lambda with %d parameters for function %q", len(texts), fn)
	}
	names := make([]string, len(texts))
	for i, n := range texts {
		var err error
		if names[i], err = readText(n); err != nil {
			return nil, err
		}
	}
	list, err := readExpr(o["list"], depth)
	if err != nil {
		return nil, err
	}
	body, err := readExpr(o["body"], depth)
	if err != nil {
		return nil, err
	}
	t, err := o.typeField()
	if err != nil {
		return nil, err
	}
	e, err := NewLambda(fn, list, names, body)
	if err != nil {
		return nil, err
	}
	if l := e.(*Lambda); l.Fn != fn || l.List != list || l.Body != body || !l.T.Equal(t) {
		return nil, fmt.Errorf("%s does not return %s for these arguments", fn, t)
	}
	return e, nil
}

// readElement decodes a reference to a lambda parameter. Its depth and type are validated later,
// when the expression is compiled.
func readElement(o wireObject, _ int) (Expr, error) {
	if err := o.only("element", "name", "place", "t"); err != nil {
		return nil, err
	}
	depth, err := readInt(o["element"], 0, maxDepth)
	if err != nil {
		return nil, err
	}
	name, err := readText(o["name"])
	if err != nil {
		return nil, err
	}
	place, err := o.flag("place")
	if err != nil {
		return nil, err
	}
	t, err := o.typeField()
	return &Element{Depth: int(depth), Place: place, Name: name, T: t}, err
}
