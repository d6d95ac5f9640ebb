package dag

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
)

// A JoinRange is the part of a join's residual condition that consists of inequalities between the
// two sides. It lets the join search sorted build rows for matches instead of testing every row. It
// is derived from the condition and is not part of the wire format.
type JoinRange struct {
	Low, High *JoinBound // Low requires build <= probe, and High requires build >= probe; either may be nil
	Rest      expr.Expr  // remaining condition to check for each pair, or nil
}

// A JoinBound compares a build-side expression with a probe-side expression. Both use the column
// positions of the residual condition.
type JoinBound struct {
	Build, Probe expr.Expr
	Strict       bool // the comparison excludes equality
	cond         expr.Expr
}

// ParseRange extracts a JoinRange from the residual condition. It returns nil if there is no
// suitable inequality.
func (s *Join) ParseRange() *JoinRange {
	if s.Residual == nil {
		return nil
	}
	conds := []expr.Expr{s.Residual.Expr}
	if l, ok := s.Residual.Expr.(*expr.Logic); ok && !l.Or {
		conds = l.Args
	}
	var low, high []*JoinBound
	for _, c := range conds {
		if b, isLow := s.parseBound(c); b != nil && isLow {
			low = append(low, b)
		} else if b != nil {
			high = append(high, b)
		}
	}
	r := &JoinRange{}
	r.chooseBounds(low, high)
	if r.Low == nil && r.High == nil {
		return nil
	}
	var rest []expr.Expr
	for _, c := range conds {
		if (r.Low == nil || c != r.Low.cond) && (r.High == nil || c != r.High.cond) {
			rest = append(rest, c)
		}
	}
	switch len(rest) {
	case 0:
	case 1:
		r.Rest = rest[0]
	default:
		r.Rest = &expr.Logic{Args: rest}
	}
	return r
}

// chooseBounds picks one low and one high bound. It prefers a pair that encloses a single value, as
// in BETWEEN, because either bound alone usually matches many rows.
func (r *JoinRange) chooseBounds(low, high []*JoinBound) {
	for _, l := range low {
		for _, h := range high {
			if expr.Equal(l.Probe, h.Probe) || expr.Equal(l.Build, h.Build) {
				r.Low, r.High = l, h
				return
			}
		}
	}
	if len(low) > 0 {
		r.Low = low[0]
	}
	if len(high) > 0 {
		r.High = high[0]
	}
}

// parseBound parses an inequality between the two sides. The boolean "low" result is true if the
// build value must be the smaller one.
func (s *Join) parseBound(e expr.Expr) (b *JoinBound, low bool) {
	c, ok := e.(*expr.Call)
	if !ok || len(c.Args) != 2 || expr.Volatile(e) {
		return nil, false
	}
	switch c.Fn {
	case "<", "<=":
		low = true
	case ">", ">=":
	default:
		return nil, false
	}
	b = &JoinBound{Build: c.Args[0], Probe: c.Args[1], Strict: c.Fn == "<" || c.Fn == ">", cond: e}
	if s.readsBuildOnly(b.Probe) {
		b.Build, b.Probe, low = b.Probe, b.Build, !low
	}
	if !s.readsBuildOnly(b.Build) || !s.readsProbeOnly(b.Probe) {
		return nil, false
	}
	return b, low
}

func (s *Join) readsProbeOnly(e expr.Expr) bool {
	ids := expr.Columns(e)
	return len(ids) > 0 && ids[len(ids)-1] < len(s.ProbeTypes)
}

func (s *Join) readsBuildOnly(e expr.Expr) bool {
	ids := expr.Columns(e)
	return len(ids) > 0 && !slices.ContainsFunc(ids, func(id int) bool { return id < len(s.ProbeTypes) })
}

// text formats the bound with the build side on the left.
func (b *JoinBound) text(op string) string {
	if !b.Strict {
		op += "="
	}
	return "build " + expr.String(b.Build) + " " + op + " probe " + expr.String(b.Probe)
}

// describe formats the range, followed by the remaining condition.
func (r *JoinRange) describe() string {
	text := " by range "
	if r.Low != nil {
		text += r.Low.text("<")
	}
	if r.High != nil {
		if r.Low != nil {
			text += " AND "
		}
		text += r.High.text(">")
	}
	if r.Rest != nil {
		text += " where " + expr.String(r.Rest)
	}
	return text
}
