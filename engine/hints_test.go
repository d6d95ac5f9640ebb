package engine_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/parser"
)

// TestHintsRun checks the hints for syntax borrowed from other languages by running the queries
// that they suggest.
func TestHintsRun(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"a.csv": "k,v\nx,1\nx,2\ny,3\n", "b.csv": "k,w\nx,5\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	e := engine.New(engine.Config{})
	defer e.Close() //nolint:errcheck // read-only
	for _, query := range []string{
		"FROM './a.csv' DISTINCT k",
		"FROM './a.csv' DISTINCT k, v SORT k",
		"FROM './a.csv' DEDUPE k SORT k",
		"FROM './a.csv' DEDUPE",
		"FROM './a.csv' FILTER k MATCHES 'x.*'",
		"FROM './a.csv' RENAME v AS order",
	} {
		err := e.NewSession(nil).Run(t.Context(), "q", query, noProgressHandler{})
		var found *parser.Diagnostics
		if !errors.As(err, &found) {
			t.Errorf("%s: %v", query, err)
			continue
		}
		_, advice, ok := strings.Cut(found.List[0].Hint, "write ")
		if !ok {
			t.Errorf("%s: the hint is %q", query, found.List[0].Hint)
			continue
		}
		if !strings.HasPrefix(advice, "FROM ") { // the hint replaces only the offending text
			d := found.List[0]
			advice = query[:d.Start.Offset] + advice + query[d.End.Offset:]
		}
		if err := e.NewSession(nil).Run(t.Context(), "q", advice, noProgressHandler{}); err != nil {
			t.Errorf("%s\nadvises %s\n%v", query, advice, err)
		}
	}
}

// Column names in braces in a target path imply partition_by, which requires a bounded query or
// rolling files. Other text in braces is part of the file name.
func TestFollowIntoBraces(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("k,v\nx,1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	once := engine.WithCuts(engine.Config{}, func(string) []int64 { return []int64{8} })
	for _, verbs := range []string{
		"INTO './{k}.csv'", "INTO './{k}/{v}.csv' (mode = 'replace')", "TEE INTO './{K}.csv' FILTER v > 1",
		"AGGREGATE count(*) AS n BY k INTO './{k}.csv'",
	} {
		_, err := enginetest.Run(t, once, nil, "test", "FROM './a.csv' FOLLOW "+verbs)
		if err == nil || !strings.Contains(err.Error(), "a continuous query cannot append to partitioned files") {
			t.Errorf("%s: %v", verbs, err)
		}
	}
	if _, err := enginetest.Run(t, once, nil, "test", "FROM './a.csv' FOLLOW INTO './{other}.csv'"); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile("{other}.csv"); err != nil || string(got) != "k,v\nx,1\n" {
		t.Errorf("%q %v", got, err)
	}
}
