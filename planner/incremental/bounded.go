package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// sources describes the leaves below a node.
type sources struct {
	streams bool
	// outerRefs lists the shared streams that the node reads only to get the outer values of a
	// correlated subquery. See logical.SharedScan.
	outerRefs []int
	tables    []string
	unstable  bool // an expression or an external program can return different results in each epoch
	clock     bool // an expression uses now()
}

func (c *converter) sources(n logical.Node) sources {
	s, known := c.sourcesOf[n]
	if known {
		return s
	}
	switch n := n.(type) {
	case *logical.Scan:
		s.streams, s.tables = n.Follow, []string{n.Path}
	case *logical.ViewScan:
		s.tables = []string{n.Path}
	case *logical.Listing:
		s.tables = []string{""}
	case *logical.FollowTable, *logical.Emit, *logical.Changes:
		// The plan still has EMIT CHANGES even if the optimizer has removed its sources.
		s.streams = true
	case *logical.Exec:
		s.unstable = true
	case *logical.SharedScan:
		if s = c.sources(c.shared[n.ID].Input); n.Asks && s.streams {
			s = sources{outerRefs: []int{n.ID}}
		}
	}
	for _, e := range logical.Exprs(n) {
		s.unstable, s.clock = s.unstable || expr.ChangesBetweenQueries(e), s.clock || usesClock(e)
	}
	for _, in := range n.Inputs() {
		below := c.sources(in)
		s.streams, s.unstable, s.clock = s.streams || below.streams, s.unstable ||
			below.unstable, s.clock || below.clock
		s.outerRefs, s.tables = union(s.outerRefs, below.outerRefs), union(s.tables, below.tables)
	}
	c.sourcesOf[n] = s
	return s
}

func union[T comparable](a, b []T) []T {
	a = slices.Clip(a)
	for _, v := range b {
		if !slices.Contains(a, v) {
			a = append(a, v)
		}
	}
	return a
}

// bounded returns the relation for a node that reads no stream.
func (c *converter) bounded(n logical.Node, s sources) relation {
	return relation{
		node: n, cols: n.Columns(), tables: s.tables, unstable: s.unstable, usesClock: s.clock, timeline: derived,
	}
}

// whole converts a stream to a bounded relation that, in every epoch, contains all rows so far.
func (c *converter) whole(r relation, reason string) relation {
	if !r.stream {
		return r
	}
	if r.weight == nil {
		c.addNotice("the query keeps all rows of a stream, because " + reason)
	}
	n := c.table(c.inArrivalOrder(c.countUsed(r)), logical.Snapshot)
	n.What, n.Keeps = "all rows so far", "all rows; "+reason
	return relation{node: n, cols: r.cols, updating: true, unstable: true, timeline: derived}
}

// table returns a node that applies the changes of a stream to a table.
func (c *converter) table(r relation, rule logical.Rule) *logical.Stateful {
	in := r.input(nil)
	c.storeInput(&in, TableState)
	return &logical.Stateful{Rule: rule, From: []logical.StateInput{in}, Out: in.Cols, Weight: c.newWeight()}
}

// asStream converts a bounded relation to a stream of its changes. If the keepOrder flag is set,
// the stream records the position of each row.
func (c *converter) asStream(r relation, keepOrder bool) relation {
	switch {
	case r.stream:
		return r
	case r.isConstant():
		return c.once(r)
	}
	var order []logical.SortKey
	if keepOrder {
		number := c.number(r.node, 0)
		r.node, r.cols, order = number, append(slices.Clip(r.cols), number.Row), number.Order(false)[1:]
	}
	out := c.diff(r, true)
	out.cols, out.order = out.cols[:len(out.cols)-len(order)], order
	return out
}

// diff compares a bounded relation with its previous contents.
func (c *converter) diff(r relation, isDerived bool) relation {
	in := logical.StateInput{Node: r.node, Cols: r.cols}
	in.State = c.newState(State{What: "a copy of a table", Columns: columnList(r.cols), Derived: isDerived})
	n := &logical.Stateful{
		Rule: logical.Diff, From: []logical.StateInput{in}, Out: r.cols, What: "changes of a table",
		Keeps: "all rows; they are compared whenever the table changes",
	}
	out := c.output(n, true)
	c.info.Ticks = c.info.Ticks || r.usesClock
	if inputs := c.epoch.Inputs; inputs != nil && !r.unstable && !slices.ContainsFunc(r.tables, inputs.HasChanged) {
		out.node = &logical.Empty{Out: n.Columns()}
	}
	return out
}

// once returns a stream that emits the rows of a bounded relation in the first epoch only.
func (c *converter) once(r relation) relation {
	if c.info.HasInitialRows = true; !c.epoch.First {
		r.node = &logical.Empty{Out: r.cols}
	}
	return relation{node: r.node, cols: r.cols, stream: true, timeline: derived}
}

func (c *converter) convertFollowTable(n *logical.FollowTable, d demand) relation {
	if n.Deleted != nil {
		return c.convertChangelog(n, d)
	}
	rows := c.convert(n.Input, demand{})
	insertsOnly := d.appends || n.FromEnd
	r := c.diff(rows, !insertsOnly)
	if diff, ok := r.node.(*logical.Stateful); ok {
		c.useViewChanges(diff)
	}
	if insertsOnly {
		if r = c.insertions(r); n.FromEnd && c.epoch.First {
			r.node = &logical.Filter{Input: r.node, Cond: expr.Constant(false)}
		}
		r.updating = false
	}
	r.timeline = timeline{}
	return c.countRead(r, d.counted)
}

// useViewChanges makes a Diff of a materialized view read only the view's latest changes, if they
// are available. The state is the same either way.
func (c *converter) useViewChanges(diff *logical.Stateful) {
	in := &diff.From[0]
	view, ok := in.Node.(*logical.ViewScan)
	if !ok {
		return
	}
	if diff.What, diff.Keeps = "changes of a materialized view", "all rows"; c.epoch.Inputs == nil {
		return
	}
	if runs, ok := c.epoch.Inputs.ViewChanges(view.Path); ok {
		changes, weight := *view, c.newWeight()
		changes.Runs, changes.Weight = runs, &weight
		diff.Rule, in.Node, in.Weight = logical.Update, &changes, &weight
	}
}

// insertions returns the inserted rows of a stream.
func (c *converter) insertions(r relation) relation {
	if r.weight != nil {
		r.node = &logical.Filter{Input: r.node, Cond: isInsertion(*r.weight)}
		r.weight = nil
	}
	return r
}

func isInsertion(weight logical.Column) expr.Expr {
	return expr.MustCall(">", weight.Ref(), integer(0))
}

func integer(v int64) expr.Expr { return expr.Constant(v) }
