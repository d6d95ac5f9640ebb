package analyze

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A TableFollower is a Catalog that can follow the changes of tables.
type TableFollower interface {
	// CanFollowTable reports whether a query can follow the path as a table. Such a query reads
	// each version of the table with Catalog.Table.
	CanFollowTable(path string) bool
}

// followsTable reports whether a source with FOLLOW is a table rather than a stream of new rows.
// Each version of a table replaces the previous one.
func (a *Analyzer) followsTable(s *ast.Source, p string, o connect.Options) bool {
	wanted, explicit := IsTableFormat(p, o.Format), findOption(s.Options, "snapshot")
	if explicit != nil {
		text, _ := a.optionText(explicit)
		if wanted = strings.EqualFold(text, "true"); !wanted && !strings.EqualFold(text, "false") {
			a.errorf(explicit, "write true or false", "invalid value: snapshot = %s", text)
		}
	}
	catalog, ok := a.catalog.(TableFollower)
	if !s.Follow || !wanted {
		return false
	}
	if !ok || !catalog.CanFollowTable(p) {
		if explicit != nil {
			a.errorf(explicit, "remove the option, or follow a file on disk or in the file store",
				"'%s' cannot be followed with snapshot = true", secrets.Mask(p))
		}
		return false
	}
	// FOLLOW can wait for a missing file only by treating it as a stream. The statement is bound
	// again once the file exists.
	_, err := a.catalog.Table(a.ctx, p, o)
	return !errors.Is(err, fs.ErrNotExist) || len(o.Columns) > 0 && explicit != nil
}

// IsTableFormat reports whether FOLLOW treats a path as a table by default. That is the case for a
// single file in a format that can only change by being rewritten. The format argument may be
// empty.
func IsTableFormat(p, format string) bool {
	if format == "" {
		format = formatOf(p)
	}
	return registry.Lookup(p).Files && !connect.HasPattern(p) &&
		(format == "parquet" || format == "arrow" || format == "xlsx")
}

func findOption(o *ast.Options, name string) *ast.Option {
	if o == nil {
		return nil
	}
	at := slices.IndexFunc(o.List, func(opt *ast.Option) bool { return strings.EqualFold(opt.Name.Text, name) })
	if at < 0 {
		return nil
	}
	return o.List[at]
}

// followStream makes the statement follow the source that t scans.
func (a *Analyzer) followStream(t *boundTable, s *ast.Source, p string, file logical.Column) {
	t.flow = streamFlow{kind: sourceRows, path: p, file: file}
	if st := a.useStream(); !slices.Contains(st.Paths, p) {
		if st.Paths = append(st.Paths, p); s.FromEnd {
			st.NewOnly = append(st.NewOnly, p)
		}
	}
}

// followTable makes the statement follow the changes of the bounded relation t.
func (a *Analyzer) followTable(t *boundTable, s *ast.Source, p string) {
	t.node = &logical.FollowTable{Input: t.node, Path: p, FromEnd: s.FromEnd}
	t.flow = streamFlow{kind: sourceRows}
	if st := a.useStream(); !slices.Contains(st.Tables, p) {
		st.Tables = append(st.Tables, p)
	}
}

// followChangelog turns a followed scan, whose rows are insertions and deletions, into a table.
func (a *Analyzer) followChangelog(t *boundTable, s *ast.Source, p, flag string) {
	deleted := t.scope.hiddenColumn(flag)
	t.node = &logical.FollowTable{Input: t.node, Path: p, FromEnd: s.FromEnd, Deleted: &deleted}
	t.scope.entries = slices.DeleteFunc(t.scope.entries, func(e scopeEntry) bool { return e.col.ID == deleted.ID })
	t.scope.index, t.flow = nil, streamFlow{kind: sourceRows}
}

// hiddenColumn returns a hidden column that is known to exist.
func (s *scope) hiddenColumn(name string) logical.Column {
	return s.entries[slices.IndexFunc(s.entries, func(e scopeEntry) bool { return e.hidden && e.name == name })].col
}

// bindSourceKey applies the key and delete options of a source. Each row replaces the earlier row
// with the same key, or removes it if the delete condition is true. The "deleted" argument, if not
// empty, names a hidden column that also marks deletions.
func (a *Analyzer) bindSourceKey(t *boundTable, s *ast.Source, key []string, deleted string) {
	o := cmp.Or(s.Options, &ast.Options{Span: s.Span})
	deletes := findOption(o, "delete")
	if len(key) == 0 {
		if deletes != nil {
			a.errorf(deletes, "write (key = id, delete = gone)",
				"the delete option requires the key option to identify the rows")
		}
		return
	}
	cols, ok := a.keyColumns(t, o, key)
	if !ok {
		t.scope = &scope{poison: true}
		return
	}
	a.keepLastRows(t, cols)
	if deleted != "" {
		t.node = &logical.Filter{Input: t.node, Cond: not(t.scope.hiddenColumn(deleted).Ref())}
	}
	if deletes != nil {
		a.dropRowsWhere(t, deletes)
	}
}

// keyColumns returns the columns that a key option names. ok is false after an error.
func (a *Analyzer) keyColumns(t *boundTable, o *ast.Options, key []string) (cols []logical.Column, ok bool) {
	for _, name := range key {
		ref := &ast.Ref{Span: o.Span, Name: ast.Name{Span: o.Span, Text: name, Quoted: true}}
		c, ok := a.bind(t, ref, "key").(*expr.Column)
		if !ok {
			return nil, false
		}
		cols = append(cols, logical.Column{ID: c.ID, Name: c.Name, Type: c.T})
	}
	return distinctColumns(cols), true
}

// keepLastRows keeps only the last row of each key, and preserves the order of the rows that it
// keeps.
func (a *Analyzer) keepLastRows(t *boundTable, key []logical.Column) {
	number := &logical.Number{Input: t.node, Epoch: a.newColumn("epoch", types.INT), Row: a.newColumn("row", types.INT)}
	latest := &logical.Distinct{Input: &logical.Sort{Input: number, Keys: number.Order(true)}, On: key, Ordered: true}
	t.node = &logical.Sort{Input: latest, Keys: number.Order(false)}
}

// dropRowsWhere removes the rows for which the condition in a delete option is true. It returns
// false after an error.
func (a *Analyzer) dropRowsWhere(t *boundTable, opt *ast.Option) bool {
	if opt.Value == nil {
		a.errorf(opt, "write delete = gone, where gone is a BOOL column", "the delete option requires a condition")
		return false
	}
	cond := a.bindCondition(t, opt.Value, "delete")
	if cond == nil {
		return false
	}
	t.node = &logical.Filter{Input: t.node, Cond: not(expr.MustCall("coalesce", cond, expr.Constant(false)))}
	return true
}
