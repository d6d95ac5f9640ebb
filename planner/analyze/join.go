package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/internal/decorrelate"
	"github.com/rainsql/rainsql/planner/logical"
)

var joinKinds = map[string]logical.JoinKind{
	"": logical.InnerJoin, "INNER": logical.InnerJoin, "CROSS": logical.InnerJoin, "LEFT": logical.LeftJoin,
	"RIGHT": logical.RightJoin, "FULL": logical.FullJoin, "SEMI": logical.SemiJoin, "ANTI": logical.AntiJoin,
}

// bindJoin binds [INNER, LEFT, …] JOIN source ON e, or USING (k).
func (a *Analyzer) bindJoin(t *boundTable, v *ast.Join) {
	kind := strings.ToUpper(v.Kind)
	right, used := a.bindLateral(t, v)
	t.sorted = false
	if !a.checkJoinOfStream(t, right, v, kind) {
		t.scope = &scope{poison: true}
		return
	}
	if v.Within != nil {
		a.errorf(v.Within, "leave it out: rows of bounded tables join whenever they are", "WITHIN bounds a join of two streams")
	}
	switch conditional := v.On != nil || len(v.Using) > 0; {
	case kind == "CROSS" && conditional:
		a.errorf(v, "write JOIN … ON", "CROSS JOIN takes no condition")
	case v.Natural && (conditional || kind == "CROSS"):
		a.errorf(v, "", "NATURAL JOIN takes neither a condition nor CROSS")
	case v.Natural:
		v = a.joinNaturally(t, right, v)
	case kind != "CROSS" && !conditional && len(used) == 0:
		a.errorf(v, "CROSS JOIN pairs each row with each", "%s needs ON or USING", strings.TrimSpace(kind+" JOIN"))
	}
	if t.scope.poison || right.scope.poison {
		t.scope = &scope{poison: true}
		return
	}
	j := &logical.Join{Kind: joinKinds[kind], Left: t.node, Right: right.node}
	if len(used) > 0 && !a.correlate(v, t, j, used) {
		t.scope = &scope{poison: true}
		return
	}
	var merged []logical.Item
	var sides *joinSides
	// Appending in place keeps a chain of joins linear. Nothing else extends the left scope.
	both := &scope{
		entries: append(t.scope.entries, right.scope.entries...),
		source:  t.scope.source,
		rowless: slices.Concat(t.scope.rowless, right.scope.rowless),
	}
	if j.Kind.Pairs() {
		both.index, t.scope.index = t.scope.index, nil
	}
	switch {
	case len(v.Using) > 0:
		both, merged = a.bindUsing(t, right, j, v.Using)
	case v.On != nil:
		if c, ok := v.On.(*ast.Ref); ok && t.scope.hasColumn(c.Name.Text) && right.scope.hasColumn(c.Name.Text) {
			a.report(errkind.TypeMismatch, c, "write JOIN … USING ("+a.nodeText(c)+")", "ON needs a condition, and this is a column of both tables")
			t.scope = &scope{poison: true}
			return
		}
		if t.flow.kind == bounded && right.flow.kind == bounded {
			sides = &joinSides{join: j}
		}
		if !a.bindJoinCondition(j, both, sides, v.On) {
			t.scope = &scope{poison: true}
			return
		}
	}
	t.node = withComputed(j, merged)
	if sides != nil && !sides.filterPairs(t) {
		both = &scope{poison: true}
	}
	if j.Kind.Pairs() || both.poison {
		both.all = append(slices.Clone(t.scope.all), right.scope.all...)
		both.rowless = append(slices.Clone(t.scope.rowless), right.scope.rowless...)
		t.scope = both
	}
}

// bindLateral binds the source of a join. A query in it can use columns of the table before it, which are returned.
func (a *Analyzer) bindLateral(t *boundTable, v *ast.Join) (right *boundTable, used []logical.Column) {
	kind := strings.ToUpper(v.Kind)
	if v.Source == nil || v.Source.Sub == nil || t.scope.poison || kind == "RIGHT" || kind == "FULL" {
		return a.bindSource(v.Source), nil
	}
	around := &outerTable{table: t, scope: t.scope}
	a.outer = append(a.outer, around)
	right = a.bindSource(v.Source)
	a.outer = a.outer[:len(a.outer)-1]
	return right, around.used
}

// correlate has a join bring the rows that its right side, which uses columns of the left one, gives for each row.
func (a *Analyzer) correlate(at ast.Node, t *boundTable, j *logical.Join, used []logical.Column) bool {
	right, cols, refused := decorrelate.Subquery(planBuilder{a}, &t.node, used, j.Right)
	j.Left = t.node
	if refused != "" {
		a.report(errkind.Unsupported, at, "compute it with a JOIN instead", "%s in a subquery that uses columns of the table around it is not supported", refused)
		return false
	}
	j.Right = right
	for _, c := range used {
		j.Keys = append(j.Keys, logical.JoinKey{Left: c.Ref(), Right: cols[c.ID].Ref(), NullSafe: true})
	}
	return true
}

// joinNaturally makes the columns of one name the keys of a join.
func (a *Analyzer) joinNaturally(t, right *boundTable, v *ast.Join) *ast.Join {
	out := *v
	for _, e := range t.scope.visible() {
		if _, missing := right.scope.lookup("", e.name); missing == nil {
			out.Using = append(out.Using, &ast.Name{Span: v.Span, Text: e.name, Quoted: true})
		}
	}
	if len(out.Using) == 0 {
		a.errorf(v, "write JOIN … ON", "NATURAL JOIN: the tables have no column of one name")
	}
	return &out
}

// bindJoinCondition takes a condition apart: equalities between the sides become keys, the
// rest is checked of each pair. An equality that can fail stays behind a
// condition before it, as that condition may keep it from failing.
// sides is nil if the condition cannot have subqueries.
func (a *Analyzer) bindJoinCondition(j *logical.Join, both *scope, sides *joinSides, e ast.Expr) bool {
	b := &exprBinder{a: a, scope: both, where: "ON", sides: sides}
	cond := b.bindCondition(e, "ON")
	if cond == nil {
		return false
	}
	var rest []expr.Expr
	for _, c := range logical.Conjuncts(cond) {
		if sides.deferCondition(c) {
			continue
		}
		key, ok := logical.KeyOf(c, j.Left, j.Right)
		if !ok || len(rest)+len(j.Keys) > 0 && expr.CanFail(c) {
			rest = append(rest, c)
			continue
		}
		j.Keys = append(j.Keys, key)
	}
	switch len(rest) {
	case 0:
	case 1:
		j.Residual = rest[0]
	default:
		j.Residual = &expr.Logic{Args: rest}
	}
	return true
}

// withComputed adds the computed ones among items to the columns of a node.
func withComputed(n logical.Node, items []logical.Item) logical.Node {
	if items = slices.DeleteFunc(items, logical.Item.IsPassThrough); len(items) == 0 {
		return n
	}
	return &logical.Extend{Input: n, Items: items}
}

// bindUsing binds USING (k, …). Each key appears once, before the other columns; the two columns that
// it replaces can still be reached through their tables. merged are the keys of a FULL JOIN, which are
// computed from both sides.
func (a *Analyzer) bindUsing(t, right *boundTable, j *logical.Join, names []*ast.Name) (out *scope, merged []logical.Item) {
	var keys, leftKeys, rightKeys []scopeEntry
	var leftItems, rightItems []logical.Item
	ok := true
	for _, n := range names {
		l, lok := a.findUsingKey(t.scope, n, "left")
		r, rok := a.findUsingKey(right.scope, n, "right")
		if !lok || !rok {
			ok = false
			continue
		}
		common, comparable := types.ComparisonType(l.col.Type, r.col.Type)
		if !comparable {
			a.errorf(n, "CAST one of them", "%q is %s on the left and %s on the right", n.Text, l.col.Type, r.col.Type)
			ok = false
			continue
		}
		_, li, _ := a.columnFor(l.name, mustCast(l.col.Ref(), common))
		_, ri, _ := a.columnFor(l.name, mustCast(r.col.Ref(), common))
		leftItems, rightItems = append(leftItems, li), append(rightItems, ri)
		j.Keys = append(j.Keys, logical.JoinKey{Left: li.Ref(), Right: ri.Ref()})
		key := li.Column
		switch j.Kind {
		case logical.RightJoin:
			key = ri.Column
		case logical.FullJoin:
			_, item, _ := a.columnFor(l.name, expr.MustCall("coalesce", li.Ref(), ri.Ref()))
			merged, key = append(merged, item), item.Column
		}
		leftKeys, rightKeys = append(leftKeys, l), append(rightKeys, r)
		keys = append(keys, scopeEntry{name: l.name, col: key})
	}
	if !ok {
		return &scope{poison: true}, nil
	}
	j.Left, j.Right = withComputed(j.Left, leftItems), withComputed(j.Right, rightItems)
	entries := t.scope.entries
	if j.Kind.Pairs() && t.scope.fromUsing && startsWithUnqualified(entries, leftKeys) {
		// The keys replace those of the previous join in place, which keeps a chain of joins linear.
		copy(entries, keys)
	} else {
		entries = append(keys, entries...)
		hideEntries(entries[len(names):], leftKeys)
	}
	entries = append(entries, right.scope.entries...)
	hideEntries(entries[len(entries)-len(right.scope.entries):], rightKeys)
	return &scope{entries: entries, fromUsing: true}, merged
}

// startsWithUnqualified reports whether keys are the first entries, and no table name leads to them.
func startsWithUnqualified(entries, keys []scopeEntry) bool {
	return len(keys) <= len(entries) && slices.EqualFunc(entries[:len(keys)], keys, func(e, key scopeEntry) bool {
		return e.table == "" && key.table == "" && !e.hidden && e.name == key.name && e.col.ID == key.col.ID
	})
}

// hideEntries omits keys from *, but not other names of the same columns.
func hideEntries(entries, keys []scopeEntry) {
	type identity struct {
		table, name string
		id          int
	}
	pending := make(map[identity]int, len(keys))
	for _, k := range keys {
		pending[identity{k.table, k.name, k.col.ID}]++
	}
	for i, left := 0, len(keys); i < len(entries) && left > 0; i++ {
		if e := &entries[i]; !e.hidden && pending[identity{e.table, e.name, e.col.ID}] > 0 {
			pending[identity{e.table, e.name, e.col.ID}]--
			e.hidden, e.usingKey = true, true
			left--
		}
	}
}

func (a *Analyzer) findUsingKey(s *scope, n *ast.Name, side string) (scopeEntry, bool) {
	e, hint, err := s.find("", n.Text)
	if err != nil && !a.assumeColumn(s, "", n.Text) {
		a.errorf(n, hint, "%s, the table on the %s", err, side)
		return scopeEntry{}, false
	}
	return e, err == nil && !e.poison
}
