package both

import (
	"regexp"
	"strings"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/test/difftest/gen"
)

// Notation is the language in which rainsql gets a query.
type Notation int

// The notations.
const (
	RQL      Notation = iota
	SQL               // the text that DuckDB gets
	OwnWords          // the same clauses, but expressions as RQL writes them: the functions and literals of the two dialects differ
)

func (n Notation) String() string { return []string{"RQL", "SQL", "SQL with rainsql's functions"}[n] }

var tableInSQL = regexp.MustCompile(`\bFROM (w\d+_[ts]\d+)\b`)

// text is the query as rainsql gets it.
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

// numberedPath names the copy of a table's file that has the rows' numbers, which the SQL reads.
func numberedPath(t *gen.Table) string {
	path := strings.Replace(t.Path, "./"+t.Name+".", "./"+t.Name+"_numbered.", 1)
	return strings.Replace(path, "(columns = (", "(columns = (rn INT, ", 1)
}

// answer runs a query in rainsql. The order that SQL's last column holds is left out.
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

// canonical formats a text, which must then be its own canonical form. A text with a syntax error is left as it is.
func canonical(src string) (string, error) {
	text, err := format.Source("query.rql", src)
	if err != nil {
		return src, nil //nolint:nilerr // running it gives the error
	}
	again, err := format.Source("query.rql", text)
	if err != nil {
		return "", errkind.Internal.Errorf("internal: formatting gives a text that is not valid: %w\n%s", err, text)
	}
	if again != text {
		return "", errkind.Internal.Errorf("internal: formatting twice gives another text:\n%s\n%s", text, again)
	}
	return text, nil
}

// dialects are errors about words of DuckDB's that a verb of RQL is written with in SQL.
var dialects = regexp.MustCompile(`unknown function|there is no function`)

func isDialect(err error) bool { return err != nil && dialects.MatchString(err.Error()) }

// detail says why a text gave another answer than DuckDB.
func (d *Difference) detail(rain Answer) string {
	switch {
	case rain.Err != nil:
		return rain.Err.Error()
	case d != nil:
		return d.Kind
	}
	return "skipped"
}
