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
	if kind == "LEFT" || kind == "RIGHT" || kind == "FULL" {
		a.markCountedTables(t)
		a.markCountedTables(right)
	}
	t.sorted = false
	t.flow = t.flow.joinedWith(right.flow)
	if v.Within != nil {
		a.errorf(v.Within, "compare the times in ON, as in ON … AND b.ts BETWEEN a.ts AND a.ts + 5m",
			"WITHIN only applies to an ASOF JOIN")
	}
	switch conditional := v.On != nil || len(v.Using) > 0; {
	case kind == "CROSS" && conditional:
		a.errorf(v, "write JOIN … ON", "CROSS JOIN cannot have a condition")
	case v.Natural && (conditional || kind == "CROSS"):
		a.errorf(v, "", "NATURAL JOIN cannot be combined with ON, USING or CROSS")
	case v.Natural:
		v = a.joinNaturally(t, right, v)
	case kind != "CROSS" && !conditional && len(used) == 0:
		a.errorf(v, "use CROSS JOIN to get every combination of rows", "%s requires ON or USING",
			strings.TrimSpace(kind+" JOIN"))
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
	// Append in place, so that binding a chain of joins takes linear time. This is safe because
	// nothing else extends the left scope.
	both := &scope{
		entries:      append(t.scope.entries, right.scope.entries...),
		source:       t.scope.source,
		emptySources: slices.Concat(t.scope.emptySources, right.scope.emptySources),
	}
	if j.Kind.Pairs() {
		both.index, t.scope.index = t.scope.index, nil
	}
	switch {
	case len(v.Using) > 0:
		both, merged = a.bindUsing(t, right, j, v.Using)
	case v.On != nil:
		if c, ok := v.On.(*ast.Ref); ok && t.scope.hasColumn(c.Name.Text) && right.scope.hasColumn(c.Name.Text) {
			a.report(errkind.TypeMismatch, c, "write JOIN … USING ("+a.nodeText(c)+")",
				"ON requires a condition, not just a column name")
			t.scope = &scope{poison: true}
			return
		}
		sides = &joinSides{join: j}
		before := a.streamQueries
		if !a.bindJoinCondition(j, both, sides, v.On) {
			t.scope = &scope{poison: true}
			return
		}
		if a.streamQueries > before {
			t.flow = streamFlow{kind: derivedRows}
		}
	}
	t.node = withComputed(j, merged)
	if sides != nil && !sides.filterPairs(t) {
		both = &scope{poison: true}
	}
	if j.Kind.Pairs() || both.poison {
		both.all = append(slices.Clone(t.scope.all), right.scope.all...)
		both.emptySources = append(slices.Clone(t.scope.emptySources), right.scope.emptySources...)
		t.scope = both
	}
}

// bindLateral binds the source of a join. A subquery or a function call there can refer to columns
// of the left input, and bindLateral also returns those columns.
func (a *Analyzer) bindLateral(t *boundTable, v *ast.Join) (right *boundTable, used []logical.Column) {
	kind := strings.ToUpper(v.Kind)
	if v.Source == nil || v.Source.Sub == nil && v.Source.Call == nil || t.scope.poison || kind == "RIGHT" ||
		kind == "FULL" {
		return a.bindSource(a.withoutOnly(v.Source)), nil
	}
	around := &outerTable{table: t, scope: t.scope}
	a.outer = append(a.outer, around)
	right = a.bindSource(v.Source)
	a.outer = a.outer[:len(a.outer)-1]
	return right, around.used
}

// correlate turns j into a lateral join. It decorrelates the right side, which refers to the given
// left columns, and adds those columns as join keys.
func (a *Analyzer) correlate(at ast.Node, t *boundTable, j *logical.Join, used []logical.Column) bool {
	right, cols, unsupported := decorrelate.Subquery(planBuilder{a}, &t.node, used, j.Right)
	j.Left = t.node
	if unsupported != "" {
		a.report(errkind.Unsupported, at, "rewrite the subquery as a JOIN",
			"%s is not supported in a correlated subquery", unsupported)
		return false
	}
	j.Right = right
	for _, c := range used {
		j.Keys = append(j.Keys, logical.JoinKey{Left: c.Ref(), Right: cols[c.ID].Ref(), NullSafe: true})
	}
	return true
}

// joinNaturally returns a copy of v with a USING list of the column names that both inputs share.
func (a *Analyzer) joinNaturally(t, right *boundTable, v *ast.Join) *ast.Join {
	out := *v
	for _, e := range t.scope.visible() {
		if _, missing := right.scope.lookup("", e.name); missing == nil {
			out.Using = append(out.Using, &ast.Name{Span: v.Span, Text: e.name, Quoted: true})
		}
	}
	if len(out.Using) == 0 {
		a.errorf(v, "write JOIN … ON", "NATURAL JOIN requires at least one column name that both tables share")
	}
	return &out
}

// bindJoinCondition splits a join condition into keys, which are equalities between the two sides,
// and a residual that is checked for each pair. An equality that can raise an error becomes a key
// only if it comes first, because an earlier condition might be there to prevent that error. The
// sides argument is nil if the condition cannot contain subqueries.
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

// withComputed extends n with the items that are not plain column references.
func withComputed(n logical.Node, items []logical.Item) logical.Node {
	if items = slices.DeleteFunc(items, logical.Item.IsPassThrough); len(items) == 0 {
		return n
	}
	return &logical.Extend{Input: n, Items: items}
}

// bindUsing binds USING (k, …). Each key appears once, before the other columns. The original left
// and right key columns remain accessible by their qualified names. The "merged" result holds the
// keys of a FULL JOIN, which are computed from both sides.
func (a *Analyzer) bindUsing(
	t, right *boundTable, j *logical.Join, names []*ast.Name,
) (out *scope, merged []logical.Item) {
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
		common, comparable := joinKeyType(l.col.Type, r.col.Type)
		if !comparable {
			a.errorf(n, "cast one side to the type of the other",
				"USING column %q is %s on the left but %s on the right", n.Text, l.col.Type, r.col.Type)
			ok = false
			continue
		}
		_, li, _ := a.columnFor(l.name, mustCast(l.col.Ref(), common))
		_, ri, _ := a.columnFor(l.name, mustCast(r.col.Ref(), common))
		leftItems, rightItems = append(leftItems, li), append(rightItems, ri)
		j.Keys = append(j.Keys, logical.JoinKey{Left: li.Ref(), Right: ri.Ref()})
		key, rightKey, either := li.Column, ri.Column, []expr.Expr{li.Ref(), ri.Ref()}
		if common.IsNumeric() && (l.col.Type.Kind == types.String || r.col.Type.Kind == types.String) {
			// The common type only serves the comparison, and would pad the keys with zeros.
			key, rightKey = l.col, r.col
			either = []expr.Expr{mustCast(l.col.Ref(), types.STRING), mustCast(r.col.Ref(), types.STRING)}
		}
		switch j.Kind {
		case logical.RightJoin:
			key = rightKey
		case logical.FullJoin:
			_, item, _ := a.columnFor(l.name, expr.MustCall("coalesce", either...))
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
		// Overwrite the previous join's keys in place, so that binding a chain of joins takes
		// linear time.
		copy(entries, keys)
	} else {
		entries = append(keys, entries...)
		hideEntries(entries[len(names):], leftKeys)
	}
	entries = append(entries, right.scope.entries...)
	hideEntries(entries[len(entries)-len(right.scope.entries):], rightKeys)
	return &scope{entries: entries, fromUsing: true}, merged
}

// startsWithUnqualified reports whether the entries start with the given keys and none of them has
// a table qualifier.
func startsWithUnqualified(entries, keys []scopeEntry) bool {
	return len(keys) <= len(entries) && slices.EqualFunc(entries[:len(keys)], keys, func(e, key scopeEntry) bool {
		return e.table == "" && key.table == "" && !e.hidden && e.name == key.name && e.col.ID == key.col.ID
	})
}

// hideEntries hides keys from * expansion. Other names for the same columns stay visible.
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
		a.errorf(n, hint, "%s on the %s side of the join", err, side)
		return scopeEntry{}, false
	}
	return e, err == nil && !e.poison
}
