package analyze

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/internal/decorrelate"
	"github.com/rainsql/rainsql/planner/logical"
)

// A WITH RECURSIVE table is computed during planning. The non-recursive term runs once, and the
// recursive term then runs on the rows from the previous step until a step produces no rows. The
// query reads the accumulated rows.

// These limits on recursion are needed because the rows are held in memory and each step is a
// separate query.
const (
	maxRecursiveRows  = 1_000_000
	maxRecursiveSteps = 10_000
)

// seenRowBytes estimates the memory per entry in the set that UNION uses to remove duplicates.
const seenRowBytes = 64

// textRows holds rows computed during planning. Values are stored as strings, with nil for NULL.
type textRows struct {
	names []string
	types []types.Type
	cells [][]*string
	read  bool // the query has read these rows

	// outer lists the outer query's columns that the rows are correlated with. Each row stores the
	// values of those columns after its regular values.
	outer []logical.Column
}

// splitRecursion splits a query at its last UNION into the non-recursive and recursive terms. ok is
// false if the query does not end in a UNION whose operand mentions the table's name.
func (a *Analyzer) splitRecursion(l letDefinition) (first, step *ast.Pipeline, all, ok bool) {
	at := len(l.pipe.Verbs) - 1
	if at < 0 {
		return nil, nil, false, false
	}
	union, isUnion := l.pipe.Verbs[at].(*ast.SetOp)
	if !isUnion || union.Op != "UNION" || len(union.Inputs) != 1 {
		return nil, nil, false, false
	}
	start, end := union.Inputs[0].Extent()
	if !strings.Contains(strings.ToLower(l.src[start.Offset:end.Offset]), strings.ToLower(l.name)) {
		return nil, nil, false, false
	}
	before := *l.pipe
	before.Verbs = l.pipe.Verbs[:at]
	return &before, union.Inputs[0], union.Mode == "ALL", true
}

// bindRecursive computes a recursive table. The caller must have set up the environment of its
// definition.
func (a *Analyzer) bindRecursive(l letDefinition, first, step *ast.Pipeline, all bool) *boundTable {
	errors := len(a.diags.List)
	t := a.bindPipeline(first)
	a.renameColumns(t, l.columns)
	if len(a.diags.List) > errors { // do not run the plan, because an invalid clause was omitted from it
		return unknownTable()
	}
	if t.scope.poison || !a.requireBounded(t, first, "WITH RECURSIVE", "remove FOLLOW") {
		return t
	}
	found := &textRows{}
	for _, e := range t.scope.visible() {
		if e.col.Type.Kind == types.Null {
			e.col.Type = types.STRING
		}
		found.names, found.types = append(found.names, e.name), append(found.types, e.col.Type)
	}
	seen := map[string]bool{}
	var key []byte
	add := func(rows [][]*string) [][]*string {
		fresh := rows[:0]
		for _, row := range rows {
			if !all {
				if key = appendRowKey(key[:0], row); seen[string(key)] {
					continue
				}
				a.reserve(seenRowBytes + int64(len(key)))
				seen[string(key)] = true
			}
			a.reserve(logical.CellBytes(row))
			fresh = append(fresh, row)
		}
		found.cells = append(found.cells, fresh...)
		return fresh
	}
	lets := a.env.lets
	defer func() { a.env.lets = lets }()
	readRows := func(rows *textRows) {
		a.env.lets = lets.with(l.name, &letDefinition{name: l.name, rows: rows})
	}
	if len(a.outer) > 0 {
		readRows(&textRows{names: found.names, types: found.types})
		// WITH tables inside the recursive step must not stay bound to this empty set of rows.
		restore := a.saveSharedTables()
		a.bindPipeline(step)
		if restore(); len(a.diags.List) > errors || !a.findOuterOfRecursion(step, found) {
			return unknownTable()
		}
	}
	if a.Typed.areUnknown() { // only the columns and parameter types are needed
		readRows(&textRows{names: found.names, types: found.types})
		for _, part := range []logical.Node{t.node, a.bindPipeline(step).node} {
			a.Typed.noteTypes(&logical.Sink{Input: part, Shared: a.sharedInReadOrder()})
		}
		return a.bindTextRows(found, l.name)
	}
	rows, ok := a.queryRows(t, first, found)
	if !ok {
		return unknownTable()
	}
	steps := 0
	for rows = add(rows); len(rows) > 0; rows = add(rows) {
		if steps++; len(found.cells) > maxRecursiveRows || steps > maxRecursiveSteps {
			a.errorf(step, "add a termination condition, or use UNION instead of UNION ALL",
				"WITH RECURSIVE exceeded the limit of %d iterations or %d rows", maxRecursiveSteps, maxRecursiveRows)
			return unknownTable()
		}
		last := &textRows{names: found.names, types: found.types, cells: rows, outer: found.outer}
		readRows(last)
		restore := a.saveSharedTables()
		mark, sources, widths := a.used, a.nodes, a.widths
		a.widths = nil
		next := a.bindPipeline(step)
		if next.scope.poison || len(a.diags.List) > errors ||
			!a.requireBounded(next, step, "WITH RECURSIVE", "remove FOLLOW") {
			return unknownTable()
		}
		if n := len(next.scope.visible()); n != len(found.names) {
			a.errorf(step, "", "both sides of UNION must have the same number of columns, but they have %d and %d",
				len(found.names), n)
			return unknownTable()
		}
		rows, ok = a.queryRows(next, step, found)
		restore()
		a.nodes, a.widths = sources, widths
		a.releaseTo(mark) // the step's plan is no longer needed
		if !ok {
			return unknownTable()
		}
		if !last.read { // the step is not really recursive, so it runs once
			add(rows)
			break
		}
	}
	return a.bindTextRows(found, l.name)
}

// saveSharedTables returns a function that discards the shared tables created since this call. That
// function also resets the outer tables, because decorrelation replaces their plans with scans of
// shared tables, and the IDs of discarded tables are reused.
func (a *Analyzer) saveSharedTables() (restore func()) {
	shared, uses := slices.Clone(a.shared), maps.Clone(a.letUses)
	plans := map[*boundTable]logical.Node{}
	for _, f := range a.outer {
		if f.table != nil {
			plans[f.table] = f.table.node
		}
	}
	return func() {
		a.shared, a.letUses = shared, uses
		for t, node := range plans {
			t.node = node
		}
	}
}

// findOuterOfRecursion records the columns of the enclosing query that the recursion uses. Both
// terms must already be bound.
func (a *Analyzer) findOuterOfRecursion(at ast.Node, found *textRows) bool {
	last := len(a.outer) - 1
	for _, f := range a.outer[:last] {
		if len(f.used) > 0 {
			a.errorf(at, "rewrite the subquery as a JOIN",
				"WITH RECURSIVE cannot use column %q, which comes from a query more than one level up",
				f.used[0].Name)
			return false
		}
	}
	found.outer = slices.Clone(a.outer[last].used)
	return true
}

// queryRows runs the plan of t and returns its rows as strings, after casting them to the recursive
// table's column types.
func (a *Analyzer) queryRows(t *boundTable, at ast.Node, found *textRows) (rows [][]*string, ok bool) {
	want, node := found.types, t.node
	texts := make([]expr.Expr, len(want), len(want)+len(found.outer))
	if len(found.outer) > 0 {
		// Decorrelation rewrites correlated shared tables in place. Later steps and the rest of the
		// subquery must see them unchanged.
		for _, sh := range a.shared {
			defer func(input logical.Node) { sh.Input = input }(sh.Input)
		}
		around := a.outer[len(a.outer)-1].table
		below, by, unsupported := decorrelate.Subquery(planBuilder{a}, &around.node, found.outer, node)
		if unsupported != "" {
			a.report(errkind.Unsupported, at, "rewrite the subquery as a JOIN",
				"%s is not supported in a correlated recursive query", unsupported)
			return nil, false
		}
		node = below
		for _, c := range found.outer {
			texts = append(texts, mustCast(by[c.ID].Ref(), types.STRING))
		}
	}
	for i, e := range t.scope.visible() {
		x := expr.Expr(e.col.Ref())
		for _, to := range []types.Type{want[i], types.STRING} {
			if x.Type().Equal(to) {
				continue
			}
			cast, err := expr.NewCast(x, to, false)
			if err != nil {
				a.errorf(at, "cast it explicitly", "column %q of the recursive query: %s", e.name, err)
				return nil, false
			}
			x = cast
		}
		texts[i] = x
	}
	sink := &logical.Sink{Shared: a.sharedInReadOrder()}
	items := make([]logical.Item, len(texts))
	for i, x := range texts {
		items[i] = logical.Item{Column: a.newColumn("cell", types.STRING), Expr: x}
		sink.Cols, sink.Names = append(sink.Cols, items[i].Column), append(sink.Names, "cell")
	}
	sink.Input = newProject(node, items)
	rows, err := a.catalog.QueryRows(a.ctx, sink)
	if err != nil {
		a.errorf(at, "", "%s", err)
		return nil, false
	}
	return rows, true
}

// appendRowKey appends an encoding of the row. Two rows have the same encoding only if they are
// equal.
func appendRowKey(key []byte, row []*string) []byte {
	for _, cell := range row {
		if cell == nil {
			key = append(key, 0)
			continue
		}
		key = append(binary.AppendUvarint(key, uint64(len(*cell))+1), *cell...)
	}
	return key
}

// bindTextRows returns a relation that scans rows computed during planning.
func (a *Analyzer) bindTextRows(rows *textRows, table string) *boundTable {
	rows.read = true
	list := &logical.Listing{Name: table, Cells: rows.cells}
	out := &scope{source: table}
	var items []logical.Item
	for i, name := range rows.names {
		text := a.newColumn(name, types.STRING)
		list.Schema = append(list.Schema, types.Field{Name: name, Type: types.STRING})
		list.Out, list.Chosen = append(list.Out, text), append(list.Chosen, i)
		_, item, _ := a.columnFor(name, inCatalogType(mustCast(text.Ref(), rows.types[i]), rows.types[i]))
		items = append(items, item)
		out.entries = append(out.entries, scopeEntry{table: table, name: name, col: item.Column})
	}
	var node logical.Node = list
	for i, c := range rows.outer {
		text := a.newColumn(c.Name, types.STRING)
		list.Schema = append(list.Schema, types.Field{Name: c.Name, Type: types.STRING})
		list.Out, list.Chosen = append(list.Out, text), append(list.Chosen, len(rows.names)+i)
		other := expr.MustBuild(expr.NewCall("is_distinct", mustCast(text.Ref(), c.Type), c.Ref()))
		node = &logical.Filter{Input: node, Cond: not(other)}
	}
	return &boundTable{node: newProject(node, items), scope: out}
}
