package analyze

import (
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
