package engine_test

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/terminal/render"
)

// answers records a session's rows, as CSV, and its notices.
type answers struct{ out, notices bytes.Buffer }

func (a *answers) Rows(schema types.Schema) (connect.Sink, error) {
	return render.New(&a.out, "csv", schema, render.Options{})
}
func (a *answers) Text(text string) error { a.out.WriteString(text); return nil }
func (a *answers) Notice(text string)     { a.notices.WriteString(text + "\n") }
func (a *answers) Done(engine.Summary)    {}

// A session caches the sample of a file but detects every change to the sampled rows, even if the
// size and timestamps stay the same.
func TestSampleIsOfFileAsItIs(t *testing.T) {
	t.Chdir(t.TempDir())
	e := engine.New(engine.Config{Parallelism: 2})
	defer e.Close()
	s := e.NewSession(nil)
	ask := func(query string) (rows, notices string) {
		t.Helper()
		h := &answers{}
		if err := s.Run(t.Context(), "test", query, h); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		return h.out.String(), h.notices.String()
	}
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, f := range []struct{ name, row, head, mixed string }{
		{"./t.csv", "%\n", "a\n", "STRING"}, {"./t.jsonl", "{\"a\":%}\n", "", "JSON"},
	} {
		text := func(value string) string {
			if f.head == "" && strings.Trim(value, "0123456789") != "" {
				value = `"` + value + `"`
			}
			return strings.ReplaceAll(f.row, "%", value)
		}
		many := f.head + strings.Repeat(text("10"), 200_000) // larger than the sample and its read buffer
		for _, c := range []struct{ what, content, want string }{
			{"numbers", f.head + text("10") + text("9"), "INT"},
			{"again", f.head + text("10") + text("9"), "INT"},
			{"text of the same length", f.head + text("1x") + text("9"), f.mixed},
			{"numbers again", f.head + text("11") + text("9"), "INT"},
			{"a longer file", f.head + text("11") + text("9") + text("x"), f.mixed},
			{"a shorter one", f.head + text("11"), "INT"},
			{"many rows", many, "INT"},
			{"rows behind the sample", many + text("12"), "INT"},
			{"another head", strings.Replace(many, text("10"), text("xy"), 1), f.mixed},
		} {
			if err := os.WriteFile(f.name, []byte(c.content), 0o644); err != nil {
				t.Fatal(err)
			}
			if err := os.Chtimes(f.name, at, at); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if got, _ := ask("FROM '" + f.name + "' LIMIT 1 TRANSFORM typeof(a) AS t"); got != "t\n"+c.want+"\n" {
					t.Errorf("%s, %s: %q, not %s", f.name, c.what, got, c.want)
				}
			}
		}
		// A mismatched value after the sample causes a replan.
		if err := os.WriteFile(f.name, []byte(many+text("late")), 0o644); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if got, _ := ask("FROM '" + f.name +
				"' FILTER a::STRING = 'late' AGGREGATE count(*) AS n"); got != "n\n1\n" {
				t.Errorf("%s: %q", f.name, got)
			}
		}
	}
	// Notices about a file are repeated for each query, even with a cached sample.
	if err := os.WriteFile("n.csv", []byte("a\n1\n2\n3\n4\n5\nnone\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	_, first := ask("FROM './n.csv' LIMIT 1")
	_, again := ask("FROM './n.csv' LIMIT 1")
	if first == "" || first != again {
		t.Errorf("notices: %q, then %q", first, again)
	}
}
