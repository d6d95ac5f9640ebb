package clusters

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// answered runs a query through cl and returns its result.
func answered(t *testing.T, cl *client.Client, src string) (string, error) {
	s := files.OpenStore(cl)
	defer s.Close()
	return enginetest.Run(t, engine.Config{
		Parallelism: 6, SplitBytes: 10000, Files: s, Remote: true, Run: queryclient.NewRunner(cl),
	}, nil, "test.rql", src)
}

// A load is a set of client operations that repeat until the load is stopped.
type load struct {
	t    *testing.T
	over chan struct{}
	work sync.WaitGroup

	mu      sync.Mutex
	slowest map[string]time.Duration
	done    map[string]int
}

func newLoad(t *testing.T) *load {
	return &load{t: t, over: make(chan struct{}), slowest: map[string]time.Duration{}, done: map[string]int{}}
}

// repeat calls the given function in a loop until the load is stopped. Any error fails the test.
func (l *load) repeat(what string, do func(n int) error) {
	l.work.Go(func() {
		for n := 0; ; n++ {
			select {
			case <-l.over:
				return
			default:
			}
			began := time.Now()
			err := do(n)
			took := time.Since(began)
			if err != nil {
				l.t.Errorf("%s %d, after %v: %v", what, n, took, err)
			}
			time.Sleep(10 * time.Millisecond) // some operations take no simulated time
			l.mu.Lock()
			l.slowest[what] = max(l.slowest[what], took)
			l.done[what]++
			l.mu.Unlock()
		}
	})
}

func (l *load) end() {
	close(l.over)
	l.work.Wait()
	l.t.Logf("done %v, slowest %v", l.done, l.slowest)
}

// queries starts several clients that run queries, each preferring a different server, and two
// clients that write.
func (l *load) queries(c *Cluster) {
	for i := range 4 {
		cl := c.Client()
		l.repeat(fmt.Sprint("query ", i), func(int) error {
			got, err := answered(l.t, cl, sumQuery)
			if err == nil && got != sumAnswer {
				err = fmt.Errorf("it gave %q", got)
			}
			return err
		})
	}
	cl := c.Client()
	l.repeat("INTO", func(int) error {
		_, err := answered(l.t, cl, sumQuery+" INTO 'sums.csv' (mode = 'append')")
		return err
	})
	s := files.OpenStore(c.Client())
	l.repeat("append", func(n int) error {
		if n == 0 {
			l.t.Cleanup(func() { s.Close() })
		}
		return s.Append(l.t.Context(), "log.txt", fmt.Appendf(nil, "%d\n", n))
	})
}

// wrote checks that every write of the load was applied exactly once.
func (l *load) wrote(c *Cluster) {
	l.t.Helper()
	s := files.OpenStore(c.Client())
	defer s.Close()
	var want strings.Builder
	for n := range l.done["append"] {
		fmt.Fprintln(&want, n)
	}
	if got := string(get(l.t, s, "log.txt")); got != want.String() {
		l.t.Errorf("%d appends gave %d lines", l.done["append"], strings.Count(got, "\n"))
	}
	if got := strings.Count(string(get(l.t, s, "sums.csv")), "\n"); got != l.done["INTO"]+1 {
		l.t.Errorf("%d queries have appended %d lines", l.done["INTO"], got-1)
	}
}

// TestRollingRestart restarts the servers one at a time, as the manual describes, while clients
// query and write. No request may fail, and a continuous job must keep running without backing off
// when its driver stops.
func TestRollingRestart(t *testing.T) {
	long(t)
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		jobs := queryclient.ContinuousJobs{Client: c.Client()}
		c.counting(50 * time.Millisecond)
		if err := jobs.Create(t.Context(), "hot", pipeline, nil, nil); err != nil {
			t.Fatal(err)
		}
		c.slowScans(50 * time.Millisecond)
		l := newLoad(t)
		l.queries(c)
		for round := range 3 {
			for _, s := range c.Servers {
				time.Sleep(time.Duration(170*(round+1)) * time.Millisecond)
				s.Stop()
				if took := c.waitProgress("hot", time.Minute); took > 2*time.Second {
					t.Errorf("the continuous job stood still for %v", took)
				}
				s.Start()
				c.WaitUntil(s.Name+" is ready", time.Minute, func() bool { ready, _ := s.Node().Ready(); return ready })
			}
		}
		l.end()
		l.wrote(c)
		if one, _, err := jobs.Find(t.Context(), "hot"); err != nil || one.GetFailures() > 0 ||
			one.GetStatus() != "running" {
			t.Errorf("%v, %v", one, err)
		}
	})
}

// TestStopLongQuery checks that a query that outlasts the drain timeout of a stopping server
// continues without that server, whether it is the gateway or a worker.
func TestStopLongQuery(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		for i := range 2 {
			c.slowScans(2 * time.Second) // longer than the drain timeout
			h := newOpenRows()
			done := asking(c, c.Client(), t.Context(), sumQuery, h)
			c.WaitUntil("it runs", time.Minute, func() bool {
				list := listJobs(t, c.Client(2))
				return len(list) == i+1 && list[i].GetStatus() == "running"
			})
			time.Sleep(100 * time.Millisecond)
			began := time.Now()
			c.Servers[i].Stop()
			if took := time.Since(began); took > 3*time.Second {
				t.Errorf("server %d ended after %v", i, took)
			}
			if err := <-done; err != nil || h.n != 1 {
				t.Errorf("server %d was stopped: %d rows, %v", i, h.n, err)
			}
			c.WaitUntil("the log has its end", time.Second, func() bool {
				return last(t, c.Client(2)).GetStatus() == "done"
			})
			// If the gateway is lost, another gateway starts a new job. If a worker is lost, the
			// same job makes a second attempt.
			if j := last(t, c.Client(2)); j.GetAttempts() != int64(i+1) {
				t.Errorf("server %d was stopped: %v", i, j)
			}
			c.Servers[i].Start()
			c.WaitReady()
			c.untilAlive(c.Servers[i])
		}
	})
}
