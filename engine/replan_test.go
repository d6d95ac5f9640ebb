package engine_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// A statement is retried if its files change concurrently. A statement that writes is retried many
// times, and one that only reads is retried a few times. There is no retry once rows have been
// returned or the context is canceled.
func TestReplannedStatements(t *testing.T) {
	const many = 10 // more failures than a reader's retry limit
	const piped = "FROM t TEE INTO '" + os.DevNull + "' (format = 'csv') INTO 'out.csv'"
	unknownPlan := errors.New("not a graph: not a plan: json: unknown field")
	wrongGuess := &connect.Error{File: "t.csv", Msg: "a row does not fit", Err: connect.ErrGuess}
	for name, tc := range map[string]struct {
		text          string
		err           error
		failures      int
		late          bool // the run fails after producing its rows
		cancel, drops bool // the first failure cancels the context or drops the table
		runs          int
		want          string // substring of the error, or "" for success
	}{
		"a conflict in the store": {text: "FROM t INTO 'out.csv'", err: sdfs.ErrConflict, failures: many,
			runs: many + 1},
		"a conflict on the disk": {text: "FROM t INTO './out.csv'", err: local.ErrOvertaken, failures: many,
			runs: many + 1},
		"an insert": {text: "INSERT INTO p VALUES (7)", err: dag.ErrChanged, failures: many,
			runs: many + 1},
		"a load by key": {text: "FROM t INTO 'p.parquet' (key = n)", err: dag.ErrChanged, failures: many,
			runs: many + 1},
		"a reader": {
			text: "FROM t INTO 'out.csv'", err: dag.ErrChanged, failures: many, runs: 5, want: dag.ErrChanged.Error(),
		},
		"a conflict behind a pipe": {
			text: piped, err: sdfs.ErrConflict, failures: 1, runs: 1, want: sdfs.ErrConflict.Error(),
		},
		"an earlier server": {text: "FROM p", err: unknownPlan, failures: 1, runs: 2},
		"rows have left": {
			text: "FROM p", err: unknownPlan, failures: 1, late: true, runs: 1, want: unknownPlan.Error(),
		},
		"the table is gone": {
			text: "FROM 't.csv'", err: unknownPlan, failures: 1, drops: true, runs: 1,
			want: `file "t.csv" does not exist`,
		},
		"the same wrong guess": {text: "FROM t", err: wrongGuess, failures: many, runs: 2, want: wrongGuess.Msg},
		"the caller has gone": {
			text: "FROM t", err: dag.ErrChanged, failures: 1, cancel: true, runs: 1, want: dag.ErrChanged.Error(),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var e *engine.Engine
			cfg, runs := Store(prepareDisk(t, "FROM range(3) TRANSFORM value AS n TEE INTO 't.csv' INTO 'p.parquet'")),
				0
			cfg.Run = func(ctx context.Context, g *dag.Graph, rt *task.Runtime,
				stats *task.Stats) (*task.Report, error) {
				if runs++; runs > tc.failures {
					return task.RunGraph(ctx, g, rt, stats)
				}
				switch {
				case tc.late:
					_, err := task.RunGraph(ctx, g, rt, stats)
					check(t, err)
				case tc.cancel:
					cancel()
				case tc.drops:
					check(t, e.NewSession(nil).RemoveStored(ctx, "t.csv"))
				}
				return nil, tc.err
			}
			e = engine.New(cfg)
			err := e.NewSession(nil).Run(ctx, "test", tc.text, &recorder{})
			if !isError(err, tc.want) || runs != tc.runs {
				t.Errorf("%v after %d runs, not %q after %d", err, runs, tc.want, tc.runs)
			}
			check(t, e.Close())
		})
	}
}

// isError reports whether err contains the given text. If the text is empty, it reports whether err
// is nil.
func isError(err error, text string) bool {
	return text == "" && err == nil || text != "" && err != nil && strings.Contains(err.Error(), text)
}
