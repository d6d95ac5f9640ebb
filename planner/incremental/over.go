package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// windowByTime converts window functions whose results become final as the watermark advances. ok
// is false if their results do not become final. The cond argument has the same meaning as in
// convertWindow.
func (c *converter) windowByTime(r relation, n *logical.Window, d demand, cond expr.Expr) (_ relation, ok bool) {
	if col, m, ok := r.markedColumn(n.Partition); ok {
		ordered := d.order || dependsOnTies(n)
		if r, m.clocks = c.enforce(r, m), nil; ordered {
			r = c.inArrivalOrder(r)
		}
		return c.perEpoch(sortedPerEpoch(c.release(withoutOutranked(r, n, cond), col, m, ordered), true), n), true
	}
	if len(n.Order) == 0 || n.Order[0].Desc || slices.ContainsFunc(n.Items, looksAhead) {
		return r, false
	}
	time := n.Order[0].Column
	m, ok := r.usableMark(time.Ref())
	if !ok {
		return r, false
	}
	w := c.newRunningWindow(r, n)
	r = c.release(r, time, m, d.order || w.rows > 0 || dependsOnTies(n))
	out := c.output(w.node(r, m), false)
	if limit, _ := rankLimit(n, cond); w.keepsAll {
		c.warnOfGrowth("the window function "+n.Items[0].Text(),
			"use a frame such as RANGE INTERVAL '1 hour' PRECEDING")
	} else if limit > 0 && len(n.Partition) > 0 {
		c.warnOfGrowth("the deduplication by "+nameList(n.Partition),
			"add time_bucket(1h, "+time.Name+") to PARTITION BY")
	}
	out.cols, out.order, out.updating = n.Columns(), r.order, r.updating
	out.marks, out.closed = m.withDependents(r.marks), []int{time.ID}
	return sortedPerEpoch(out, d.order), true
}

// withoutOutranked is an early filter for the case where cond selects the best rows of each
// partition. It ranks each chunk of an epoch separately, and drops the rows that already fail cond
// within their chunk.
func withoutOutranked(r relation, n *logical.Window, cond expr.Expr) relation {
	best := bestRowsCondition(n, cond)
	if best == nil {
		return r
	}
	return r.with(inChunks(r, "keep the rows with "+expr.String(best), func(chunk relation) logical.Node {
		ranks := *n
		if ranks.Input = chunk.node; dependsOnTies(n) {
			ranks.Order = slices.Concat(n.Order, r.order)
		}
		return &logical.Project{Input: &logical.Filter{Input: &ranks, Cond: best}, Items: passed(r.stored())}
	}))
}

// withoutOutrankedGroups applies withoutOutranked to the groups of closed windows, before any sort.
// A large epoch can close millions of groups. Any other relation is returned unchanged.
func withoutOutrankedGroups(r relation, n *logical.Window, cond expr.Expr) relation {
	groups := r
	sort, isSorted := r.node.(*logical.Sort)
	if isSorted {
		groups.node, groups.order = sort.Input, sort.Keys
	}
	fold, ok := groups.node.(*logical.Stateful)
	if !ok || fold.Rule != logical.Fold || fold.Closing == nil || !r.stream || r.weight != nil || n.Asof {
		return r
	}
	best := withoutOutranked(groups, n, cond).node
	if isSorted {
		best = withInput(sort, best)
	}
	return r.with(best)
}

// bestRowsCondition returns the part of cond that keeps only the best rows: those with the lowest
// ranks, or with the minimum or maximum of a column. It returns nil if there is no such part. The
// window results for the best rows do not depend on the other rows.
func bestRowsCondition(n *logical.Window, cond expr.Expr) expr.Expr {
	if limit, ties := rankLimit(n, cond); limit > 0 {
		fn := map[bool]string{false: "row_number", true: "rank"}[ties]
		at := slices.IndexFunc(n.Items, func(it logical.WindowItem) bool { return it.Fn == fn })
		return expr.MustCall("<=", n.Items[at].Ref(), integer(limit))
	}
	it := n.Items[0]
	if cond == nil || len(n.Items) > 1 || it.Agg == nil || it.Agg.Fn != "max" && it.Agg.Fn != "min" ||
		it.Agg.Filter != nil || !coversPartition(it.Frame, n) {
		return nil
	}
	for _, part := range logical.Conjuncts(cond) {
		if call, ok := part.(*expr.Call); ok && call.Fn == "=" &&
			(slices.EqualFunc(call.Args, []expr.Expr{it.Ref(), it.Agg.Args[0]}, expr.Equal) ||
				slices.EqualFunc(call.Args, []expr.Expr{it.Agg.Args[0], it.Ref()}, expr.Equal)) {
			return part
		}
	}
	return nil
}

func coversPartition(f logical.Frame, n *logical.Window) bool {
	return f.Start.Kind == logical.UnboundedPreceding &&
		(f.End.Kind == logical.UnboundedFollowing || f.Unit != "rows" && len(n.Order) == 0)
}

// dependsOnTies reports whether a result of n depends on the order of rows with equal sort keys.
func dependsOnTies(n *logical.Window) bool {
	return slices.ContainsFunc(n.Items, func(it logical.WindowItem) bool {
		if it.Agg == nil {
			return it.Fn != "rank" && it.Fn != "dense_rank"
		}
		return it.Agg.Ordered() || it.Frame.Unit == "rows" && !coversPartition(it.Frame, n)
	})
}

// looksAhead reports whether the result for a row can depend on rows with greater sort keys.
func looksAhead(it logical.WindowItem) bool {
	switch it.Fn {
	case "row_number", "rank", "dense_rank":
		return false
	case "lag":
		return lagOffset(it) < 0
	}
	return it.Frame.Unit == "" || it.Frame.End.Kind != logical.Preceding && it.Frame.End.Kind != logical.CurrentRow
}

// lagOffset returns the offset of a call of lag, or -1 if it is not a constant.
func lagOffset(it logical.WindowItem) int64 {
	if len(it.Args) < 2 {
		return 1
	}
	if l, ok := it.Args[1].(*expr.Literal); ok {
		if offset, ok := l.Value.(int64); ok {
			return offset
		}
	}
	return -1
}

// A runningWindow computes window functions that look only backward. It keeps the last rows of each
// partition, as far back as the frames reach. For a frame that starts at UNBOUNDED PRECEDING, each
// kept row also has the totals of all rows before it.
type runningWindow struct {
	*converter
	of *logical.Window

	keepsAll bool      // a function needs all earlier rows
	rows     int64     // number of rows to keep
	reach    expr.Expr // lower bound on the first sort key of the rows to keep, or nil

	arguments []logical.Item       // columns that the totals need
	items     []logical.WindowItem // the window functions to compute
	results   []logical.Item       // the results, as expressions over the items field
	totals    []logical.Item       // the totals to store, as expressions over the items field
}

func (c *converter) newRunningWindow(r relation, n *logical.Window) *runningWindow {
	w := &runningWindow{converter: c, of: n}
	for _, it := range n.Items {
		w.includeBound(r, it.Frame, it.Frame.Start)
		w.includeBound(r, it.Frame, it.Frame.End)
		result := w.add(it)
		switch {
		case it.Fn == "lag":
			w.rows = max(w.rows, lagOffset(it))
		case it.Frame.Unit == "" || it.Frame.Start.Kind == logical.UnboundedPreceding:
			w.rows, result = max(w.rows, 1), w.running(it, result)
		}
		w.results, w.keepsAll = append(w.results, logical.Item{Column: it.Column, Expr: result}),
			w.keepsAll || result == nil
	}
	if w.keepsAll {
		return &runningWindow{converter: c, of: n, keepsAll: true, rows: 1, items: n.Items,
			results: passed(n.Columns()[len(r.cols):])}
	}
	return w
}

// includeBound makes the window keep the rows that a frame's bound can reach.
func (w *runningWindow) includeBound(r relation, f logical.Frame, b logical.Bound) {
	if b.Kind != logical.Preceding {
		return
	}
	if f.Unit == "rows" {
		w.rows = max(w.rows, b.Offset)
		return
	}
	m, ok := mark{}, b.Limit != nil
	if ok {
		m, ok = r.markBelow(b.Limit.Ref())
	}
	switch {
	case !ok:
		w.keepsAll = true
	case w.reach == nil:
		w.reach = m.of
	default:
		w.reach = least(w.reach, m.of)
	}
}

// add adds a window function and returns its result.
func (w *runningWindow) add(it logical.WindowItem) expr.Expr {
	it.Column = w.newColumn(it.Name, it.Type)
	w.items = append(w.items, it)
	return it.Ref()
}

// running returns an expression for a window function's result over all earlier rows, or nil if
// that result cannot be computed from stored totals. The "partial" argument is the function's
// result over only the kept and new rows.
func (w *runningWindow) running(it logical.WindowItem, partial expr.Expr) expr.Expr {
	fn, args, filter := it.Fn, it.Args, expr.Expr(nil)
	if call := it.Agg; call != nil {
		if fn, args, filter = call.Fn, call.Args, call.Filter; call.Distinct || len(call.OrderBy) > 0 {
			return nil
		}
	}
	total := func(fn string, combine func(before, after expr.Expr) expr.Expr, args ...expr.Expr) expr.Expr {
		call := expr.MustAggregate(fn, filter, w.asColumns(args)...)
		inFrame := w.add(logical.WindowItem{Column: logical.Column{Name: fn, Type: call.T}, Agg: call, Frame: it.Frame})
		return combine(w.carried(call, combine), inFrame)
	}
	switch fn {
	case "row_number", "rank":
		return addTotals(w.carried(expr.MustAggregate("count", nil), addTotals), partial)
	case "count", "count_if", "sum":
		return addTotals(w.carried(it.Agg, addTotals), partial)
	case "min", "bool_and":
		return lowerOf(w.carried(it.Agg, lowerOf), partial)
	case "max", "bool_or":
		return higherOf(w.carried(it.Agg, higherOf), partial)
	case "avg":
		value := args[0]
		if value.Type().IsInt() { // the sum must not overflow
			value = castTo(value, types.AsDecimal(value.Type()))
		}
		if it.Type.Equal(types.FLOAT) && value.Type().IsNumeric() {
			return expr.MustCall("/", castTo(total("sum", addTotals, value), types.FLOAT),
				total("count", addTotals, args[0]))
		}
	case "first", "first_value", "last", "last_value":
		// Wrap the value in a struct, to distinguish a NULL value from the absence of rows.
		value, combine := expr.MustBuild(expr.NewStruct([]string{"value"}, args)), earlierOf
		if fn = "first"; it.Fn == "last_value" || it.Agg != nil && it.Agg.Fn == "last" {
			fn, combine = "last", laterOf
		}
		return expr.MustCall("struct_extract", total(fn, combine, value), expr.Constant("value"))
	}
	return nil
}

// carried stores the total of a call with each kept row, and returns the total of the rows that
// precede the kept ones.
func (w *runningWindow) carried(call *expr.AggCall, combine func(before, after expr.Expr) expr.Expr) expr.Expr {
	stored := w.newColumn("earlier "+expr.AggString(call), call.T)
	frame := logical.Frame{
		Unit: "rows", Start: logical.Bound{Kind: logical.UnboundedPreceding},
		End: logical.Bound{Kind: logical.CurrentRow},
	}
	dropped := w.add(logical.WindowItem{
		Column: stored, Fn: "first_value", Args: []expr.Expr{stored.Ref()}, Frame: frame,
	})
	frame.End = logical.Bound{Kind: logical.Preceding, Offset: 1}
	preceding := w.add(logical.WindowItem{Column: stored, Agg: call, Frame: frame})
	w.totals = append(w.totals, logical.Item{Column: stored, Expr: combine(dropped, preceding)})
	return dropped
}

func (w *runningWindow) asColumns(args []expr.Expr) []expr.Expr {
	out := make([]expr.Expr, len(args))
	for i, arg := range args {
		it := logical.Item{Column: w.newColumn(expr.String(arg), arg.Type()), Expr: arg}
		w.arguments, out[i] = append(w.arguments, it), it.Ref()
	}
	return out
}

// The following functions combine the totals of two consecutive ranges of rows. A total is NULL if
// its range has no values.

func addTotals(before, after expr.Expr) expr.Expr {
	return expr.MustCall("coalesce", castTo(expr.MustCall("+", before, after), after.Type()), before, after)
}

func lowerOf(before, after expr.Expr) expr.Expr   { return chooseIf("<", before, after) }
func higherOf(before, after expr.Expr) expr.Expr  { return chooseIf(">", before, after) }
func earlierOf(before, after expr.Expr) expr.Expr { return expr.MustCall("coalesce", before, after) }
func laterOf(before, after expr.Expr) expr.Expr   { return expr.MustCall("coalesce", after, before) }

func chooseIf(comparison string, before, after expr.Expr) expr.Expr {
	better := []expr.When{{If: expr.MustCall(comparison, after, before), Then: after}}
	return expr.MustBuild(expr.NewCase(better, earlierOf(before, after)))
}

func castTo(e expr.Expr, t types.Type) expr.Expr { return expr.MustBuild(expr.NewCast(e, t, false)) }

// node returns the stateful node over the released rows r, whose first sort key has the mark m.
func (w *runningWindow) node(r relation, m mark) *logical.Stateful {
	n, time := w.of, w.of.Order[0].Column
	outputs := slices.Concat(passed(r.stored()), w.results)
	items := passed(r.cols)
	for _, total := range w.totals {
		items = append(items, logical.Item{Column: total.Column, Expr: expr.Null(total.Type)})
	}
	if r = r.project(items); r.order != nil {
		r.order = slices.Concat(n.Order, r.order[1:])
	} else {
		r.order = n.Order
	}
	keep, keeps := w.keptRows()
	current, _ := w.bounds(m.of)
	node := w.carry(r, carrier{
		state: State{What: logical.Describe(n), Types: typeList(n.Partition)}, keeps: keeps, keys: n.Partition,
		prepare: func(feed logical.Node) logical.Node {
			arguments := &logical.Project{Input: feed, Items: append(passed(feed.Columns()), w.arguments...)}
			return &logical.Window{Input: arguments, Partition: n.Partition, Order: n.Order, Items: w.items}
		},
		output: func(rows logical.Node) logical.Node { // the kept rows precede the rows of this epoch
			return &logical.Project{
				Input: &logical.Filter{Input: rows, Cond: atLeast(time.Ref(), current)}, Items: outputs,
			}
		},
		keep: func(rows logical.Node) logical.Node {
			return &logical.Project{Input: &logical.Filter{Input: rows, Cond: keep}, Items: w.keptColumns(r)}
		},
	})
	if w.rows == 0 && w.reach != nil { // no rows of an idle partition need to be retained
		current, later := w.bounds(w.reach)
		w.expire(&node.From[0], time, current, later)
	}
	return node
}

// keptRows returns the condition that selects the rows to keep, and a description of those rows.
func (w *runningWindow) keptRows() (cond expr.Expr, text string) {
	if w.keepsAll {
		return expr.Constant(true), "all rows"
	}
	time := w.of.Order[0].Column
	cond, text = expr.Constant(false), "none"
	if w.reach != nil {
		_, later := w.bounds(w.reach)
		cond, text = atLeast(time.Ref(), later), "rows, until they are outside all frames"
	}
	if w.rows == 0 {
		return cond, text
	}
	following := w.add(logical.WindowItem{Column: time, Fn: "lead", Args: []expr.Expr{time.Ref(), integer(w.rows)}})
	if last := "the last " + expr.String(integer(w.rows)) + " of the rows" + perText(w.of.Partition); w.reach == nil {
		text = last
	} else {
		text += ", and " + last
	}
	return &expr.Logic{Or: true, Args: []expr.Expr{cond, expr.MustCall("is_null", following)}}, text
}

// keptColumns returns the columns of a kept row. Columns that no window function reads are NULL.
func (w *runningWindow) keptColumns(r relation) []logical.Item {
	needed := slices.Clone(w.of.Partition)
	for _, k := range r.order {
		needed = append(needed, k.Column)
	}
	for _, it := range w.of.Items {
		needed = append(needed, it.Limits()...)
		for _, e := range it.Exprs() {
			for _, id := range expr.Columns(e) {
				needed = append(needed, logical.Column{ID: id})
			}
		}
	}
	items := passed(r.stored())
	for i, it := range items {
		if at := slices.IndexFunc(w.totals, func(total logical.Item) bool { return total.ID == it.ID }); at >= 0 {
			items[i] = w.totals[at]
		} else if !hasColumn(needed, it.Column) {
			items[i].Expr = expr.Null(it.Type)
		}
	}
	return items
}
