package analyze

import (
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A usedLet is a LET that the current statement reads. It is bound only once, no matter how often
// it is read.
type usedLet struct {
	table  *boundTable
	shared *logical.Shared // nil if the LET failed to bind
}

// letTable returns the relation for one use of a LET. The LET is computed once per statement, and
// each use gets fresh column IDs.
func (a *Analyzer) letTable(l letDefinition) *boundTable {
	if l.rows != nil {
		return a.bindTextRows(l.rows, l.name)
	}
	u := a.letUses[l.pipe]
	if u == nil {
		u = a.bindLet(l)
		a.letUses[l.pipe] = u
	}
	return a.scanShared(u, l.name)
}

// scanShared returns a new scan of a shared table.
func (a *Analyzer) scanShared(u *usedLet, name string) *boundTable {
	if u.shared == nil {
		return u.table
	}
	out := &boundTable{scope: u.table.scope.clone(), sorted: u.table.sorted}
	scan := &logical.SharedScan{ID: u.shared.ID, Name: u.shared.Name}
	fresh := map[int]logical.Column{}
	// Skip columns that are out of scope. Otherwise they would accumulate along a chain of LETs and
	// double with each self-join.
	live := u.table.liveColumns()
	for _, c := range u.shared.Input.Columns() {
		if !live[c.ID] {
			continue
		}
		col := a.newColumn(c.Name, c.Type)
		fresh[c.ID] = col
		scan.Out = append(scan.Out, logical.SharedColumn{Column: col, From: c.ID})
	}
	for i, e := range out.scope.entries {
		out.scope.entries[i].table, out.scope.entries[i].usingKey = name, false
		out.scope.entries[i].col = fresh[e.col.ID]
	}
	out.node, out.scope.source = scan, name
	out.flow = u.table.flow.withColumns(func(id int) int { return fresh[id].ID })
	return out
}

// defineCommonTables brings the tables of a WITH clause into scope until the returned function is
// called.
func (a *Analyzer) defineCommonTables(list []*ast.CommonTable) (undefine func()) {
	before := a.env.lets
	for _, c := range list {
		a.defineLet(&letDefinition{
			name: c.Name.Text, columns: c.Columns, pipe: c.Value, src: a.src, env: a.env.lets, macros: a.env.macros,
			unchecked: a.inLet == 0, outer: len(a.outer), recursive: c.Recursive,
		})
	}
	return func() { a.env.lets = before }
}

// bindLet binds a LET in the environment of its definition. Errors in a WITH table are reported
// here, whereas errors in a LET were already reported when it was defined.
func (a *Analyzer) bindLet(l letDefinition) *usedLet {
	a.allowText(l.pipe)
	src, env, outer, inLet := a.src, *a.env, a.outer, a.inLet
	a.src, a.env.lets, a.env.macros, a.outer = l.src, l.env, l.macros, a.outer[:l.outer:l.outer]
	a.env.dialect = l.dialect
	if a.inLet++; l.unchecked {
		a.inLet = 0
	}
	var t *boundTable
	if first, step, all, ok := a.splitRecursion(l); l.recursive && ok {
		t = a.bindRecursive(l, first, step, all)
	} else {
		t = a.bindPipeline(l.pipe)
		a.renameColumns(t, l.columns)
	}
	a.inLet, a.env.dialect = inLet, env.dialect
	a.src, a.env.lets, a.env.macros, a.outer = src, env.lets, env.macros, outer
	u := &usedLet{table: t}
	if !t.scope.poison {
		u.shared = a.newShared(l.name, t.node)
	}
	return u
}

func (a *Analyzer) sharedTable(id int) *logical.Shared {
	return a.shared[id-1]
}

// sharedInReadOrder returns the statement's shared tables in dependency order.
func (a *Analyzer) sharedInReadOrder() []*logical.Shared {
	var out []*logical.Shared
	seen := map[int]bool{}
	var visit func(sh *logical.Shared)
	visit = func(sh *logical.Shared) {
		if seen[sh.ID] {
			return
		}
		seen[sh.ID] = true
		logical.Walk(sh.Input, func(n logical.Node) {
			if s, ok := n.(*logical.SharedScan); ok {
				visit(a.sharedTable(s.ID))
			}
		})
		out = append(out, sh)
	}
	for _, sh := range a.shared {
		visit(sh)
	}
	return out
}

// newShared registers n as a shared table that the statement's plan can read in several places.
func (a *Analyzer) newShared(name string, n logical.Node) *logical.Shared {
	sh := &logical.Shared{ID: len(a.shared) + 1, Name: name, Input: n}
	a.shared = append(a.shared, sh)
	return sh
}

// renameColumns renames the leading columns of t, as in AS t(a, b).
func (a *Analyzer) renameColumns(t *boundTable, names []*ast.Name) {
	if len(names) == 0 || t.scope.poison {
		return
	}
	entries := t.scope.visible()
	if len(names) > len(entries) {
		a.errorf(names[len(entries)], "", "%d column names were specified, but the table has only %d",
			len(names), len(entries))
		t.scope = &scope{poison: true}
		return
	}
	for i, n := range names {
		entries[i].name = n.Text
	}
	out := t.scope.clone()
	out.entries, out.index = entries, nil
	t.scope = out
}

// planBuilder implements decorrelate.Plan without adding exported methods to Analyzer.
type planBuilder struct{ a *Analyzer }

func (p planBuilder) NewColumn(name string, t types.Type) logical.Column {
	return p.a.newColumn(name, t)
}
func (p planBuilder) NewShared(name string, n logical.Node) *logical.Shared {
	return p.a.newShared(name, n)
}
func (p planBuilder) Shared(id int) *logical.Shared { return p.a.sharedTable(id) }
