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

// A scopeEntry is a column name that is visible to expressions.
type scopeEntry struct {
	table    string // table qualifier; empty if there is none
	name     string
	col      logical.Column
	hidden   bool   // accessible by name but omitted from *
	poison   bool   // the column's definition had an error that was already reported
	usingKey bool   // merged by USING; still included in table.*
	synonym  string // alternative name, tried only as a last resort
	origin   string // table that a select list took the column from; see operandNames
}

// A scope holds the names that are visible at one point in a pipeline, in column order.
type scope struct {
	entries      []scopeEntry
	source       string            // description of the source, for error messages
	other        string            // likely delimiter if the file was read as one column, or ""
	all          []*logical.Scan   // scans from which every column is selected
	emptySources []*emptySource    // empty sources that can gain more columns
	poison       bool              // the source had an error, so any name is accepted
	names        *selectNames      // state of the SELECT being bound, or nil
	index        *nameIndex        // index of entries; nil if not built or invalidated
	fromUsing    bool              // the scope was created by USING, so the next USING may overwrite its keys
	operands     [][]qualifiedName // columns of each operand, if a set operation created the scope
	hints        int               // number of hints computed so far by find()
}

// A nameIndex speeds up lookups by folded name in a large scope.
type nameIndex struct {
	of      []scopeEntry // the entries as of the last lookup; the index stays valid if more are appended
	added   int          // number of entries added to the maps
	tables  map[string]bool
	at      map[qualifiedName][]int // nil until enough lookups justify building it
	lookups int
}

// A qualifiedName is a key in a nameIndex. Each entry is indexed both with and without its table.
type qualifiedName struct{ table, name string }

// fewNames is the largest scope size for which a linear search is faster than an index.
const fewNames = 32

// indexed returns the index to use for the next lookup, or nil if a linear search is cheaper.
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

// candidates returns a superset of the entries that match the name.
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

// foldName normalizes a name, so that all names that lookup() may treat as equal map to the same
// string.
func foldName(name string) string { return foldCase(strings.TrimSpace(name)) }

// hasColumn reports whether name resolves to a column.
func (s *scope) hasColumn(name string) bool {
	_, missing := s.lookup("", name)
	return missing == nil
}

// find resolves a name, which is qualified if table is not empty. An exact match is preferred to a
// case-insensitive one, and a regular column to a pseudo-column. On failure, it returns an error
// and a hint.
func (s *scope) find(table, name string) (e scopeEntry, hint string, err error) {
	if e, err = s.lookup(table, name); err == nil {
		return e, "", nil
	}
	if found := s.matches(table, name); len(found) > 0 {
		return e, ambiguityHint(found), err
	}
	// Computing a hint compares the name with every column, so skip it for errors that will not be
	// shown.
	if s.hints++; s.hints > parser.MaxShownErrors {
		return e, "", err
	}
	return e, s.nearestNameHint(table, name), err
}

// lookup is like the find method, but does not compute a hint.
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

// matches returns the entries that best match the name.
func (s *scope) matches(table, name string) []scopeEntry {
	entries := s.candidates(table, name)
	for _, same := range []func(a, b string) bool{
		func(a, b string) bool { return a == b }, strings.EqualFold, equalTrimmed,
	} {
		for _, hidden := range []bool{false, true} {
			if found := matchingEntries(entries, table, name, hidden, same); len(found) > 0 {
				return found
			}
		}
	}
	return nil
}

// equalTrimmed compares names ignoring case and surrounding whitespace. It lets " qty" match a
// column whose header had a leading space that was trimmed.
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
		return fmt.Sprintf("%s has %d columns with this name", es[0].table, len(es))
	}
	list := make([]string, len(es))
	for i, e := range es {
		list[i] = fmt.Sprintf("%q", e.name)
		if e.table != "" {
			list[i] = e.table + "." + e.name
		}
	}
	return "it matches " + strings.Join(list, " and ")
}

// isSameTable reports whether all entries have the same table and column name, as happens when a
// file is joined with itself.
func isSameTable(es []scopeEntry) bool {
	return es[0].table != "" && !slices.ContainsFunc(es, func(e scopeEntry) bool {
		return e.table != es[0].table || e.name != es[0].name
	})
}

func ambiguityHint(es []scopeEntry) string {
	if isSameTable(es) {
		return "give one of the sources an alias, as in JOIN … AS other, or RENAME a column"
	}
	if es[0].table != "" && es[0].table != es[1].table {
		return "qualify it, as in " + es[0].table + "." + es[0].name
	}
	if es[0].name != es[1].name {
		return "use the exact letter case of the column"
	}
	return "use RENAME or AS to make the names unique"
}

func (s *scope) missingColumnMessage(table, name string) string {
	if table != "" {
		return fmt.Sprintf("column %q does not exist in %s", name, table)
	}
	if s.source != "" {
		return fmt.Sprintf("column %q does not exist in %s", name, s.source)
	}
	return fmt.Sprintf("column %q does not exist", name)
}

// correction returns the likely fix for an unknown column, or "".
func (s *scope) correction(table, name string) string {
	if s.other != "" && len(s.entries) > 0 && connect.OtherDelimiter(s.entries[0].name) == s.other {
		return fmt.Sprintf("did you mean to add (delimiter = '%s') after the file name? The only column is %q",
			s.other, s.entries[0].name)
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

// hasCorrection reports whether the hint from the find method suggests a specific correction.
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
		return "no columns are available here"
	}
	return "available columns: " + strings.Join(list, ", ")
}

// hasTable reports whether any column has the given table qualifier.
func (s *scope) hasTable(table string) bool {
	if x := s.indexed(); x != nil {
		return x.tables[foldCase(table)] || s.poison
	}
	for i := range slices.Backward(s.entries) { // a join condition usually names the most recent tables
		if strings.EqualFold(s.entries[i].table, table) {
			return true
		}
	}
	return s.poison
}

// visible returns the columns that * expands to.
func (s *scope) visible() []scopeEntry {
	out := make([]scopeEntry, 0, len(s.entries))
	for _, e := range s.entries {
		if !e.hidden {
			out = append(out, e)
		}
	}
	return out
}

// starEntries returns the columns that * or table.* expands to.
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

// findSynonym returns the entry whose synonym is name, if there is exactly one.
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

// columns returns the visible columns and their names.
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

// clone returns a copy of s whose entries can be modified.
func (s *scope) clone() *scope {
	c := *s
	c.hints, c.index = 0, nil
	c.entries = append([]scopeEntry(nil), s.entries...)
	return &c
}
