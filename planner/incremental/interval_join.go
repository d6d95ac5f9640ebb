package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// A join of two append-only streams can forget a row once the other input's watermark rules out
// further matches. For ON s.ts BETWEEN o.ts AND o.ts + 5m, a row of o expires when the watermark of
// s passes o.ts + 5m, and a row of s expires when the watermark of o passes s.ts.

// A rowExpiry describes when a join's stored row expires. The row can match future rows of the
// other input only while the value expression is at least the bound expression.
type rowExpiry struct {
	value    expr.Expr
	bound    expr.Expr // a function of the watermark, like mark.of
	earliest expr.Expr // lower bound on the value of a matching row, computed from the other input
	other    mark      // the other input's watermark, on which the bound relies
}

// joinExpiry holds the expiry of the left and of the right rows. An element is nil if the rows of
// that input are kept forever.
type joinExpiry [2]*rowExpiry

// expiryOf determines which rows of a join can expire.
func expiryOf(n *logical.Join, sides [2]relation) (e joinExpiry) {
	if sides[0].weight != nil || sides[1].weight != nil || n.In {
		return e
	}
	inputs := [2]logical.Node{n.Left, n.Right}
	for _, c := range inequalities(n) {
		for i := range e {
			m, ok := sides[1-i].usableMark(c.lower)
			if ok && e[i] == nil && logical.ReadsOnly(c.upper, inputs[i]) && c.upper.Type().Equal(c.lower.Type()) &&
				logical.ReadsOnly(c.lower, inputs[1-i]) {
				e[i] = &rowExpiry{c.upper, replaceColumn(c.lower, m.of), c.lower, m}
			}
		}
	}
	// A row whose earlier matches have expired appears to be unmatched. That is harmless only if
	// unmatched rows are held back until they expire; see releaseUnmatched.
	switch n.Kind {
	case logical.InnerJoin:
		return e
	case logical.SemiJoin:
		return joinExpiry{e[0], nil}
	case logical.LeftJoin, logical.AntiJoin, logical.RightJoin, logical.FullJoin:
		if outer := outerSides(n); (!outer[0] || e[0] != nil) && (!outer[1] || e[1] != nil) {
			return e
		}
	}
	return joinExpiry{}
}

// outerSides reports for each input whether the join outputs its unmatched rows.
func outerSides(n *logical.Join) [2]bool {
	return [2]bool{
		n.Kind == logical.LeftJoin || n.Kind == logical.FullJoin || n.Kind == logical.AntiJoin,
		n.Kind == logical.RightJoin || n.Kind == logical.FullJoin,
	}
}

// An inequality is a condition lower <= upper that all matching pairs satisfy.
type inequality struct{ lower, upper expr.Expr }

func inequalities(n *logical.Join) (list []inequality) {
	for _, k := range n.Keys {
		list = append(list, inequality{k.Left, k.Right}, inequality{k.Right, k.Left})
	}
	if n.Residual == nil {
		return list
	}
	for _, part := range logical.Conjuncts(n.Residual) {
		call, ok := part.(*expr.Call)
		if ok && call.Fn == "=" { // an equality is not a key if evaluating it can fail
			list = append(list, inequality{call.Args[0], call.Args[1]}, inequality{call.Args[1], call.Args[0]})
		}
		if !ok || mirrored[call.Fn] == "" {
			continue
		}
		lower, upper := call.Args[0], call.Args[1]
		if call.Fn[0] == '>' {
			lower, upper = upper, lower
		}
		if a, b, ok := differenceOfTimes(lower); ok && isFixedDistance(upper) {
			lower, upper = a, expr.MustCall("+", b, upper)
		} else if a, b, ok := differenceOfTimes(upper); ok && isFixedDistance(lower) {
			lower, upper = expr.MustCall("+", b, lower), a
		}
		list = append(list, inequality{lower, upper})
	}
	return list
}

// boundedColumn returns the ID of a column of one input for which the join's residual condition
// sets an upper bound. It returns 0 if there is no such column.
func boundedColumn(n *logical.Join, input logical.Node) int {
	for _, c := range inequalities(&logical.Join{Residual: n.Residual}) {
		if col := monotonicInput(c.lower); col != nil && col.T.HasClock() && logical.HasColumn(input, col.ID) {
			return col.ID
		}
	}
	return 0
}

func differenceOfTimes(e expr.Expr) (a, b expr.Expr, ok bool) {
	call, ok := e.(*expr.Call)
	if !ok || call.Fn != "-" || len(call.Args) != 2 || call.Zone != "" || !call.Args[0].Type().HasClock() ||
		!call.Args[1].Type().HasClock() {
		return nil, nil, false
	}
	return call.Args[0], call.Args[1], true
}

// enforceFor drops the late rows of each input whose watermark e relies on.
func (c *converter) enforceFor(e joinExpiry, sides [2]relation) [2]relation {
	for i, x := range e {
		if x != nil {
			sides[1-i] = c.enforce(sides[1-i], x.other)
		}
	}
	return sides
}

// marks returns the column watermarks of the join's output. They hold because every future output
// row is built from input rows that are either new or not yet expired.
func (e joinExpiry) marks(n *logical.Join, sides [2]relation) (marks []mark) {
	for i, x := range e {
		if x == nil || outerSides(n)[1-i] { // the columns of this input can be NULL
			continue
		}
		value, bound := x.value, x.bound
		for value != nil {
			if col, ok := value.(*expr.Column); ok {
				if own, ok := sides[i].usableMark(col); ok && own.isGuaranteed() {
					marks = append(marks, guaranteedMark(col.ID, least(own.of, bound)))
				}
				break
			}
			value, bound = invert(value, bound)
		}
	}
	return marks
}

// invert derives a lower bound for the argument of a call from a lower bound for its result. It
// returns nil if it cannot.
func invert(value, bound expr.Expr) (argument, argumentBound expr.Expr) {
	call, ok := value.(*expr.Call)
	switch {
	case !ok || len(call.Args) != 2 || call.Zone != "":
	case isRounding(call):
		return call.Args[1], bound
	case call.Fn == "+" && isFixedDistance(call.Args[1]):
		return call.Args[0], expr.MustCall("-", bound, call.Args[1])
	case call.Fn == "-" && isFixedDistance(call.Args[1]):
		return call.Args[0], expr.MustCall("+", bound, call.Args[1])
	}
	return nil, nil
}

// releaseUnmatched makes the output r of an outer join append-only, by holding back each unmatched
// row until it expires. The "due" argument holds the columns that contain the expiry times of
// unmatched rows.
//
// The join can emit more than one deletion for an unmatched row, because it forgets matches that
// have expired. Each row therefore keeps all stored columns of its input, so that an extra deletion
// cannot cancel a different row. A row is emitted only if its insertions outnumber its deletions.
func (c *converter) releaseUnmatched(r relation, e joinExpiry, due [2]*logical.Column) relation {
	for i, col := range due {
		if col == nil {
			continue
		}
		n := c.releaseNode(r, *col, c.closing(e[i].bound), "as long as they can still find a match")
		n.What, n.Positive, n.Weight = "hold rows that may still find a match", true, c.newWeight()
		r.node, r.weight = n, &n.Weight
	}
	r.weight, r.updating = nil, false
	return r
}

// directJoin returns the plans that compute an inner join without the stateful node's sorting, one
// for each choice of build side. The outCols and weight arguments are the columns of the stateful
// node.
func (e joinExpiry) directJoin(
	n *logical.Join, sides [2]*joinSide, outCols []logical.Column, weight logical.Column,
) *logical.DirectJoin {
	if n.Kind != logical.InnerJoin || e == (joinExpiry{}) {
		return nil
	}
	d := &logical.DirectJoin{}
	for i, build := range sides {
		probe := sides[1-i]
		j := &logical.Join{
			Kind: n.Kind, Left: &logical.Feed{Out: probe.Cols}, Right: &logical.Feed{Out: build.Cols},
			Residual: n.Residual, Out: outCols,
		}
		for k, key := range probe.Keys {
			j.Keys = append(j.Keys,
				logical.JoinKey{Left: key.Ref(), Right: build.Keys[k].Ref(), NullSafe: probe.NullSafe[k]})
		}
		items := append(passed(outCols), logical.Item{Column: weight, Expr: integer(1)})
		if d.Bodies[i] = (&logical.Project{Input: j, Items: items}); e[i] != nil {
			d.Earliest[1-i], _ = e[i].earliest.(*expr.Column)
		}
	}
	return d
}

func (e joinExpiry) describe(sides [2]*joinSide) string {
	until := func(i int) string {
		name := [2]string{"left", "right"}[i]
		if e[i] == nil {
			return "all " + name + " rows"
		}
		return name + " rows, until the watermark passes " + sides[i].expiry.Name
	}
	if !slices.ContainsFunc(e[:], func(x *rowExpiry) bool { return x != nil }) {
		return "all rows of both inputs"
	}
	return until(0) + "; " + until(1)
}
