package logical

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr"
)

// Selectivity estimates the fraction of rows that satisfy a condition.
func (s *Sizes) Selectivity(e expr.Expr) float64 {
	switch e := e.(type) {
	case nil:
		return 1
	case *expr.Logic:
		if e.Or {
			none := 1.0
			for _, a := range e.Args {
				none *= 1 - s.Selectivity(a)
			}
			return 1 - none
		}
		return s.selectivityOfAll(e.Args)
	case *expr.Call:
		if p, ok := s.selectivityOfBounds([]expr.Expr{e}); ok {
			return p
		}
		switch {
		case e.Fn == "=" && isLiteral(e.Args[1]):
			if n, ok := s.exactDistinctValues(e.Args[0]); ok {
				return 1 / n
			}
			return equalitySelectivity
		case e.Fn == "=":
			return equalitySelectivity
		case e.Fn == "<>":
			return 1 - equalitySelectivity
		case e.Fn == "like" || e.Fn == "ilike" || e.Fn == "contains":
			return equalitySelectivity
		case e.Fn == "not":
			return 1 - s.Selectivity(e.Args[0])
		}
	case *expr.In:
		each := equalitySelectivity
		if n, ok := s.exactDistinctValues(e.Arg); ok {
			each = 1 / n
		}
		p := math.Min(defaultSelectivity, each*float64(len(e.List)))
		if e.Not {
			return 1 - p
		}
		return p
	}
	return defaultSelectivity
}

// exactDistinctValues returns the number of distinct values of e if file statistics provide it.
func (s *Sizes) exactDistinctValues(e expr.Expr) (float64, bool) {
	c := columnOf(e)
	if c == nil {
		return 0, false
	}
	d := s.estimateDomains()
	of := d.of[d.root(c.ID)]
	return math.Max(1, of.values), of.isExact
}

func (s *Sizes) hasExactCount(column int) bool {
	_, ok := s.exactDistinctValues(&expr.Column{ID: column})
	return ok
}

func isLiteral(e expr.Expr) bool {
	_, ok := e.(*expr.Literal)
	return ok
}

// selectivityOfAll estimates the selectivity of a conjunction. Bounds on the same column are
// combined into one range. Other conditions on one column are not independent either, so only the
// most selective counts if the column has statistics.
func (s *Sizes) selectivityOfAll(conds []expr.Expr) float64 {
	p := 1.0
	bounds, byColumn := map[int][]expr.Expr{}, map[int]float64{}
	for _, c := range conds {
		if id, _, _, ok := boundOf(c); ok {
			bounds[id] = append(bounds[id], c)
			continue
		}
		if ids := expr.Columns(c); len(ids) == 1 && s.hasExactCount(ids[0]) {
			byColumn[ids[0]] = min(s.Selectivity(c), cmp.Or(byColumn[ids[0]], 1))
			continue
		}
		p *= s.Selectivity(c)
	}
	for _, id := range slices.Sorted(maps.Keys(byColumn)) {
		p *= byColumn[id]
	}
	for _, list := range bounds {
		if within, ok := s.selectivityOfBounds(list); ok {
			p *= within
			continue
		}
		p *= math.Pow(defaultSelectivity, float64(len(list)))
	}
	return p
}

// selectivityOfBounds estimates the fraction of a column's values that are within the bounds.
func (s *Sizes) selectivityOfBounds(bounds []expr.Expr) (float64, bool) {
	id, _, _, ok := boundOf(bounds[0])
	if !ok {
		return 0, false
	}
	all, ok := s.estimateDomains().spread[id]
	if !ok || all.least >= all.most {
		return 0, false
	}
	from, to := all.least, all.most
	for _, b := range bounds {
		if _, v, above, _ := boundOf(b); above {
			from = math.Max(from, v)
		} else {
			to = math.Min(to, v)
		}
	}
	part := (to - from) / (all.most - all.least)
	return math.Max(0.001, part), !math.IsNaN(part) // NaN results from infinite bounds
}

// boundOf decomposes an inequality between a column and a constant. The boolean result named
// "above" is true if the column must be the greater value.
func boundOf(e expr.Expr) (column int, value float64, above, ok bool) {
	c, isCall := e.(*expr.Call)
	if !isCall || len(c.Args) != 2 {
		return 0, 0, false, false
	}
	switch c.Fn {
	case "<", "<=":
	case ">", ">=":
		above = true
	default:
		return 0, 0, false, false
	}
	l, r := c.Args[0], c.Args[1]
	if isLiteral(l) {
		l, r, above = r, l, !above
	}
	col, lit := columnOf(l), r
	if col == nil || !isLiteral(lit) {
		return 0, 0, false, false
	}
	value, ok = literalAsFloat(lit.(*expr.Literal))
	if _, isTime := lit.(*expr.Literal).Value.(arrow.Timestamp); isTime && !l.Type().Equal(col.T) {
		value /= microsPerDay // the column is a DATE
	}
	return col.ID, value, above, ok
}

const microsPerDay = 24 * 60 * 60 * 1e6

// literalAsFloat converts a constant to the float64 representation that connect.Statistics uses.
func literalAsFloat(lit *expr.Literal) (float64, bool) {
	switch v := lit.Value.(type) {
	case int64:
		return float64(v), true
	case float64:
		return v, true
	case arrow.Date32:
		return float64(v), true
	case arrow.Timestamp:
		return float64(v), true
	case decimal128.Num:
		return v.ToFloat64(int32(lit.T.Scale)), true
	}
	return 0, false
}
