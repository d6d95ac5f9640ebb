package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// convertChangelog converts a table whose connector reports its insertions and deletions. The query
// keeps a copy of the table, so that it can derive the changes when the connector sends the whole
// table instead, as it does after TRUNCATE.
func (c *converter) convertChangelog(n *logical.FollowTable, d demand) relation {
	r := c.convert(n.Input, demand{order: true, counted: true})
	cols, isDeleted := n.Columns(), n.Deleted.Ref()
	inserted := r.with(&logical.Filter{Input: r.node, Cond: expr.MustCall("not", isDeleted)}).project(passed(cols))
	if d.appends || n.FromEnd {
		c.info.InsertionsOnly = union(c.info.InsertionsOnly, []string{n.Path})
		inserted.timeline = timeline{}
		return c.countRead(inserted, d.counted)
	}
	inserted.unstable, c.info.CopiesChangelog = true, true
	out := c.diff(inserted, true)
	table := out.node.(*logical.Stateful)
	table.Keeps = "all rows"
	if !replacesTable(r.node) {
		weight := c.newWeight()
		sign := expr.MustBuild(expr.NewCase([]expr.When{{If: isDeleted, Then: integer(-1)}}, integer(1)))
		changes := &logical.Project{
			Input: r.node, Items: append(passed(cols), logical.Item{Column: weight, Expr: sign}),
		}
		table.Rule, table.From[0].Node, table.From[0].Weight = logical.Update, changes, &weight
	}
	out.timeline = timeline{}
	return c.countRead(out, d.counted)
}

// replacesTable reports whether the scan below n reads a whole table in this epoch.
func replacesTable(n logical.Node) (found bool) {
	logical.Walk(n, func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok && len(s.Options.Splits) > 0 {
			found = s.Options.Splits[0].ReplacesTable
		}
	})
	return found
}

// writeKeyed configures the given sink to write r to a connector that performs upserts. The sink's
// last column marks deletions. An append-only stream keeps all of its rows. For an updating result,
// each epoch writes one row for each key that has changed.
func (c *converter) writeKeyed(out *logical.Sink, r relation, t logical.Target) {
	c.info.Targets = append(c.info.Targets, Target{Target: t, Updating: r.updating})
	r = c.asStream(r, false)
	if out.Input, out.Target = r.node, &t; r.weight == nil {
		return
	}
	var keys []logical.Column
	for _, name := range t.Options.Key {
		keys = append(keys, out.Cols[slices.Index(out.Names, name)])
	}
	keys, r.order, c.emitsChanges, c.info.DeletesFrom = distinctColumns(keys), nil, true, t.Path
	r = c.withUniqueKeys(r.project(passed(distinctColumns(out.Cols))), keys)
	// A key has at most one deletion and one insertion, and the insertion supersedes the deletion.
	latest := &logical.Distinct{
		Input: &logical.Sort{Input: r.node, Keys: []logical.SortKey{{Column: *r.weight, Desc: true}}},
		On:    keys, Ordered: true,
	}
	last := len(out.Cols) - 1
	flag := logical.Item{
		Column: c.newColumn(out.Cols[last].Name, out.Cols[last].Type),
		Expr:   combine([]expr.Expr{out.Cols[last].Ref(), expr.MustCall("<", r.weight.Ref(), integer(0))}, true),
	}
	out.Input = &logical.Project{Input: latest, Items: append(passed(distinctColumns(out.Cols[:last])), flag)}
	out.Cols = append(slices.Clone(out.Cols[:last]), flag.Column)
}
