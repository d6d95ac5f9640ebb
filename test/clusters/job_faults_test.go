package clusters

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// asking starts a query through cl and returns a channel that receives the query's error. The
// client may be configured with several servers.
func asking(c *Cluster, cl *client.Client, ctx context.Context, src string, h engine.Handler) <-chan error {
	passTime()
	ch := make(chan error, 1)
	go func() {
		s := files.OpenStore(cl)
		defer s.Close()
		e := engine.New(engine.Config{
			Parallelism: 6, SplitBytes: 10000, Files: s, Remote: true, Run: queryclient.NewRunner(cl),
		})
		err := e.NewSession(nil).Run(ctx, "test.rql", src, h)
		ch <- errors.Join(err, e.Close())
	}()
	return ch
}

// rows is a result handler that counts rows. It blocks until its gate is opened.
type rows struct {
	gate chan struct{} // close to unblock the handler
	seen chan struct{} // closed when the first rows arrive
	n    int64
}

func newRows() *rows { return &rows{gate: make(chan struct{}), seen: make(chan struct{})} }

func (r *rows) Rows(types.Schema) (connect.Sink, error) { return r, nil }
func (*rows) Text(string) error                         { return nil }
func (*rows) Notice(string)                             {}
func (*rows) Done(engine.Summary)                       {}
func (r *rows) Write(_ []arrow.Array, n int) error {
	if r.n == 0 {
		close(r.seen)
	}
	r.n += int64(n)
	<-r.gate
	return nil
}
func (*rows) Commit() error { return nil }
func (*rows) Abort() error  { return nil }
func (*rows) Bytes() int64  { return 0 }

// last returns the most recent job. If the server that knows about the job is not responding, the
// result is a nil job, whose status is empty.
func last(t *testing.T, cl *client.Client) *api.JobInfo {
	t.Helper()
	list := listJobs(t, cl)
	if len(list) == 0 {
		return nil
	}
	return list[len(list)-1]
}

// untilAlive waits until the newly started server and all other servers see each other as alive
// through gossip. That may happen only after the server reports that it is ready. Until then, a job
// may get no slots on the server or may need a second attempt.
func (c *Cluster) untilAlive(started *Server) {
	c.t.Helper()
	nodes := &api.ReadRequest{Local: true, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}}
	c.WaitUntil(started.Name+" and the others are alive to each other", time.Minute, func() bool {
		for i, by := range c.Servers {
			if by.Node() == nil {
				continue
			}
			resp, err := c.Client(i).Read(c.t.Context(), nodes)
			if err != nil {
				return false
			}
			for _, s := range c.Servers {
				isAlive := slices.ContainsFunc(resp.GetNodes(), func(n *api.NodeInfo) bool {
					return n.GetName() == s.Name && n.GetAlive()
				})
				if s.Node() != nil && (by == started || s == started) && !isAlive {
					return false
				}
			}
		}
		return true
	})
}

// TestJobLosesServer kills, freezes or isolates a query's worker, gateway or leader. A new attempt
// must return the correct result, and the failed attempt must leave nothing behind.
func TestJobLosesServer(t *testing.T) {
	for name, tc := range map[string]struct {
		victim func(c *Cluster) int // the gateway is server 0
		hurt   func(c *Cluster, s *Server)
		heal   func(c *Cluster, s *Server)
		most   time.Duration
	}{
		"a worker is killed":    {notLeader(1, 2), killed, started, 2 * time.Second},
		"the gateway is killed": {func(*Cluster) int { return 0 }, killed, started, 8 * time.Second},
		"a worker is frozen":    {notLeader(1, 2), frozen, thawed, 20 * time.Second},
		"the gateway is frozen": {func(*Cluster) int { return 0 }, frozen, thawed, 40 * time.Second},
		"a worker is cut off":   {notLeader(1, 2), cutOff, healed, 20 * time.Second},
		"the leader is killed": {func(c *Cluster) int { return c.indexOf(c.Leader()) }, killed, started,
			8 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			three(t, func(t *testing.T, c *Cluster) {
				numbers(t, c)
				cl := c.Client()
				c.slowScans(60 * time.Millisecond)
				h := newRows()
				close(h.gate)
				ordered := c.Client(0, 1, 2)
				began := time.Now()
				done := asking(c, ordered, t.Context(), sumQuery+" INTO 'out.csv' (mode = 'append')", h)
				c.until(cl, "running")
				time.Sleep(200 * time.Millisecond) // the query takes about 500 ms
				at := tc.victim(c)
				s := c.Servers[at]
				tc.hurt(c, s)
				if err := <-done; err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took > tc.most {
					t.Errorf("it took %v", took)
				}
				tc.heal(c, s)
				c.WaitReady()
				if j := last(t, cl); j.GetStatus() != "done" || j.GetAttempts() != 2 {
					t.Errorf("%v", j)
				}
				c.idle()
				store := files.OpenStore(cl)
				defer store.Close()
				if got := string(get(t, store, "out.csv")); got != sumAnswer {
					t.Errorf("it wrote %q", got)
				}
				c.slowScans(0)
				(<-ask(t, c, 1, 6, sumQuery)).want(t, sumAnswer, "")
				if t.Failed() {
					t.Log(last(t, cl))
					for _, st := range showJob(t, cl, last(t, cl).GetId()).GetStages() {
						for _, k := range st.GetTasks() {
							t.Log(st.GetOperators(), k.GetNodeName(), k.GetDone())
						}
					}
				}
			})
		})
	}
}

func notLeader(which ...int) func(*Cluster) int {
	return func(c *Cluster) int {
		for _, i := range which {
			if c.Servers[i] != c.Leader() {
				return i
			}
		}
		return which[0]
	}
}

// indexOf returns the index of s in c.Servers, or -1.
func (c *Cluster) indexOf(s *Server) int {
	for i, other := range c.Servers {
		if other == s {
			return i
		}
	}
	return -1
}

func killed(_ *Cluster, s *Server)  { s.Kill() }
func started(_ *Cluster, s *Server) { s.Start() }
func frozen(_ *Cluster, s *Server)  { s.Host.Freeze() }
func thawed(_ *Cluster, s *Server)  { s.Host.Thaw() }
func healed(c *Cluster, _ *Server)  { c.Net.Heal() }
func cutOff(c *Cluster, s *Server) {
	var rest []int
	for i, other := range c.Servers {
		if other != s {
			rest = append(rest, i)
		}
	}
	c.Net.Partition(append(c.Hosts(rest...), c.outside), c.Hosts(c.indexOf(s)))
}

// TestJobLosesClient checks that if a client is killed or cancels its query, the slots are released
// within a second and no output file appears.
func TestJobLosesClient(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		cl := c.Client()
		c.slowScans(200 * time.Millisecond)
		ctx, cancel := context.WithCancelCause(t.Context())
		done := asking(c, c.Client(1), ctx, sumQuery+" INTO 'never.csv'", newRows())
		c.until(cl, "running")
		cancel(errors.New("interrupted"))
		began := time.Now()
		c.idle()
		if took := time.Since(began); took > time.Second {
			t.Errorf("slots were free after %v", took)
		}
		if err := <-done; err == nil || !strings.Contains(err.Error(), "interrupted") {
			t.Error(err)
		}
		c.until(cl, "cancelled")
		if j := last(t, cl); j.GetReason() != "interrupted" {
			t.Errorf("%v", j)
		}

		lost := c.lostClient(1)
		gone := asking(c, lost.client, t.Context(), sumQuery+" INTO 'never.csv'", newRows())
		c.until(cl, "cancelled", "running")
		lost.host.Kill()
		began = time.Now()
		c.idle()
		if took := time.Since(began); took > time.Second {
			t.Errorf("slots of a client that was killed were free after %v", took)
		}
		c.until(cl, "cancelled", "cancelled")
		lost.client.Close()
		<-gone
		store := files.OpenStore(cl)
		defer store.Close()
		if _, err := store.Stat(t.Context(), "never.csv"); err == nil {
			t.Error("what was cancelled has written a file")
		}
	})
}

// TestJobLosesBoth checks that the leader cancels a job and releases its slots after both its
// gateway and its client fail.
func TestJobLosesBoth(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		c.slowScans(200 * time.Millisecond)
		at := notLeader(1, 2)(c)
		cl := c.Client(0)
		lost := c.lostClient(at)
		gone := asking(c, lost.client, t.Context(), sumQuery+" INTO 'never.csv'", newRows())
		c.until(cl, "running")
		lost.host.Kill()
		c.Servers[at].Kill()
		began := time.Now()
		c.until(cl, "cancelled")
		if took := time.Since(began); took < 10*time.Second || took > 15*time.Second {
			t.Errorf("it was ended after %v", took)
		}
		lost.client.Close()
		<-gone
		c.Servers[at].Start()
		c.WaitReady()
		c.idle()
	})
}

// TestSlowReader checks that a client that stops reading blocks only its own query, and that the
// query resumes when the client reads again.
func TestSlowReader(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		h := newRows()
		slow := asking(c, c.Client(1), t.Context(), "FROM 'numbers.csv' AS a JOIN 'numbers.csv' AS b ON a.word = b.word AND a.n < 200", h)
		<-h.seen
		for range 5 {
			time.Sleep(10 * time.Second)
			began := time.Now()
			(<-ask(t, c, 1, 6, sumQuery)).want(t, sumAnswer, "")
			if took := time.Since(began); took > 2*time.Second {
				t.Errorf("another query took %v", took)
			}
		}
		var held int
		for _, s := range c.Servers {
			held += s.alloc.CurrentAlloc()
		}
		if held > 100<<20 {
			t.Errorf("while nobody reads the servers hold %d bytes", held)
		}
		close(h.gate)
		if err := <-slow; err != nil {
			t.Fatal(err)
		}
		want := int64(0)
		for a := range 200 {
			want += int64((numbersRows-1-a%7)/7 + 1)
		}
		if h.n != want {
			t.Errorf("%d rows, not %d", h.n, want)
		}
	})
}

// TestJobAskedAgain resubmits a finished job through another server, which must report the original
// outcome. If the job wrote a file, the file must not be written again, and any rows that the job
// also returned are reported as lost. A read-only query is simply run again.
func TestJobAskedAgain(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		tee := strings.Replace(sumQuery, "AGGREGATE", "TEE INTO 'tee.csv' AGGREGATE", 1)
		for src, want := range map[string]string{
			sumQuery: "done", sumQuery + " INTO 'out.csv' (mode = 'append')": "done", tee: "lost",
		} {
			var data []byte
			plan := func(_ context.Context, g *dag.Graph, _ *task.Runtime, _ *task.Stats) (_ *task.Report, err error) {
				data, err = dag.Encode(g)
				return nil, err
			}
			s := files.OpenStore(c.Client())
			e := engine.New(engine.Config{Parallelism: 4, SplitBytes: 10000, Files: s, Remote: true, Run: plan})
			if err := e.NewSession(nil).Run(t.Context(), "test.rql", src, newRows()); err != nil {
				t.Fatal(err)
			}
			key := random(1, 16)
			key[0] = byte(len(src))
			if first := runRaw(t, c.Client(0), key, data); first.GetStatus() != "done" {
				t.Fatal(first)
			}
			c.WaitUntil("the log knows of its end", time.Second, func() bool {
				return last(t, c.Client(2)).GetStatus() == "done"
			})
			again := runRaw(t, c.Client(1), key, data)
			if again.GetStatus() != want || want == "done" &&
				src != sumQuery && again.GetProgress().GetWritten()[0].GetRows() != 1 {
				t.Errorf("%s: %v", src, again)
			}
			if strings.Contains(again.GetReason(), "the query wrote tee.csv") != (src == tee) {
				t.Errorf("%s: %v", src, again)
			}
			if want == "done" && src != sumQuery {
				if got := string(get(t, s, "out.csv")); got != sumAnswer {
					t.Errorf("it wrote %q", got)
				}
			}
			_ = s.Close()
		}
	})
}

// runRaw submits a graph with the given key and returns the server's final message.
func runRaw(t *testing.T, cl *client.Client, key, graph []byte) (over *api.JobOver) {
	t.Helper()
	err := cl.Call(t.Context(), true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		stream, err := api.NewJobsClient(conn).Run(ctx)
		if err != nil {
			return err
		}
		submit := &api.Submit{Key: key, Run: &api.Run{GraphBytes: int64(len(graph)), SplitBytes: 10000}}
		for _, m := range []*api.RunRequest{
			{What: &api.RunRequest_Submit{Submit: submit}}, {What: &api.RunRequest_Graph{Graph: graph}},
		} {
			if err := stream.Send(m); err != nil {
				return err
			}
		}
		for {
			m, err := stream.Recv()
			if err != nil {
				return err
			}
			if over = m.GetOver(); over != nil {
				return nil
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return over
}

// TestJobWithoutMajority cancels a query while its gateway cannot write to the Raft log. The
// gateway must end the job after connectivity is restored.
func TestJobWithoutMajority(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		c.slowScans(200 * time.Millisecond)
		cl := c.Client()
		at := notLeader(1, 2)(c)
		ctx, cancel := context.WithCancelCause(t.Context())
		done := asking(c, c.Client(at), ctx, sumQuery, newRows())
		c.until(cl, "running")
		cutOff(c, c.Servers[at])
		c.Net.Unblock(c.outside, c.Servers[at].Host)
		c.Net.Unblock(c.Servers[at].Host, c.outside)
		cancel(errors.New("interrupted"))
		<-done
		time.Sleep(40 * time.Second) // longer than the gateway's retry timeout
		c.Net.Heal()
		c.WaitReady()
		c.until(cl, "cancelled")
		c.idle()
		c.slowScans(0)
		(<-ask(t, c, 0, 12, sumQuery)).want(t, sumAnswer, "")
	})
}
