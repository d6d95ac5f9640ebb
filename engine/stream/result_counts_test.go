package stream

import (
	"testing"

	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/logical"
)

// Only rows written to the INTO file or directory are counted.
func TestCountResultRows(t *testing.T) {
	written := []task.WrittenFile{{Path: "out/1.csv", Rows: 5}, {Path: "out", Rows: 7}, {Path: "tee.csv", Rows: 11}}
	for _, tt := range []struct {
		into string
		want int64
	}{{"out/", 5}, {"out", 7}, {"tee.csv", 11}, {"other/", 0}, {"", 0}} {
		var target *logical.Target
		if tt.into != "" {
			target = &logical.Target{Path: tt.into}
		}
		if got := countResultRows(Outcome{RowsOut: 23, Written: written}, target); got != tt.want {
			t.Errorf("INTO %q: %d rows, not %d", tt.into, got, tt.want)
		}
	}
}
