package analyze

import (
	"math"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindSample binds SAMPLE n [PERCENT] [SEED s]. With a seed, rows are chosen by a hash of their
// position, so the same input always yields the same sample.
func (a *Analyzer) bindSample(t *boundTable, v *ast.Sample) {
	draw := ast.Expr(&ast.Call{Span: v.Span, Name: ast.Name{Span: v.Span, Text: "random"}})
	if v.Seed != nil {
		seed, ok := a.parseInteger(v.Seed, "SEED")
		if !ok || !a.requireBounded(t, v, "SAMPLE … SEED", "remove SEED") {
			return
		}
		place := &ast.Call{
			Span: v.Span, Name: ast.Name{Span: v.Span, Text: "row_number"}, Over: &ast.Over{Span: v.Span},
		}
		at := a.bind(t, place, "SAMPLE")
		if at == nil {
			return
		}
		a.filterByRandomNumber(t, v, expr.MustBuild(expr.NewCall("hash", at, expr.Constant(seed))),
			func(share float64) expr.Expr {
				return expr.Constant(int64(math.Min(math.Ldexp(share, 64)-math.Ldexp(1, 63), math.MaxInt64-1023)))
			})
		return
	}
	if x := a.bind(t, draw, "SAMPLE"); x != nil {
		a.filterByRandomNumber(t, v, x, func(share float64) expr.Expr { return expr.Constant(share) })
	}
}

// filterByRandomNumber samples rows using a random number per row. For a percentage, it keeps the
// rows whose number is below the corresponding limit. For a row count, it keeps the rows with the
// smallest numbers.
func (a *Analyzer) filterByRandomNumber(
	t *boundTable, v *ast.Sample, number expr.Expr, limit func(share float64) expr.Expr,
) {
	if v.Percent {
		percent, ok := a.parseNumber(v.Count, "SAMPLE")
		if !ok {
			return
		}
		if percent < 0 || percent > 100 {
			a.errorf(v.Count, "", "SAMPLE percentage must be between 0 and 100")
			return
		}
		if percent < 100 {
			t.node = &logical.Filter{Input: t.node, Cond: expr.MustBuild(expr.NewCall("<", number, limit(percent/100)))}
		}
		return
	}
	n, ok := a.parseInteger(v.Count, "SAMPLE")
	if !ok || !a.requireBounded(t, v, "SAMPLE with a row count", "use SAMPLE n PERCENT to sample a stream") {
		return
	}
	if n < 0 {
		a.errorf(v.Count, "", "SAMPLE size cannot be negative")
		return
	}
	_, item, _ := a.columnFor("drawn", number)
	t.node = extendNode(t.node, []logical.Item{item})
	t.node = &logical.Limit{
		Input: &logical.Sort{Input: t.node, Keys: []logical.SortKey{{Column: item.Column}}}, Count: n,
	}
	t.sorted = false
}
