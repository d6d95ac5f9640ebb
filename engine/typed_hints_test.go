package engine_test

import (
	"context"
	"errors"
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/sdfs"
)

var rewrite = flag.Bool("rewrite", false, "write down the hints that are given now")

// untyped are hints that need more than a query: a cluster, an object store, values of parameters, a text of several lines, or one of thousands of words.
var untyped = []string{
	"end it with INTO 'name.csv'", "write FOLLOW behind the source: FROM 'events/*.jsonl' FOLLOW …", "write DROP JOB j DRAIN",
	"leave it out; DROP JOB ends a job", "name a file of SDFS, and fetch it with fs get", "$a has one: did you mean that? Else x",
	"give names to its parts with EXTEND", "a LET that uses another several times multiplies it", "is its closing quote missing?",
	"a script is UTF-8 text: save it as that, unless this is the wrong file", "write the one that you mean in single quotes", "write it anew with CREATE OR REPLACE VIEW",
	"leave it out, and have the servers find it in the file that their --secrets names", "end its name with /", "such as result.parquet", "such as totals.parquet", "name a file of the store",
	"put the password into ~/.netrc or, on a cluster, into the servers' --secrets file",
}

// TestTypedHints types what hints advise. testdata/hints.txt has a refused query, its hint, and the query that follows the hint and must run.
// Each hint of the parser and the analyzer has to be among them.
func TestTypedHints(t *testing.T) {
	const golden = "testdata/hints.txt"
	text, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	inSource := sourceHints(t, "../parser", "../planner/analyze")
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"a.csv": "k,v\nx,1\nx,2\ny,3\n", "b.csv": "k,w\nx,5\n", "ev.csv": "ts,k,n\n2026-01-01 10:00:00,a,1\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: "store"}})
	defer e.Close() //nolint:errcheck // the folder goes with it
	var now, hints []string
	for block := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		lines := strings.Split(block, "\n")
		refused, typed := lines[0], lines[len(lines)-1]
		hint := ""
		if found := new(parser.Diagnostics); errors.As(try(t, e, refused), &found) {
			hint = found.List[0].Hint
		}
		if hint == "" {
			t.Errorf("%s: there is no hint", refused)
		}
		now, hints = append(now, refused+"\n  "+hint+"\n"+typed+"\n"), append(hints, hint)
		if len(lines) == 3 && !*rewrite && strings.TrimSpace(lines[1]) != hint {
			t.Errorf("%s\nhint   %s\nbefore %s", refused, hint, strings.TrimSpace(lines[1]))
		}
		if strings.Contains(typed, "FOLLOW") && !strings.Contains(typed, "EXPLAIN") { // it would not end
			typed = "EXPLAIN " + typed
		}
		if err := try(t, e, typed); err != nil {
			t.Errorf("%s\nadvises %s\n%v", refused, typed, err)
		}
	}
	for at, parts := range inSource {
		if !countResultRows(hints, parts) && !countResultRows(untyped, parts) {
			t.Errorf("%s: no query in %s gets the hint %q", at, golden, parts)
		}
	}
	if *rewrite {
		if err := os.WriteFile(here+"/"+golden, []byte(strings.Join(now, "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func try(t *testing.T, e *engine.Engine, query string) error {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return e.NewSession(nil).Run(ctx, "q", query, noProgressHandler{})
}

// countResultRows tells whether one of some hints has all parts of one in the source.
func countResultRows(hints, parts []string) bool {
	for _, h := range hints {
		all := true
		for _, p := range parts {
			all = all && strings.Contains(h, p)
		}
		if all {
			return true
		}
	}
	return false
}
