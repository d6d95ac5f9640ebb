package analyze

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
)

// TestNames checks the columns that are offered for completion.
func TestNames(t *testing.T) {
	for src, want := range map[string]string{
		"FROM 't.csv' TRANSFORM n AS a, k":                                 "a INT, k STRING",
		"FROM 't.csv' AS t TRANSFORM zzz AS a, n":                          "a NULL, n INT",
		"FROM 't.csv' AS a TRANSFORM n":                                    "n INT",
		"FROM 't.csv' TRANSFORM n, k FILTER zzz DROP zzz, k RENAME n AS m": "m INT",
		"FROM 'missing.csv' TRANSFORM n":                                   "",
		"FROM 't.csv' TRANSFORM n, n":                                      "n INT, n INT",
		"TRANSFORM 1 AS x":                                                 "x INT",
		"FROM (FROM 't.csv' TRANSFORM n, k) AS a JOIN (FROM 'u.csv' TRANSFORM n, at) AS b ON a.n = b.n": "a.n INT twice, a.k STRING, b.n INT twice, b.at TIMESTAMP",
		"FROM (FROM 't.csv' TRANSFORM n, k) AS a JOIN (FROM 'u.csv' TRANSFORM n, at) AS b USING (n)":    "n INT, a.n INT hidden, a.k STRING, b.n INT hidden, b.at TIMESTAMP",
		"FROM (FROM 't.csv' TRANSFORM n) AS a; FROM (FROM 'u.csv' TRANSFORM k) AS b":                    "b.k STRING, a.n INT",
	} {
		script, err := parser.Parse("test", src)
		if err != nil {
			t.Fatal(err)
		}
		var pipes []*ast.Pipeline
		for _, st := range script.Statements {
			pipes = append(pipes, st.Body.(*ast.Pipeline))
		}
		var list []string
		for _, n := range New(t.Context(), clusterCatalog{}, &Env{}, nil, src).Names(pipes) {
			text := n.Name + " " + n.Type.String()
			if n.Table != "" {
				text = n.Table + "." + text
			}
			if n.Hidden {
				text += " hidden"
			}
			if n.Twice {
				text += " twice"
			}
			list = append(list, text)
		}
		if got := strings.Join(list, ", "); got != want {
			t.Errorf("%s: %s, want %s", src, got, want)
		}
	}
}

// TestDefinedNames checks the lists of LETs, user-defined functions and window functions.
func TestDefinedNames(t *testing.T) {
	src := "LET B = (FROM 't.csv'); LET a = (FROM B); CREATE FUNCTION g(x INT, y STRING) = x; CREATE FUNCTION F() = 1"
	script, err := parser.Parse("test", src)
	if err != nil {
		t.Fatal(err)
	}
	env := &Env{}
	a := New(t.Context(), clusterCatalog{}, env, nil, src)
	for _, st := range script.Statements {
		a.Check(st)
	}
	if got, want := fmt.Sprint(env.Lets(), env.Functions()), "[B a] [F() g(x INT, y STRING)]"; got != want ||
		a.Err() != nil {
		t.Errorf("%s, %v, want %s", got, a.Err(), want)
	}
	for _, list := range [][]Usage{WindowFunctions(), EventWindows()} {
		if len(list) < 4 || !slices.IsSortedFunc(list, func(a, b Usage) int {
			return strings.Compare(a.Name, b.Name)
		}) || !strings.HasPrefix(list[0].Usage, list[0].Name+"(") {
			t.Errorf("%v", list)
		}
	}
}

// TestQuotingHints checks that a syntax error anywhere inside a name that needs quotes is reported
// for the whole name.
func TestQuotingHints(t *testing.T) {
	for src, want := range map[string]string{
		"FROM 'odd.csv'\nTRANSFORM 'é', order date":               "2:16-2:26 order date",
		"FROM 'odd.csv' TRANSFORM straße-nr AS x y":               "1:26-1:35 straße-nr",
		"FROM 'odd.csv' TRANSFORM zip, order dates":               "",
		"FROM 'odd.csv' TRANSFORM zip, reorder date":              "",
		"FROM 'odd.csv' TRANSFORM zip AS x, order date, from":     "1:36-1:46 order date",
		"FROM 'odd.csv' TRANSFORM zip FILTER order date > 1":      "",
		"FROM 'odd.csv' FILTER zzz TRANSFORM order date":          "1:37-1:47 order date",
		"FROM 'odd.csv' TRANSFORM \"order date\" FILTER from = 1": "",
		"TRANSFORM order date":                                    "",
		"FROM 'missing.csv' TRANSFORM order date":                 "",
	} {
		script, err := parser.Parse("test", src)
		var grammar *parser.Diagnostics
		if !errors.As(err, &grammar) {
			t.Errorf("%s: %v", src, err)
			continue
		}
		a := New(t.Context(), typedCatalog{grown: new(bool)}, &Env{}, nil, src)
		a.AddQuotingHints(script.Statements[0], grammar.List)
		got := ""
		if d := grammar.List[0]; d.Msg == "this column name must be enclosed in double quotes" {
			got = fmt.Sprintf("%d:%d-%d:%d %s",
				d.Start.Line, d.Start.Column, d.End.Line, d.End.Column, src[d.Start.Offset:d.End.Offset])
		}
		if got != want {
			t.Errorf("%s: %q, want %q", src, got, want)
		}
	}
}
