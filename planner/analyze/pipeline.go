package analyze

import (
	"math"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindPipeline binds a pipeline verb by verb. It never returns nil. If the source has an error, the
// verbs are still checked as far as possible.
func (a *Analyzer) bindPipeline(p *ast.Pipeline) *boundTable {
	depth := a.exprDepth
	a.exprDepth = 0
	defer func() { a.exprDepth = depth }()
	if len(p.With) > 0 {
		defer a.defineCommonTables(p.With)()
	}
	t := &boundTable{node: &logical.Values{Rows: 1}, scope: &scope{}}
	var later deferredEventTime
	defer a.noteCountedTables(p)()
	if p.From != nil {
		resolved := *p
		resolved.From = a.withoutOnly(p.From)
		t, later = a.bindFirstSource(&resolved)
	}
	for verbs := p.Verbs; len(verbs) > 0; {
		makesTime := later.maker != nil && verbs[0] == later.maker
		v, used := a.expandVerb(t, verbs[0]), 1
		if v == nil {
			t.scope, verbs = &scope{poison: true}, verbs[1:]
			continue
		}
		if sort, ok := v.(*ast.Sort); ok && t.scope.operands != nil {
			v = a.withOperandKeys(t, sort, p.Verbs[:len(p.Verbs)-len(verbs)])
		}
		if block, n := a.selectBlock(t, append([]ast.Verb{v}, verbs[1:min(2, len(verbs))]...)); block != nil {
			v, used = block, n
		}
		verbs = verbs[used:]
		v = a.withWindowsWrittenOut(t, v)
		if _, ok := v.(*ast.Extend); !ok {
			t.extends = nil
		}
		next := *t
		switch v := v.(type) {
		case *ast.Filter, *ast.Sort, *ast.Limit, *ast.Tee, *ast.Assert: // these verbs do not modify the scope
		case *ast.Extend: // EXTEND only appends, so consecutive EXTENDs can share a scope
			if t.extends == nil {
				next.scope = t.scope.clone()
			}
		case *ast.Join:
			if v.Asof { // other joins create a new scope in bindJoin
				next.scope = t.scope.clone()
			}
		default:
			next.scope = t.scope.clone()
		}
		a.bindVerb(&next, v)
		if _, ok := v.(*ast.SetOp); !ok {
			next.scope.operands = nil
		}
		if makesTime {
			a.bindDeferredEventTime(later, &next)
		}
		t = &next
		t.dropDeadColumns()
		a.reservePlan(t.node)
	}
	t.extends = nil
	a.reservePlan(t.node)
	return t
}

// liveColumns returns the IDs of the columns that later verbs can refer to.
func (t *boundTable) liveColumns() map[int]bool {
	live := make(map[int]bool, len(t.scope.entries))
	for _, e := range t.scope.entries {
		live[e.col.ID] = true
	}
	t.flow.withColumns(func(id int) int {
		live[id] = true
		return id
	})
	return live
}

// maxDeadColumns is the number of out-of-scope columns that a projection may carry. SELECT and SET
// keep the columns that they replace, so without a limit a chain of them would grow wider at each
// step.
const maxDeadColumns = 32

func (t *boundTable) dropDeadColumns() {
	p, ok := t.node.(*logical.Project)
	if !ok || t.scope.poison || len(p.Items) <= len(t.scope.entries)+maxDeadColumns {
		return
	}
	live := t.liveColumns()
	items := slices.DeleteFunc(slices.Clone(p.Items), func(it logical.Item) bool {
		return !live[it.ID] && it.IsPassThrough()
	})
	t.node = &logical.Project{Input: p.Input, Items: items}
}

// bindVerb converts a verb to plan nodes. Every verb is dispatched here.
func (a *Analyzer) bindVerb(t *boundTable, v ast.Verb) {
	switch v := v.(type) {
	case *ast.Filter:
		a.bindFilter(t, v)
	case *ast.Transform:
		a.bindTransform(t, v)
	case *ast.Select:
		a.bindSelect(t, v)
	case *ast.Values:
		a.bindValues(t, v)
	case *ast.Extend:
		a.bindExtend(t, v)
	case *ast.Set:
		a.bindSet(t, v)
	case *ast.Drop:
		a.bindDrop(t, v)
	case *ast.Rename:
		a.bindRename(t, v)
	case *ast.Aggregate:
		a.bindAggregateVerb(t, v)
	case *ast.Distinct:
		a.bindDistinct(t, v)
	case *ast.Sort:
		a.bindSort(t, v)
	case *ast.Limit:
		a.bindLimit(t, v)
	case *ast.Parse:
		a.bindParse(t, v)
	case *ast.Pivot:
		a.bindPivot(t, v)
	case *ast.Unpivot:
		a.bindUnpivot(t, v)
	case *ast.PivotTable:
		a.bindPivotTable(t, v)
	case *ast.UnpivotTable:
		a.bindUnpivotTable(t, v)
	case *ast.Match:
		a.bindMatch(t, v)
	case *ast.Sample:
		a.bindSample(t, v)
	case *ast.SetOp:
		a.bindSetOp(t, v)
	case *ast.As:
		*t = *t.setAlias(v.Name.Text)
	case *ast.EventTime:
		a.bindEventTime(v, t)
	case *ast.Emit:
		a.bindEmit(t, v)
	case *ast.EmitChanges:
		a.bindEmitChanges(t, v)
	case *ast.Assert:
		a.bindAssert(t, v)
	case *ast.Tee:
		a.bindTee(t, v)
	case *ast.Into:
		a.returnRowsAsJSON(t)
		a.bindInto(t, v)
	case *ast.Insert:
		a.bindInsert(t, v)
	case *ast.Join:
		if v.Asof {
			a.bindAsofJoin(t, v)
		} else {
			a.bindJoin(t, v)
		}
	case *ast.Unnest:
		a.bindUnnest(t, v)
	case *ast.Exec:
		a.bindExec(t, v)
	default:
		a.errorf(v, "", "unknown verb %T", v)
	}
}

func (a *Analyzer) bindFilter(t *boundTable, v *ast.Filter) {
	cond := a.bindCondition(t, v.Cond, "FILTER")
	if cond != nil {
		t.node = &logical.Filter{Input: t.node, Cond: cond}
	}
}

// bindAssert binds ASSERT. It reads all columns of t, because the error shows the failing rows.
func (a *Analyzer) bindAssert(t *boundTable, v *ast.Assert) {
	cond := a.bindCondition(t, v.Cond, "ASSERT")
	if cond == nil {
		return
	}
	n := &logical.Assert{Input: t.node, Cond: cond, Message: a.nodeText(v.Cond)}
	if v.Message != nil {
		n.Message = a.pathText(v.Message)
	}
	n.Cols, n.Names = t.scope.columns()
	t.node = n
}

// bindCondition binds an expression that must be BOOL.
func (a *Analyzer) bindCondition(t *boundTable, e ast.Expr, where string) expr.Expr {
	cond := a.bind(t, e, where)
	if cond == nil {
		return nil
	}
	switch cond.Type().Kind {
	case types.Bool:
		return cond
	case types.Null:
		return expr.Null(types.BOOL)
	}
	a.report(errkind.TypeMismatch, e, "use a comparison to get a BOOL value",
		"the condition in %s must be BOOL, not %s", where, cond.Type())
	return nil
}

func (a *Analyzer) bindTransform(t *boundTable, v *ast.Transform) {
	before := len(a.diags.List)
	entries, items := a.bindItems(t, a.unfoldItems(t, &ast.Select{Items: v.Items}), "TRANSFORM")
	if len(entries) == 0 && !t.scope.poison && len(t.scope.emptySources) == 0 && len(a.diags.List) == before {
		a.errorf(v, "", "TRANSFORM must produce at least one column")
	}
	if file := t.flow.file; t.hasColumn(file) {
		items = append(items, logical.Item{Column: file, Expr: file.Ref()})
	}
	t.node = newProject(t.node, items)
	out := &scope{entries: entries}
	if hasStar(v.Items) {
		out.poison, out.all, out.emptySources = t.scope.poison, t.scope.all, t.scope.emptySources
	}
	t.scope = out
	if v.Distinct {
		a.bindDistinct(t, &ast.Distinct{Span: v.Span})
	}
}

func (a *Analyzer) bindSet(t *boundTable, v *ast.Set) {
	var items []logical.Item
	before := t.scope.clone()
	for _, as := range v.List {
		x := (&exprBinder{a: a, table: t, scope: before, where: "SET"}).bind(as.Expr)
		i, ok := a.findNamePosition(before, as.Name, "use EXTEND to add a new column")
		if !ok {
			continue
		}
		if x == nil {
			t.scope.entries[i].poison = true
			continue
		}
		e, item, _ := a.columnFor(before.entries[i].name, x)
		e.table = before.entries[i].table
		t.scope.entries[i] = e
		items = append(items, item)
	}
	t.node = extendNode(t.node, items)
}

func (a *Analyzer) bindDrop(t *boundTable, v *ast.Drop) {
	before := t.scope.clone()
	gone := map[int]bool{}
	for _, n := range v.Names {
		if i, ok := a.findColumnPosition(before, n); ok {
			gone[i] = true
		}
	}
	t.scope.entries = nil
	for i, e := range before.entries {
		if !gone[i] {
			t.scope.entries = append(t.scope.entries, e)
		}
	}
	if len(t.scope.visible()) == 0 && !t.scope.poison && len(t.scope.emptySources) == 0 {
		a.errorf(v, "", "DROP cannot remove all columns")
	}
}

func (a *Analyzer) bindRename(t *boundTable, v *ast.Rename) {
	before := t.scope.clone()
	for _, r := range v.List {
		if i, ok := a.findColumnPosition(before, r.From); ok {
			t.scope.entries[i].name = r.To.Text
		}
	}
	t.scope.index = nil
}

func (a *Analyzer) bindDistinct(t *boundTable, v *ast.Distinct) {
	if len(v.On) == 0 {
		cols, _ := t.scope.columns()
		t.node, t.flow = &logical.Distinct{Input: t.node, On: distinctColumns(cols)}, t.flow.grouped()
		t.scope.entries = t.scope.visible()
		return
	}
	keys := a.bindKeyColumns(t, v.On, "DISTINCT ON")
	t.node = &logical.Distinct{Input: t.node, On: distinctColumns(keys), Ordered: true}
}

func (a *Analyzer) bindSort(t *boundTable, v *ast.Sort) {
	var keys []logical.SortKey
	var items []logical.Item
	add := func(k *ast.SortKey, c logical.Column) {
		keys = append(keys, logical.SortKey{
			Column: c, Desc: strings.EqualFold(k.Dir, "DESC"), NullsFirst: a.sortsNullsFirst(k),
		})
	}
	visible := &scope{entries: t.scope.visible()}
	for _, k := range v.Keys {
		if _, ok := ast.Unparen(k.Expr).(*ast.NumberLit); ok {
			if e, found, _ := a.findOrdered(k.Expr, visible); found && !e.poison {
				add(k, e.col)
			}
		} else if isWordAll(k.Expr) && len(v.Keys) == 1 && !t.scope.hasColumn("all") {
			for _, e := range visible.entries {
				if !e.poison {
					_, item, _ := a.columnFor(e.name, expr.SortedBy(e.col.Ref()))
					items = append(items, item)
					add(k, item.Column)
				}
			}
		} else if x := a.bind(t, k.Expr, "SORT"); x != nil {
			_, item, _ := a.columnFor(a.nodeText(k.Expr), expr.SortedBy(x))
			items = append(items, item)
			add(k, item.Column)
		}
	}
	t.node = extendNode(t.node, items)
	t.node = &logical.Sort{Input: t.node, Keys: keys}
	t.sorted = true
}

func (a *Analyzer) bindLimit(t *boundTable, v *ast.Limit) {
	n, hasCount := a.bindRowCount(t, v.Count, "LIMIT", math.MaxInt64)
	off, hasOffset := a.bindRowCount(t, v.Offset, "OFFSET", 0)
	if !hasCount || !hasOffset {
		return
	}
	if n < 0 {
		a.errorf(v.Count, "", "LIMIT cannot be negative")
		return
	}
	if off < 0 {
		a.errorf(v.Offset, "", "OFFSET cannot be negative")
		return
	}
	if v.WithTies {
		a.bindLimitWithTies(t, v, n, off)
		return
	}
	if len(v.Keys) > 0 {
		a.bindLimitBy(t, v, n, off)
		return
	}
	t.node = &logical.Limit{Input: t.node, Count: n, Offset: off}
}

// bindLimitBy keeps n rows per key, in input order, after skipping the given number of rows.
func (a *Analyzer) bindLimitBy(t *boundTable, v *ast.Limit, n, off int64) {
	keys := distinctColumns(a.bindKeyColumns(t, v.Keys, "LIMIT … BY"))
	switch {
	case len(keys) == 0:
	case n == 0:
		t.node = &logical.Filter{Input: t.node, Cond: expr.Constant(false)}
	default:
		t.node = &logical.Distinct{Input: t.node, On: keys, Ordered: true, Most: n, Skip: off}
	}
}
