package clusters

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/test/clusters/memnet"
)

// teeQuery both returns rows and writes a file.
const teeQuery = "FROM 'numbers.csv' TEE INTO 'tee.csv' AGGREGATE count(*) AS n"

// jobAt returns the most recent job in a server's replicated state, or nil if there are no jobs.
func jobAt(s *Server) (j *state.Job) {
	for j = range s.Node().Coordinator().State().Jobs() {
	}
	return j
}

// propose commits an entry and fails the test on error.
func propose(t *testing.T, cl *client.Client, e state.Entry) {
	t.Helper()
	if o, err := cl.Propose(t.Context(), e); err != nil || o.Err != nil {
		t.Fatal(err, o.Err)
	}
}

// alone runs a query with a single slot.
func alone(ctx context.Context, cl *client.Client, src string, h engine.Handler) error {
	s := files.OpenStore(cl)
	defer s.Close()
	e := engine.New(engine.Config{
		Parallelism: 1, SplitBytes: 10000, Files: s, Remote: true, Run: queryclient.NewRunner(cl),
	})
	return errors.Join(e.NewSession(nil).Run(ctx, "test.rql", src, h), e.Close())
}

// tee starts teeQuery on a gateway. After the query has returned its row, and just before its file
// is committed, the helper blocks traffic from the leader to the gateway. The gateway then sees
// neither new log entries nor the outcome of its commit.
func tee(t *testing.T, c *Cluster) (gateway *Server, cl *client.Client, done <-chan error) {
	t.Helper()
	numbers(t, c)
	gateway = c.Servers[0] // this server gets the task if all servers have equal capacity
	gateway.Kill()
	gateway.Start()
	c.WaitReady()
	leader := c.Leader()
	cl = c.Client(c.indexOf(leader))
	to := c.Client(0)
	// Run a write first so that the gateway acquires a write lease.
	if err := alone(t.Context(), to, sumQuery+" INTO 'before.csv'", newRows()); err != nil {
		t.Fatal(err)
	}
	// Use an Arrow file, because the client holds back rows from a text file as long as its
	// inferred schema could still turn out to be wrong.
	if err := alone(t.Context(), to, "FROM 'numbers.csv' INTO 'numbers.arrow'", newRows()); err != nil {
		t.Fatal(err)
	}
	gateway.SlowSync(2 * time.Second)
	h := newOpenRows()
	ch := make(chan error, 1)
	go func() { ch <- alone(t.Context(), to, strings.Replace(teeQuery, "numbers.csv", "numbers.arrow", 1), h) }()
	<-h.seen
	// The row was sent 250 ms before the client saw it. After this sleep, the other servers have
	// the file and the gateway is still syncing it. The gateway will commit before it notices that
	// the leader is unreachable.
	time.Sleep(1650 * time.Millisecond)
	c.Net.Block(leader.Host, gateway.Host)
	return gateway, cl, ch
}

// TestTeeOvertaken runs a query that both returns rows and writes a file, and delays its commit
// until the attempt has been superseded. The query must fail with a clear error instead of
// restarting, even though the gateway still owns the job.
func TestTeeOvertaken(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		gateway, cl, done := tee(t, c)
		c.Net.Block(gateway.Host, c.Leader().Host)
		time.Sleep(5 * time.Second) // long enough for the gateway to try to commit
		j := jobAt(c.Leader())
		propose(t, cl, state.Entry{Kind: state.JobSubmit, Key: j.Key, Width: 1, Servers: []state.Holder{j.Gateway}})
		c.Net.Heal()
		err := <-done
		if err == nil ||
			!strings.Contains(err.Error(), "cannot be retried automatically") {
			t.Error(err)
		}
		if j := last(t, cl); j.GetStatus() != "failed" || !strings.Contains(j.GetReason(), "already returned rows") {
			t.Errorf("%v", j)
		}
		c.idle()
		s := files.OpenStore(cl)
		defer s.Close()
		if _, err := s.Stat(t.Context(), "tee.csv"); err == nil {
			t.Error("what failed has written a file")
		}
		gateway.SlowSync(0)
		if err := alone(t.Context(), c.Client(0), sumQuery, newOpenRows()); err != nil {
			t.Error(err)
		}
	})
}

// TestTeeUnanswered covers a commit that may reach the log even though the gateway receives neither
// the response nor the log entry. If it does, the cluster rejects a retry because the job has
// already ended. The query must succeed whether or not the first commit reached the log.
func TestTeeUnanswered(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		_, cl, done := tee(t, c)
		time.Sleep(5 * time.Second)
		c.Net.Heal()
		if err := <-done; err != nil {
			t.Error(err)
		}
		if j := last(t, cl); j.GetAttempts() != 1 || j.GetStatus() != "done" {
			t.Errorf("%v", j)
		}
	})
}

// TestTakenOverAfterRows covers a gateway that has already sent rows when another gateway takes
// over its job. The first gateway must not end the job, because the client may not have received
// any of those rows.
func TestTakenOverAfterRows(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cl := c.Client(1)
		c.slowScans(time.Second)
		h := newOpenRows()
		done := asking(c, c.Client(0), t.Context(), "FROM 'numbers.csv' TEE INTO 'tee.csv'", h)
		<-h.seen
		j, other := jobAt(c.Servers[0]), jobAt(c.Servers[0]).Gateway
		for n := range c.Servers[0].Node().Coordinator().State().Nodes() {
			if n.Name == "n2" {
				other = state.Holder{Node: n.ID, Incarnation: n.Incarnation}
			}
		}
		propose(t, cl, state.Entry{Kind: state.JobSubmit, Key: j.Key, Width: 1, Servers: []state.Holder{other}})
		if err := <-done; err == nil || !strings.Contains(err.Error(), "rows were already returned") {
			t.Error(err)
		}
		time.Sleep(time.Second)
		if j := last(t, cl); j.GetStatus() != "running" || j.GetGatewayName() != "n2" {
			t.Errorf("%v", j)
		}
	})
}

// TestClientCutOff isolates a live client from its gateway, which then ends the job. The client
// must get its result exactly once through another server.
func TestClientCutOff(t *testing.T) {
	for _, src := range []string{sumQuery, sumQuery + " INTO 'out.csv' (mode = 'append')"} {
		three(t, func(t *testing.T, c *Cluster) {
			numbers(t, c)
			cl := c.Client(2)
			cut := c.Net.Host("cut off")
			client := client.New(client.Config{
				Addrs: []string{c.Servers[0].addr(), c.Servers[1].addr()}, NodeTimeout: 2 * time.Second,
				Dialer: wire.Dialer{Net: network{cut.Process()}.Dial},
			})
			defer client.Close()
			c.slowScans(10 * time.Second)
			h := newOpenRows()
			done := asking(c, client, t.Context(), src, h)
			gateway := c.until(cl, "running")[0].GetGatewayName()
			c.Net.Block(cut,
				c.Servers[slices.IndexFunc(c.Servers, func(s *Server) bool { return s.Name == gateway })].Host)
			c.WaitUntil("the gateway has noticed, or the client, which comes by the other", time.Minute, func() bool {
				j := listJobs(t, cl)[0]
				return j.GetStatus() == "cancelled" || j.GetGatewayName() != gateway
			})
			c.slowScans(0)
			if err := <-done; err != nil {
				t.Error(err)
			}
			if strings.Contains(src, "INTO") {
				s := files.OpenStore(cl)
				defer s.Close()
				if got := string(get(t, s, "out.csv")); got != sumAnswer {
					t.Errorf("it wrote %q", got)
				}
			} else if h.n != 1 {
				t.Errorf("%d rows", h.n)
			}
			c.Net.Heal()
			c.idle()
		})
	}
}

// TestClientAlone checks that a client that loses contact with all servers fails its running query
// after the retry timeout.
func TestClientAlone(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cut := c.Net.Host("cut off")
		client := client.New(client.Config{
			Addrs:        []string{c.Servers[0].addr(), c.Servers[1].addr(), c.Servers[2].addr()},
			RetryTimeout: 10 * time.Second, Dialer: wire.Dialer{Net: network{cut.Process()}.Dial},
		})
		defer client.Close()
		c.slowScans(time.Hour)
		done := asking(c, client, t.Context(), sumQuery, newOpenRows())
		c.until(c.Client(), "running")
		time.Sleep(time.Minute) // a slow query must not be mistaken for a lost connection
		c.Net.Partition([]*memnet.Host{cut}, c.Hosts(0, 1, 2))
		began := time.Now()
		err := <-done
		if took := time.Since(began); took > 13*time.Second || err == nil {
			t.Errorf("after %v: %v", took, err)
		}
		c.slowScans(0)
		c.Net.Heal()
		c.idle()
	})
}

// TestCancelledAfterRows cancels a query that has already returned rows. The error must report the
// cancellation instead of suggesting a retry.
func TestCancelledAfterRows(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cl := c.Client(1)
		c.slowScans(time.Second)
		h := newOpenRows()
		done := asking(c, c.Client(0), t.Context(), "FROM 'numbers.csv'", h)
		<-h.seen
		cancelJob(t, cl, last(t, cl).GetId())
		if err := <-done; err == nil || !strings.Contains(err.Error(), "ran 'rainsql job cancel'") {
			t.Error(err)
		}
		c.idle()
	})
}

// TestSlowReaderCancelled cancels a query whose client has stopped reading. The query must release
// its resources, and the client must see the cancellation when it reads again.
func TestSlowReaderCancelled(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cl := c.Client(2)
		h := newRows()
		done := asking(c, c.Client(1), t.Context(), "FROM 'numbers.csv' AS a JOIN 'numbers.csv' AS b ON a.word = b.word AND a.n < 200", h)
		<-h.seen
		time.Sleep(500 * time.Millisecond) // with a longer sleep, the query would spool its result and finish
		cancelJob(t, cl, last(t, cl).GetId())
		c.idle()
		close(h.gate)
		if err := <-done; err == nil || !strings.Contains(err.Error(), "ran 'rainsql job cancel'") {
			t.Error(err)
		}
	})
}

// TestInterruptFrozen checks that interrupting a query does not wait for a frozen server that never
// accepted it.
func TestInterruptFrozen(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cl := c.Client(0)
		ctx, cancel := context.WithCancelCause(t.Context())
		var began time.Time
		frozen := func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			c.Servers[0].Host.Freeze()
			began = time.Now()
			time.AfterFunc(time.Second, func() { cancel(errors.New("interrupted")) })
			return queryclient.NewRunner(cl)(ctx, g, rt, stats)
		}
		s := files.OpenStore(cl)
		e := engine.New(engine.Config{Parallelism: 1, Files: s, Remote: true, Run: frozen})
		err := e.NewSession(nil).Run(ctx, "test.rql", "FROM 'numbers.csv' FILTER word <> '"+strings.Repeat("x", 20<<20)+
			"'", newOpenRows())
		if took := time.Since(began); err == nil || !strings.Contains(err.Error(), "interrupted") ||
			took > 3*time.Second {
			t.Errorf("after %v: %v", took, err)
		}
		c.Servers[0].Host.Thaw()
		_ = s.Close()
	})
}

// newOpenRows is like newRows, but the handler never blocks.
func newOpenRows() *rows {
	h := newRows()
	close(h.gate)
	return h
}

// TestServerDiesAfterRows kills the gateway or a worker after all rows have been sent but before
// the end of the result. The query must be rerun without duplicate rows, which is possible because
// the client has not yet delivered any.
func TestServerDiesAfterRows(t *testing.T) {
	for victim := range 2 {
		three(t, func(t *testing.T, c *Cluster) {
			numbers(t, c)
			c.Servers[0].SlowSync(2 * time.Second)
			h := newOpenRows()
			done := asking(c, c.Client(0, 1, 2), t.Context(), teeQuery, h)
			c.WaitUntil("the row was sent", time.Minute, func() bool {
				j := jobAt(c.Leader())
				return j != nil && j.Status == state.Running
			})
			time.Sleep(200 * time.Millisecond)
			c.Servers[victim].Kill()
			if err := <-done; err != nil || h.n != 1 {
				t.Errorf("server %d dies: %d rows, %v", victim, h.n, err)
			}
		})
	}
}
