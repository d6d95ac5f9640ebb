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

// untyped lists the hints that cannot be tested by typing a simple query. They need a cluster, an
// object store, parameter values, or a multiline or very long script.
var untyped = []string{
	"end the pipeline with INTO 'name.csv'", "add FOLLOW after the source: FROM 'events/*.jsonl' FOLLOW …",
	"write DROP JOB j DRAIN",
	"write a path such as 'savepoints/before-upgrade/'", "drop the job first, and then use CREATE JOB",
	"remove LIMIT, and use DROP JOB to stop the job",
	"connect to a cluster with --connect or RAINSQL_CONNECT, or send the statement to 'rainsql serve'",
	"write to the file store, and download the file with 'rainsql fs get'",
	"did you mean $a? Otherwise, x",
	"compute intermediate results with EXTEND", "a LET that uses another several times multiplies it",
	"is the closing quote missing?", "define the window directly",
	"check that this is the right file, and save it as UTF-8", "write the full file name in single quotes",
	"recreate it with CREATE OR REPLACE VIEW",
	"remove the secret, and put it in the servers' --secrets file", "end the path with /",
	"add a file name such as result.parquet",
	"remove the option, or follow a file on disk or in the file store", "use AS to make the names unique",
	"use DROP TABLE or DROP VIEW", "write DROP MATERIALIZED VIEW v",
	"use DROP MATERIALIZED VIEW, and then CREATE MATERIALIZED VIEW",
	"drop the view and create it again", "to accept that, first run CREATE OR REPLACE TABLE t AS FROM t",
	"add a file name such as totals.parquet, or write its changes with EMIT CHANGES", "write to a file in the store",
	"put the password in ~/.netrc or, on a cluster, in the servers' --secrets file",
}

// TestTypedHints checks that following each hint produces a working query. Each entry in
// testdata/hints.txt has a rejected query, its hint and the corrected query. Every hint in the
// parser and the analyzer must be covered.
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
	for name, text := range map[string]string{
		"a.csv": "k,v\nx,1\nx,2\ny,3\n", "b.csv": "k,w\nx,5\n", "ev.csv": "ts,k,n\n2026-01-01 10:00:00,a,1\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: "store"}})
	defer e.Close() //nolint:errcheck // the directory is removed anyway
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
		if strings.Contains(typed, "FOLLOW") && !strings.Contains(typed, "EXPLAIN") { // a stream would never end
			typed = "EXPLAIN " + typed
		}
		if err := try(t, e, typed); err != nil {
			t.Errorf("%s\nadvises %s\n%v", refused, typed, err)
		}
	}
	for at, parts := range inSource {
		if !anyContainsAll(hints, parts) && !anyContainsAll(untyped, parts) {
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

// anyContainsAll reports whether any hint contains all of the parts.
func anyContainsAll(hints, parts []string) bool {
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
