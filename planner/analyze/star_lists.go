package analyze

import (
	"cmp"
	"strings"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
)

// starLists indexes the EXCEPT, REPLACE and RENAME lists of a star. A key without a table matches
// the columns of all tables.
type starLists struct {
	excluded map[qualifiedName]bool
	replaced map[string]ast.Expr
	renamed  map[qualifiedName]string
}

func keyOfColumn(c *ast.Column) qualifiedName {
	key := qualifiedName{name: strings.ToLower(c.Name.Text)}
	if c.Table != nil {
		key.table = strings.ToLower(c.Table.Text)
	}
	return key
}

// keysOfEntry returns the qualified and the unqualified key that match e.
func keysOfEntry(e scopeEntry) (qualified, bare qualifiedName) {
	name := strings.ToLower(e.name)
	return qualifiedName{strings.ToLower(e.table), name}, qualifiedName{name: name}
}

func newStarLists(star *ast.Star) starLists {
	l := starLists{map[qualifiedName]bool{}, map[string]ast.Expr{}, map[qualifiedName]string{}}
	for _, n := range star.Except {
		l.excluded[qualifiedName{name: strings.ToLower(n.Text)}] = true
	}
	for _, c := range star.Qualified {
		l.excluded[keyOfColumn(c)] = true
	}
	for _, r := range star.Replace {
		l.replaced[strings.ToLower(r.Name.Text)] = r.Expr
	}
	for _, r := range star.Rename {
		l.renamed[keyOfColumn(r.From)] = r.To.Text
	}
	return l
}

func (l starLists) excludes(e scopeEntry) bool {
	qualified, bare := keysOfEntry(e)
	return l.excluded[qualified] || l.excluded[bare]
}

// replacement returns the expression that replaces e, or nil.
func (l starLists) replacement(e scopeEntry) ast.Expr { return l.replaced[strings.ToLower(e.name)] }

// nameOf returns the output name of e.
func (l starLists) nameOf(e scopeEntry) string {
	qualified, bare := keysOfEntry(e)
	return cmp.Or(l.renamed[qualified], l.renamed[bare], e.name)
}

// checkStarLists checks that each name in the lists of a star is one of the entries that the star
// expands to in scope s.
func (a *Analyzer) checkStarLists(star *ast.Star, s *scope, entries []scopeEntry) (ok bool) {
	var listed []*ast.Column
	for _, n := range star.Except {
		if !s.isOfGroupedRows(n.Text) {
			listed = append(listed, &ast.Column{Span: n.Span, Name: n})
		}
	}
	for _, c := range star.Qualified {
		if !s.isOfGroupedRows(c.Name.Text) {
			listed = append(listed, c)
		}
	}
	for _, r := range star.Replace {
		listed = append(listed, &ast.Column{Span: r.Name.Span, Name: r.Name})
	}
	for _, r := range star.Rename {
		listed = append(listed, r.From)
	}
	if len(listed) == 0 {
		return true
	}
	known := map[qualifiedName]bool{}
	for _, e := range entries {
		qualified, bare := keysOfEntry(e)
		known[qualified], known[bare] = true, true
	}
	ok = true
	for _, c := range listed {
		if key := keyOfColumn(c); !known[key] {
			a.report(errkind.UndefinedColumn, c, s.nearestNameHint(key.table, c.Name.Text), "%s",
				s.missingColumnMessage(key.table, c.Name.Text))
			ok = false
		}
	}
	return ok
}
