package clusters

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestJobLimits checks that a query that exceeds a limit or hits a bad row stops on all servers,
// and that the reason is recorded in the Raft log.
func TestJobLimits(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cl := c.Client(1)
		s := files.OpenStore(cl)
		defer s.Close()
		cfg := engine.Config{Parallelism: 6, SplitBytes: 5000, Files: s, Remote: true, Run: queryclient.NewRunner(cl)}
		for _, tc := range []struct{ src, status, reason string }{
			{"SET row_limit = 100; FROM 'numbers.csv'", "failed", "more than row_limit = 100 rows"},
			// all rows are in one batch
			{"SET row_limit = 10; FROM 'numbers.csv' FILTER n < 11 TEE INTO 'x.csv'", "failed", "more than row_limit = 10 rows"},
			{"SET memory_limit = '20KB'; FROM 'numbers.csv' AGGREGATE list(n) AS all", "failed", "more than memory_limit = 20KB"},
			{
				"SET memory_limit = '100MB'; FROM 'numbers.csv' TRANSFORM length(replace(repeat('x', 10000000), 'x', repeat('y', 10000000))) AS n",
				"failed", "memory_limit = 100MB: its replace holds 100.0TB",
			},
			{"FROM 'numbers.csv' TRANSFORM 10 // (n - 15000) AS x INTO 'x.csv'", "failed",
				"numbers.csv:15002: division by zero"},
			{"FROM 'numbers.csv' INTO 'numbers.csv' (mode = 'error')", "failed", "already exists"},
		} {
			passTime()
			_, err := enginetest.Run(t, cfg, nil, "test.rql", tc.src)
			if err == nil || !strings.Contains(err.Error(), tc.reason) {
				t.Errorf("%s: %v", tc.src, err)
			}
			c.idle()
			var status, reason string
			c.WaitUntil("the job has ended", time.Second, func() bool {
				j := last(t, cl)
				status, reason = j.GetStatus(), j.GetReason()
				return status != "running" && status != "queued"
			})
			if attempts := last(t, cl).GetAttempts(); status != tc.status || !strings.Contains(reason, tc.reason) ||
				attempts != 1 {
				t.Errorf("%s: %s in %d attempts: %s", tc.src, status, attempts, reason)
			}
		}
		if _, err := s.Stat(t.Context(), "x.csv"); !errors.Is(err, sdfs.ErrNotFound) {
			t.Errorf("what failed has written a file: %v", err)
		}
	})
}

// TestJobTooLong checks that a query can be longer than the maximum size of a log entry. A query
// whose commit exceeds that size must fail immediately with a clear error.
func TestJobTooLong(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cl := c.Client(1)
		long := "FROM 'numbers.csv' FILTER word <> '" + strings.Repeat("x", 3<<20) + "' AGGREGATE count(*) AS n"
		(<-ask(t, c, 0, 2, long)).want(t, "n\n20000\n", "")
		for i := range 3 {
			e := namespace.Entry{Kind: namespace.Commit}
			for k := range 500 {
				e.List = append(e.List, namespace.Entry{
					Kind: namespace.Append, Name: fmt.Sprintf("full/%s%d.%d", strings.Repeat("x", 900), i, k),
				})
			}
			propose(t, cl, state.Entry{Kind: state.Files, Files: e})
		}
		began := time.Now()
		(<-ask(t, c, 0, 2, sumQuery+" INTO 'full/' (format = 'csv')")).want(t, "",
			"the change is too large: its log entry would be")
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("it failed after %v", took)
		}
		if j := last(t, cl); j.GetStatus() != "failed" || j.GetAttempts() != 1 {
			t.Errorf("%v", j)
		}
		c.idle()
	})
}

// TestJobEndsByTime checks that --query-time overrides a longer time_limit. The query must not be
// retried on another server, which would apply the same limit.
func TestJobEndsByTime(t *testing.T) {
	long(t)
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		for _, s := range c.Servers {
			s.SlowScan(2 * queryTime)
		}
		began := time.Now()
		(<-ask(t, c, 0, 2, "SET time_limit = 100h; "+sumQuery)).want(t, "",
			"the query exceeded the server's time limit (--query-time = 30m0s)")
		if took := time.Since(began); took < queryTime || took > queryTime+time.Minute {
			t.Errorf("it ended after %v", took)
		}
		if j := last(t, c.Client(1)); j.GetStatus() != "failed" || j.GetAttempts() != 1 {
			t.Errorf("%v", j)
		}
		c.idle()
	})
}

// TestJobPanics checks that a panic in a query, on the gateway or on a worker, does not crash the
// server or affect other queries.
func TestJobPanics(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		for i := range 2 {
			c.Servers[i].SlowScan(faulty)
			if a := <-ask(t, c, 0, 12,
				"FROM 'numbers.csv' TRANSFORM 10 // (n - 15000) AS x AGGREGATE sum(x)"); a.err == nil {
				t.Error("a query that fails is done")
			}
			c.idle()
			c.Servers[i].SlowScan(0)
			(<-ask(t, c, 0, 12, sumQuery)).want(t, sumAnswer, "")
		}
	})
}

// TestJobsLeaveNothing runs queries that succeed, fail, are canceled or lose a server. No
// unreferenced block may remain after their leases expire.
func TestJobsLeaveNothing(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cl := c.Client()
		into := "FROM 'numbers.csv' TRANSFORM n, word, n * 2 AS m INTO "
		c.slowScans(30 * time.Millisecond)
		for i := range 6 {
			done := asking(c, c.Client(0, 1, 2), t.Context(), fmt.Sprintf("%s'out%d.csv'", into, i%2), newRows())
			if i > 0 {
				time.Sleep(time.Duration(i*60) * time.Millisecond)
				victim := c.Servers[1+i%2]
				victim.Kill()
				if err := <-done; err != nil {
					t.Fatal(err)
				}
				victim.Start()
				c.WaitReady()
			} else if err := <-done; err != nil {
				t.Fatal(err)
			}
		}
		c.slowScans(time.Second) // keep the query running until it is canceled
		for range 3 {
			done := asking(c, c.Client(1), t.Context(), into+"'never.csv'", newRows())
			c.WaitUntil("it runs", time.Minute, func() bool { return last(t, cl).GetStatus() == "running" })
			time.Sleep(150 * time.Millisecond)
			cancelJob(t, cl, last(t, cl).GetId())
			if err := <-done; err == nil {
				t.Error("a job that was cancelled is done")
			}
		}
		c.idle()
		took := c.WaitUntil("no disk has a block that no file names", 10*time.Minute, func() bool {
			return c.Leader() != nil && c.strays() == 0
		})
		t.Logf("gone after %v", took)
		want := []string{"n,word,m", ""}
		for n := range numbersRows {
			want = append(want, fmt.Sprintf("%d,w%d,%d", n, n%7, 2*n))
		}
		slices.Sort(want)
		s := files.OpenStore(cl)
		for _, name := range []string{"out0.csv", "out1.csv"} {
			if got := slices.Sorted(strings.SplitSeq(string(get(t, s, name)), "\n")); !slices.Equal(got, want) {
				t.Errorf("%s has %d lines of %d, or others", name, len(got), len(want))
			}
		}
		if _, err := s.Stat(t.Context(), "never.csv"); !errors.Is(err, sdfs.ErrNotFound) {
			t.Errorf("the file of the cancelled jobs: %v", err)
		}
	})
}

// TestJobsWhileMembersChange checks that queries keep working while servers join and leave, and
// that new servers take part in them.
func TestJobsWhileMembersChange(t *testing.T) {
	long(t)
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		c.slowScans(20 * time.Millisecond)
		asks := func(until func()) {
			t.Helper()
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				until()
			}()
			for n := 0; ; n++ {
				select {
				case <-ended:
					return
				default:
					(<-ask(t, c, 0, 12, sumQuery)).want(t, sumAnswer, "")
				}
			}
		}
		asks(func() {
			for _, name := range []string{"n4", "n5"} {
				s := c.Add(name)
				s.SlowScan(20 * time.Millisecond)
				s.Start()
				c.WaitReady()
			}
		})
		(<-ask(t, c, 0, 20, sumQuery)).want(t, sumAnswer, "")
		ran := map[string]bool{}
		for _, st := range showJob(t, c.Client(), last(t, c.Client()).GetId()).GetStages() {
			for _, k := range st.GetTasks() {
				ran[k.GetNodeName()] = true
			}
		}
		if len(ran) != 5 {
			t.Errorf("it ran on %v", ran)
		}
		gone := c.Servers[notLeader(1, 2)(c)]
		asks(func() {
			if err := c.leave(t.Context(), c.Client(), gone); err != nil {
				t.Error(err)
			}
		})
		c.WaitUntil("the last has ended", time.Second, func() bool { return last(t, c.Client()).GetStatus() == "done" })
		for _, j := range listJobs(t, c.Client()) {
			if j.GetStatus() != "done" {
				t.Errorf("%v", j)
			}
		}
	})
}
