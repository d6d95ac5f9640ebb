package expr

import (
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/aggregates"
	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// SortKey is one key of an ORDER BY.
type SortKey struct {
	Expr             Expr
	Desc, NullsFirst bool
}

// An AggCall is a call to an aggregate function. It is plain data and is immutable once built.
type AggCall struct {
	Fn       string // canonical name
	Args     []Expr // cast to the parameter types; empty for count(*)
	Distinct bool   // aggregate only the distinct values of each group
	Filter   Expr   // BOOL condition of FILTER (WHERE …), or nil
	OrderBy  []SortKey
	T        types.Type // result type
}

// An Accumulator computes one aggregate for many groups.
type Accumulator = aggregates.Accumulator

// NewAgg builds an aggregate call. It resolves the overload, inserts casts, and drops a DISTINCT or
// ORDER BY that cannot affect the result. The filter may be nil. If the function name or the
// arguments are invalid, the error is a *FuncError.
func NewAgg(name string, args []Expr, distinct bool, filter Expr, orderBy []SortKey) (*AggCall, error) {
	f, ok := aggEntries()[strings.ToLower(name)]
	if !ok {
		if _, scalar := lookup(name); scalar {
			return nil, &FuncError{
				Fn: name, Arg: -1, Err: fmt.Errorf("%s is a scalar function, not an aggregate function", name),
			}
		}
		return nil, &FuncError{Fn: name, Args: typesOf(args), Suggest: suggestFunction(name), Arg: -1}
	}
	f, args = aggregateVariant(f, args)
	if f.Impl.BoolAsInt && len(args) == 1 && args[0].Type().Kind == types.Bool {
		cast, err := NewCast(args[0], types.INT, false)
		if err != nil {
			return nil, err
		}
		args = []Expr{cast}
	}
	e, err := resolveCall(f, name, args)
	if err != nil {
		return nil, err
	}
	call, ok := e.(*Call)
	if !ok {
		return nil, errors.New("aggregate did not resolve to a function call")
	}
	c := &AggCall{Fn: f.Name, Args: call.Args, T: call.T}
	if distinct && f.Impl.Distinct {
		if len(args) == 0 {
			return nil, &FuncError{
				Fn: name, Arg: -1, Err: fmt.Errorf("DISTINCT requires an argument, as in %s(DISTINCT x)", name),
			}
		}
		c.Distinct = true
	}
	if filter != nil {
		if c.Filter, err = coerceToBool(filter, "FILTER"); err != nil {
			return nil, err
		}
	}
	if f.Impl.Ordered {
		c.OrderBy = orderBy
	}
	return c, nil
}

// aggregateVariant returns the aggregate that implements f for the given arguments. The variants
// have their own names because the planner and the operators have special plans for min, max,
// arg_min, arg_max and avg.
func aggregateVariant(f *functions.Entry, args []Expr) (*functions.Entry, []Expr) {
	switch n := len(args); {
	case n == 2 && (f.Name == "min" || f.Name == "max") && args[1].Type().IsInt(),
		n == 3 && (f.Name == "arg_min" || f.Name == "arg_max"):
		return aggEntries()[f.Name+"_n"], args
	case n == 1 && f.Name == "avg" && args[0].Type().IsTemporal():
		return aggEntries()["avg_timestamp"], args
	case n > 0 && f.Name == "string_agg":
		if k := args[0].Type().Kind; k != types.String && k != types.Bytes {
			return f, append([]Expr{MustBuild(NewCast(args[0], types.STRING, false))}, args[1:]...)
		}
	}
	return f, args
}

// Inputs returns the expressions that the caller must evaluate for Update: the arguments followed
// by the sort keys.
func (c *AggCall) Inputs() []Expr {
	in := append([]Expr(nil), c.Args...)
	for _, k := range c.OrderBy {
		in = append(in, k.Expr)
	}
	return in
}

// HasMergeableStates reports whether the aggregate supports partial aggregation, in which states
// computed from arbitrary subsets of the rows are merged. Other aggregates must see all rows of a
// group in one task, in input order. They use their states only for spilling and checkpoints.
func (c *AggCall) HasMergeableStates() bool {
	f, ok := aggEntries()[c.Fn]
	return ok && f.Impl.Split && !c.Distinct && len(c.OrderBy) == 0
}

// StateTypes returns the types of the columns that Accumulator.State returns.
func (c *AggCall) StateTypes() []types.Type {
	f, ok := aggEntries()[c.Fn]
	if !ok {
		return nil
	}
	return f.Impl.StateTypes(c.types())
}

// types returns a description of the call in which each expression is reduced to its type.
func (c *AggCall) types() *aggregates.Call {
	out := &aggregates.Call{Fn: c.Fn, T: c.T, Args: typesOf(c.Args), Inputs: typesOf(c.Inputs()), Distinct: c.Distinct}
	for _, k := range c.OrderBy {
		out.OrderBy = append(out.OrderBy, vec.SortOrder{Desc: k.Desc, NullsFirst: k.NullsFirst})
	}
	if len(c.Args) > 1 {
		if l, ok := c.Args[1].(*Literal); ok {
			out.Second = &l.Value
		}
	}
	return out
}

// NewAccumulator returns an empty accumulator for c. Results, and any state that grows with the
// number of rows, are allocated from mem.
func NewAccumulator(c *AggCall, mem memory.Allocator) (Accumulator, error) {
	f, ok := aggEntries()[c.Fn]
	if !ok {
		return nil, &FuncError{Fn: c.Fn, Suggest: suggestFunction(c.Fn), Arg: -1}
	}
	return f.Impl.New(c.types(), mem)
}

// AggString formats c as RQL.
func AggString(c *AggCall) string {
	p := &printer{}
	p.write(c.Fn + "(")
	if c.Distinct {
		p.write("DISTINCT ")
	}
	if len(c.Args) == 0 {
		p.write("*")
	}
	p.list(c.Args, ", ", 0)
	for i, k := range c.OrderBy {
		p.write(map[bool]string{true: " ORDER BY ", false: ", "}[i == 0])
		p.expr(k.Expr, 0)
		if k.Desc {
			p.write(" DESC")
		}
		if k.NullsFirst {
			p.write(" NULLS FIRST")
		}
	}
	p.write(")")
	if c.Filter != nil {
		p.write(" FILTER (WHERE ")
		p.expr(c.Filter, 0)
		p.write(")")
	}
	return p.b.String()
}

// bindListAggregate implements functions.ListAggregateBinder.
func bindListAggregate(
	name string, elem types.Type, rest []functions.Arg,
) (types.Type, functions.ListAggregate, error) {
	if name == "" {
		s, ok := rest[0].Value.(string)
		if !ok {
			return types.Type{}, nil, errors.New("the aggregate name must be a string constant")
		}
		if name, rest = s, rest[1:]; !IsAggregate(name) {
			return types.Type{}, nil, fmt.Errorf("aggregate function '%s' does not exist", name)
		}
	}
	args := []Expr{&Column{ID: 0, Name: "element", T: elem}}
	for _, a := range rest {
		args = append(args, &Literal{Value: a.Value, T: a.T})
	}
	c, err := NewAgg(name, args, false, nil, nil)
	if err != nil {
		return types.Type{}, nil, err
	}
	return c.T, c.aggregateElements, nil
}

func (c *AggCall) aggregateElements(
	mem memory.Allocator, env *Env, elems arrow.Array, groups []uint32, n int,
) (arrow.Array, error) {
	acc, err := NewAccumulator(c, mem)
	if err != nil {
		return nil, err
	}
	defer acc.Release()
	acc.Resize(n)
	var cols []arrow.Array
	defer func() { vec.ReleaseAll(cols) }()
	for _, e := range c.Inputs() {
		ev, err := NewEvaluator(e, mem, env)
		if err != nil {
			return nil, err
		}
		col, err := ev.Eval(Input{Cols: []arrow.Array{elems}, Rows: len(groups)}, nil)
		ev.Close()
		if err != nil {
			return nil, err
		}
		cols = append(cols, col)
	}
	if err := acc.Update(groups, cols); err != nil {
		return nil, err
	}
	return acc.Result()
}

// Ordered reports whether the result depends on the order of the input rows, as it does for first()
// and for string_agg() without ORDER BY.
func (c *AggCall) Ordered() bool {
	f, ok := aggEntries()[c.Fn]
	return ok && !f.Impl.Split && !f.Impl.Free && len(c.OrderBy) == 0
}

// Exprs returns all expressions of the call: the inputs followed by the filter, if any.
func (c *AggCall) Exprs() []Expr {
	in := c.Inputs()
	if c.Filter != nil {
		in = append(in, c.Filter)
	}
	return in
}

// Rewrite returns the call with f applied to each of its expressions.
func (c *AggCall) Rewrite(f func(Expr) Expr) *AggCall {
	out := *c
	out.Args = make([]Expr, len(c.Args))
	for i, a := range c.Args {
		out.Args[i] = f(a)
	}
	out.OrderBy = make([]SortKey, len(c.OrderBy))
	for i, k := range c.OrderBy {
		out.OrderBy[i] = SortKey{Expr: f(k.Expr), Desc: k.Desc, NullsFirst: k.NullsFirst}
	}
	if c.Filter != nil {
		out.Filter = f(c.Filter)
	}
	return &out
}

// AggEqual reports whether a and b are the same aggregate call.
func AggEqual(a, b *AggCall) bool {
	x, y := a.Exprs(), b.Exprs()
	if a.Fn != b.Fn || a.Distinct != b.Distinct || len(a.Args) != len(b.Args) || len(a.OrderBy) != len(b.OrderBy) ||
		len(x) != len(y) {
		return false
	}
	for i := range x {
		if !Equal(x[i], y[i]) {
			return false
		}
	}
	for i, k := range a.OrderBy {
		if k.Desc != b.OrderBy[i].Desc || k.NullsFirst != b.OrderBy[i].NullsFirst {
			return false
		}
	}
	return true
}
