package optimize

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// bareColumns rewrites comparisons so that the constant is converted instead of the column. This
// applies to a DATE compared with a TIMESTAMP, as in day < DATE '2026-01-01' + INTERVAL '1 month',
// and to a DECIMAL compared with an integer. A reader can then use the comparison to skip rows.
func bareColumns(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		f, ok := n.(*logical.Filter)
		if !ok {
			return n
		}
		changed := false
		cond := expr.Rewrite(f.Cond, func(e expr.Expr) expr.Expr {
			if c, ok := e.(*expr.Call); ok && len(c.Args) == 2 {
				for _, simpler := range []func(*expr.Call) expr.Expr{compareDays, compareDecimals} {
					if next := simpler(c); next != nil {
						changed = true
						return next
					}
				}
			}
			return e
		})
		if !changed {
			return n
		}
		return &logical.Filter{Input: f.Input, Cond: cond}
	})
}

var comparisons = map[string]bool{"=": true, "<>": true, "<": true, "<=": true, ">": true, ">=": true}

const microsPerDay = 24 * 60 * 60 * 1_000_000

// compareDays rewrites a comparison of a DATE with a TIMESTAMP constant as a comparison of two
// dates. It returns nil if c does not have that form.
func compareDays(c *expr.Call) expr.Expr {
	cast, ok := c.Args[0].(*expr.Cast)
	if !ok || cast.Try || cast.Zone != "" || cast.Arg.Type().Kind != types.Date || !cast.T.HasClock() {
		return nil
	}
	lit, ok := c.Args[1].(*expr.Literal)
	if !ok || !comparisons[c.Fn] {
		return nil
	}
	at, ok := lit.Value.(arrow.Timestamp)
	if !ok {
		return nil
	}
	day, part := int64(at)/microsPerDay, int64(at)%microsPerDay
	if part < 0 {
		day, part = day-1, part+microsPerDay
	}
	if part > 0 && (c.Fn == "<" || c.Fn == ">=") { // round up, since that day's midnight is before the constant
		day++
	} else if part > 0 && c.Fn != "<=" && c.Fn != ">" {
		return nil
	}
	next, err := expr.NewCall(c.Fn, cast.Arg, &expr.Literal{Value: arrow.Date32(day), T: types.DATE})
	if err != nil {
		return nil
	}
	return next
}

// compareDecimals rescales the constant in a DECIMAL comparison if its scale is smaller than the
// other operand's. It returns nil otherwise.
func compareDecimals(c *expr.Call) expr.Expr {
	lit, ok := c.Args[1].(*expr.Literal)
	if !ok || !comparisons[c.Fn] {
		return nil
	}
	from, to := lit.T, c.Args[0].Type()
	v, ok := lit.Value.(decimal128.Num)
	if !ok || to.Kind != types.Decimal || from.Scale >= to.Scale ||
		!v.FitsInPrecision(int32(types.MaxPrecision-to.Scale+from.Scale)) {
		return nil
	}
	scaled, err := v.Rescale(int32(from.Scale), int32(to.Scale))
	if err != nil || !scaled.FitsInPrecision(int32(to.Precision)) {
		return nil
	}
	next, err := expr.NewCall(c.Fn, c.Args[0], &expr.Literal{Value: scaled, T: to})
	if err != nil {
		return nil
	}
	return next
}
