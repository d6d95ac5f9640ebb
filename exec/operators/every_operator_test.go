package operators_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators"
	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/exec/operators/window"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// An operatorMaker creates an operator over the rows of joinSide.
type operatorMaker struct {
	name        string
	inputs      int
	make        func() op.Operator
	expressions int // cumulative number of expressions, including this operator's
}

// everyOperator returns every kind of operator, in every mode, for a given value type. Each
// expression is passed through the change function.
func everyOperator(t *testing.T, d domain, change func(expr.Expr) expr.Expr) (list []operatorMaker) {
	t.Helper()
	expressions := 0
	use := func(e expr.Expr) expr.Expr {
		expressions++
		return change(e)
	}
	col := func(i int) *expr.Column {
		return &expr.Column{ID: i, Name: fmt.Sprint("c", i), T: []types.Type{types.INT, d.t, d.t, d.t}[i%4]}
	}
	add := func(name string, inputs int, make func() op.Operator) {
		list = append(list, operatorMaker{name, inputs, make, expressions})
	}
	aggregate := func(fn string, distinct bool, filter expr.Expr, args ...expr.Expr) dag.Agg {
		a, err := expr.NewAgg(fn, args, distinct, filter, nil)
		if err != nil {
			t.Fatal(err)
		}
		for i, arg := range a.Args {
			if constant, ok := arg.(*expr.Literal); !ok || constant.T.Kind == types.Float64 {
				a.Args[i] = use(arg)
			}
		}
		if filter != nil {
			a.Filter = use(filter)
		}
		return dag.Agg{AggCall: a}
	}
	text := func(e expr.Expr) expr.Expr {
		return call(t, "concat", &expr.Cast{Arg: e, T: types.STRING}, expr.Constant(" and more"))
	}
	less := func(a, b int) expr.Expr { return call(t, "<", text(col(a)), text(col(b))) }
	condition := use(less(1, 2))
	add("filter", 1, func() op.Operator { return operators.NewFilter(condition) })
	projected := []expr.Expr{use(col(0)), use(text(col(1))), use(text(text(col(1))))}
	add("project", 1, func() op.Operator { return operators.NewProject(projected) })
	asserted := &dag.Assert{
		Cond: dag.Expr{Expr: use(call(t, "not", call(t, "is_null", text(col(0)))))}, Message: "m", Columns: []int{0},
		Names: []string{"c0"},
	}
	add("assert", 1, func() op.Operator { return operators.NewAssert(asserted) })
	elements := use(call(t, "list_value", text(col(1)), text(col(2))))
	add("unnest", 1, func() op.Operator { return operators.NewUnnest(elements, []int{0, 3}) })
	add("sink", 1, func() op.Operator { return newSinkToOutput(false, 2, 0) })
	add("part of a sink", 1, func() op.Operator { return newSinkToOutput(true, 2, 0) })
	add("limit", 1, func() op.Operator { return operators.NewLimit(70, 20) })
	add("limit by", 1, func() op.Operator { return operators.NewLimitBy([]int{0, 1}, 2, 1) })
	add("result", 1, func() op.Operator {
		return operators.NewResultSink([]int{2, 0}, func(context.Context, []arrow.Array, int) (op.Flow, error) {
			return op.More, nil
		})
	})
	keys := []dag.SortKey{{Column: 1, Desc: true}, {Column: 2, NullsFirst: true}}
	add("sort", 1, func() op.Operator { return operators.NewSort(keys) })
	add("top k", 1, func() op.Operator { return operators.NewTopK(keys, 30, nil) })
	add("top 1", 1, func() op.Operator { return operators.NewTopK(keys, 1, nil) })
	for by := range 4 {
		keys := []dag.SortKey{{Column: (by + 1) % 4, Desc: true}, {Column: 2, NullsFirst: true}}
		add(fmt.Sprint("first rows of each key in column ", by), 1, func() op.Operator {
			some := operators.KeepFirstRows(operators.NewSort(keys),
				operators.FirstRowsSpec{By: []int{by}, Keys: keys, Most: 2})
			return &twoSteps{Operator: some, last: operators.NewLimitBy([]int{by}, 2, 0)}
		})
	}
	for i, by := range [][]expr.Expr{
		nil, {col(0), text(col(1))}, {col(1)}, {col(1), col(2)}, {call(t, "list_value", col(1))},
	} {
		spec := &dag.Aggregate{Mode: dag.Whole, Aggs: []dag.Agg{
			aggregate("count", false, nil), aggregate("sum", false, nil, col(0)),
			aggregate("max", false, nil, text(col(2))), aggregate("min", false, less(1, 2), text(col(2))),
			aggregate("list", false, nil, col(3)), aggregate("quantile_disc", false, nil, col(3), expr.Constant(0.7)),
			aggregate("count", true, nil, col(1)), aggregate("first", false, less(1, 2), text(col(3))),
		}}
		for _, key := range by {
			spec.Keys = append(spec.Keys, dag.Expr{Expr: use(key)})
		}
		add(fmt.Sprintf("aggregate %d", i), 1, func() op.Operator { return operators.NewAggregate(spec) })
		first, last := *spec, *spec
		first.Mode, last.Mode, last.Keys = dag.Partial, dag.Final, nil
		for i, k := range spec.Keys {
			last.Keys = append(last.Keys, dag.Expr{Expr: &expr.Column{ID: i, Name: fmt.Sprint("k", i), T: k.Type()}})
		}
		add(fmt.Sprintf("aggregate %d in two steps", i), 1, func() op.Operator {
			return &twoSteps{Operator: operators.NewAggregate(&first), last: operators.NewAggregate(&last)}
		})
	}
	for _, except := range []bool{false, true} {
		add(fmt.Sprint("set operation, except: ", except), 2, func() op.Operator {
			return operators.NewSetOp(except, true)
		})
	}
	all := []types.Type{types.INT, d.t, d.t, d.t}
	for i, kind := range []dag.JoinKind{dag.InnerJoin, dag.FullJoin, dag.SemiJoin, dag.MarkJoin} {
		for _, residual := range []expr.Expr{nil, less(2, 6), call(t, "not", less(2, 6))}[:3-i%2] {
			spec := &dag.Join{
				Kind: kind, ProbeTypes: all, BuildTypes: all, Probe: []int{0, 1}[:1+i%2], Build: []int{0, 1}[:1+i%2],
				NullSafe: []bool{true, false}[:1+i%2], Out: []int{0, 1, 2, 3, 4, 5, 6, 7},
			}
			if !kind.Pairs() {
				spec.Out = []int{0, 1, 2, 3}
			}
			if residual != nil {
				spec.Residual = &dag.Expr{Expr: use(residual)}
			}
			add(dag.Describe(spec), 2, func() op.Operator { return join.New(spec, true) })
			add("ordered "+dag.Describe(spec), 2, func() op.Operator { return join.New(spec, false) })
		}
	}
	in := &dag.Join{
		Kind: dag.MarkJoin, ProbeTypes: all, BuildTypes: all, Probe: []int{1, 2}, Build: []int{1, 2},
		NullSafe: []bool{false, true}, In: true, Out: []int{0, 1, 2, 3},
	}
	add("ordered IN", 2, func() op.Operator { return join.New(in, true) })
	rest := allOf(t, []expr.Expr{less(2, 6), use(less(3, 7))})
	ranges := &dag.Join{
		Kind: dag.InnerJoin, ProbeTypes: all, BuildTypes: all, Out: []int{0, 4}, Residual: &dag.Expr{Expr: rest},
	}
	add("join by a range and more", 2, func() op.Operator { return join.New(ranges, true) })
	program := &dag.Exec{Columns: []int{2, 0}}
	add("exec", 1, func() op.Operator {
		return operators.NewExec(program,
			func(context.Context, *connect.Program, memory.Allocator) (connect.Process, error) { return echo{}, nil })
	})
	window := func(items ...dag.WindowItem) {
		spec := &dag.Window{Partition: []int{0}, Order: keys[:1], Items: items}
		add(strings.TrimSpace("window "+items[0].Name), 1, func() op.Operator { return window.New(spec) })
	}
	window(dag.WindowItem{Fn: "row_number", Type: types.INT}, dag.WindowItem{
		Fn: "lag", Type: types.STRING, Args: []dag.Expr{{Expr: use(text(col(2)))}},
	})
	window(dag.WindowItem{
		Fn: "lead", Type: types.STRING, Args: []dag.Expr{
			{Expr: use(text(col(2)))}, {Expr: use(col(0))}, {Expr: use(text(col(3)))},
		},
	})
	window(dag.WindowItem{Fn: "ntile", Type: types.INT, Args: []dag.Expr{{Expr: use(expr.Constant(int64(3)))}}})
	sliding := dag.Frame{
		Unit: "rows", Start: dag.Bound{Kind: dag.Preceding, Offset: 3}, End: dag.Bound{Kind: dag.CurrentRow},
	}
	window(dag.WindowItem{
		Name: "of first_value", Fn: "first_value", Type: types.STRING, Args: []dag.Expr{{Expr: use(text(col(2)))}},
		Frame: sliding,
	})
	window(dag.WindowItem{
		Name: "of nth_value", Fn: "nth_value", Type: types.STRING,
		Args: []dag.Expr{{Expr: use(text(col(2)))}, {Expr: use(expr.Constant(int64(2)))}}, Frame: sliding,
	})
	number := &expr.Cast{Arg: col(0), T: types.FLOAT}
	for _, start := range []dag.Bound{{Kind: dag.UnboundedPreceding}, {Kind: dag.Preceding, Offset: 3}} {
		over := func(fn string, distinct bool, filter expr.Expr, args ...expr.Expr) {
			a := aggregate(fn, distinct, filter, args...)
			window(dag.WindowItem{
				Name: fmt.Sprint("of ", fn, " from ", start.Kind), Agg: &a,
				Frame: dag.Frame{Unit: "rows", Start: start, End: dag.Bound{Kind: dag.CurrentRow}}, Type: a.T,
			})
		}
		over("max", false, nil, text(col(2)))
		over("count", true, less(1, 2), text(col(3)))
		over("sum", false, nil, col(0))
		over("sum", true, nil, col(0))
		over("sum", false, less(1, 2), number)
		over("avg", true, nil, number)
		over("stddev_samp", false, nil, number)
		over("median", false, nil, number)
		over("quantile_disc", false, less(1, 2), text(col(2)), expr.Constant(0.3))
		over("arg_max", false, nil, text(col(2)), text(col(3)))
		over("approx_quantile", false, nil, number, expr.Constant(0.3))
		over("first", false, less(1, 2), text(col(3)))
		over("list", false, less(1, 2), text(col(3)))
		over("string_agg", true, nil, text(col(3)), expr.Constant("/"))
	}
	return list
}

// echo is a fake program that outputs its input rows.
type echo struct{}

func (echo) Push(_ context.Context, cols []arrow.Array, rows int, emit func(*connect.Batch) error) (bool, error) {
	return true, emit(&connect.Batch{Columns: cols, Rows: rows})
}

func (echo) Finish(context.Context, func(*connect.Batch) error) error { return nil }
func (echo) Close() error                                             { return nil }

func asItIs(e expr.Expr) expr.Expr { return e }

// twoSteps chains two operators.
type twoSteps struct {
	op.Operator
	last op.Operator
}

// nextStep adapts an operator and its output to op.Output.
type nextStep struct {
	op.Operator
	out op.Output
}

func (n nextStep) Push(ctx context.Context, b *op.Batch) (op.Flow, error) {
	return n.Operator.Push(ctx, 0, b, n.out)
}

func (s *twoSteps) Open(ctx context.Context, env *op.Env) error {
	return errors.Join(s.Operator.Open(ctx, env), s.last.Open(ctx, env))
}

func (s *twoSteps) Push(ctx context.Context, input int, b *op.Batch, out op.Output) (op.Flow, error) {
	return s.Operator.Push(ctx, input, b, nextStep{s.last, out})
}

func (s *twoSteps) Finish(ctx context.Context, input int, out op.Output) error {
	if err := s.Operator.Finish(ctx, input, nextStep{s.last, out}); err != nil {
		return err
	}
	return s.last.Finish(ctx, 0, out)
}

func (s *twoSteps) Close() error { return errors.Join(s.Operator.Close(), s.last.Close()) }

// runOperator pushes the inputs to an operator in several batches with selections. The last input
// is pushed first.
func runOperator(ctx context.Context, o op.Operator, env *op.Env, inputs []*op.Batch, out op.Output) (err error) {
	defer func() { err = errors.Join(err, o.Close()) }()
	if err := o.Open(ctx, env); err != nil {
		return err
	}
	for input, b := range slices.Backward(inputs) {
		size := max(23, b.Rows/2)
		for from, flow := 0, op.More; from < b.Rows && flow == op.More; from += size {
			if flow, err = o.Push(ctx, input, b.Slice(from, min(from+size, b.Rows)), out); err != nil {
				return err
			}
		}
		if err := o.Finish(ctx, input, out); err != nil {
			return err
		}
	}
	return nil
}
