package analyze

import (
	"fmt"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/tabledef"
	"github.com/rainsql/rainsql/planner/logical"
)

// This file adds the checks of a table's constraints to a plan. The checks are always upstream of
// the node that writes the table, so the write cannot finish without them.

// checkedRows returns the new rows of a table, with checks for NOT NULL, CHECK and the given keys.
// The "kept" argument supplies the other rows that the table will contain, and may be nil.
func (a *Analyzer) checkedRows(c *changedTable, added, kept rowSource, keys []tabledef.Key) *boundTable {
	t := added().setAlias(c.name)
	assert := func(cond expr.Expr, kind errkind.Kind, message string) {
		n := &logical.Assert{Input: t.node, Cond: cond, Kind: kind, Message: message}
		n.Cols, n.Names = t.scope.columns()
		t.node = n
	}
	for _, e := range t.scope.visible() {
		if c.def.Columns[e.name].NotNull {
			assert(expr.MustCall("is_not_null", e.col.Ref()), errkind.NullValue,
				fmt.Sprintf("column %q of table %s cannot be NULL", e.name, c.name))
		}
	}
	for _, check := range c.def.Checks {
		cond := a.bindCheck(t, check.Expr, c.at)
		if cond == nil {
			return unknownTable()
		}
		assert(cond, errkind.Assertion,
			fmt.Sprintf("a row of table %s violates the check constraint %q: %s", c.name, check.Name, check.Expr.Text))
	}
	for _, key := range keys {
		check := a.checkKey(c, key, added, kept)
		if check == nil {
			return unknownTable()
		}
		a.appendCheck(c, t, check)
	}
	return t
}

// checkKey returns a node that fails if a new row has the same key as another row. It returns nil
// after an error.
func (a *Analyzer) checkKey(c *changedTable, key tabledef.Key, added, kept rowSource) logical.Node {
	candidates := a.keyValues(c, added(), key)
	if kept != nil {
		old := a.keyValues(c, kept(), key)
		a.joinOnKey(c, old, a.keyValues(c, added(), key), key, logical.SemiJoin)
		a.appendRows(c, candidates, old)
	}
	if candidates.scope.poison {
		return nil
	}
	cols, names := candidates.scope.columns()
	check := a.rejectDuplicates(candidates.node, cols, errkind.DuplicateKey,
		fmt.Sprintf("a duplicate key in table %s violates the unique constraint %q", c.name, key.Name))
	check.Cols, check.Names = cols, names
	return check
}

// keyValues returns the columns of t that form a key.
func (a *Analyzer) keyValues(c *changedTable, t *boundTable, key tabledef.Key) *boundTable {
	values := make([]expr.Expr, len(key.Columns))
	for i, name := range key.Columns {
		if t.scope.poison {
			return t
		}
		if !t.scope.hasColumn(name) {
			a.errorf(c.at, "", "constraint %q refers to the missing column %q", key.Name, name)
			return unknownTable()
		}
		values[i] = t.column(name).Ref()
	}
	return a.projectValues(t.node, key.Columns, values)
}

// joinOnKey joins t with another relation on the columns of a key. It does not change the scope of
// t. The other relation is the build side, so its keys can prune a scan in t.
func (a *Analyzer) joinOnKey(c *changedTable, t, other *boundTable, key tabledef.Key, kind logical.JoinKind) {
	if a.keyValues(c, t, key).scope.poison || a.keyValues(c, other, key).scope.poison {
		t.scope = &scope{poison: true}
		return
	}
	j := &logical.Join{Kind: kind, Left: t.node, Right: other.node}
	for _, name := range key.Columns {
		left, right := t.column(name), other.column(name)
		common := widestType(left.Type, right.Type)
		j.Keys = append(j.Keys, logical.JoinKey{
			Left: mustCast(left.Ref(), common), Right: mustCast(right.Ref(), common),
		})
	}
	t.node = j
}

// enforceDefinition checks all rows of t, which replace the rows of the table.
func (a *Analyzer) enforceDefinition(c *changedTable, t *boundTable) {
	*t = *a.checkedRows(c, a.share("the rows of "+c.name, t), nil, c.def.Keys)
}
