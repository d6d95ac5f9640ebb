package docs_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/sdfs"
)

const (
	rowBreak = " / "                          // separates the rows of a result
	follows  = "FROM './fruit.csv' "          // this text is prepended to an example that starts with |>
	refusals = "| example | hint |"           // header of the table of unsupported syntax
	answers  = "| example | result | notes |" // header of the table of dialect differences
)

// TestSQL runs the examples in SQL.md on the files from LANGUAGE.md, and checks that unsupported
// syntax is rejected with the documented hint.
func TestSQL(t *testing.T) {
	path, err := filepath.Abs("SQL.md")
	if err != nil {
		t.Fatal(err)
	}
	page, err := readDocument(path)
	if err != nil {
		t.Fatal(err)
	}
	reference, err := readDocument("LANGUAGE.md")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for _, p := range reference.parts {
		if p.kind == "file" {
			if err := os.WriteFile(p.arg, []byte(p.text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	if examples(t, "SQL.md", page) == 0 {
		t.Error("the page has no examples")
	}
	table, ran := "", 0
	for _, p := range page.parts {
		if p.kind != "" || !strings.HasPrefix(p.text, "| ") {
			table = ""
			continue
		}
		if table == "" {
			table = p.text
		}
		if table != refusals && table != answers || !strings.HasPrefix(p.text, "| `") {
			continue
		}
		row := tableRow(p.text)
		ran++
		example := strings.Trim(row[0], "`")
		said, want := "", row[1]
		if table == refusals {
			said = hint(t, example)
		} else {
			said = resultLine(t, example)
		}
		if !strings.HasPrefix(want, said) {
			t.Errorf("SQL.md:%d: %s\nsays %s\nbut  %s", p.line, example, want, said)
		}
	}
	if ran < 15 {
		t.Errorf("%d examples in tables: is one gone?", ran)
	}
}

var bar = regexp.MustCompile(`[^\\]\|`)

// tableRow splits a table row into cells and unescapes \|.
func tableRow(line string) []string {
	line = strings.TrimSuffix(strings.TrimPrefix(line, "|"), "|")
	var cells []string
	for _, c := range strings.Split(bar.ReplaceAllString(line, "\x00"), "\x00") {
		cells = append(cells, strings.ReplaceAll(strings.TrimSpace(c), `\|`, "|"))
	}
	return cells
}

// hint runs a query that must be rejected, and returns the hint of its error.
func hint(t *testing.T, example string) string {
	t.Helper()
	_, err := runExample(t, example)
	var diags *parser.Diagnostics
	if !errors.As(err, &diags) {
		return "it is not refused"
	}
	if d := diags.List[0]; d.Hint != "" {
		return "`" + d.Hint + "`"
	}
	return "`" + diags.List[0].Msg + "`"
}

// resultLine runs a query and returns its rows on one line.
func resultLine(t *testing.T, example string) string {
	t.Helper()
	out, err := runExample(t, example)
	if err != nil {
		return err.Error()
	}
	return "`" + strings.ReplaceAll(strings.TrimSuffix(out, "\n"), "\n", rowBreak) + "`"
}

func runExample(t *testing.T, example string) (string, error) {
	t.Helper()
	if strings.HasPrefix(example, "|>") {
		example = follows + example
	}
	cfg := variants[0]
	cfg.Store = sdfs.Config{Dir: ".sdfs"}
	return enginetest.Run(t, cfg, params, "query.rql", example)
}

func TestTables(t *testing.T) {
	page, err := readDocument("TABLES.md")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	if examples(t, "TABLES.md", page) == 0 {
		t.Error("the page has no examples")
	}
}
