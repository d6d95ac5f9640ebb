package analyze

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/parser"
)

func TestOverriddenWindowWarns(t *testing.T) {
	for _, c := range []struct{ over, window, want string }{
		{"(w PARTITION BY b)", "PARTITION BY a", "replaces the PARTITION BY of window w"},
		{"(w ORDER BY b)", "PARTITION BY a ORDER BY a", "replaces the ORDER BY of window w"},
		{"(w ROWS 1 PRECEDING)", "ORDER BY a ROWS 2 PRECEDING", "replaces the frame of window w"},
		{"(w ORDER BY b ROWS 1 PRECEDING)", "PARTITION BY a", ""},
		{"w", "PARTITION BY a ORDER BY b ROWS 2 PRECEDING", ""},
	} {
		src := "SELECT sum(a) OVER " + c.over + " FROM (VALUES (1, 2)) t(a, b) WINDOW w AS (" + c.window + ")"
		script, err := parser.Parse("", src)
		if err != nil {
			t.Fatal(err)
		}
		var got string
		a := New(t.Context(), clusterCatalog{}, &Env{}, nil, src)
		a.Warn = func(message string) { got += message }
		a.Check(script.Statements[0])
		if err := a.Err(); err != nil || !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: warning %q, error %v; want warning %q", src, got, err, c.want)
		}
	}
}

// TestNamedWindowChainLimit checks the limit on windows that are defined in terms of each other.
func TestNamedWindowChainLimit(t *testing.T) {
	chain := func(windows int) string {
		var src strings.Builder
		fmt.Fprintf(&src, "SELECT sum(n) OVER w%d FROM 't.csv' WINDOW w1 AS (ORDER BY n)", windows)
		for i := 2; i <= windows; i++ {
			fmt.Fprintf(&src, ", w%d AS (w%d)", i, i-1)
		}
		return src.String()
	}
	if got := scriptErrors(t, chain(parser.MaxNesting-1)); got != "" {
		t.Errorf("longest allowed chain: got error %q", got)
	}
	const want = "a chain of named windows must have fewer than 1000 windows"
	if got := scriptErrors(t, chain(parser.MaxNesting)); !strings.Contains(got, want) {
		t.Errorf("got error %q, want %q", got, want)
	}
}

func TestReadFunctionHint(t *testing.T) {
	for _, name := range []string{"read_text", "READ_XLSX"} {
		if got := scriptErrors(t, "SELECT * FROM "+name+"('t')"); !strings.Contains(got, "FROM './file.csv'") {
			t.Errorf("%s: got error %q, want a hint to use the path", name, got)
		}
	}
}
