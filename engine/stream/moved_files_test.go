package stream

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/analyze"
)

// Files in a different working directory are recognized as a query's inputs if they contain the
// same rows and the originals are gone.
func TestMovedFiles(t *testing.T) {
	const path, rows = "./x.csv", "id\n1\n2\n"
	for name, tc := range map[string]struct {
		first string // the directory in which the query first ran
		stays bool
		now   string // contents of the file in the new directory
		want  bool
	}{
		"moved":      {"a", false, rows + "3\n", true},
		"copied":     {"a", true, rows, false},
		"other rows": {"a", false, "id\n8\n9\n", false},

		"moved from a name like a pattern":  {"a[1]", false, rows, true},
		"copied from a name like a pattern": {"a[1]", true, rows, false},
		"moved from a name like a bad one":  {"a{", false, rows, true},
	} {
		t.Run(name, func(t *testing.T) {
			first, second := filepath.Join(t.TempDir(), tc.first), t.TempDir()
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			must(errors.Join(os.Mkdir(first, 0o700), os.WriteFile(filepath.Join(first, path), []byte(rows), 0o600)))
			must(os.WriteFile(filepath.Join(second, path), []byte(tc.now), 0o600))
			t.Chdir(first)
			tail, err := tails.NewLocalTail(path, analyze.Table{Options: connect.Options{Format: "csv"}}, true,
				tails.Positions{}, func(text string) { t.Error(text) })
			must(err)
			must(tail.SkipPresent(t.Context()))
			saved, f := tails.Positions{Local: map[string]tails.Position{}}, &frontier{Dir: first}
			tail.SavePosition(path, saved)
			text, err := json.Marshal(saved)
			must(errors.Join(err, json.Unmarshal(text, f)))
			must(tail.Close())
			t.Chdir(second)
			if !tc.stays {
				must(os.RemoveAll(first))
			}
			// Only the last path is relative.
			paths := []string{"stored.csv", filepath.Join(second, "absolute.csv"), path}
			if got, err := f.LeadToSameFiles(t.Context(), f.Dir, paths); got != tc.want || err != nil {
				t.Errorf("%t, %v", got, err)
			}
		})
	}
}
