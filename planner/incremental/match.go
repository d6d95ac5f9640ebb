package incremental

import (
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
	"github.com/rainsql/rainsql/planner/logical"
)

// convertMatch converts MATCH_RECOGNIZE. The result is append-only if a watermark guarantees that
// no future row sorts before the rows already searched. Otherwise a partition is searched again
// whenever it changes.
func (c *converter) convertMatch(n *logical.Match) relation {
	below := demand{order: true, updating: true}
	r := c.repeatable(c.countUsed(c.convert(n.Input, below)), n, below)
	if !r.stream || r.isClosedBy(n.Partition) {
		return c.matchPerEpoch(r, n)
	}
	if len(n.Order) > 0 && !n.Order[0].Desc {
		if m, ok := r.usableMark(n.Order[0].Column.Ref()); ok {
			return c.matchByTime(r, n, m)
		}
	}
	if col, m, ok := r.markedColumn(n.Partition); ok {
		return c.matchPerEpoch(sortedPerEpoch(c.release(r, col, m, true), true), n)
	}
	if r.weight == nil {
		c.warnOfGrowth("MATCH_RECOGNIZE", "declare EVENT TIME, and start ORDER BY with that column, ascending")
	}
	ordered := c.inArrivalOrder(r)
	in, what := ordered.input(n.Partition), logical.Describe(n)
	c.storeInput(&in, what)
	node := &logical.Stateful{
		Rule: logical.Recompute, From: []logical.StateInput{in}, Out: n.Columns(), What: what, Keeps: keptRows(in),
		Body: withInput(n, &logical.Feed{Out: in.Cols}),
	}
	if slices.ContainsFunc(n.Terms, func(t logical.MatchTerm) bool { return t.Agg != nil }) {
		// Store the output, because a floating-point aggregate can round differently when it is
		// recomputed.
		c.storeOutput(node, n.Partition)
	}
	return c.output(node, true)
}

// matchPerEpoch searches partitions whose rows all arrive in the same epoch.
func (c *converter) matchPerEpoch(r relation, n *logical.Match) relation {
	r = c.perEpoch(r, n)
	// Keep only the guaranteed marks. Late rows cannot be dropped from the output, because they
	// have already affected other matches.
	r.marks = slices.DeleteFunc(slices.Clone(r.marks), func(m mark) bool { return !m.isGuaranteed() })
	return r
}

// matchByTime searches rows once the watermark m of the first sort key has passed them. Each
// partition keeps its rows from the first undecided match attempt onward.
func (c *converter) matchByTime(r relation, n *logical.Match, m mark) relation {
	reads := n.InputIDs()
	r = c.enforce(r, m)
	isUnused := func(it logical.Item) bool { return !slices.Contains(reads, it.ID) }
	r = r.project(slices.DeleteFunc(passed(r.cols), isUnused))
	m, _ = r.usableMark(n.Order[0].Column.Ref())
	r = c.release(r, n.Order[0].Column, m, true)
	rows := r.stored()
	_, bound := c.bounds(m.of)
	stream := logical.MatchStream{Bound: bound, Last: c.epoch.Last, Wake: c.newColumn("deadline", types.TIMESTAMP)}
	for _, name := range []string{"rows searched", "matches found", "rows matched"} {
		stream.Progress = append(stream.Progress, c.newColumn(name, types.INT))
	}
	items := passed(r.cols)
	for _, col := range append(slices.Clip(stream.Progress), stream.Wake) {
		items = append(items, logical.Item{Column: col, Expr: expr.Null(col.Type)})
	}
	search := func(feed logical.Node, keep bool) logical.Node {
		node, mode := *n, stream
		if node.Input, node.Stream, mode.Keep = feed, &mode, keep; keep {
			node.Passed = rows
		}
		return &node
	}
	keeps := "the rows of incomplete matches" + perText(n.Partition)
	if n.Time != nil {
		keeps += ", until WITHIN has passed"
	}
	keeps += "; with PREV, ^ or MATCH_NUMBER(), also the last rows of each partition"
	// The timer is needed even without WITHIN, because the last epoch must visit every partition.
	out := c.output(c.carry(r.project(items), carrier{
		state: State{What: logical.Describe(n), Types: typeList(n.Partition)}, keeps: keeps, keys: n.Partition,
		output: func(feed logical.Node) logical.Node { return search(feed, false) },
		keep:   func(feed logical.Node) logical.Node { return search(feed, true) },
		timer:  &stream.Wake, closing: c.closing(m.of),
	}), false)
	out.updating, out.marks = r.updating, marksOfMatches(n, m)
	return out
}

// marksOfMatches returns the marks of the output columns that hold the time of a row of the match,
// such as MATCH_ROWTIME(). m is the mark of the input. With WITHIN, an undecided match attempt
// started at most the WITHIN duration before the bound, unless it is waiting to evaluate NEXT or
// the $ anchor.
func marksOfMatches(n *logical.Match, m mark) (marks []mark) {
	search, time := &n.Search, n.Order[0].Column
	if n.Time == nil || search.Within > math.MaxInt64/1000 || search.Program.Has(rowpattern.AtEnd) ||
		slices.ContainsFunc(n.Terms, func(t logical.MatchTerm) bool { return t.Term.Shift > 0 }) {
		return nil
	}
	of := expr.MustCall("-", m.of, expr.Constant(arrow.MonthDayNanoInterval{Nanoseconds: search.Within * 1000}))
	if hasColumn(n.Passed, time) {
		marks = append(marks, guaranteedMark(time.ID, of))
	}
	if search.Program.CanBeEmpty() || search.Output == rowpattern.WithUnmatched { // measures can be NULL
		return marks
	}
	for _, t := range n.Terms {
		nav := t.Term
		nav.First, nav.Final = false, false
		if nav != (rowpattern.Term{Kind: rowpattern.Value}) || t.Arg.ID != time.ID {
			continue
		}
		for _, measure := range n.Measures {
			if expr.Equal(measure.Expr, t.Ref()) {
				marks = append(marks, guaranteedMark(measure.ID, of))
			}
		}
	}
	return marks
}
