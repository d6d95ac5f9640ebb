package optimize

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// equalColumns maps each column to the first column of its equivalence class under the join keys.
// Given a = b and b = c, the implied key a = c may allow a more selective join to run earlier.
type equalColumns map[int]int

// addImpliedKeys adds the keys that follow by transitivity. A join then needs only one key per
// equivalence class, because the columns within each side are already equal.
func (g *joinGraph) addImpliedKeys() {
	g.classes = equalColumns{}
	var members [][]*expr.Column
	at := map[int]int{} // position in the members slice, by column ID
	for _, k := range g.keys {
		l, r, ok := columnsOfKey(k)
		if !ok {
			continue
		}
		i, hasLeft := at[l.ID]
		j, hasRight := at[r.ID]
		switch {
		case !hasLeft && !hasRight:
			at[l.ID], at[r.ID] = len(members), len(members)
			members = append(members, []*expr.Column{l, r})
		case !hasRight:
			at[r.ID] = i
			members[i] = append(members[i], r)
		case !hasLeft:
			at[l.ID] = j
			members[j] = append(members[j], l)
		case i != j:
			for _, c := range members[j] {
				at[c.ID] = i
			}
			members[i], members[j] = append(members[i], members[j]...), nil
		}
	}
	for _, list := range members {
		for i, l := range list {
			g.classes[l.ID] = list[0].ID
			for _, r := range list[i+1:] {
				g.keys = append(g.keys, logical.JoinKey{Left: l, Right: r})
			}
		}
	}
}

// columnsOfKey returns both sides of k if it is a plain equality of two different columns.
func columnsOfKey(k logical.JoinKey) (l, r *expr.Column, ok bool) {
	l, ok1 := k.Left.(*expr.Column)
	r, ok2 := k.Right.(*expr.Column)
	return l, r, ok1 && ok2 && !k.NullSafe && l.ID != r.ID
}

// isRedundant reports whether k's equivalence class has been seen before, and marks the class as
// seen.
func (c equalColumns) isRedundant(k logical.JoinKey, seen map[int]bool) bool {
	l, _, ok := columnsOfKey(k)
	if !ok {
		return false
	}
	class, ok := c[l.ID]
	if !ok {
		return false
	}
	was := seen[class]
	seen[class] = true
	return was
}
