package limits_test

import (
	"context"
	"errors"
	"runtime"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
)

const wideRecursion = `WITH RECURSIVE r(n, s) AS (SELECT value, repeat('x', 2000) || value::STRING FROM range(100)
	UNION ALL SELECT n + 100, s FROM r WHERE n < 100000) SELECT count(*) FROM r`

func TestPlanningCountsAgainstMemoryLimits(t *testing.T) {
	for name, text := range map[string]string{
		"parsing":   expand("SELECT 1 IN («#|,»)", 30_000),
		"values":    expand("VALUES «(#, '"+strings.Repeat("x", 200)+"')|,»", 40_000),
		"binding":   expand("FROM range(3) EXTEND 0 AS a0 «EXTEND a@ + 1 AS a#| »", 500),
		"recursion": wideRecursion,
		"pivot":     "FROM range(900) SELECT repeat('x', 20000) || value::STRING AS k PIVOT count(*) FOR k",
	} {
		t.Run(name, func(t *testing.T) {
			for _, limit := range []int64{0, 8 << 20} {
				shared := op.NewMemory(8<<20 - limit) // exactly one of the two limits applies
				s := newSession(t, engine.Config{MemoryLimit: limit, SharedMemory: shared})
				_, runErr := runScript(t.Context(), s, text)
				_, schemaErr := s.Schema(t.Context(), text)
				for _, err := range []error{runErr, schemaErr} {
					if e, ok := errors.AsType[*op.ExhaustedError](err); !ok || e.Limit != 8<<20 ||
						e.All != (limit == 0) {
						t.Errorf("memory_limit %d: %.300v", limit, err)
					}
				}
				s.Complete(t.Context(), text, len(text))
				if shared.Used() != 0 {
					t.Errorf("%d bytes are still held", shared.Used())
				}
			}
		})
	}
}

func TestSetLimitsLaterPlanning(t *testing.T) {
	_, err := runScript(t.Context(), newSession(t, engine.Config{}), "SET memory_limit = '8MB';"+wideRecursion)
	if !errors.As(err, new(*op.ExhaustedError)) {
		t.Errorf("memory_limit: %.300v", err)
	}
	const sleeps = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE pg_sleep(0.01) IS NULL OR n > 0) FROM r"
	_, err = runScript(t.Context(), newSession(t, engine.Config{}), "SET time_limit = '100ms';"+sleeps)
	if err == nil || err.Error() != "q:1:26: the query ran longer than time_limit = 100ms" {
		t.Errorf("time_limit: %.300v", err)
	}
}

func TestPlanningFitsSmallLimits(t *testing.T) {
	for text, limit := range map[string]int64{
		"SELECT value + 1 FROM range(3) WHERE value IN (1, 2)":                       1000,
		expand("SELECT count(*) FROM (VALUES «(#,'s#',1.5)|,») v(a, b, c)", 150_000): 64 << 20,
	} {
		if _, err := runScript(t.Context(), newSession(t, engine.Config{MemoryLimit: limit}), text); err != nil {
			t.Errorf("%.50s: %.300v", text, err)
		}
	}
}

func liveBytes() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// When a graph starts, all memory retained by parsing and planning must be accounted for.
func TestPlanningReservesWhatItKeeps(t *testing.T) {
	for _, q := range growingQueries {
		if q.fails || q.name == "explain" { // no graph runs
			continue
		}
		shared, text := op.NewMemory(0), expand(q.template, 3*q.n)
		stop := errors.New("measured")
		var live, reserved int64
		s := newSession(t, engine.Config{
			SharedMemory: shared,
			Run: func(_ context.Context, g *dag.Graph, _ *task.Runtime, _ *task.Stats) (*task.Report, error) {
				live, reserved = liveBytes(), shared.Used()
				runtime.KeepAlive(g)
				return nil, stop
			},
		})
		before := liveBytes()
		if _, err := runScript(t.Context(), s, text); !errors.Is(err, stop) {
			t.Fatalf("%s: %.300v", q.name, err)
		}
		const grammar = 1 << 20 // allowance for the grammar, which is built on first use
		if live-before > reserved+grammar {
			t.Errorf("%s: %d bytes are live, but %d are reserved", q.name, live-before, reserved)
		}
	}
}

func TestOnPlanning(t *testing.T) {
	var open, phases, stopAt int
	var seen string
	cause := errors.New("stopped by the hook")
	s := newSession(t, engine.Config{
		OnPlanning: func(ctx context.Context, text string) (context.Context, func()) {
			ctx, cancel := context.WithCancelCause(ctx)
			if open, phases, seen = open+1, phases+1, text; phases == stopAt {
				cancel(cause)
			}
			return ctx, func() { open--; cancel(nil) }
		},
		Run: func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			if open != 0 {
				t.Error("a graph runs during a planning phase")
			}
			return task.RunGraph(ctx, g, rt, stats)
		},
	})
	// The second statement is bound after the first planning phases have ended and their contexts
	// have been canceled.
	text := "SELECT 'https://u:secret@h/' AS a INTO 't.csv'; FROM 't.csv';" + expand(" SELECT 1 IN («#|,»)", 5000)
	if rows, err := runScript(t.Context(), s, text); err != nil || rows != 2 {
		t.Fatalf("%d rows, %v", rows, err)
	}
	if strings.Contains(seen, "secret") || !strings.HasPrefix(seen, "SELECT") || len(seen) > 5000 {
		t.Errorf("the hook got %d bytes: %.60s", len(seen), seen)
	}
	for phase := range phases {
		phases, stopAt = 0, phase+1
		if _, err := runScript(t.Context(), s, text); !errors.Is(err, cause) || open != 0 {
			t.Errorf("phase %d: %v, with %d phases open", stopAt, err, open)
		}
	}
	phases, stopAt = 0, 1
	if _, err := s.Schema(t.Context(), "SELECT 1"); !errors.Is(err, cause) {
		t.Errorf("Schema: %v", err)
	}
}
