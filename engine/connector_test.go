package engine_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/clusters"
	"github.com/rainsql/rainsql/test/disks"
)

// newCounter creates a test counter table that has already ended, so that any stream that reads it
// terminates.
func newCounter(t *testing.T, url string, size int64) *counter {
	c := &counter{delivered: map[string]int64{}}
	c.size.Store(size)
	c.ended.Store(true)
	counters.Store(url, c)
	t.Cleanup(func() { counters.Delete(url) })
	return c
}

// hereAndOnCluster runs a test against an embedded engine and against a three-server cluster.
func hereAndOnCluster(t *testing.T, test func(t *testing.T, e *engine.Engine, store *sdfs.Store)) {
	run := func(t *testing.T, store *sdfs.Store, cfg engine.Config) {
		mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
		cfg.Alloc = mem
		e := engine.New(cfg)
		test(t, e, store)
		check(t, e.Close())
		mem.AssertSize(t, 0)
	}
	t.Run("here", func(t *testing.T) {
		store, err := sdfs.Open(t.Context(), sdfs.Config{FS: disks.New()})
		check(t, err)
		run(t, store.Store, engine.Config{Files: store.Store, Parallelism: 3, SplitBytes: 1})
		check(t, store.Close())
	})
	t.Run("on a cluster", func(t *testing.T) { clusters.Queries(t, 3, run) })
}

func wantRows(t *testing.T, e *engine.Engine, query, want string) {
	t.Helper()
	h := &recorder{}
	if err := e.NewSession(nil).Run(t.Context(), "test", query, h); err != nil || h.String() != want {
		t.Errorf("%s: %q, %v; want %q", query, h, err, want)
	}
}

func TestConnectorBoundedQueries(t *testing.T) {
	hereAndOnCluster(t, func(t *testing.T, e *engine.Engine, _ *sdfs.Store) {
		newCounter(t, "counter://x", 20_000)
		newCounter(t, "counter://empty", 0)
		for query, want := range map[string]string{
			"FROM 'counter://x' AGGREGATE count(*) AS c, sum(n) AS s":                        "c,s\n20000,199990000\n",
			"FROM 'counter://x' AGGREGATE count(*) AS c":                                     "c\n20000\n",
			"FROM 'counter://x' (scale = 10) FILTER n < 30 TRANSFORM n, _file, _line SORT n": "n,_file,_line\n0,even,\n10,odd,\n20,even,\n",
			"FROM 'counter://x' LIMIT 2 TRANSFORM n":                                         "n\n0\n2\n",
			"FROM 'counter://empty' AGGREGATE count(*) AS c":                                 "c\n0\n",
			"DESCRIBE 'counter://x'":                                                         "column_name,column_type\nn,INT\nat,TIMESTAMP\n",
		} {
			wantRows(t, e, query, want)
		}
		for query, want := range map[string]string{
			"FROM 'counter://y'":                 "no such counter",
			"FROM 'counter://x' (header = TRUE)": `unknown option "header"`,
			"FROM 'countre://x'":                 `did you mean "counter"?`,
		} {
			if err := e.NewSession(nil).Run(t.Context(), "test", query, &recorder{}); !isError(err, want) {
				t.Errorf("%s: %v, want %q", query, err, want)
			}
		}
	})
}

func TestConnectorStreamResumes(t *testing.T) {
	hereAndOnCluster(t, func(t *testing.T, e *engine.Engine, store *sdfs.Store) {
		c := newCounter(t, "counter://x", 0)
		job := engine.Job{
			Text: "FROM 'counter://x' FOLLOW TRANSFORM n INTO 'job.csv'", Folder: "system/jobs/1/",
			Report: func(engine.JobStatus) {},
		}
		for _, size := range []int64{3, 3, 4, 10} {
			c.size.Store(size)
			wantRows(t, e, "FROM 'counter://x' FOLLOW AGGREGATE count(*) AS c, sum(n) AS s INTO 'sum.csv'", "")
			wantRows(t, e, "FROM 'counter://x' FOLLOW FROM END TRANSFORM n INTO 'new.csv'", "")
			check(t, e.RunJob(t.Context(), job))
		}
		const totals = " AGGREGATE count(*) AS c, sum(n) AS s"
		wantRows(t, e, "FROM 'sum.csv'", "c,s\n10,45\n")
		wantRows(t, e, "FROM 'job.csv'"+totals, "c,s\n10,45\n")
		wantRows(t, e, "FROM 'new.csv'"+totals, "c,s\n7,42\n")
		if got := content(t, store, job.Folder+engine.ProgressFile); !strings.Contains(got,
			`"Sources":{"counter://x":10}`) {
			t.Errorf("the checkpoint is %s", got)
		}
	})
}

func TestConnectorStreamWithWindows(t *testing.T) {
	hereAndOnCluster(t, func(t *testing.T, e *engine.Engine, _ *sdfs.Store) {
		c := newCounter(t, "counter://x", 0)
		c.ended.Store(false)
		check(t, e.RunJob(t.Context(), engine.Job{
			Text: "FROM 'counter://x' FOLLOW FROM END EVENT TIME at AGGREGATE count(*) AS c BY tumble(at, 10s) INTO 'w.csv'", Folder: "system/jobs/1/",
			Report: func(engine.JobStatus) { // the counter grows after each epoch
				if !c.ended.Load() {
					c.ended.Store(c.size.Add(7) == 35)
				}
			},
		}))
		wantRows(t, e, "FROM 'w.csv' SORT window_start TRANSFORM c", "c\n10\n10\n10\n5\n")
	})
}

func TestConnectorSinkIsExactlyOnce(t *testing.T) {
	hereAndOnCluster(t, func(t *testing.T, e *engine.Engine, _ *sdfs.Store) {
		in, out := newCounter(t, "counter://in", 3), newCounter(t, "counter://out", 0)
		const stream = "FROM 'counter://in' FOLLOW TRANSFORM n INTO 'counter://out'"
		out.loseReply = true
		if err := e.NewSession(nil).Run(t.Context(), "test", stream, &recorder{}); !errors.Is(err, errLostReply) {
			t.Errorf("a lost reply: %v", err)
		}
		in.size.Store(5)
		wantRows(t, e, stream, "")
		wantRows(t, e, "FROM range(5, 7) INTO 'counter://out'", "")
		if err := e.NewSession(nil).Run(t.Context(), "test", "FROM range(9) ASSERT value < 8 INTO 'counter://out'",
			&recorder{}); err == nil {
			t.Error("the assertion holds")
		}
		if slices.Sort(out.written); !slices.Equal(out.written, []int64{0, 1, 2, 3, 4, 5, 6}) {
			t.Errorf("the target has %v", out.written)
		}
	})
}

// TestConnectorSinkCommitsLast checks that a connector's sink commits last. It provokes a write
// conflict in the store, so that the query runs twice.
func TestConnectorSinkCommitsLast(t *testing.T) {
	out := newCounter(t, "counter://out", 0)
	cfg, runs := Store(prepareDisk(t, "FROM range(3) INTO 't.csv'")), 0
	var e *engine.Engine
	cfg.Run = func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		if runs++; runs == 1 {
			wantRows(t, e, "FROM range(2) INTO 't.csv'", "")
		}
		return task.RunGraph(ctx, g, rt, stats)
	}
	e = engine.New(cfg)
	wantRows(t, e, "FROM 't.csv' TEE INTO 'counter://out' INTO 't.csv'", "")
	if check(t, e.Close()); runs != 3 || !slices.Equal(out.written, []int64{0, 1}) {
		t.Errorf("the target has %v after %d runs", out.written, runs)
	}
}

func TestConnectorObeysAccessRules(t *testing.T) {
	newCounter(t, "counter://x", 1)
	allowed, err := external.AllowList([]string{"counter://other"})
	check(t, err)
	for want, cfg := range map[string]engine.Config{
		"--allow-places": {
			External: places.NewExternalClients(external.Access{CheckAddress: allowed}),
		},
		"not allowed to write outside": {StoreOnly: true},
	} {
		err := engine.New(cfg).NewSession(nil).Run(t.Context(), "test",
			"FROM 'counter://x' INTO 'counter://x'", &recorder{})
		if !isError(err, want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// TestSupersededStream uses a second session to replace the checkpoint during each epoch.
func TestSupersededStream(t *testing.T) {
	c := newCounter(t, "counter://x", 1)
	const query = "FROM 'counter://x' FOLLOW TRANSFORM n INTO 'out.csv'"
	store, err := sdfs.Open(t.Context(), sdfs.Config{FS: disks.New()})
	check(t, err)
	other := engine.New(engine.Config{Files: store.Store})
	e := engine.New(engine.Config{
		Files: store.Store,
		Run: func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			wantRows(t, other, query, "")
			c.size.Add(1)
			return task.RunGraph(ctx, g, rt, stats)
		},
	})
	if err := e.NewSession(nil).Run(t.Context(), "test", query, &recorder{}); !isError(err,
		"another session is running the same query") {
		t.Error(err)
	}
	wantRows(t, other, "FROM 'out.csv'", "n\n0\n1\n2\n3\n4\n")
	check(t, store.Close())
}
