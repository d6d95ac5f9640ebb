package format

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the golden files")

// TestGolden also covers testdata/sql. Completion does not know the syntax there, and the formatter
// adds parentheses to some of it, so the tests that use every script in testdata/format skip it.
func TestGolden(t *testing.T) {
	files, err := filepath.Glob("testdata/*/*.rql")
	if err != nil || len(files) == 0 {
		t.Fatal("no test data", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			src, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := check(t, string(src))
			golden := strings.TrimSuffix(file, ".rql") + ".golden"
			if *rewrite {
				if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			if got != string(want) {
				t.Errorf("got\n%s\nwant\n%s", got, want)
			}
		})
	}
}

func TestConformance(t *testing.T) {
	files, _ := filepath.Glob("../../../shared/conformance/*.rql")
	if len(files) == 0 {
		t.Skip("../shared/conformance is absent")
	}
	for _, file := range files {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(filepath.Base(file), func(t *testing.T) { check(t, string(src)) })
	}
}

// TestKeepsQuotesOfTableNames checks that quotes are preserved, because only unquoted table names
// are case-insensitive.
func TestKeepsQuotesOfTableNames(t *testing.T) {
	for _, src := range []string{
		`FROM "Sales"`, `SELECT * FROM "sales"`, `SELECT * FROM t JOIN "Sales" USING (k)`,
		`SELECT * FROM public."Sales"`,
		`CREATE TABLE "Sales" AS SELECT 1`, `CREATE VIEW "Sales" AS SELECT 1`, `INSERT INTO "Sales" SELECT 1`,
		`DROP TABLE "Sales"`, `DROP VIEW "Sales"`, `DESCRIBE "Sales"`, `COPY "Sales" TO './s.csv'`,
	} {
		if got := check(t, src); !strings.Contains(strings.ToLower(got), `"sales"`) {
			t.Errorf("%s: got %s", src, got)
		}
		if got := check(t, strings.ReplaceAll(src, `"`, "")); strings.Contains(got, `"`) {
			t.Errorf("%s without quotes: got %s", src, got)
		}
	}
}

func TestKeepsOrdinality(t *testing.T) {
	for _, alias := range []string{"", " AS u", " AS u(x)", " AS u(x, n)"} {
		want := "UNNEST(l) WITH ORDINALITY" + alias
		if got := check(t, "SELECT * FROM t, unnest(l) with ordinality"+alias); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSyntaxError(t *testing.T) {
	out, err := Source("x.rql", "FROM x; FILTRE y")
	var diags *parser.Diagnostics
	if out != "" || !errors.As(err, &diags) || len(diags.List) != 1 {
		t.Fatalf("got %q, %v", out, err)
	}
}

func TestExpr(t *testing.T) {
	for src, want := range map[string]string{
		"COUNT( * )":                    "count(*)",
		"a+b /* sum */ *2":              "a + b * 2",
		"x!=  'it''s'":                  "x <> 'it''s'",
		"`a b`.\"c\" -  -1":             `"a b".c - -1`,
		"(from t filter x>1 limit 1)":   "(FROM t FILTER x > 1 LIMIT 1)",
		"sum(a) over(order by b desc)":  "sum(a) OVER (ORDER BY b DESC)",
		"case when a then 1 else 2 end": "CASE WHEN a THEN 1 ELSE 2 END",
	} {
		script, err := parser.Parse("x", "TRANSFORM "+src)
		if err != nil {
			t.Fatal(err)
		}
		e := script.Statements[0].Body.(*ast.Pipeline).Verbs[0].(*ast.Transform).Items[0].Expr
		if got := Expr(e); got != want {
			t.Errorf("%s: got %s, want %s", src, got, want)
		}
	}
}

func FuzzFormat(f *testing.F) {
	for _, pattern := range []string{"testdata/format/*.rql", "../../../shared/conformance/*.rql"} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			if src, err := os.ReadFile(file); err == nil {
				f.Add(string(src))
			}
		}
	}
	f.Fuzz(func(t *testing.T, src string) {
		if _, err := parser.Parse("a.rql", src); err == nil {
			check(t, src)
		}
	})
}

// TestCommentsAnywhere inserts comments between random tokens of the golden files and checks the
// formatted result.
func TestCommentsAnywhere(t *testing.T) {
	files, err := filepath.Glob("testdata/format/*.rql")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		toks, _ := lex.Tokens("", string(src))
		for seed := range uint64(30) {
			rnd := rand.New(rand.NewPCG(seed, 1))
			often := 1 + rnd.IntN(40)
			var sb strings.Builder
			for i, tok := range toks {
				if tok.Type == lex.Comment {
					continue
				}
				sb.WriteString(tok.Value + " ")
				if rnd.IntN(often) == 0 {
					sb.WriteString(strings.ReplaceAll([]string{
						"\n", "/* # */", "-- #\n", "\n-- #\n", "\n\n/* # */ -- #\n", "/* #\n# */\n\n",
					}[rnd.IntN(6)], "#", strconv.Itoa(i)))
				}
			}
			t.Run(fmt.Sprintf("%s/%d", filepath.Base(file), seed), func(t *testing.T) { check(t, sb.String()) })
		}
	}
}

// TestOperatorsOfAdjacentTokens covers the operators that TestCommentsAnywhere cannot, because a
// comment must not separate their characters or their operand.
func TestOperatorsOfAdjacentTokens(t *testing.T) {
	const want = "TRANSFORM a << 1 >> 2, j ? 'k', l::LIST<LIST<INT>>;\n"
	if got := check(t, "select a<<1>>2, j?'k', l::list<list<int>>"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
