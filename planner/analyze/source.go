package analyze

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A boundTable is the result of binding a pipeline up to some verb.
type boundTable struct {
	node    logical.Node
	flow    streamFlow
	scope   *scope
	target  *logical.Target // set by INTO
	sorted  bool            // the order from a SORT still applies
	extends *extendChain    // nil unless the previous verb was EXTEND
}

func unknownTable() *boundTable {
	return &boundTable{node: &logical.Values{Rows: 0}, scope: &scope{poison: true}}
}

// maxNodes limits the number of sources in a statement, including the sources of the LETs and views
// that it reads.
const maxNodes = 20_000

func (a *Analyzer) bindSource(s *ast.Source) *boundTable {
	if s == nil {
		return unknownTable()
	}
	t := a.bindSourceRows(s)
	a.bindEventTime(s.Event, t)
	return a.withSourceAlias(s, t)
}

// bindFirstSource binds the source of a pipeline. It also binds the source's EVENT TIME, unless a
// later verb creates that column.
func (a *Analyzer) bindFirstSource(p *ast.Pipeline) (*boundTable, deferredEventTime) {
	if p.From == nil {
		return unknownTable(), deferredEventTime{}
	}
	t := a.bindSourceRows(p.From)
	later := deferredEventTime{event: p.From.Event}
	if later.event == nil && t.flow.kind == sourceRows && t.flow.event == 0 {
		later = deferredEventTime{event: impliedEventTime(p.Verbs), implied: true}
	}
	if later.event != nil {
		later.maker = a.verbMakingTime(later, t, p.Verbs)
	}
	if later.maker == nil {
		a.bindDeferredEventTime(later, t)
	}
	return a.withSourceAlias(p.From, t), later
}

// withSourceAlias applies the alias of a source.
func (a *Analyzer) withSourceAlias(s *ast.Source, t *boundTable) *boundTable {
	if s.Alias != nil {
		a.renameColumns(t, s.Columns)
		return t.setAlias(s.Alias.Text)
	}
	return t
}

// bindSourceRows binds a source without its EVENT TIME clause and alias.
func (a *Analyzer) bindSourceRows(s *ast.Source) *boundTable {
	if a.nodes++; a.nodes > maxNodes {
		a.abortAtLimit("split it into several statements", "the query reads more than %d sources", maxNodes)
	}
	var t *boundTable
	switch {
	case s.Path != nil:
		t = a.bindFile(s)
	case s.Stdin != nil:
		t = a.bindStdin(s)
	case s.Sub != nil:
		t = a.bindPipeline(s.Sub)
		if t.target != nil {
			a.errorf(s.Sub, "remove INTO, or use TEE INTO", "a pipeline that ends with INTO returns no rows to read")
		}
	case s.Call != nil:
		t = a.bindTableFunction(s)
	case s.Name == nil: // a syntax error, already reported by the parser
		return unknownTable()
	default:
		t = a.bindNamedSource(s)
	}
	if s.Trailing != nil {
		a.errorf(s.Trailing, "", "REJECTS INTO is specified more than once")
	}
	if s.Ordinality && s.Call == nil {
		a.errorf(s, "",
			"WITH ORDINALITY only applies to functions; use row_number() OVER () to number the rows of a table")
	}
	if s.Follow && s.Path == nil && s.Stdin == nil && t.flow.kind == bounded && !t.scope.poison {
		a.errorf(s, "put FOLLOW directly after the path, inside the subquery or LET",
			"FOLLOW cannot be applied to this kind of source")
	}
	return t
}

// setAlias returns a copy of t in which the given name is the only table qualifier of every column.
func (t *boundTable) setAlias(name string) *boundTable {
	out := *t
	out.scope = t.scope.clone()
	for i := range out.scope.entries {
		out.scope.entries[i].table, out.scope.entries[i].usingKey = name, false
	}
	return &out
}

// bindFile binds a source specified by a path.
func (a *Analyzer) bindFile(s *ast.Source) *boundTable {
	p, ok := a.bindPath(s.Path)
	if !ok || a.rejectSecretInView(s.Path, p) {
		return unknownTable()
	}
	before := len(a.diags.List)
	o := a.bindOptions(s.Options, acceptedOptions(p, forSource))
	if len(a.diags.List) > before {
		return unknownTable()
	}
	if strings.HasSuffix(p, MaterializedViewExtension) && registry.Lookup(p).Managed && s.Options == nil {
		return a.bindMaterializedView(s, s.Path, p)
	}
	if local, ok := registry.LocalFallback(p); ok && !s.Follow && !a.readsWrittenFiles(p) {
		read := o
		if read.Key = nil; !a.enableRejects(s, &read) {
			return unknownTable()
		}
		switch _, err := a.catalog.Table(a.ctx, p, read); {
		case errors.Is(err, fs.ErrNotExist) && a.existsInCurrentDirectory(local, read):
			p = local
		case err != nil:
			a.reportFileError(s.Path, err)
			return unknownTable()
		}
	}
	return a.bindFiles(s, s.Path, p, o)
}

// existsInCurrentDirectory reports whether the local fallback path p matches any files. It is
// always false if the session uses a cluster.
func (a *Analyzer) existsInCurrentDirectory(p string, o connect.Options) bool {
	if !a.catalog.ReadsLocalFiles() {
		return false
	}
	if a.readsWrittenFiles(p) {
		return true
	}
	_, err := a.catalog.Table(a.ctx, p, o)
	return !errors.Is(err, fs.ErrNotExist)
}

// warnIfHidingLocalFile warns if writing p would create a file in the store that shadows a local
// file with the same path. The local file is not modified.
func (a *Analyzer) warnIfHidingLocalFile(p string, o connect.Options) {
	if local, ok := registry.LocalFallback(p); ok && a.existsInCurrentDirectory(local, o) {
		a.warn(fmt.Sprintf("'%s' will be created in the file store and will shadow the local file; "+
			"to modify the local file, write './%[1]s'", p))
	}
}

// readsWrittenFiles reports whether a path can match a file that an earlier statement writes or
// drops.
func (a *Analyzer) readsWrittenFiles(p string) bool {
	return a.isWritten(p) || connect.HasPattern(p) && len(a.written) > 0 ||
		(a.hasDropped || a.hasChangedTables) && registry.Lookup(p).Managed
}

// bindStdin binds standard input, or the LET named stdin if there is one.
func (a *Analyzer) bindStdin(s *ast.Source) *boundTable {
	if a.env.lets.get(s.Stdin.Text) != nil || s.Stdin.Quoted {
		named := *s
		named.Name = s.Stdin
		return a.bindNamedSource(&named)
	}
	before := len(a.diags.List)
	o := a.bindOptions(s.Options, optionNames[forSource])
	if len(a.diags.List) > before {
		return unknownTable()
	}
	return a.bindFiles(s, s.Stdin, "/dev/stdin", o)
}

// bindFiles binds a scan of the files at path p. Errors are reported at the given node.
func (a *Analyzer) bindFiles(s *ast.Source, at ast.Node, p string, o connect.Options) *boundTable {
	if a.readsWrittenFiles(p) {
		a.defers = true
		return unknownTable()
	}
	if !a.enableRejects(s, &o) {
		return unknownTable()
	}
	if s.Path != nil && a.inserted.node == ast.Node(s.Path) {
		o = a.copyOptions(p, o)
	}
	key := o.Key
	if registry.Lookup(p).Files { // other connectors need the key to interpret deletions
		o.Key = nil
	}
	look, isTable := a.catalog.Table, a.followsTable(s, p, o)
	if s.Follow && !isTable {
		look = a.catalog.Follow
	}
	found, err := look(a.ctx, p, o)
	if err != nil {
		a.reportFileError(at, err)
		return unknownTable()
	}
	scan := &logical.Scan{
		Path: p, Options: found.Options, Size: found.Size, Figures: found.Figures, Schema: found.Schema,
		Follow: s.Follow && !isTable,
	}
	name := path.Base(connect.FileName(p))
	sc := &scope{source: name, other: found.OtherDelimiter()}
	stem, _, _ := strings.Cut(name, ".")
	stem = cmp.Or(found.Name, stem)
	add := func(f types.Field, from connect.Column, hidden bool) {
		col := a.newColumn(f.Name, f.Type)
		scan.Out = append(scan.Out, logical.ScanColumn{Column: col, From: from})
		sc.entries = append(sc.entries, scopeEntry{table: stem, name: f.Name, col: col, hidden: hidden})
		if found.Reads != nil && f.Type.Kind == types.String && !hidden {
			a.reads[col.ID] = func(text string) (string, types.Type) { return found.Reads(f.Name, text) }
		}
	}
	for i, f := range append(slices.Clone(found.Schema), a.assumed[p]...) {
		add(f, connect.Column{Index: i}, slices.Contains(found.Hidden, f.Name))
	}
	visible, _ := sc.columns()
	var file logical.Column
	for _, f := range connect.Pseudos() {
		add(f, connect.Column{Index: -1, Pseudo: connect.Pseudo(f.Name)}, true)
		if connect.Pseudo(f.Name) == connect.PseudoFile {
			file = sc.entries[len(sc.entries)-1].col
		}
	}
	sc.all = []*logical.Scan{scan}
	t := &boundTable{node: scan, scope: sc}
	if found.HasNoRows && s.Rejects == nil {
		sc.emptySources = []*emptySource{{p, file.ID}}
		t.node = &logical.Empty{Out: scan.Columns()}
	}
	if found.HasUnsampledKey != nil {
		a.unsampledKeys = append(a.unsampledKeys, found.HasUnsampledKey)
	}
	if scan.Follow {
		a.followStream(t, s, p, file)
	}
	if s.Rejects != nil && !a.bindRejects(t, scan, s.Rejects.Sink, visible, isTable) {
		return unknownTable()
	}
	if found.IsChangelog {
		a.followChangelog(t, s, p, found.Deleted)
		return t
	}
	if len(found.Key) > 0 {
		key = found.Key
	}
	a.bindSourceKey(t, s, key, found.Deleted)
	if isTable {
		a.followTable(t, s, p)
	}
	return t
}

func (a *Analyzer) reportFileError(n ast.Node, err error) {
	var ce *connect.Error
	if errors.As(err, &ce) {
		bare := *ce
		bare.Hint = ""
		a.errorf(n, ce.Hint, "%s", &bare)
		return
	}
	a.errorf(n, "", "%s", err)
}

// bindNamedSource binds a source specified by name: a LET, a system table, a view or a stored
// table.
func (a *Analyzer) bindNamedSource(s *ast.Source) *boundTable {
	if s.Options != nil {
		a.errorf(s.Options, "move the options into the LET, after the path",
			"options can only follow a path, not a name")
	}
	name := sourceTableName(s)
	l := a.env.lets.get(s.Name.Text)
	if l == nil && s.Schema != nil && a.schemaOf(name) == PublicSchema {
		l = a.env.lets.get(name.Text)
	}
	switch {
	case l != nil && l.broken:
		return unknownTable()
	case l != nil:
		return a.letTable(*l)
	case s.Schema != nil && strings.EqualFold(s.Schema.Text, "system"):
		return a.bindSystemTable(s)
	case s.Schema != nil && isSystemSchema(s.Schema.Text):
		if t, ok := a.bindCatalogTable(s, strings.ToLower(s.Name.Text)); ok {
			return t
		}
	}
	return a.bindTable(s, name)
}

// bindTable binds a source that is a table or view with the given name.
func (a *Analyzer) bindTable(s *ast.Source, name *ast.Name) *boundTable {
	path, found, ok := a.tableOfName(name)
	switch {
	case !ok:
		return unknownTable()
	case strings.HasSuffix(path, ViewEnding):
		return a.bindView(name, path)
	case strings.HasSuffix(path, MaterializedViewExtension):
		return a.bindMaterializedView(s, name, path)
	case found:
		return a.bindFiles(s, name, path, connect.Options{})
	case a.schemaOf(name) != PublicSchema:
		hint := fileHint(qualifiedText(name))
		if exists, _ := a.lookUpSchema(name, a.schemaOf(name)); exists {
			hint = ""
		}
		if a.report(errkind.NotFound, name, hint, "source %q does not exist", qualifiedText(name)); hint != "" {
			a.markNeedsQuotes()
		}
		return unknownTable()
	case s.Name != nil && strings.HasPrefix(strings.ToLower(name.Text), "pg_"):
		if t, ok := a.bindCatalogTable(s, "pg_catalog."+strings.ToLower(name.Text)); ok {
			return t
		}
	}
	a.reportUnknownName(name, "source")
	return unknownTable()
}

// reportUnknownName reports an error for a source or view that does not exist.
func (a *Analyzer) reportUnknownName(n *ast.Name, what string) {
	if a.hasManyErrors() {
		a.report(errkind.NotFound, n, "", "%s %q does not exist", what, n.Text)
		return
	}
	var names []string
	for l := range a.env.lets.all() {
		names = append(names, l.name)
	}
	if near := suggest.Nearest(n.Text, names); near != "" {
		a.report(errkind.NotFound, n, "did you mean "+near+"?", "%s %q does not exist", what, n.Text)
		return
	}
	hint := fmt.Sprintf("to read a file, use single quotes: './%s.csv'; to define a name, write LET %s = (FROM …);",
		n.Text, n.Text)
	if n.Quoted {
		hint = fileHint(n.Text)
	}
	a.report(errkind.NotFound, n, hint, "%s %q does not exist", what, n.Text)
	a.markNeedsQuotes()
}

// fileHint returns a hint for a path that was written as a name.
func fileHint(p string) string {
	p, _ = registry.LocalFallback(p)
	return fmt.Sprintf("to read a file, use single quotes: '%s'", p)
}
