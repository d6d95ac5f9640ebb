package clusters

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/exposition"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// counting is a fake loop for continuous jobs. Each epoch replaces the job's frontier, provided
// that the frontier still has the version that the epoch read. The epoch also creates a file named
// after its number. Both changes are in one log entry, so two drivers can never commit the same
// epoch.
type counting struct {
	c     *Cluster
	every time.Duration
	roams bool // commit through any server, not only the driver

	overtaken atomic.Int64 // number of epochs that another driver committed first

	mu      sync.Mutex
	runs    map[string]int // number of loops started, by job
	at      map[string]int // number of loops currently running, by job
	most    int            // maximum number of concurrent loops for one job
	drained map[string]int
	by      map[string]string // server that started the latest loop, by job
	fail    func(job string, epoch uint64) error
}

func (c *Cluster) counting(every time.Duration) *counting {
	l := &counting{
		c: c, every: every, runs: map[string]int{}, at: map[string]int{}, drained: map[string]int{},
		by: map[string]string{},
	}
	c.SetLoops(func(s *Server) continuousjobs.LoopFunc {
		return func(ctx context.Context, job continuousjobs.Job, tell func(continuousjobs.Status)) error {
			return l.run(ctx, s, job, tell)
		}
	})
	return l
}

func (l *counting) begin(s *Server, job string) (end func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.runs[job]++
	l.at[job]++
	l.most = max(l.most, l.at[job])
	l.by[job] = s.Name
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.at[job]--
	}
}

// failing returns the error injected for an epoch, if any.
func (l *counting) failing(job string, epoch uint64) error {
	l.mu.Lock()
	fail := l.fail
	l.mu.Unlock()
	if fail == nil {
		return nil
	}
	return fail(job, epoch)
}

func (l *counting) fails(f func(job string, epoch uint64) error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fail = f
}

// driver returns the name of the server that most recently started the job's loop.
func (l *counting) driver(job string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.by[job]
}

// running returns the number of loops that are currently running for the job.
func (l *counting) running(job string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.at[job]
}

func (l *counting) began(job string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.runs[job]
}

func (l *counting) run(ctx context.Context, s *Server, job continuousjobs.Job, tell func(continuousjobs.Status)) error {
	defer l.begin(s, job.Name)()
	cl := l.c.clientOf(s)
	defer cl.Close()
	if l.roams {
		cl = l.c.Client()
	}
	for {
		var drained bool
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-job.Drain:
			drained = true
		case <-time.After(l.every):
		}
		epoch, err := l.epoch(ctx, cl, job)
		// another driver committed this epoch
		if errors.Is(err, namespace.ErrConflict) || errors.Is(err, namespace.ErrExists) {
			l.overtaken.Add(1)
			continue
		}
		if err != nil {
			return err
		}
		tell(continuousjobs.Status{
			Epoch: epoch, LagBytes: 7, LagTime: 3 * time.Second, StateBytes: 100, Read: 10, Used: 4, Filtered: 3,
			Late: 2, Skipped: 1, Files: 1,
		})
		if drained {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.drained[job.Name]++
			return nil
		}
	}
}

// epoch commits the next epoch, unless another driver commits it first.
func (l *counting) epoch(ctx context.Context, cl *client.Client, job continuousjobs.Job) (uint64, error) {
	name := job.Folder + "frontier"
	resp, err := cl.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_File{File: name}})
	if err != nil {
		return 0, err
	}
	next := namespace.Entry{Kind: namespace.Create, Name: name}
	epoch := uint64(1)
	if list := resp.GetFiles(); len(list) > 0 {
		next, epoch = namespace.Entry{
			Kind: namespace.Replace, Name: name, Version: list[0].GetVersion(),
		}, list[0].GetGeneration()+1
	}
	if err := l.failing(job.Name, epoch); err != nil {
		return 0, err
	}
	o, err := cl.Propose(ctx, state.Entry{
		Kind: state.Files, Files: namespace.Entry{Kind: namespace.Commit, List: []namespace.Entry{
			next, {Kind: namespace.Create, Name: fmt.Sprintf("%s/%06d", job.Name, epoch)},
		}},
	})
	return epoch, errors.Join(err, o.Err)
}

// clientOf returns a client that connects only to s. The caller must close it.
func (c *Cluster) clientOf(s *Server) *client.Client {
	for i, other := range c.Servers {
		if other == s {
			return c.lostClient(i).client
		}
	}
	panic("no such server")
}

// epochs returns the number of epochs that the job has committed. It fails the test if there is a
// gap.
func (c *Cluster) epochs(job string) int {
	c.t.Helper()
	var s *state.State
	for _, server := range c.Servers {
		if n := server.Node(); n != nil && (s == nil || n.Coordinator().State().Index() > s.Index()) {
			s = n.Coordinator().State()
		}
	}
	n := 0
	for name := range s.Files().Files(job + "/") {
		if n++; name != fmt.Sprintf("%s/%06d", job, n) {
			c.t.Fatalf("epoch %d of %s is %s", n, job, name)
		}
	}
	return n
}

// waitProgress waits until the job has committed three more epochs.
func (c *Cluster) waitProgress(job string, most time.Duration) time.Duration {
	c.t.Helper()
	n := c.epochs(job)
	return c.WaitUntil(job+" goes on", most, func() bool { return c.epochs(job) >= n+3 })
}

func (c *Cluster) server(name string) *Server {
	for _, s := range c.Servers {
		if s.Name == name {
			return s
		}
	}
	c.t.Fatalf("no server %q", name)
	return nil
}

// pipeline is a placeholder query for jobs that run a fake loop.
const pipeline = "FROM 'a' FOLLOW INTO 'b'"

// TestContinuousJob covers the life cycle of a job: creating, inspecting, pausing, resuming,
// draining and dropping it. A dropped job must leave nothing behind.
func TestContinuousJob(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		l := c.counting(50 * time.Millisecond)
		jobs := queryclient.ContinuousJobs{Client: c.Client(0)}
		ctx := t.Context()
		do := func(action string) {
			t.Helper()
			if err := jobs.Control(ctx, action, "hot"); err != nil {
				t.Fatal(action, err)
			}
		}
		if err := jobs.Create(ctx, "hot", pipeline, map[string]string{"x": "1"},
			map[string]string{"parallelism": "2"}); err != nil {
			t.Fatal(err)
		}
		c.waitProgress("hot", time.Second)
		time.Sleep(100 * time.Millisecond)
		one, _, err := jobs.Find(ctx, "hot")
		if err != nil || one.GetStatus() != "running" || one.GetText() != pipeline || one.GetParams()["x"] != "1" ||
			one.GetSettings()["parallelism"] != "2" || one.GetUser() != "anyone" ||
			one.GetProgress().GetEpoch() < 3 || one.GetProgress().GetRead() != 10 ||
			one.GetDriver() != l.driver("hot") {
			t.Errorf("%v, %v", one, err)
		}
		var page exposition.Page
		c.server(one.GetDriver()).Node().Streams().WriteMetrics(&page)
		for _, line := range []string{
			`rainsql_streams{status="running"} 1`, `rainsql_stream_failures{job="hot"} 0`,
			`rainsql_stream_lag_seconds{job="hot"} 3`, `rainsql_stream_rows_late_total{job="hot"} 2`,
		} {
			if !strings.Contains(string(page.Bytes()), "\n"+line+"\n") {
				t.Errorf("no %s in %s", line, page.Bytes())
			}
		}
		if err := jobs.Create(ctx, "hot", pipeline, nil, nil); !errors.Is(err, state.ErrJobName) {
			t.Error("of the same name:", err)
		}
		if created, err := jobs.Ensure(ctx, "hot", pipeline, map[string]string{"x": "1"},
			map[string]string{"parallelism": "2"}); err != nil || created {
			t.Error("the same once more:", created, err)
		}
		if _, err := jobs.Ensure(ctx, "hot", pipeline+" ", map[string]string{"x": "1"},
			map[string]string{"parallelism": "2"}); !errors.Is(err, state.ErrJobName) {
			t.Error("another text:", err)
		}
		do("PAUSE")
		time.Sleep(100 * time.Millisecond)
		n := c.epochs("hot")
		time.Sleep(time.Minute)
		if one, _, err := jobs.Find(ctx, fmt.Sprint(one.GetId())); err != nil || one.GetStatus() != "paused" ||
			c.epochs("hot") != n {
			t.Errorf("%d epochs after %d: %v, %v", c.epochs("hot"), n, one, err)
		}
		do("RESUME")
		c.waitProgress("hot", time.Second)
		do("DRAIN")
		if err := jobs.WaitDrained(ctx, one.GetId()); err != nil {
			t.Error(err)
		}
		if l.drained["hot"] != 1 || l.most != 1 {
			t.Errorf("drained %d times; %d loops at once", l.drained["hot"], l.most)
		}
		for name := range c.Leader().Node().Coordinator().State().Files().Files("system/") {
			t.Errorf("%s is left", name)
		}
		if _, _, err := jobs.Find(ctx, "hot"); !errors.Is(err, state.ErrNoJob) {
			t.Error(err)
		}
		if err := jobs.Control(ctx, "DROP", "hot"); !errors.Is(err, state.ErrNoJob) {
			t.Error(err)
		}
		if err := jobs.Create(ctx, "long", strings.Repeat("x", 1<<20), nil, nil); !errors.Is(err, state.ErrJobSpec) {
			t.Error(err)
		}
	})
}

// killDriver kills the server that drives the job and returns that server.
func (c *Cluster) killDriver(l *counting, job string) *Server {
	s := c.server(l.driver(job))
	s.Kill()
	return s
}

// TestContinuousFaults checks that a job survives the loss of its driver, the leader and the server
// that created it, as well as a full cluster restart. The job must resume within seconds, with no
// missing or duplicate epochs.
func TestContinuousFaults(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		l := c.counting(250 * time.Millisecond)
		for i := range 5 {
			if err := (queryclient.ContinuousJobs{Client: c.Client(4)}).Create(t.Context(), fmt.Sprint("job", i),
				pipeline, nil, nil); err != nil {
				t.Fatal(err)
			}
		}
		all := func(when string, most time.Duration) {
			t.Helper()
			began := time.Now()
			for i := range 5 {
				c.waitProgress(fmt.Sprint("job", i), most)
			}
			t.Logf("%s: all go on after %v", when, time.Since(began))
		}
		all("at first", 5*time.Second)
		c.Servers[4].Kill()
		all("the gateway is gone", 15*time.Second)
		c.Servers[4].Start()
		c.WaitReady()
		s := c.killDriver(l, "job2")
		all("a driver is gone", 15*time.Second)
		s.Start()
		c.WaitReady()
		s = c.Leader()
		s.Kill()
		all("the leader is gone", 30*time.Second)
		s.Start()
		c.WaitReady()
		for _, s := range c.Servers {
			s.Kill()
		}
		for _, s := range c.Servers {
			s.Start()
		}
		c.WaitReady()
		all("all were started anew", 10*time.Second)
		time.Sleep(time.Minute) // wait for the jobs to be rebalanced
		resp, err := (queryclient.ContinuousJobs{Client: c.Client()}).List(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range resp.GetJobs() {
			if j.GetFailures() > 0 && j.GetReason() == "" {
				t.Errorf("a failure without a reason: %v", j)
			}
		}
		at := map[string]int{}
		for i := range 5 {
			at[l.driver(fmt.Sprint("job", i))]++
		}
		if len(at) != 5 {
			t.Errorf("five servers, and the jobs are at %v", at)
		}
	})
}

// TestContinuousTwice isolates a driver so that it keeps running alongside its replacement. Each
// epoch must be committed exactly once, and the old driver must stop when it learns of the new one.
func TestContinuousTwice(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		l := c.counting(50 * time.Millisecond)
		l.roams = true
		if err := (queryclient.ContinuousJobs{Client: c.Client()}).Create(t.Context(), "hot", pipeline, nil,
			nil); err != nil {
			t.Fatal(err)
		}
		c.waitProgress("hot", 5*time.Second)
		old := c.server(l.driver("hot"))
		for _, s := range c.Servers {
			if s != old {
				c.Net.Block(s.Host, old.Host)
				c.Net.Block(old.Host, s.Host)
			}
		}
		c.WaitUntil("two drive it", time.Minute, func() bool { return l.running("hot") == 2 })
		for range 20 {
			c.waitProgress("hot", 10*time.Second)
		}
		if l.running("hot") != 2 || l.overtaken.Load() == 0 {
			t.Errorf("%d loops run, %d epochs were overtaken", l.running("hot"), l.overtaken.Load())
		}
		c.Net.Heal()
		c.WaitUntil("one is left", time.Minute, func() bool { return l.running("hot") == 1 })
		c.waitProgress("hot", 10*time.Second)
	})
}

// TestContinuousFailures checks that a loop that fails or panics is retried on other servers with
// exponential backoff, and resumes when the failure clears. The servers must be unaffected.
func TestContinuousFailures(t *testing.T) {
	long(t)
	three(t, func(t *testing.T, c *Cluster) {
		l := c.counting(50 * time.Millisecond)
		l.fails(func(job string, _ uint64) error {
			if job == "panics" {
				panic("no such thing")
			}
			return errors.New("bad.csv:7: no number")
		})
		jobs := queryclient.ContinuousJobs{Client: c.Client(0)}
		for _, name := range []string{"fails", "panics"} {
			if err := jobs.Create(t.Context(), name, pipeline, nil, nil); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(65 * time.Second) // attempts at 0, 1, 3, 7, 15, 31 and 63 seconds
		for name, reason := range map[string]string{
			"fails": "bad.csv:7: no number", "panics": "internal error: no such thing",
		} {
			one, _, err := jobs.Find(t.Context(), name)
			if err != nil || one.GetStatus() != "failing" || one.GetFailures() != 7 ||
				!strings.HasPrefix(one.GetReason(), reason) || one.GetRetryMicros() <= time.Now().UnixMicro() ||
				l.began(name) != 7 {
				t.Errorf("%d tries: %v, %v", l.began(name), one, err)
			}
		}
		l.fails(nil)
		if err := jobs.Control(t.Context(), "RESUME", "fails"); err != nil {
			t.Fatal(err)
		}
		c.waitProgress("fails", time.Second)
		if took := c.waitProgress("panics", 2*time.Minute); took < 50*time.Second {
			t.Errorf("it was tried again after %v", took)
		}
	})
}

// TestContinuousMany checks that 200 jobs are spread over all servers and that idle jobs write
// nothing to the Raft log.
func TestContinuousMany(t *testing.T) {
	long(t)
	three(t, func(t *testing.T, c *Cluster) {
		l := c.counting(10 * time.Minute)
		jobs := queryclient.ContinuousJobs{Client: c.Client(0)}
		for i := range 200 {
			if err := jobs.Create(t.Context(), fmt.Sprint("job", i), pipeline, nil, nil); err != nil {
				t.Fatal(err)
			}
		}
		c.WaitUntil("all run", 30*time.Second, func() bool {
			for i := range 200 {
				if l.running(fmt.Sprint("job", i)) != 1 {
					return false
				}
			}
			return true
		})
		for _, s := range c.Servers {
			if n := len(s.Node().Streams().LoopStatuses()); n < 66 || n > 67 {
				t.Errorf("%s drives %d", s.Name, n)
			}
		}
		index := c.Leader().Node().Coordinator().State().Index()
		time.Sleep(5 * time.Minute)
		if now := c.Leader().Node().Coordinator().State().Index(); now != index {
			t.Errorf("%d entries in five minutes in which nothing happens", now-index)
		}
	})
}
