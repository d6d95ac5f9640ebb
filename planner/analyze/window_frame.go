package analyze

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindWindow binds PARTITION BY, ORDER BY and the frame.
func (b *exprBinder) bindWindow(o *ast.Over) (*boundWindow, bool) {
	w := &boundWindow{}
	o, ok := b.resolveWindow(o)
	if !ok {
		return nil, false
	}
	if w.partition, ok = b.bindAll(o.Partition); !ok {
		return nil, false
	}
	for _, k := range o.OrderBy {
		x := b.bind(k.Expr)
		if x == nil {
			return nil, false
		}
		w.order = append(w.order, expr.SortKey{
			Expr: expr.SortedBy(x), Desc: strings.EqualFold(k.Dir, "DESC"),
			NullsFirst: b.a.sortsNullsFirst(k),
		})
	}
	if o.Frame != nil {
		return w, b.bindFrame(w, o)
	}
	w.frame = logical.Frame{
		Unit: "range", Start: logical.Bound{Kind: logical.UnboundedPreceding},
		End: logical.Bound{Kind: logical.CurrentRow},
	}
	if len(w.order) == 0 {
		w.frame.End.Kind = logical.UnboundedFollowing
	}
	return w, true
}

// resolveWindow merges o with the named window from the WINDOW clause that it refers to, if any.
// The "resolving" argument lists the definitions that led to o, and is used to detect cycles.
func (b *exprBinder) resolveWindow(o *ast.Over, resolving ...*ast.Over) (*ast.Over, bool) {
	if o.Base == nil {
		return o, true
	}
	var windows []*ast.NamedWindow
	if b.scope.names != nil {
		windows = b.scope.names.windows
	}
	for _, w := range windows {
		if !strings.EqualFold(w.Name.Text, o.Base.Text) {
			continue
		}
		if slices.Contains(resolving, w.Over) {
			b.a.errorf(o.Base, "", "window %s refers to itself", o.Base.Text)
			return nil, false
		}
		resolving = append(resolving, w.Over)
		if len(resolving) >= parser.MaxNesting {
			b.a.errorf(o.Base, "define the window directly",
				"a chain of named windows must have fewer than %d windows", parser.MaxNesting)
			return nil, false
		}
		out, ok := b.resolveWindow(w.Over, resolving...)
		if !ok {
			return nil, false
		}
		b.warnOfOverriddenClauses(o, out)
		merged := *out
		if len(o.Partition) > 0 {
			merged.Partition = o.Partition
		}
		if len(o.OrderBy) > 0 {
			merged.OrderBy = o.OrderBy
		}
		if o.Frame != nil {
			merged.Frame = o.Frame
		}
		return &merged, true
	}
	var known []string
	for _, w := range windows {
		known = append(known, w.Name.Text)
	}
	hint := "define it in a WINDOW clause after HAVING: WINDOW " + o.Base.Text + " AS (ORDER BY …)"
	if near := suggest.Nearest(o.Base.Text, known); near != "" {
		hint = "did you mean " + near + "?"
	}
	b.a.errorf(o.Base, hint, "window %q does not exist", o.Base.Text)
	return nil, false
}

// warnOfOverriddenClauses warns if o repeats a clause of the window that it refers to. DuckDB and
// PostgreSQL reject this, but released versions of rainsql accept it.
func (b *exprBinder) warnOfOverriddenClauses(o, base *ast.Over) {
	warn := func(clause string, overridden bool) {
		if overridden {
			b.a.warn("OVER (" + o.Base.Text + " …) replaces the " + clause + " of window " + o.Base.Text +
				" instead of adding to it; define a separate window")
		}
	}
	warn("PARTITION BY", len(o.Partition) > 0 && len(base.Partition) > 0)
	warn("ORDER BY", len(o.OrderBy) > 0 && len(base.OrderBy) > 0)
	warn("frame", o.Frame != nil && base.Frame != nil)
}

// boundOrder ranks the kinds of frame bounds from earliest to latest.
var boundOrder = map[logical.BoundKind]int{
	logical.UnboundedPreceding: 0, logical.Preceding: 1, logical.CurrentRow: 2, logical.Following: 3,
	logical.UnboundedFollowing: 4,
}

func (b *exprBinder) bindFrame(w *boundWindow, o *ast.Over) bool {
	f := o.Frame
	w.frame.Unit, w.frame.Exclude = strings.ToLower(f.Unit), strings.ToLower(f.Exclude)
	if f.Exclude != "" && b.table.flow.kind != bounded {
		b.a.report(errkind.Unsupported, f, "", "a window frame with EXCLUDE cannot run on an unbounded stream")
		return false
	}
	start := logical.BoundKind(strings.ToLower(f.Start.Kind))
	end := logical.CurrentRow
	endNode := ast.Node(f)
	if f.End != nil {
		end, endNode = logical.BoundKind(strings.ToLower(f.End.Kind)), f.End
	}
	switch {
	case start == logical.UnboundedFollowing:
		b.a.errorf(f.Start, "", "frame start cannot be UNBOUNDED FOLLOWING")
		return false
	case end == logical.UnboundedPreceding:
		b.a.errorf(endNode, "", "frame end cannot be UNBOUNDED PRECEDING")
		return false
	case boundOrder[start] > boundOrder[end]:
		b.a.errorf(f, "write the earlier bound first", "frame end %s cannot come before frame start %s",
			strings.ToUpper(string(end)), strings.ToUpper(string(start)))
		return false
	}
	w.frame.Start.Kind, w.frame.End.Kind = start, end
	if w.frame.Unit == "range" {
		return b.bindRangeFrame(w, o)
	}
	ok := b.bindRowOffset(&w.frame.Start, f.Start, f.Unit)
	if f.End != nil {
		ok = b.bindRowOffset(&w.frame.End, f.End, f.Unit) && ok
	}
	return ok
}

// bindRowOffset binds the offset n in n PRECEDING or n FOLLOWING.
func (b *exprBinder) bindRowOffset(bound *logical.Bound, at *ast.Bound, unit string) bool {
	if at.Offset == nil {
		return true
	}
	lit, ok := b.bindConstant(at.Offset, "the frame offset")
	if !ok {
		return false
	}
	if lit.T.Kind == types.String {
		if x := b.castTo(at.Offset, lit, types.INT); x == nil {
			return false
		} else if lit, ok = x.(*expr.Literal); !ok {
			return false
		}
	}
	n, ok := lit.Value.(int64)
	if !ok || n < 0 {
		b.a.errorf(at.Offset, "", "the offset of a %s frame must be a non-negative integer, not %s",
			unit, b.a.nodeText(at.Offset))
		return false
	}
	bound.Offset = n
	return true
}

// bindConstant binds and evaluates an expression that must be constant.
func (b *exprBinder) bindConstant(at ast.Expr, what string) (*expr.Literal, bool) {
	before := len(b.a.diags.List)
	x := b.bind(at)
	if x == nil {
		return nil, false
	}
	if expr.IsConstant(x) {
		folded, err := expr.Fold(b.a.ctx, x)
		if err != nil {
			b.reportCallError(at, []ast.Expr{at}, err)
			return nil, false
		}
		x = folded
	}
	lit, ok := x.(*expr.Literal)
	if !ok && len(b.a.diags.List) == before {
		b.a.errorf(at, "", "%s must be a constant", what)
	}
	return lit, ok
}

// bindRangeFrame binds a RANGE frame. Each bound with an offset becomes a column that holds the
// sort key plus or minus the offset.
func (b *exprBinder) bindRangeFrame(w *boundWindow, o *ast.Over) bool {
	ends := []*ast.Bound{o.Frame.Start, o.Frame.End}
	kinds := []logical.BoundKind{w.frame.Start.Kind, w.frame.End.Kind}
	offset := false
	for i, at := range ends {
		if at == nil || at.Offset == nil {
			continue
		}
		offset = true
		if len(w.order) != 1 {
			b.a.errorf(at, "use one sort key, or use ROWS or GROUPS instead",
				"RANGE with an offset requires exactly one ORDER BY key, not %d", len(w.order))
			return false
		}
		if w.limits[i] = b.frameLimit(at, o, w.order[0], kinds[i]); w.limits[i] == nil {
			return false
		}
	}
	if !offset {
		return true
	}
	// The key is compared with the bounds, so they must all have the same type.
	common := w.order[0].Expr.Type()
	for _, l := range w.limits {
		if l != nil {
			if t, ok := types.CommonType(common, l.Type()); ok {
				common = t
			}
		}
	}
	w.order[0].Expr = mustCast(w.order[0].Expr, common)
	for i, l := range w.limits {
		if l != nil {
			w.limits[i] = mustCast(l, common)
		}
	}
	return true
}

// frameLimit returns an expression for the sort key value at one bound of a RANGE frame.
func (b *exprBinder) frameLimit(at *ast.Bound, o *ast.Over, key expr.SortKey, kind logical.BoundKind) expr.Expr {
	t := key.Expr.Type()
	if !t.IsNumeric() && !t.IsTemporal() {
		b.a.errorf(o.OrderBy[0], "use ROWS or GROUPS, which accept any key type",
			"RANGE with an offset requires a numeric, DATE or TIMESTAMP sort key, not %s", t)
		return nil
	}
	lit, ok := b.bindConstant(at.Offset, "the frame offset")
	if !ok {
		return nil
	}
	switch ot := lit.T; {
	case ot.Kind == types.String && t.IsTemporal(): // a duration such as '1 day'
		if lit, ok = b.castTo(at.Offset, lit, types.INTERVAL).(*expr.Literal); !ok {
			return nil
		}
	case ot.Kind == types.String: // a parameter, converted to the required type later
	case t.IsNumeric() && !ot.IsNumeric():
		b.a.errorf(at.Offset, "", "RANGE over %s requires a numeric offset, not %s", t, ot)
		return nil
	case t.IsTemporal() && ot.Kind != types.Interval && !(t.Kind == types.Date && ot.IsInt()):
		b.a.errorf(at.Offset, "write a duration such as 10s, 1h or 7d",
			"RANGE over %s requires a duration as its offset, not %s", t, ot)
		return nil
	}
	fn := "-"
	if (kind == logical.Following) != key.Desc {
		fn = "+"
	}
	x := b.newCall(at.Offset, []ast.Expr{o.OrderBy[0].Expr, at.Offset}, fn, key.Expr, lit)
	if x == nil {
		return nil
	}
	if call, ok := x.(*expr.Call); ok && len(call.Args) == 2 {
		used, err := expr.Fold(b.a.ctx, call.Args[1])
		if l, isLit := used.(*expr.Literal); err != nil || !isLit || !isNotNegative(l.Value) {
			b.a.errorf(at.Offset, "", "frame offset cannot be negative or NULL")
			return nil
		}
	}
	return x
}

// isNotNegative reports whether v is a non-negative number or duration. It is false for NULL and
// NaN.
func isNotNegative(v any) bool {
	switch v := v.(type) {
	case int64:
		return v >= 0
	case float64:
		return v >= 0
	case decimal128.Num:
		return v.Sign() >= 0
	case arrow.MonthDayNanoInterval:
		return v.Months >= 0 && v.Days >= 0 && v.Nanoseconds >= 0
	}
	return false
}
