package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

func (c *converter) convertSetOp(n *logical.SetOp, d demand) relation {
	below := demand{updating: true}
	if n.Kind == logical.UnionAll {
		below = d.passedOn()
		below.order = false
	}
	parts := make([]relation, len(n.Parts))
	streams, changes, updating := 0, false, false
	for i, part := range n.Parts {
		r := c.convert(part, below)
		r.order = nil
		items := passed(n.Cols[i])
		for k := range items {
			items[k].Column = n.Out[k]
		}
		if parts[i] = r.project(items); r.stream {
			streams++
		}
		changes, updating = changes || r.weight != nil, updating || r.updating
	}
	if streams == 0 {
		return c.boundedOver(n, parts, func(nodes []logical.Node) logical.Node { return withParts(n, nodes) })
	}
	if left := parts[0]; n.Asof && left.stream && !changes && !parts[1].stream && !parts[1].updating {
		left = c.countUsed(left)
		left.node, left.asof = withParts(n, []logical.Node{left.node, parts[1].node}), true
		return left
	}
	for i, part := range parts {
		if n.Kind == logical.UnionAll && !n.Asof && !updating && !part.stream {
			parts[i] = c.once(part) // a bounded input is typically the history that precedes a stream
		} else {
			parts[i] = c.asStream(part, false)
		}
	}
	if n.Kind == logical.UnionAll {
		return c.unionAll(parts, n.Out)
	}
	return c.compareCounts(n, parts)
}

// withParts returns n over inputs that already have its output columns.
func withParts(n *logical.SetOp, parts []logical.Node) logical.Node {
	out := *n
	out.Parts, out.Cols = parts, slices.Repeat([][]logical.Column{n.Out}, len(parts))
	return &out
}

// boundedOver returns the relation for a node whose converted inputs are all bounded.
func (c *converter) boundedOver(n logical.Node, inputs []relation, build func([]logical.Node) logical.Node) relation {
	out := relation{cols: n.Columns(), timeline: derived}
	var nodes []logical.Node
	for _, in := range inputs {
		nodes, out.tables = append(nodes, in.node), union(out.tables, in.tables)
		out.updating, out.unstable = out.updating || in.updating, out.unstable || in.unstable
		out.usesClock, out.upsert = out.usesClock || in.usesClock, out.upsert || in.upsert
	}
	out.node = build(nodes)
	c.noteUnrepeatable(&out, logical.Exprs(n))
	return out
}

// unionAll combines streams that have the same columns.
func (c *converter) unionAll(parts []relation, cols []logical.Column) relation {
	out := relation{cols: cols, stream: true, timeline: timeline{event: parts[0].event}}
	for _, part := range parts {
		out.counted = out.counted || part.counted
		if part.weight != nil && out.weight == nil {
			out.weight = new(c.newWeight())
		}
	}
	out.marks = parts[0].marks
	n := &logical.SetOp{Kind: logical.UnionAll, Out: append(slices.Clip(cols), out.hidden(cols)...)}
	for _, part := range parts {
		if out.counted {
			part = c.countUsed(part)
		}
		if out.weight != nil && part.weight == nil {
			weight := logical.Item{Column: c.newWeight(), Expr: integer(1)}
			part.node = &logical.Project{Input: part.node, Items: append(passed(cols), weight)}
			part.weight = &weight.Column
			c.info.CannotRebuild = "the query combines an updating result with rows that are not saved in its state"
		}
		n.Parts, n.Cols = append(n.Parts, part.node), append(n.Cols, append(slices.Clip(cols), part.hidden(cols)...))
		out.updating = out.updating || part.updating
		out.clocks, out.counters = union(out.clocks, part.clocks), union(out.counters, part.counters)
		if out.marks = unionMarks(out.marks, part.marks); part.event != out.event {
			out.event = 0
		}
	}
	if slices.ContainsFunc(parts, func(part relation) bool { return len(part.clocks) == 0 }) {
		out.clocks = nil
	}
	out.node = n
	return out
}

// compareCounts computes INTERSECT or EXCEPT by counting the copies of each row on each side.
func (c *converter) compareCounts(n *logical.SetOp, parts []relation) relation {
	isLeft := c.newColumn("left", types.BOOL)
	for i, part := range parts {
		parts[i] = c.countUsed(part).
			project(append(passed(n.Out), logical.Item{Column: isLeft, Expr: expr.Constant(i == 0)}))
	}
	left, right := c.newColumn("left rows", types.INT), c.newColumn("right rows", types.INT)
	counts := c.aggregate(c.unionAll(parts, parts[0].cols), &logical.Aggregate{
		Keys: passed(n.Out),
		Aggs: []logical.AggItem{
			{Column: left, Call: expr.MustAggregate("count", isLeft.Ref())},
			{Column: right, Call: expr.MustAggregate("count", expr.MustCall("not", isLeft.Ref()))},
		},
	}, State{What: "row counts for " + string(n.Kind) + " of " + nameList(n.Out), Types: typeList(n.Out)})

	l, r := expr.Expr(left.Ref()), expr.Expr(right.Ref())
	if n.Kind == logical.Intersect || n.Kind == logical.Except {
		l, r = expr.MustCall("least", l, integer(1)), expr.MustCall("least", r, integer(1))
	}
	copies := expr.MustCall("least", l, r)
	if n.Kind == logical.Except || n.Kind == logical.ExceptAll {
		copies = expr.MustCall("-", l, r)
	}
	copied := &logical.Unnest{
		Input: counts.node, List: expr.MustCall("range", integer(0), copies), Element: c.newColumn("copy", types.INT),
	}
	return c.consolidated(counts.with(copied).project(passed(n.Out)))
}

// consolidated removes the insertions and deletions of a changing stream that cancel out.
func (c *converter) consolidated(r relation) relation {
	if r.weight == nil {
		return r
	}
	in := r.input(nil)
	n := &logical.Stateful{
		Rule: logical.Update, From: []logical.StateInput{in}, Out: in.Cols, Weight: c.newWeight(), What: "net changes",
	}
	r.node, r.weight = n, &n.Weight
	return r
}
