package analyze

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/prefix"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// scopeEntry is a name that an expression can use.
type scopeEntry struct {
	table    string // the qualifier that leads to it; empty when it has none any more
	name     string
	col      logical.Column
	hidden   bool   // a pseudo-column: found by name, left out of *
	poison   bool   // its definition was an error, already reported
	usingKey bool   // hidden because USING has merged it; table.* still has it
	synonym  string // another name, which is tried after all other meanings of a name
}

// scope is the names visible at a point of a pipeline, in column order.
type scope struct {
	entries   []scopeEntry
	source    string          // the source of the columns, for messages
	other     string          // what seems to separate the fields of a file that has been read as one column, or ""
	all       []*logical.Scan // whose columns are all here, whatever they are
	rowless   []*emptySource  // those of sources that can have more columns
	poison    bool            // the source itself was an error: any name may be meant
	names     *selectNames    // of the SELECT whose clauses are bound; nil: it is none
	index     *nameIndex      // of entries; nil: there is none yet, or a name has changed
	fromUsing bool            // made by a join with USING; the next such join may overwrite its keys
	hints     int             // how many find has computed
}

// nameIndex finds entries by their folded names where there are many.
type nameIndex struct {
	of      []scopeEntry // the entries at the latest lookup; appending to them keeps the index valid
	added   int          // how many of them are in the maps
	tables  map[string]bool
	at      map[qualifiedName][]int // nil until there have been enough lookups to pay for it
	lookups int
}

// qualifiedName is a folded name. Each entry is indexed with and without its table.
type qualifiedName struct{ table, name string }

// fewNames are found soonest one after the other.
const fewNames = 32

// indexed returns the index for one lookup, or nil if a linear search is cheaper.
func (s *scope) indexed() *nameIndex {
	if len(s.entries) <= fewNames {
		return nil
	}
	if s.index == nil || !prefix.IsShared(s.entries, s.index.of) {
		s.index = &nameIndex{}
	}
	x := s.index
	x.of = s.entries
	if x.lookups++; x.lookups <= fewNames {
		return nil
	}
	if x.at == nil {
		x.at, x.tables = make(map[qualifiedName][]int, len(s.entries)), map[string]bool{}
	}
	for ; x.added < len(s.entries); x.added++ {
		e := &s.entries[x.added]
		bare, table := qualifiedName{name: foldName(e.name)}, foldName(e.table)
		x.at[bare], x.tables[foldCase(e.table)] = append(x.at[bare], x.added), true
		if table != "" {
			key := qualifiedName{table, bare.name}
			x.at[key] = append(x.at[key], x.added)
		}
	}
	return x
}

// candidates returns entries that include all those of a name.
func (s *scope) candidates(table, name string) []scopeEntry {
	x := s.indexed()
	if x == nil {
		return s.entries
	}
	var found []scopeEntry
	for _, i := range x.at[qualifiedName{foldName(table), foldName(name)}] {
		found = append(found, s.entries[i])
	}
	return found
}

func foldCase(name string) string { return strings.ToLower(strings.ToUpper(name)) }

// foldName returns the same string for all names that lookup can treat as equal.
func foldName(name string) string { return foldCase(strings.TrimSpace(name)) }

// hasColumn reports whether a name means a column.
func (s *scope) hasColumn(name string) bool {
	_, missing := s.lookup("", name)
	return missing == nil
}

// find resolves a name, qualified if table is not empty: first exactly, then in
// any case. A pseudo-column gives way to a column of the same name. The error
// is a message and a hint.
func (s *scope) find(table, name string) (e scopeEntry, hint string, err error) {
	if e, err = s.lookup(table, name); err == nil {
		return e, "", nil
	}
	if found := s.matches(table, name); len(found) > 0 {
		return e, ambiguityHint(found), err
	}
	// A hint compares the name with every column. Only the first errors are shown.
	if s.hints++; s.hints > parser.MaxShownErrors {
		return e, "", err
	}
	return e, s.nearestNameHint(table, name), err
}

// lookup is find without the hint.
func (s *scope) lookup(table, name string) (e scopeEntry, err error) {
	if s.poison {
		return scopeEntry{poison: true}, nil
	}
	switch found := s.matches(table, name); {
	case len(found) == 0:
		return e, errkind.UndefinedColumn.New(s.missingColumnMessage(table, name))
	case len(found) > 1 && !isSameColumn(found):
		return e, errkind.AmbiguousColumn.Errorf("column %q is ambiguous: %s", name, describeEntries(found))
	default:
		return found[0], nil
	}
}

// matches returns the entries that match a name best.
func (s *scope) matches(table, name string) []scopeEntry {
	entries := s.candidates(table, name)
	for _, same := range []func(a, b string) bool{func(a, b string) bool { return a == b }, strings.EqualFold, equalTrimmed} {
		for _, hidden := range []bool{false, true} {
			if found := matchingEntries(entries, table, name, hidden, same); len(found) > 0 {
				return found
			}
		}
	}
	return nil
}

// equalTrimmed also takes " qty" for a column whose name in the file has a blank before it, which is no part of it.
func equalTrimmed(a, b string) bool {
	return strings.EqualFold(strings.TrimSpace(a), strings.TrimSpace(b))
}

func matchingEntries(entries []scopeEntry, table, name string, hidden bool, same func(a, b string) bool) []scopeEntry {
	var found []scopeEntry
	for i := range entries {
		if e := &entries[i]; e.hidden == hidden && (table == "" || same(e.table, table)) && same(e.name, name) {
			found = append(found, *e)
		}
	}
	return found
}

func isSameColumn(es []scopeEntry) bool {
	for _, e := range es {
		if e.col.ID != es[0].col.ID || e.poison {
			return false
		}
	}
	return true
}

func describeEntries(es []scopeEntry) string {
	if isSameTable(es) {
		return fmt.Sprintf("%s has it %d times", es[0].table, len(es))
	}
	list := make([]string, len(es))
	for i, e := range es {
		list[i] = fmt.Sprintf("%q", e.name)
		if e.table != "" {
			list[i] = e.table + "." + e.name
		}
	}
	return "there is " + strings.Join(list, " and ")
}

// isSameTable reports columns of one name that no name of a table tells apart, as
// where a file is joined with itself.
func isSameTable(es []scopeEntry) bool {
	return es[0].table != "" && !slices.ContainsFunc(es, func(e scopeEntry) bool { return e.table != es[0].table || e.name != es[0].name })
}

func ambiguityHint(es []scopeEntry) string {
	if isSameTable(es) {
		return "name one of the sources with AS, as in JOIN … AS other, or RENAME a column"
	}
	if es[0].table != "" && es[0].table != es[1].table {
		return "say which: " + es[0].table + "." + es[0].name
	}
	if es[0].name != es[1].name {
		return "write it in exactly its case"
	}
	return "give them different names with RENAME or AS"
}

func (s *scope) missingColumnMessage(table, name string) string {
	if table != "" {
		return fmt.Sprintf("no column %q in %s", name, table)
	}
	if s.source != "" {
		return fmt.Sprintf("no column %q in %s", name, s.source)
	}
	return fmt.Sprintf("no column %q", name)
}

// correction returns the likely fix for an unknown column, or "".
func (s *scope) correction(table, name string) string {
	if s.other != "" && len(s.entries) > 0 && connect.OtherDelimiter(s.entries[0].name) == s.other {
		return fmt.Sprintf("did you mean to write (delimiter = '%s') behind the file's name? its one column is %q", s.other, s.entries[0].name)
	}
	var names []string
	for _, e := range s.entries {
		if table == "" || strings.EqualFold(e.table, table) {
			names = append(names, e.name)
		}
	}
	if near := suggest.Nearest(name, names); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	return ""
}

// hasCorrection reports whether the hint of find suggests a specific correction.
func (s *scope) hasCorrection(table, name string) bool {
	return s.hints <= parser.MaxShownErrors && len(s.matches(table, name)) == 0 && s.correction(table, name) != ""
}

// nearestNameHint suggests a correction for an unknown column, or else lists the columns.
func (s *scope) nearestNameHint(table, name string) string {
	if hint := s.correction(table, name); hint != "" {
		return hint
	}
	const most = 12
	visible := s.visible()
	list := make([]string, 0, most)
	for _, e := range visible {
		if table != "" && !strings.EqualFold(e.table, table) {
			continue
		}
		if len(list) == most {
			list = append(list, "…")
			break
		}
		list = append(list, e.name)
	}
	if len(list) == 0 {
		return "there are no columns here"
	}
	return "there are: " + strings.Join(list, ", ")
}

// hasTable reports whether some column is reached through the qualifier.
func (s *scope) hasTable(table string) bool {
	if x := s.indexed(); x != nil {
		return x.tables[foldCase(table)] || s.poison
	}
	for i := range slices.Backward(s.entries) { // a join's condition mostly names the latest tables
		if strings.EqualFold(s.entries[i].table, table) {
			return true
		}
	}
	return s.poison
}

// visible returns the columns of *.
func (s *scope) visible() []scopeEntry {
	out := make([]scopeEntry, 0, len(s.entries))
	for _, e := range s.entries {
		if !e.hidden {
			out = append(out, e)
		}
	}
	return out
}

// starEntries returns the columns of *, or of table.*.
func (s *scope) starEntries(table *ast.Name) (out []scopeEntry) {
	if table == nil {
		return s.visible()
	}
	for _, e := range s.entries {
		if (!e.hidden || e.usingKey) && strings.EqualFold(e.table, table.Text) {
			out = append(out, e)
		}
	}
	return out
}

// findSynonym returns the only entry that has a name as its synonym.
func (s *scope) findSynonym(table, name string) (found scopeEntry, ok bool) {
	for _, e := range s.entries {
		if e.synonym != "" && strings.EqualFold(e.synonym, name) && (table == "" || strings.EqualFold(e.table, table)) {
			if ok {
				return found, false
			}
			found, ok = e, true
		}
	}
	return found, ok
}

// columns are the visible columns and their names.
func (s *scope) columns() (cols []logical.Column, names []string) {
	for _, e := range s.visible() {
		cols = append(cols, e.col)
		names = append(names, e.name)
	}
	return cols, names
}

func (s *scope) schema() types.Schema {
	cols, names := s.columns()
	out := make(types.Schema, len(cols))
	for i, c := range cols {
		out[i] = types.Field{Name: names[i], Type: c.Type}
	}
	return out
}

// clone returns a copy that can be changed.
func (s *scope) clone() *scope {
	c := *s
	c.hints, c.index = 0, nil
	c.entries = append([]scopeEntry(nil), s.entries...)
	return &c
}
