package logictest

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestAnswersOfDuckDB compares the results of many random queries, and of calls to every function,
// with results recorded from DuckDB. Each query runs in one configuration.
func TestAnswersOfDuckDB(t *testing.T) {
	paths, err := filepath.Glob("testdata/random/*.test")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no test files: %v", err)
	}
	for _, p := range paths {
		blocks, err := read(p)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(strings.TrimSuffix(filepath.Base(p), ".test"), func(t *testing.T) {
			t.Chdir(t.TempDir())
			n := 0
			for i := range blocks {
				b := &blocks[i]
				if b.kind == "file" {
					run(t, b)
				}
				if b.kind != "ordered" && b.kind != "rows" {
					continue
				}
				ways := variants(b.line)
				way := slices.Sorted(maps.Keys(ways))[n%len(ways)]
				n++
				got := outcome(t, b, ways[way])
				if err := compare(got, b.want, b.kind == "ordered"); err != nil {
					t.Errorf("%s:%d, %s: %v\n%s--- got\n%s--- want\n%s",
						filepath.Base(p), b.line, way, err, b.text, got, b.want)
				}
			}
			if n < 20 {
				t.Errorf("only %d queries", n)
			}
		})
	}
}
