package engine_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/planner/dag"
)

// A query may postpone rewriting a large result. If it is interrupted during that time, it must
// write the result before it stops.
func TestInterruptWritesPostponedResult(t *testing.T) {
	t.Chdir(t.TempDir())
	const keys = 50_000
	text := []byte("k\n")
	for k := range keys {
		text = fmt.Appendln(text, k)
	}
	first := int64(len(text))
	text = append(text, "-1\n"...)
	check(t, os.WriteFile("n.csv", text, 0o600))
	_, err := enginetest.Run(t, engine.Config{}, nil, "test", "SELECT 1 AS one INTO './idle.parquet'")
	check(t, err)

	// The first epoch appears to take a minute, and the clock then stands still. The query also
	// follows a table, which keeps it running after it has read all of n.csv.
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var epochs atomic.Int64
	start := time.Now()
	cfg := engine.WithCuts(engine.Config{}, func(string) []int64 { return []int64{first, int64(len(text))} })
	cfg.Now = func() time.Time {
		if epochs.Load() == 2 {
			interrupt()
		}
		return start.Add(time.Duration(min(1, epochs.Load())) * time.Minute)
	}
	cfg.Run = func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		defer epochs.Add(1)
		return task.RunGraph(ctx, g, rt, stats)
	}
	e := engine.New(cfg)
	defer func() { check(t, e.Close()) }()
	err = e.NewSession(nil).Run(ctx, "test", "FROM './n.csv' FOLLOW CROSS JOIN './idle.parquet' FOLLOW "+
		"AGGREGATE sum(one) AS n BY k INTO './out.csv'", &recorder{})
	if !errors.As(err, new(*engine.Stopped)) {
		t.Fatal(err)
	}
	got, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './out.csv' AGGREGATE count(*) AS n")
	if want := fmt.Sprintf("n\n%d\n", keys+1); got != want || epochs.Load() != 3 {
		t.Errorf("got %q after %d epochs, want %q after 3: %v", got, epochs.Load(), want, err)
	}
}
