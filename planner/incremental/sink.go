package incremental

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// convertSink converts the whole plan.
func (c *converter) convertSink() *logical.Sink {
	root := c.Optimized
	d := demand{order: true, last: true}
	if c.cfg.View {
		d = demand{order: true, updating: true}
	} else if t := root.Target; t != nil {
		d.appends = onlyAppends(t)
	}
	r := c.countUsed(c.convert(root.Input, d))
	if !r.stream && !r.updating && !r.upsert { // the optimizer has removed the streams
		r = c.once(r)
	}
	if c.info.Updating = r.updating; r.stream {
		r = r.project(passed(distinctColumns(root.Cols)))
	}
	out := &logical.Sink{Cols: root.Cols, Names: root.Names}
	switch {
	case c.cfg.View:
		c.storeView(out, r)
	case root.Target != nil:
		c.write(out, r, *root.Target)
	case !r.updating:
		out.Input = r.node
	case c.epoch.Redraw:
		c.writeWhole(out, r)
	default:
		out.Input = c.insertedRows(r)
	}
	c.info.Ticks, c.info.EmitsChanges = c.info.Ticks || r.usesClock, c.emitsChanges
	for _, sh := range root.Shared {
		if s := c.sources(sh.Input); !s.streams && len(s.outerRefs) == 0 {
			out.Shared = append(out.Shared, sh)
		}
	}
	out.Shared, out.Beside = append(out.Shared, c.newShared...), c.beside
	if len(c.info.States) > 0 {
		out.State = new(c.epoch.Files)
	}
	return out
}

func distinctColumns(cols []logical.Column) (out []logical.Column) {
	for _, col := range cols {
		if !hasColumn(out, col) {
			out = append(out, col)
		}
	}
	return out
}

// onlyAppends reports whether a target supports only appending rows.
func onlyAppends(t *logical.Target) bool {
	return len(t.Options.Key) == 0 && (strings.HasSuffix(t.Path, "/") || strings.EqualFold(t.Options.Mode, "append"))
}

// insertedRows returns the rows that each epoch adds to an updating result, in order.
func (c *converter) insertedRows(r relation) logical.Node {
	if !r.stream {
		return c.insertions(c.asStream(r, false)).node
	}
	if r.weight == nil {
		return sortedPerEpoch(r, true).node
	}
	// A row that only changes position within the result does not count as new.
	order := r.order
	if slices.ContainsFunc(order, func(k logical.SortKey) bool { return !hasColumn(r.cols, k.Column) }) {
		order = nil
	}
	r.order = order
	return c.insertions(c.consolidated(r)).node
}

// write configures the given sink to write r to a target.
func (c *converter) write(out *logical.Sink, r relation, t logical.Target) {
	switch {
	case t.IsKeyed():
		c.writeKeyed(out, r, t)
	case r.upsert:
		out.Input, out.Target = r.node, &t
		c.info.Targets = append(c.info.Targets, Target{Target: t, Updating: true})
		if c.emitsChanges {
			c.info.DeletesFrom = t.Path
		}
	case !r.updating:
		out.Input, out.Target = r.node, c.addTarget(t, false, "append")
	case r.stream && r.weight == nil && r.order == nil && t.Options.CanBeWrittenInPieces() &&
		!t.NeedsOutbox() && !onlyAppends(&t): // the result is append-only
		out.Input, out.Target = r.node, c.addTarget(t, true, "append")
	default:
		mode := t.Options.Mode
		if strings.EqualFold(mode, "error") {
			mode = ""
		}
		if strings.EqualFold(mode, "append") {
			c.addNotice("mode = 'append' appends the whole result each time it changes; " +
				"use EMIT CHANGES to append only the changes")
		}
		out.Target = c.addTarget(t, true, mode)
		c.writeWhole(out, r)
	}
}

// addTarget registers a target and returns it with the write mode for the current epoch. The mode
// argument is the write mode after the first epoch.
func (c *converter) addTarget(t logical.Target, updating bool, mode string) *logical.Target {
	c.info.Targets = append(c.info.Targets, Target{Target: t, Mode: mode, Updating: updating})
	starts := c.epoch.First || updating && len(c.epoch.Imports) > 0
	if !starts || t.Options.Mode == "" && !updating {
		t.Options.Mode = mode
	} else if !c.epoch.First {
		t.Options.Mode = "" // after importing old state, the query outputs its whole result again
	}
	return &t
}

// writeWhole configures the given sink to receive all rows of an updating result in every epoch
// that rewrites the result.
func (c *converter) writeWhole(out *logical.Sink, r relation) {
	c.info.Rewrites = true
	if out.Input = r.node; r.stream {
		table := c.table(c.inArrivalOrder(r), logical.Snapshot)
		table.What, table.Keeps, out.Input = "current result", "all rows", table
		if !c.epoch.Rewrite {
			table.Rule = logical.Update
		}
	}
	if !c.epoch.Rewrite {
		out.Target, out.Discard = nil, true
	}
}

// storeView configures the given sink to apply the changes of r to the state of a materialized
// view. The state holds the view's columns, followed by any other columns that it is sorted by.
func (c *converter) storeView(out *logical.Sink, r relation) {
	r = c.inArrivalOrder(c.asStream(r, !r.stream && r.updating))
	items := make([]logical.Item, len(out.Cols))
	for i, col := range out.Cols {
		items[i] = logical.Item{Column: c.newColumn(out.Names[i], col.Type), Expr: col.Ref()}
	}
	r = r.project(items)
	table := c.table(r, logical.Update)
	c.info.ViewState = table.From[0].State
	for _, col := range table.Out {
		c.info.ViewSchema = append(c.info.ViewSchema, types.Field{Name: col.Name, Type: col.Type})
	}
	table.What, table.Keeps = "materialized view", "all rows"
	out.Input, out.Discard, c.emitsChanges = table, true, true
	c.epoch.Files.EveryEpoch = true
}

func (c *converter) convertTee(n *logical.Tee, d demand) relation {
	if n.Divert != nil {
		return c.convertRejects(n, d)
	}
	d.order, d.counted, d.appends = true, false, d.appends || onlyAppends(&n.Target)
	r := c.convert(n.Input, d)
	if !r.updating {
		tee := *n
		tee.Input, tee.Target = r.node, *c.addTarget(n.Target, false, "append")
		return r.with(&tee)
	}
	source := c.share(r, "the rows of TEE INTO")
	side := &logical.Sink{Cols: n.Cols, Names: n.Names}
	c.write(side, c.readAll(source).project(passed(distinctColumns(n.Cols))), n.Target)
	c.beside = append(c.beside, side)
	return c.readAll(source)
}

// convertRejects converts REJECTS INTO. Rejected rows are counted as skipped, so the rows that were
// read are counted after this node rather than by the scan below it.
func (c *converter) convertRejects(n *logical.Tee, d demand) relation {
	byEventTime := d.counted
	d.order, d.counted = true, true
	r, tee := c.convert(n.Input, d), *n
	tee.Input, tee.Target = r.node, *c.addTarget(n.Target, false, "append")
	return c.countRead(r.with(&tee), byEventTime)
}

// convertChanges turns the changes of a relation into an append-only stream.
func (c *converter) convertChanges(n *logical.Changes) relation {
	r := c.countUsed(c.convert(n.Input, demand{order: n.Key != nil, updating: true}))
	r = c.asStream(r, false)
	r.order = nil
	r = r.project(passed(distinctColumns(n.Cols)))
	op := expr.Expr(expr.Constant(logical.InsertOp))
	if r.weight != nil {
		if c.emitsChanges = true; n.Key != nil {
			r = c.withUniqueKeys(r, n.Key)
		}
		if !c.epoch.First || c.epoch.Inputs == nil { // the first epoch has nothing to delete
			r = c.consolidated(r)
			r.node = &logical.Sort{Input: r.node, Keys: []logical.SortKey{{Column: *r.weight}}}
		}
		op = expr.MustBuild(expr.NewCase([]expr.When{{If: isInsertion(*r.weight), Then: op}},
			expr.Constant(logical.DeleteOp)))
	}
	items := append([]logical.Item{{Column: n.Op, Expr: op}}, passed(n.Cols)...)
	out := relation{
		node: &logical.Project{Input: r.node, Items: items}, cols: n.Columns(), stream: n.Key == nil, timeline: derived,
	}
	out.unstable, out.upsert = !out.stream, !out.stream
	return out
}

// withUniqueKeys makes the query fail if a changing stream has several different rows with the same
// key. Deleting one of them would otherwise delete the key from the target.
func (c *converter) withUniqueKeys(r relation, keys []logical.Column) relation {
	in := r.input(keys)
	c.storeInput(&in, "the rows to upsert"+byText(keys))
	number := logical.WindowItem{Column: c.newColumn("row_number", types.INT), Fn: "row_number"}
	rows := &logical.Distinct{Input: &logical.Feed{Out: in.Cols}, On: in.Cols}
	check := &logical.Assert{
		Input: &logical.Window{Input: rows, Partition: keys, Items: []logical.WindowItem{number}},
		Cond:  expr.MustCall("=", number.Ref(), integer(1)), Cols: in.Cols,
		Message: "cannot upsert different rows that have the same key; add LIMIT 1 BY " + nameList(keys) +
			" before INTO to keep one row for each key",
	}
	for _, col := range in.Cols {
		check.Names = append(check.Names, col.Name)
	}
	return c.output(&logical.Stateful{
		Rule: logical.Recompute, From: []logical.StateInput{in}, Out: in.Cols, Body: check,
		What: "check that " + nameList(keys) + " is unique", Keeps: "all rows",
	}, true)
}
