package incremental

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

func isOrdered(n *logical.Aggregate) bool {
	return slices.ContainsFunc(n.Aggs, func(a logical.AggItem) bool { return a.Call.Ordered() })
}

func keyColumns(n *logical.Aggregate) []logical.Column { return n.Columns()[:len(n.Keys):len(n.Keys)] }

func (c *converter) convertAggregate(n *logical.Aggregate, d demand) relation {
	if r, ok := c.closingSessions(n, d); ok {
		return r
	}
	groups := n.Stream
	if groups == nil { // the aggregate is part of a correlated subquery, or was added by the optimizer
		groups = logical.NewStreamGroups(n, nil)
	}
	window := groups.Window
	below := demand{
		order: isOrdered(n), updating: window == nil, appends: window != nil && (d.appends || window.MustClose),
	}
	convert := c.convert
	if window != nil {
		if convert = c.convertWindowInput; window.WholeDays {
			c.info.DailyWindows = append(c.info.DailyWindows, window.Text)
		}
	}
	r, n := withArrivalTime(c, c.countUsed(convert(n.Input, below)), n)
	if r = c.repeatable(r, n, below); !below.order {
		r.order = nil
	}
	keys := r.project(n.Keys)
	if !r.stream || keys.isClosedBy(keys.cols) {
		out := c.perEpoch(r, n)
		out.timeline, out.origin = timeline{closed: keys.closed, marks: keys.marks, counted: true}, 0
		return out
	}
	s := State{
		What: groups.What, Types: groups.Types, Importable: !r.updating,
		Columns: join(n.Aggs, func(a logical.AggItem) string { return expr.AggString(a.Call) }),
	}
	end := slices.IndexFunc(n.Keys, func(k logical.Item) bool { return window != nil && k.ID == window.End })
	m, hasMark := mark{}, end >= 0
	if hasMark {
		m, hasMark = keys.usableMark(keys.cols[end].Ref())
	}
	switch {
	case canClose(window, r):
		s.Window = window.Text
		return c.closingAggregate(r, n, window, c.closeWindows(r, window), s, d)
	case hasMark && m.isGuaranteed(): // the window is over the output of another window or of a join
		s.Window, s.Importable = window.Text, false
		overDerived := *window
		overDerived.LastEnd = nil // the input can lag behind the watermark of the source rows
		return c.closingAggregate(r, n, &overDerived, c.closing(m.of), s, d)
	case window != nil && window.MustClose:
		c.err = errCannotClose
	case window != nil:
		s.Window = window.Text
		c.addNotice("the windows of " + window.Text + " never close, because " + c.whyWindowsStayOpen(window, r) +
			"; the result includes the open windows")
	case len(n.Aggs) == 0 && len(n.Keys) > 0:
		return c.distinct(keys, keys.cols, d, s)
	}
	if !c.epoch.Format1 && canSplitDistinct(n) {
		r, n = c.splitDistinct(r, n)
	}
	return c.aggregate(r, n, s)
}

func (c *converter) whyWindowsStayOpen(w *logical.TimeWindow, r relation) string {
	if w.WholeDays && c.cfg.TimeZone != "" && r.weight == nil && len(r.marks) > 0 {
		return "whole-day windows in a time zone close only if they use the source's EVENT TIME column directly"
	}
	return "their input rows can be updated or have no watermark"
}

// aggregate returns the updating result of n over r. It ignores the input of n.
func (c *converter) aggregate(r relation, n *logical.Aggregate, s State) relation {
	switch {
	case r.weight == nil && r.order == nil:
		return c.output(c.fold(r, n, s), true)
	case !slices.ContainsFunc(n.Aggs, func(a logical.AggItem) bool { return !isInvertible(a.Call) }):
		return c.sumChanges(r, n, s, len(n.Keys) == 0)
	case n.HasMergeableStates():
		return c.aggregateInBuckets(r, n, s)
	}
	r, n = c.withPlainColumns(r, n)
	return c.recomputeGroups(r, keyColumns(n), s, func(feed logical.Node) logical.Node { return withInput(n, feed) })
}

// partial returns a node for the partial phase of n over input.
func (c *converter) partial(input logical.Node, n *logical.Aggregate) *logical.AggregatePhase {
	of := *n
	of.Input, of.Partial, of.ValuesFirst = nil, false, false
	p := &logical.AggregatePhase{Input: input, Phase: logical.Partial, Of: &of}
	for _, a := range n.Aggs {
		for i, t := range a.Call.StateTypes() {
			p.States = append(p.States, c.newColumn(fmt.Sprintf("%s state %d", a.Name, i+1), t))
		}
	}
	return p
}

func inPhase(p *logical.AggregatePhase, phase logical.Phase, input logical.Node) *logical.AggregatePhase {
	return &logical.AggregatePhase{Input: input, Phase: phase, Of: p.Of, States: p.States}
}

// foldStates returns a node that merges new aggregate states into the stored states. The input
// provides the new states and has the columns of p.
func (c *converter) foldStates(input logical.Node, p *logical.AggregatePhase, s State) *logical.Stateful {
	cols := p.StateColumns()
	feed := &logical.Feed{Out: cols}
	n := &logical.Stateful{
		Rule:  logical.Fold,
		From:  []logical.StateInput{{Node: input, State: c.newState(s), Cols: cols, Keys: keyColumns(p.Of)}},
		Merge: inPhase(p, logical.Combine, feed), Body: inPhase(p, logical.Final, feed), Out: p.Of.Columns(),
		What: "aggregate " + s.What, Keeps: "one row per group",
	}
	if slices.ContainsFunc(p.States, func(col logical.Column) bool { return col.Type.Kind == types.List }) {
		n.Keeps += ", which holds the group's values"
	}
	return n
}

// fold aggregates an append-only stream.
func (c *converter) fold(r relation, n *logical.Aggregate, s State) *logical.Stateful {
	from, imports := c.epoch.Imports[len(c.info.States)]
	if imports && from.Rows && !n.HasMergeableStates() {
		r.node, imports = c.withImported(r.node, r.cols, from), false
	}
	p := c.partial(r.node, n)
	if imports {
		return c.foldStates(c.withImported(p, p.Columns(), from), p, s)
	}
	return c.foldStates(p, p, s)
}

// withImported returns the rows of a state file from a format 1 checkpoint, followed by the rows of
// n.
func (c *converter) withImported(n logical.Node, cols []logical.Column, from Import) logical.Node {
	scan := &logical.Scan{Path: from.Path, Options: connect.Options{Format: "arrow"}, Size: -1, Kept: true}
	for i, col := range c.newColumns(cols) {
		scan.Schema = append(scan.Schema, types.Field{Name: fmt.Sprint("c", i), Type: col.Type})
		scan.Out = append(scan.Out, logical.ScanColumn{Column: col, From: connect.Column{Index: i}})
	}
	return &logical.SetOp{
		Kind: logical.UnionAll, Parts: []logical.Node{scan, n},
		Cols: [][]logical.Column{scan.Columns(), cols}, Out: cols,
	}
}

// isInvertible reports whether the state of a call consists of exact sums, so that a deletion can
// subtract from it. Subtracting from a floating-point sum would leave rounding errors behind.
func isInvertible(call *expr.AggCall) bool {
	switch call.Fn {
	case "count", "count_if":
		return !call.Distinct
	case "sum", "avg":
		t := call.Args[0].Type()
		return !call.Distinct && (t.IsInt() || t.Kind == types.Decimal)
	}
	return false
}

// sumChanges aggregates a changing stream whose aggregate calls are all invertible. If the "total"
// flag is set, there is a single group, which exists even if it has no rows.
func (c *converter) sumChanges(r relation, n *logical.Aggregate, s State, total bool) relation {
	counted, results := logical.Aggregate{Keys: n.Keys}, passed(keyColumns(n))
	count := func(filter expr.Expr, args ...expr.Expr) logical.Column {
		col := c.newColumn("count", types.INT)
		counted.Aggs = append(counted.Aggs, logical.AggItem{
			Column: col, Call: expr.MustAggregate("count", filter, args...),
		})
		return col
	}
	count(nil) // the first state is the number of rows in the group
	for _, a := range n.Aggs {
		inner := logical.AggItem{Column: c.newColumn(a.Name, a.Type), Call: a.Call}
		counted.Aggs = append(counted.Aggs, inner)
		var value expr.Expr = inner.Ref()
		if a.Call.Fn == "sum" { // a sum becomes NULL again once all of its values are deleted
			hasValues := expr.MustCall(">", count(a.Call.Filter, a.Call.Args...).Ref(), integer(0))
			value = expr.MustBuild(expr.NewCase([]expr.When{{If: hasValues, Then: value}}, nil))
		}
		results = append(results, logical.Item{Column: a.Column, Expr: value})
	}
	p := c.partial(&logical.Empty{Out: r.cols}, &counted)

	// Aggregate insertions and deletions separately, and negate the states of the deletions.
	signed := counted
	signed.Keys = append(slices.Clip(n.Keys), passed([]logical.Column{*r.weight})...)
	bySign := c.partial(r.node, &signed)
	items := passed(keyColumns(n))
	for i, state := range bySign.States {
		value := expr.MustBuild(expr.NewCase([]expr.When{{If: isInsertion(*r.weight), Then: state.Ref()}},
			expr.MustCall("-", state.Ref())))
		items = append(items, logical.Item{Column: p.States[i], Expr: value})
	}
	var states logical.Node = &logical.Project{Input: bySign, Items: items}
	if cols := p.Columns(); total {
		states = &logical.SetOp{
			Kind: logical.UnionAll, Parts: []logical.Node{p, states}, Cols: [][]logical.Column{cols, cols}, Out: cols,
		}
	}
	s.Derived, s.Importable = true, false
	node := c.foldStates(states, p, s)
	if !total {
		node.Merge = &logical.Filter{Input: node.Merge, Cond: expr.MustCall("<>", p.States[0].Ref(), integer(0))}
	}
	node.Body, node.Out = &logical.Project{Input: node.Body, Items: results}, n.Columns()
	return c.output(node, true)
}

// withPlainColumns computes the keys and arguments of n as columns of r, and drops the other
// columns. The state then holds only what n needs, and no expression is evaluated twice.
func (c *converter) withPlainColumns(r relation, n *logical.Aggregate) (relation, *logical.Aggregate) {
	items := slices.Clone(n.Keys)
	out := &logical.Aggregate{Keys: passed(keyColumns(n))}
	for _, a := range n.Aggs {
		guard := a.Call.Filter
		call := a.Call.Rewrite(func(e expr.Expr) expr.Expr {
			if _, constant := e.(*expr.Literal); constant {
				return e
			}
			// the FILTER clause may guard against errors in the argument
			if guard != nil && e != guard && expr.CanFail(e) {
				e = expr.MustBuild(expr.NewCase([]expr.When{{If: guard, Then: e}}, nil))
			}
			at := slices.IndexFunc(items, func(it logical.Item) bool {
				return expr.Equal(it.Expr, e) && !expr.Volatile(e)
			})
			if at < 0 {
				at, items = len(items),
					append(items, logical.Item{Column: c.newColumn(expr.String(e), e.Type()), Expr: e})
			}
			return items[at].Ref()
		})
		out.Aggs = append(out.Aggs, logical.AggItem{Column: a.Column, Call: call})
	}
	return r.project(items), out
}

// recomputeGroups stores the rows of each group, and runs the given body over the groups that
// change.
func (c *converter) recomputeGroups(
	r relation, keys []logical.Column, s State, body func(feed logical.Node) logical.Node,
) relation {
	in := r.input(keys)
	s.Columns, s.Derived, s.Importable = s.Columns+" of "+columnList(in.Cols)+orderText(in.Order),
		in.Weight != nil, false
	in.State = c.newState(s)
	n := &logical.Stateful{
		Rule: logical.Recompute, From: []logical.StateInput{in}, Body: body(&logical.Feed{Out: in.Cols}),
		Total: len(keys) == 0, What: "aggregate " + s.What, Keeps: keptRows(in),
	}
	n.Out = n.Body.Columns()
	c.storeOutput(n, keys)
	return c.output(n, true)
}

// groupBuckets is the number of parts into which aggregateInBuckets divides a group. A change to a
// group of a million rows then reads about 4,000 rows and 256 states.
const groupBuckets = 256

// aggregateInBuckets aggregates a changing stream using aggregates such as max, whose states can be
// merged but not subtracted. When a row changes, the state of one bucket of its group is
// recomputed, and the group's buckets are then merged.
func (c *converter) aggregateInBuckets(r relation, n *logical.Aggregate, s State) relation {
	r, n = c.withPlainColumns(r, n)
	values := []expr.Expr{integer(0)}
	for _, col := range r.cols[len(n.Keys):] {
		values = append(values, col.Ref())
	}
	bucket := c.newColumn("bucket", types.INT)
	number := expr.MustCall("abs", expr.MustCall("%", expr.MustCall("hash", values...), integer(groupBuckets)))
	r = r.project(append(passed(r.cols), logical.Item{Column: bucket, Expr: number}))

	inBucket := *n
	inBucket.Keys = passed(append(keyColumns(n), bucket))
	p := c.partial(nil, &inBucket)
	buckets := c.recomputeGroups(r, keyColumns(&inBucket), s, func(feed logical.Node) logical.Node {
		// the Partial phase may emit several states for one group
		return inPhase(p, logical.Combine, inPhase(p, logical.Partial, feed))
	})
	buckets.node.(*logical.Stateful).Keeps = fmt.Sprintf("all rows; a change recomputes 1/%d of its group",
		groupBuckets)

	whole := &logical.AggregatePhase{Of: n, States: p.States}
	out := c.recomputeGroups(buckets, keyColumns(n), s, func(feed logical.Node) logical.Node {
		return inPhase(whole, logical.Final, feed)
	})
	out.node.(*logical.Stateful).Keeps = fmt.Sprintf("up to %d partial results per group", groupBuckets)
	return out
}
