package optimize

import (
	"context"
	"math"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// shiftedSums rewrites sum(x + c) as sum(x) + c * count(x) if several sums share the column x, so
// that the rows are added only once. It applies only if x and c have at most 16 bits. Neither form
// can then overflow with fewer than 2⁴⁷ rows.
func shiftedSums(ctx context.Context, plan *logical.Sink) *logical.Sink {
	last := 0 // highest column ID in use; 0 until computed
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		agg, ok := n.(*logical.Aggregate)
		if !ok || agg.Stream != nil {
			return n
		}
		uses, isShared := map[int]int{}, false
		for _, a := range agg.Aggs {
			if x, _, ok := shiftedSum(a.Call); ok {
				uses[x.ID]++
				isShared = isShared || uses[x.ID] > 1
			}
		}
		if !isShared {
			return n
		}
		if last == 0 {
			last = greatestColumnID(plan)
		}
		out, after := *agg, &logical.Project{}
		out.Aggs = nil
		add := func(fn string, x expr.Expr) expr.Expr {
			last++
			call := expr.MustAggregate(fn, nil, x)
			col := logical.Column{ID: last, Name: expr.AggString(call), Type: call.T}
			out.Aggs = append(out.Aggs, logical.AggItem{Column: col, Call: call})
			return col.Ref()
		}
		for _, k := range agg.Keys {
			after.Items = append(after.Items, logical.Item{Column: k.Column, Expr: k.Ref()})
		}
		sums, counts := map[int]expr.Expr{}, map[int]expr.Expr{}
		for _, a := range agg.Aggs {
			item := logical.Item{Column: a.Column, Expr: a.Ref()}
			if x, shift, ok := shiftedSum(a.Call); ok && uses[x.ID] > 1 {
				if sums[x.ID] == nil {
					sums[x.ID], counts[x.ID] = add("sum", x), add("count", x)
				}
				item.Expr = expr.MustCall("+", sums[x.ID], expr.MustCall("*", expr.Constant(shift), counts[x.ID]))
			} else {
				out.Aggs = append(out.Aggs, a)
			}
			after.Items = append(after.Items, item)
		}
		after.Input = &out
		return after
	})
}

// shiftedSum matches a call of the form sum(x + shift) that shiftedSums can rewrite.
func shiftedSum(c *expr.AggCall) (x *expr.Column, shift int64, ok bool) {
	if c.Fn != "sum" || c.Distinct || c.Filter != nil {
		return nil, 0, false
	}
	x, shift, ok = shiftedInteger(c.Args[0], types.Int16)
	return x, shift, ok && shift >= math.MinInt16 && shift <= math.MaxInt16
}

// shiftedInteger matches an integer column of at most the given width, plus or minus a constant of
// at most 32 bits. The arithmetic is in 64 bits, so it cannot overflow.
func shiftedInteger(e expr.Expr, widest types.Kind) (x *expr.Column, shift int64, ok bool) {
	call, ok := e.(*expr.Call)
	if !ok || call.Fn != "+" && call.Fn != "-" || len(call.Args) != 2 || call.T.Kind != types.Int64 {
		return nil, 0, false
	}
	column, constant := call.Args[0], call.Args[1]
	if _, isFirst := column.(*expr.Literal); isFirst && call.Fn == "+" {
		column, constant = constant, column
	}
	cast, isCast := column.(*expr.Cast)
	lit, isLiteral := constant.(*expr.Literal)
	if !isCast || !isLiteral || cast.T.Kind != types.Int64 {
		return nil, 0, false
	}
	x, isColumn := cast.Arg.(*expr.Column)
	shift, isInt := lit.Value.(int64)
	if !isColumn || !isInt || !x.T.IsInt() || x.T.Kind > widest || shift < math.MinInt32 || shift > math.MaxInt32 {
		return nil, 0, false
	}
	if call.Fn == "-" {
		shift = -shift
	}
	return x, shift, true
}
