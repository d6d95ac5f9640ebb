package both

import (
	"regexp"
	"strings"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/test/difftest/gen"
)

// A Notation is the language in which a query is sent to rainsql.
type Notation int

// The supported notations.
const (
	RQL      Notation = iota
	SQL               // the same SQL that is sent to DuckDB
	OwnWords          // SQL clauses with RQL's functions and literals
)

func (n Notation) String() string { return []string{"RQL", "SQL", "SQL with rainsql's functions"}[n] }

var tableInSQL = regexp.MustCompile(`\bFROM (w\d+_[ts]\d+)\b`)

// text returns the query in the setup's notation.
func (s Setup) text(q *gen.Query) string {
	if s.Notation == RQL {
		return q.RQL()
	}
	if s.Notation == OwnWords {
		q = q.InOwnWords()
	}
	paths := map[string]string{}
	for _, t := range q.Tables() {
		paths[t.Name] = numberedPath(t)
	}
	return tableInSQL.ReplaceAllStringFunc(q.SQL(), func(m string) string { return "FROM " + paths[m[len("FROM "):]] })
}

// numberedPath returns the path of the copy of a table's file that includes row numbers. SQL
// queries read this copy.
func numberedPath(t *gen.Table) string {
	path := strings.Replace(t.Path, "./"+t.Name+".", "./"+t.Name+"_numbered.", 1)
	return strings.Replace(path, "(columns = (", "(columns = (rn INT, ", 1)
}

// answer runs a query in rainsql. For an ordered SQL query, it drops the last column, which holds
// the row order.
func (s Setup) answer(q *gen.Query) Answer {
	src := s.text(q)
	if s.Formatted {
		text, err := canonical(src)
		if err != nil {
			return Answer{Err: err}
		}
		src = text
	}
	a := Rain(s, src)
	if s.Notation != RQL && q.Main.Shape().Order != gen.NoOrder && a.Err == nil && len(a.Types) > 0 {
		n := len(a.Types) - 1
		a.Types = a.Types[:n]
		for i, r := range a.Rows {
			a.Rows[i] = r[:n]
		}
	}
	return a
}

// canonical formats a query and checks that formatting is idempotent. A query with a syntax error
// is returned unchanged.
func canonical(src string) (string, error) {
	text, err := format.Source("query.rql", src)
	if err != nil {
		return src, nil //nolint:nilerr // running the query reports the error
	}
	again, err := format.Source("query.rql", text)
	if err != nil {
		return "", errkind.Internal.Errorf("internal: formatting produced an invalid query: %w\n%s", err, text)
	}
	if again != text {
		return "", errkind.Internal.Errorf("internal: formatting is not idempotent:\n%s\n%s", text, again)
	}
	return text, nil
}

// isDialect reports whether err was caused by a DuckDB-specific function in the SQL translation of
// an RQL verb. Checking the error kind is not enough, because the same kind also covers wrong
// argument types, which are real differences.
func isDialect(err error) bool {
	return err != nil && errkind.Of(err) == errkind.UndefinedFunction && strings.Contains(err.Error(), "does not exist")
}

// detail explains why rainsql's result differs from DuckDB's.
func (d *Difference) detail(rain Answer) string {
	switch {
	case rain.Err != nil:
		return rain.Err.Error()
	case d != nil:
		return d.Kind
	}
	return "skipped"
}
