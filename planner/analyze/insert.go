package analyze

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/tabledef"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// bindInsert binds INSERT, which appends the rows of t to a table. Columns are matched by position
// with the INSERT column list, or with the table's columns if there is no list, and are cast to the
// table's types.
func (a *Analyzer) bindInsert(t *boundTable, v *ast.Insert) {
	file, ok := a.insertedFile(v)
	if !ok || a.rejectInView(v, "insert rows") {
		t.scope = &scope{poison: true}
		return
	}
	stored, err := a.catalog.Table(a.ctx, file, connect.Options{})
	isNew := errors.Is(err, fs.ErrNotExist)
	if err != nil && !isNew && !errors.Is(err, connect.ErrEmpty) {
		a.reportFileError(v, err)
		return
	}
	if err == nil {
		c := a.newChangedTable(v.Span, file, stored)
		if c == nil || t.scope.poison || !a.fitTable(t, v, c) {
			t.scope = &scope{poison: true}
			return
		}
		// A stream may insert into a table without constraints.
		if isTableFile(file) && (a.stream == nil || c.def.Encode() != "") {
			*t = *a.insertIntoTable(c, t, v)
			return
		}
	}
	if v.OnConflict != nil || len(v.Returning) > 0 || v.DefaultValues {
		a.errorf(v, "", "ON CONFLICT, RETURNING and DEFAULT VALUES require a Parquet table in the file store")
		return
	}
	a.insertIntoFile(t, v, file, isNew)
}

// insertedFile returns the target of INSERT. ok is false after an error, or if the statement is
// deferred.
func (a *Analyzer) insertedFile(v *ast.Insert) (file string, ok bool) {
	found := true
	if v.Path != nil {
		file, ok = a.bindPath(v.Path)
	} else {
		file, found, ok = a.tableOfName(v.Table)
	}
	switch {
	case !ok:
	case !found:
		a.report(errkind.NotFound, v.Table, "CREATE TABLE "+qualifiedText(v.Table)+" AS SELECT … creates it",
			"table %q does not exist", qualifiedText(v.Table))
	case isViewFile(file):
		a.errorf(v, "insert into one of its underlying tables", "cannot insert into a view")
	case a.isWritten(file) || a.readsWrittenFiles(file) && !connect.HasPattern(file):
		a.defers = true
	case connect.HasPattern(file):
		dir, _, _ := strings.Cut(file, "/*")
		a.errorf(v, "end the query with INTO '"+dir+"/NAME"+path.Ext(file)+"'",
			"cannot insert into a table that is a directory of files")
	default:
		return file, true
	}
	return "", false
}

// insertIntoFile adds the rows of t to a file that has no constraints.
func (a *Analyzer) insertIntoFile(t *boundTable, v *ast.Insert, file string, isNew bool) {
	if isNew {
		a.warnIfHidingLocalFile(file, connect.Options{})
	}
	mode := "append"
	// Rewrite the file, putting its existing rows before the new ones.
	if format := formatOf(file); matchesColumnsByName(format) && format != "jsonl" {
		mode = "replace"
		if !isNew {
			rows := *t
			*t = *a.bindFiles(&ast.Source{Span: v.Span}, v, file, connect.Options{})
			a.newSetOp(t, &rows, logical.UnionAll, "INSERT", v)
		}
	}
	if a.bindInto(t, &ast.Into{Span: v.Span, Sink: fileSink(v.Span, file, mode)}); t.target != nil {
		t.target.KeepsRows = true
	}
}

// insertIntoTable adds rows, which already have the table's columns, to a table.
func (a *Analyzer) insertIntoTable(c *changedTable, rows *boundTable, v *ast.Insert) *boundTable {
	a.recordChange(c, "INSERT")
	alias := c.name
	if v.Alias != nil {
		alias = v.Alias.Text
	}
	if o := v.OnConflict; o != nil {
		keys, ok := a.conflictKeys(c, o)
		switch {
		case !ok:
			return unknownTable()
		case o.Updates():
			a.change.Upserts = true
			return a.bindUpsert(c, alias, rows, keys[0], v)
		}
		if rows = a.skipConflicts(c, rows, keys); rows.scope.poison {
			return rows
		}
	}
	existing := func() *boundTable {
		t, _ := a.scanTable(c)
		return t
	}
	added := a.share("the new rows", rows)
	written := a.checkedRows(c, added, existing, c.def.Keys)
	appends := a.canAppend(c, written)
	if !appends {
		all := existing()
		a.appendRows(c, all, written)
		written = all
	}
	target := a.tableTarget(c, written, appends)
	if len(v.Returning) > 0 || target == nil {
		return a.writeAndReturn(c, written, target, added().setAlias(alias), v.Returning)
	}
	if written.target = target; !appends && c.stored.Figures != nil {
		a.change.KeptRows = c.stored.Figures.Rows()
	}
	return written
}

// conflictKeys returns the keys that an ON CONFLICT clause applies to. ok is false after an error.
func (a *Analyzer) conflictKeys(c *changedTable, o *ast.OnConflict) (keys []tabledef.Key, ok bool) {
	positions, ok := a.columnPositions(c, o.Columns)
	if !ok {
		return nil, false
	}
	keys = slices.DeleteFunc(slices.Clone(c.def.Keys), func(k tabledef.Key) bool {
		if o.Constraint != nil {
			return !strings.EqualFold(k.Name, o.Constraint.Text)
		}
		return len(positions) > 0 && (len(k.Columns) != len(positions) ||
			slices.ContainsFunc(positions, func(at int) bool { return !slices.Contains(k.Columns, c.schema[at].Name) }))
	})
	switch hasTarget := len(positions) > 0 || o.Constraint != nil; {
	case len(keys) == 0 && (hasTarget || o.Updates()):
		a.errorf(o, "add one with ALTER TABLE … ADD UNIQUE (columns), or use MERGE",
			"table %s has no PRIMARY KEY or UNIQUE constraint that matches ON CONFLICT", c.name)
	case len(keys) > 1 && !hasTarget && o.Updates():
		a.errorf(o, "write ON CONFLICT (columns)", "table %s has several keys, so DO UPDATE must specify one", c.name)
	default:
		return keys, true
	}
	return nil, false
}

// skipConflicts removes the rows that have the same key as an existing row or an earlier new row.
func (a *Analyzer) skipConflicts(c *changedTable, rows *boundTable, keys []tabledef.Key) *boundTable {
	all := a.share("the proposed rows", rows)
	rows = all()
	for _, key := range keys {
		taken, _ := a.scanTable(c)
		a.joinOnKey(c, taken, all(), key, logical.SemiJoin)
		a.joinOnKey(c, rows, a.keyValues(c, taken, key), key, logical.AntiJoin)
		if j, ok := rows.node.(*logical.Join); ok {
			j.Ordered = true
		}
	}
	if len(keys) < 2 || rows.scope.poison {
		return a.firstRowOfEachKey(c, rows, keys)
	}
	// Keys are checked one after another, so a row can be displaced by a row that a later key then
	// removes. Rather than lose such a row, the statement fails.
	candidates := a.share("the rows without conflicts", rows)
	chosen := a.share("the first row of each key", a.firstRowOfEachKey(c, candidates(), keys))
	lost, hasKey := candidates(), &expr.Logic{Or: true}
	for _, key := range keys {
		a.joinOnKey(c, lost, a.keyValues(c, chosen(), key), key, logical.AntiJoin)
		isComplete := &expr.Logic{Args: []expr.Expr{expr.Constant(true)}}
		for _, name := range key.Columns {
			isComplete.Args = append(isComplete.Args, expr.MustCall("is_not_null", lost.column(name).Ref()))
		}
		hasKey.Args = append(hasKey.Args, isComplete)
	}
	check := &logical.Assert{
		Input: &logical.Filter{Input: lost.node, Cond: hasKey}, Cond: not(hasKey), Kind: errkind.DuplicateKey,
		Message: "the new rows conflict with each other on more than one key; insert them in separate statements",
	}
	check.Cols, check.Names = lost.scope.columns()
	rows = chosen()
	a.appendCheck(c, rows, check)
	return rows
}

func (a *Analyzer) firstRowOfEachKey(c *changedTable, rows *boundTable, keys []tabledef.Key) *boundTable {
	for _, key := range keys {
		if rows.scope.poison {
			break
		}
		// A key that contains NULL conflicts with no other, so such a row is made distinct.
		number := a.rowNumber(rows, c.at)
		var on []logical.Column
		var unique []expr.When
		for _, name := range key.Columns {
			on = append(on, rows.column(name))
			unique = append(unique, expr.When{If: expr.MustCall("is_null", rows.column(name).Ref()), Then: number})
		}
		on = append(on, a.compute(rows, "row", expr.MustBuild(expr.NewCase(unique, expr.Constant(int64(0))))))
		rows.node = &logical.Distinct{Input: rows.node, On: distinctColumns(on), Ordered: true}
	}
	return rows
}

// rowNumber returns the 1-based position of each row of t.
func (a *Analyzer) rowNumber(t *boundTable, at ast.Span) expr.Expr {
	return a.bind(t, &ast.Call{
		Span: at, Name: ast.Name{Span: at, Text: "row_number"}, Over: &ast.Over{Span: at},
	}, "INSERT")
}

// fitTable projects the rows of t to the columns and types of the target table. Columns that the
// INSERT does not list get their default values.
func (a *Analyzer) fitTable(t *boundTable, v *ast.Insert, c *changedTable) bool {
	given, names := t.scope.visible(), v.Columns
	given, flags := given[:len(given)-len(a.defaultedColumns)], given[len(given)-len(a.defaultedColumns):]
	if v.ByName {
		for _, e := range given {
			names = append(names, quotedName(v.Span, e.name))
		}
	}
	positions, ok := a.insertedPositions(c, names)
	if len(names) == 0 && !v.IsCopy && a.env.dialect == postgresDialect { // the remaining columns get their defaults
		positions = positions[:min(len(positions), len(given))]
	}
	c.given = positions
	switch {
	case !ok:
		return false
	case v.DefaultValues:
		positions = nil
	case len(given) != len(positions):
		a.errorf(v, "", "INSERT expects %d columns, but the query returns %d", len(positions), len(given))
		return false
	}
	values := make([]expr.Expr, len(c.schema))
	for at, f := range c.schema {
		i := slices.Index(positions, at)
		if i < 0 {
			values[at] = a.bindDefault(c, t, f)
			continue
		}
		a.Typed.askInserted(i, f.Type)
		values[at] = a.assignedValue(c, f, given[i].col.Ref(), v)
		if flag := slices.Index(a.defaultedColumns, i); flag >= 0 && values[at] != nil {
			values[at] = caseOf([]expr.When{{If: flags[flag].col.Ref(), Then: a.bindDefault(c, t, f)}}, values[at])
		}
	}
	if slices.Contains(values, nil) {
		return false
	}
	fitted := a.projectValues(t.node, c.schema.Names(), values)
	t.node, t.scope = fitted.node, fitted.scope
	return true
}

// insertedPositions returns the positions of the listed columns, or of all columns if the list is
// empty.
func (a *Analyzer) insertedPositions(c *changedTable, names []*ast.Name) (positions []int, ok bool) {
	if len(names) > 0 {
		return a.columnPositions(c, names)
	}
	for i := range c.schema {
		positions = append(positions, i)
	}
	return positions, true
}

// caseOf builds a CASE expression from values that are known to have a common type. It returns nil
// if a value is nil.
func caseOf(whens []expr.When, otherwise expr.Expr) expr.Expr {
	if slices.ContainsFunc(whens, func(w expr.When) bool { return w.Then == nil }) {
		return nil
	}
	if len(whens) == 0 {
		return otherwise
	}
	return expr.MustBuild(expr.NewCase(whens, cmp.Or(otherwise, expr.Expr(expr.Null(types.NULL)))))
}

func isDefaultKeyword(e ast.Expr) bool {
	r, ok := e.(*ast.Ref)
	return ok && !r.Name.Quoted && strings.EqualFold(r.Name.Text, "DEFAULT")
}

// flagDefaults rewrites INSERT … VALUES if the rows contain DEFAULT. Each DEFAULT becomes NULL. For
// each column that had one, an additional BOOL column indicates where, and the column's position is
// added to a.defaultedColumns.
func (a *Analyzer) flagDefaults(p *ast.Pipeline) *ast.Pipeline {
	values, ok := p.Verbs[0].(*ast.Values)
	if !ok || len(p.Verbs) != 2 || !slices.ContainsFunc(values.Rows, func(row []ast.Expr) bool {
		return slices.ContainsFunc(row, isDefaultKeyword)
	}) && !slices.ContainsFunc(values.Packed, func(run ast.PackedRows) bool {
		return strings.Contains(strings.ToUpper(run.Text), "DEFAULT")
	}) {
		return p
	}
	for row := range parser.ValueRows(values) {
		if len(row) != len(values.Rows[0]) { // bindValues reports this
			a.defaultedColumns = nil
			return p
		}
		for i, e := range row {
			if isDefaultKeyword(e) && !slices.Contains(a.defaultedColumns, i) {
				a.defaultedColumns = append(a.defaultedColumns, i)
			}
		}
	}
	if a.defaultedColumns == nil {
		return p
	}
	for _, run := range values.Packed {
		a.reserve(parser.MemoryEstimate(run.Text))
	}
	flagged := &ast.Values{Span: values.Span}
	for written := range parser.ValueRows(values) {
		row := slices.Clone(written)
		for _, i := range a.defaultedColumns {
			if isDefaultKeyword(written[i]) {
				row[i] = &ast.NullLit{Span: values.Span}
			}
			row = append(row, &ast.BoolLit{Span: values.Span, Value: isDefaultKeyword(written[i])})
		}
		flagged.Rows = append(flagged.Rows, row)
	}
	out := *p
	out.Verbs = []ast.Verb{flagged, p.Verbs[1]}
	return &out
}
