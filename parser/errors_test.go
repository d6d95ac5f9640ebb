package parser

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the golden files")

// TestErrors compares the error output for each invalid script with its golden file.
func TestErrors(t *testing.T) {
	files, err := filepath.Glob("testdata/errors/*.rql")
	if err != nil || len(files) == 0 {
		t.Fatal("no test data", err)
	}
	for _, file := range files {
		base := filepath.Base(file)
		t.Run(base, func(t *testing.T) {
			src, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			_, perr := Parse(base, string(src))
			if perr == nil {
				t.Fatal("parses")
			}
			got := perr.Error() + "\n"
			golden := strings.TrimSuffix(file, ".rql") + ".txt"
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

// TestNestedSelects checks that each nested SELECT is parsed only once. If the work doubled at each
// level, the test would never finish.
func TestNestedSelects(t *testing.T) {
	const depth = 100
	text := "SELECT k FROM f WHERE v > " + strings.Repeat("(SELECT 1 + ", depth) + "2" + strings.Repeat(")", depth)
	if _, err := Parse("q", text); err != nil {
		t.Error(err)
	}
}
