package analyze

import (
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/suggest"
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
		w.order = append(w.order, expr.SortKey{Expr: expr.SortedBy(x), Desc: strings.EqualFold(k.Dir, "DESC"), NullsFirst: strings.EqualFold(k.Nulls, "FIRST")})
	}
	if o.Frame != nil {
		return w, b.bindFrame(w, o)
	}
	w.frame = logical.Frame{Unit: "range", Start: logical.Bound{Kind: logical.UnboundedPreceding}, End: logical.Bound{Kind: logical.CurrentRow}}
	if len(w.order) == 0 {
		w.frame.End.Kind = logical.UnboundedFollowing
	}
	return w, true
}

// resolveWindow adds what a window says to the one of the clause WINDOW that it names.
func (b *exprBinder) resolveWindow(o *ast.Over) (*ast.Over, bool) {
	if o.Base == nil {
		return o, true
	}
	var known []string
	if b.scope.names != nil {
		for _, w := range b.scope.names.windows {
			if !strings.EqualFold(w.Name.Text, o.Base.Text) {
				known = append(known, w.Name.Text)
				continue
			}
			if w.Over.Base != nil && strings.EqualFold(w.Over.Base.Text, o.Base.Text) {
				b.a.errorf(w.Over.Base, "", "window %s is made of itself", o.Base.Text)
				return nil, false
			}
			out, ok := b.resolveWindow(w.Over)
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
	}
	hint := "define it in WINDOW, behind HAVING: WINDOW " + o.Base.Text + " AS (ORDER BY …)"
	if near := suggest.Nearest(o.Base.Text, known); near != "" {
		hint = "did you mean " + near + "?"
	}
	b.a.errorf(o.Base, hint, "no window %q", o.Base.Text)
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

// boundOrder orders the bounds of frames as they follow each other.
var boundOrder = map[logical.BoundKind]int{
	logical.UnboundedPreceding: 0, logical.Preceding: 1, logical.CurrentRow: 2, logical.Following: 3, logical.UnboundedFollowing: 4,
}

func (b *exprBinder) bindFrame(w *boundWindow, o *ast.Over) bool {
	f := o.Frame
	w.frame.Unit = strings.ToLower(f.Unit)
	start := logical.BoundKind(strings.ToLower(f.Start.Kind))
	end := logical.CurrentRow
	endNode := ast.Node(f)
	if f.End != nil {
		end, endNode = logical.BoundKind(strings.ToLower(f.End.Kind)), f.End
	}
	switch {
	case start == logical.UnboundedFollowing:
		b.a.errorf(f.Start, "", "a frame cannot begin with UNBOUNDED FOLLOWING")
		return false
	case end == logical.UnboundedPreceding:
		b.a.errorf(endNode, "", "a frame cannot end with UNBOUNDED PRECEDING")
		return false
	case boundOrder[start] > boundOrder[end]:
		b.a.errorf(f, "write BETWEEN the earlier AND the later bound", "the frame ends with %s, before it begins with %s",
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

// bindRowOffset reads n of n PRECEDING.
func (b *exprBinder) bindRowOffset(bound *logical.Bound, at *ast.Bound, unit string) bool {
	if at.Offset == nil {
		return true
	}
	lit, ok := b.bindConstant(at.Offset, "the bound of a frame")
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
		b.a.errorf(at.Offset, "", "%s counts with a whole number that is not negative, not with %s", unit, b.a.nodeText(at.Offset))
		return false
	}
	bound.Offset = n
	return true
}

// bindConstant binds an expression that must not depend on rows.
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

// bindRangeFrame binds a frame by values of the key: each end that has an offset
// becomes a column, the key less or more the offset.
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
			b.a.errorf(at, "ROWS or GROUPS need none", "RANGE with an offset needs exactly one key in ORDER BY, and there are %d", len(w.order))
			return false
		}
		if w.limits[i] = b.frameLimit(at, o, w.order[0], kinds[i]); w.limits[i] == nil {
			return false
		}
	}
	if !offset {
		return true
	}
	// The key and the ends are compared, so they must be of one type.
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

// frameLimit is the key at which a frame ends.
func (b *exprBinder) frameLimit(at *ast.Bound, o *ast.Over, key expr.SortKey, kind logical.BoundKind) expr.Expr {
	t := key.Expr.Type()
	if !t.IsNumeric() && !t.IsTemporal() {
		b.a.errorf(o.OrderBy[0], "ROWS or GROUPS take any key", "RANGE with an offset needs a number, a DATE or a TIMESTAMP to order by, and this is %s", t)
		return nil
	}
	lit, ok := b.bindConstant(at.Offset, "the bound of a frame")
	if !ok {
		return nil
	}
	switch ot := lit.T; {
	case ot.Kind == types.String && t.IsTemporal(): // '1 day'
		if lit, ok = b.castTo(at.Offset, lit, types.INTERVAL).(*expr.Literal); !ok {
			return nil
		}
	case ot.Kind == types.String: // a parameter: it takes the type that it needs
	case t.IsNumeric() && !ot.IsNumeric():
		b.a.errorf(at.Offset, "", "a RANGE over %s reaches a number far, and this is %s", t, ot)
		return nil
	case t.IsTemporal() && ot.Kind != types.Interval && !(t.Kind == types.Date && ot.IsInt()):
		b.a.errorf(at.Offset, "write it like 10s, 1h or 7d", "a RANGE over %s reaches a duration far, and this is %s", t, ot)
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
			b.a.errorf(at.Offset, "", "a frame's offset cannot be negative or NULL")
			return nil
		}
	}
	return x
}

// isNotNegative reports a number or duration that is not negative, NULL or NaN.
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
