package incremental

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// A relation is a converted node together with what is known about its rows.
type relation struct {
	node logical.Node
	// cols are the columns of the original node. The converted node also has the weight column and
	// the columns that the order field refers to.
	cols []logical.Column

	stream   bool
	weight   *logical.Column   // nil unless the relation is a changing stream
	updating bool              // users see the relation as a table, even if it is append-only
	order    []logical.SortKey // order of a stream's rows, if it is not their order of arrival

	timeline
	origin int  // ID of the shared table whose current-epoch rows this relation derives from, or 0
	asof   bool // the relation is the merged input of an ASOF JOIN with a bounded table

	// The remaining fields apply to bounded relations.
	tables    []string // paths of the tables that the rows depend on
	unstable  bool     // the rows can differ in every epoch
	upsert    bool     // the rows are the new contents of an upsert's target
	usesClock bool     // the rows depend on now()
}

// A timeline records the event time of an append-only stream and the clocks that its rows have
// passed through.
type timeline struct {
	event     int      // ID of the event time column, or 0
	clocks    []*clock // the clocks whose watermark applies to the event time column
	closed    []int    // IDs of the columns for which rows with equal values all arrive in the same epoch
	marks     []mark   // the watermarks of the columns
	uncounted bool     // the rows were not counted at the source
	counted   bool     // the rows that pass the filters have been counted
	counters  []*clock // the clocks that counted those rows
}

// derived is the timeline of an operator that combines rows from different epochs.
var derived = timeline{counted: true}

// renamed returns a copy of the timeline with new column IDs. The ids argument maps each old ID to
// its new IDs.
func (t timeline) renamed(ids map[int][]int) timeline {
	event, closed := ids[t.event], t.closed
	if t.event, t.closed = 0, nil; len(event) > 0 {
		t.event = event[0]
	}
	marks := t.marks
	t.marks = nil
	for _, m := range marks {
		for _, m.id = range ids[m.id] {
			t.marks = append(t.marks, m)
		}
	}
	for _, id := range closed {
		t.closed = append(t.closed, ids[id]...)
	}
	return t
}

// isClosedBy reports whether all rows with equal values in cols arrive in the same epoch. An
// operator that groups by cols then needs no state.
func (r *relation) isClosedBy(cols []logical.Column) bool {
	return r.order == nil && slices.ContainsFunc(cols, func(c logical.Column) bool {
		return slices.Contains(r.closed, c.ID)
	})
}

func (r *relation) isConstant() bool { return !r.stream && !r.unstable && len(r.tables) == 0 }

// with returns a copy of r whose node is n. The new node must pass the columns of r through.
func (r relation) with(n logical.Node) relation {
	r.node = n
	return r
}

// hidden returns the columns that the converted node has in addition to cols.
func (r *relation) hidden(cols []logical.Column) (extra []logical.Column) {
	for _, k := range r.order {
		if !hasColumn(cols, k.Column) && !hasColumn(extra, k.Column) {
			extra = append(extra, k.Column)
		}
	}
	if r.weight != nil {
		extra = append(extra, *r.weight)
	}
	return extra
}

// stored returns the columns that an operator must store for each row.
func (r *relation) stored() []logical.Column {
	cols := slices.Clone(r.cols)
	for _, k := range r.order {
		if !hasColumn(cols, k.Column) {
			cols = append(cols, k.Column)
		}
	}
	return cols
}

// input returns r as an input of a stateful node with the given keys.
func (r *relation) input(keys []logical.Column) logical.StateInput {
	return logical.StateInput{Node: r.node, Cols: r.stored(), Weight: r.weight, Keys: keys, Order: r.order}
}

// project returns the relation with the given columns. It keeps the hidden columns.
func (r relation) project(items []logical.Item) relation {
	cols := (&logical.Project{Items: items}).Columns()
	ids := map[int][]int{}
	for _, it := range items {
		if c, ok := it.Expr.(*expr.Column); ok {
			ids[c.ID] = append(ids[c.ID], it.ID)
		}
	}
	r.node = &logical.Project{Input: r.node, Items: slices.Concat(items, passed(r.hidden(cols)))}
	marks := r.marksOf(items)
	r.cols, r.timeline = cols, r.renamed(ids)
	r.marks = marks
	return r
}

func passed(cols []logical.Column) []logical.Item {
	items := make([]logical.Item, len(cols))
	for i, c := range cols {
		items[i] = logical.Item{Column: c, Expr: c.Ref()}
	}
	return items
}

func hasColumn(cols []logical.Column, c logical.Column) bool {
	return slices.ContainsFunc(cols, func(have logical.Column) bool { return have.ID == c.ID })
}

func (c *converter) newColumn(name string, t types.Type) logical.Column {
	c.lastID++
	return logical.Column{ID: c.lastID, Name: name, Type: t}
}

func (c *converter) newColumns(like []logical.Column) []logical.Column {
	out := make([]logical.Column, len(like))
	for i, col := range like {
		out[i] = c.newColumn(col.Name, col.Type)
	}
	return out
}

func (c *converter) newWeight() logical.Column { return c.newColumn("weight", types.INT) }

// compute extends r with a column for each expression. It returns the new relation and those
// columns.
func (c *converter) compute(r relation, exprs []expr.Expr) (relation, []logical.Column) {
	items, cols := passed(r.cols), make([]logical.Column, len(exprs))
	for i, e := range exprs {
		if col, ok := e.(*expr.Column); ok {
			cols[i] = logical.Column{ID: col.ID, Name: col.Name, Type: col.T}
		} else {
			cols[i] = c.newColumn(expr.String(e), e.Type())
			items = append(items, logical.Item{Column: cols[i], Expr: e})
		}
	}
	if len(items) > len(r.cols) {
		r = r.project(items)
	}
	return r, cols
}

// output returns the relation for a stateful node whose inputs have already been set. If the
// "changes" flag is false, the node only ever inserts rows.
func (c *converter) output(n *logical.Stateful, changes bool) relation {
	n.Weight = c.newWeight()
	r := relation{node: n, cols: n.Out, stream: true, updating: changes, timeline: derived}
	if changes {
		r.weight, n.Replay = &n.Weight, c.epoch.Replay
	}
	return r
}

// storeInput registers the state that holds the rows of an input.
func (c *converter) storeInput(in *logical.StateInput, what string) {
	in.State = c.newState(State{
		What: what, Types: typeList(in.Keys), Columns: columnList(in.Cols) + orderText(in.Order),
		Derived: in.Weight != nil,
	})
}

func join[T any](list []T, text func(T) string) string {
	parts := make([]string, len(list))
	for i, v := range list {
		parts[i] = text(v)
	}
	return strings.Join(parts, ", ")
}

func nameList(cols []logical.Column) string {
	return join(cols, func(c logical.Column) string { return c.Name })
}

// typeList and columnList describe TIME and UUID as STRING, as earlier releases do in checkpoints.
func typeList(cols []logical.Column) string {
	return join(cols, func(c logical.Column) string { return c.Type.WithoutDomains().String() })
}

func columnList(cols []logical.Column) string {
	return join(cols, func(c logical.Column) string { return c.Name + " " + c.Type.WithoutDomains().String() })
}

func orderText(keys []logical.SortKey) string {
	if len(keys) == 0 {
		return ""
	}
	return " ORDER BY " + join(keys, func(k logical.SortKey) string {
		text := k.Column.Name
		if k.Desc {
			text += " DESC"
		}
		if k.NullsFirst {
			text += " NULLS FIRST"
		}
		return text
	})
}

func perText(keys []logical.Column) string {
	if len(keys) == 0 {
		return ""
	}
	return " per " + nameList(keys)
}

func byText(keys []logical.Column) string {
	if len(keys) == 0 {
		return ""
	}
	return " BY " + nameList(keys)
}
