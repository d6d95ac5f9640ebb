package stream

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/analyze"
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

// A query can resume if its aggregates match the saved ones.
func TestCanResume(t *testing.T) {
	sums, counts := analyze.Groups{What: "sum(n) BY k", Types: "INT"}, analyze.Groups{
		What: "count(*) BY k", Types: "INT",
	}
	for _, tt := range []struct {
		name   string
		kept   *frontier
		groups []analyze.Groups
		why    string // expected error, or "" for success
	}{
		{"it is new", nil, []analyze.Groups{sums}, ""},
		{"no groups", &frontier{}, nil, ""},
		{"the same groups", &frontier{Groups: []analyze.Groups{sums}}, []analyze.Groups{sums}, ""},
		{"a group more", &frontier{Groups: []analyze.Groups{sums}}, []analyze.Groups{sums, counts},
			"count(*) BY k is new and would miss the rows that were already read"},
		{"a group less", &frontier{Groups: []analyze.Groups{sums, counts}}, []analyze.Groups{sums},
			"the checkpoint has count(*) BY k, but the query does not"},
		{"the first release kept them without a note", &frontier{Clocks: []clockState{{}}}, []analyze.Groups{sums},
			"the checkpoint is from an earlier version of rainsql and does not describe its aggregates"},
		{"the first groups of a query with a clock", &frontier{Clocks: []clockState{{Name: "c"}}},
			[]analyze.Groups{sums}, "sum(n) BY k is new and would miss the rows that were already read"},
	} {
		err := tt.kept.checkCanResume(tt.groups, "")
		if (err == nil) != (tt.why == "") || err != nil && !strings.HasPrefix(err.Error(), tt.why) {
			t.Errorf("%s: %v, not %q", tt.name, err, tt.why)
		}
	}
}
