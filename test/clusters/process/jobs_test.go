package process

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/internal/gen"
	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/clusters"
)

// querying runs queries on a cluster and compares the results with those of an embedded engine.
type querying struct {
	t     testing.TB
	cl    *client.Client
	store *sdfs.Store
	cfg   engine.Config
	want  map[string]string
}

// asked lists queries that return no rows until they finish: aggregates, a sort, a join, and a
// query that writes a file.
var asked = []string{
	"FROM 'signs.csv' AGGREGATE count(*) AS n, min(OBJECTID) AS a, max(OBJECTID) AS b BY Category SORT Category",
	"FROM 'signs.csv' AGGREGATE count(*) AS n BY Sign_Post, Category SORT n DESC, Sign_Post, Category LIMIT 20",
	"FROM 'signs.csv' SORT OBJECTID DESC LIMIT 50 TRANSFORM OBJECTID, Category",
	"FROM 'signs.csv' AS a JOIN 'signs.csv' AS b ON a.OBJECTID = b.OBJECTID AGGREGATE count(*) AS n BY a.Category AS c SORT c",
	"FROM 'signs.csv' FILTER Category = 'Warning' TRANSFORM OBJECTID INTO 'warnings.csv'; FROM 'warnings.csv' AGGREGATE count(*) AS n, sum(OBJECTID) AS s",
}

// newQuerying loads the given number of rows into the cluster and computes the expected results.
func newQuerying(t testing.TB, c *Cluster, rows int) *querying {
	t.Helper()
	q := &querying{t: t, cl: c.Client(), want: map[string]string{}}
	q.store = files.OpenStore(q.cl)
	t.Cleanup(func() {
		if err := q.store.Close(); err != nil {
			t.Error(err)
		}
	})
	q.cfg = engine.Config{Parallelism: 6, Files: q.store, Remote: true, Run: queryclient.NewRunner(q.cl)}
	var text bytes.Buffer
	if err := gen.Signs(&text, int64(rows), 1); err != nil {
		t.Fatal(err)
	}
	own := sdfs.Config{Dir: t.TempDir()}
	embedded, err := sdfs.Open(t.Context(), own)
	if err != nil {
		t.Fatal(err)
	}
	clusters.Put(t, embedded.Store, "signs.csv", text.Bytes())
	if err := embedded.Close(); err != nil {
		t.Fatal(err)
	}
	clusters.Put(t, q.store, "signs.csv", text.Bytes())
	for _, src := range asked {
		if q.want[src], err = enginetest.Run(t, engine.Config{Store: own}, nil, "test.rql", src); err != nil {
			t.Fatal(err)
		}
	}
	return q
}

// check runs a query, verifies its result and returns its duration.
func (q *querying) check(src string) time.Duration {
	q.t.Helper()
	began := time.Now()
	got, err := enginetest.Run(q.t, q.cfg, nil, "test.rql", src)
	if err != nil || got != q.want[src] {
		resp, _ := q.cl.Read(context.Background(), &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{}}})
		list := resp.GetJobs()
		q.t.Logf("asked at %v; the jobs are %v", began.UnixMicro(), list[max(0, len(list)-20):])
		q.t.Errorf("%s\n%v\n--- got\n%s--- want\n%s", src, err, got, q.want[src])
	}
	return time.Since(began)
}

// adds is a query that appends a fixed set of rows to a file. Each run must append them exactly
// once, even if servers are killed.
const adds = "FROM 'signs.csv' FILTER Category = 'Warning' TRANSFORM OBJECTID INTO 'appended.csv' (mode = 'append')"

// appended checks that the file contains the rows from the given number of runs of the "adds"
// query.
func (q *querying) appended(times int) {
	q.t.Helper()
	const count = "AGGREGATE count(*) AS n, sum(OBJECTID) AS s"
	one, err := enginetest.Run(q.t, q.cfg, nil, "test.rql", "FROM 'signs.csv' FILTER Category = 'Warning' "+count)
	if err != nil {
		q.t.Fatal(err)
	}
	var n, s int
	if _, err := fmt.Sscanf(one, "n,s\n%d,%d", &n, &s); err != nil {
		q.t.Fatal(err)
	}
	got, err := enginetest.Run(q.t, q.cfg, nil, "test.rql", "FROM 'appended.csv' "+count)
	if want := fmt.Sprintf("n,s\n%d,%d\n", n*times, s*times); err != nil || got != want {
		q.t.Errorf("%d runs appended %q, not %q (%v)", times, got, want, err)
	}
}

// jobsCluster starts three servers and loads the test data.
func jobsCluster(t *testing.T, rows int) (*Cluster, *querying) {
	t.Helper()
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	if *chaos > 0 {
		rows = 1_000_000
	} else {
		t.Parallel()
	}
	c := New(t, program(t), Options{Servers: 3})
	return c, newQuerying(t, c, rows)
}

// TestJobsKilled kills one of three servers in the middle of each query. Every query must recover
// quickly and return the correct result.
func TestJobsKilled(t *testing.T) {
	c, q := jobsCluster(t, 100_000)
	kills := 2
	if *chaos > 0 {
		kills = 50
	}
	if _, err := enginetest.Run(t, q.cfg, nil, "test.rql", adds); err != nil {
		t.Fatal(err)
	}
	q.want[adds] = ""
	times := 1
	var took []time.Duration
	for i, list := 0, append(slices.Clone(asked), adds); i < kills; i++ {
		src := list[i%len(list)]
		usual := q.check(src)
		if src == adds {
			times += 2
		}
		victim, what := c.Servers[rand.IntN(len(c.Servers))], "a server"
		if victim == c.Leader() {
			what = "the leader"
		}
		after := rand.N(usual + 1)
		killed := make(chan struct{})
		time.AfterFunc(after, func() {
			defer close(killed)
			victim.Kill()
		})
		took = append(took, max(0, q.check(src)-usual))
		<-killed
		t.Logf("%s killed after %v of about %v: %v later than usual: %.50s",
			what, after.Round(time.Millisecond), usual.Round(time.Millisecond), took[i].Round(time.Millisecond), src)
		q.appended(times)
		if t.Failed() {
			return
		}
		victim.Start()
		c.WaitReady()
	}
	slices.Sort(took)
	within(t, fmt.Sprintf("recovery of a query, 95%% of %d", kills), took[len(took)*95/100], 5*time.Second)
}

// TestJobsSoak runs queries while servers are killed, frozen, removed and added. There must be no
// wrong results, stuck jobs or leaks. The first server is only ever frozen, because the test
// monitors its memory usage.
func TestJobsSoak(t *testing.T) {
	long(t)
	c, q := jobsCluster(t, 0)
	const clients = 10
	span := max(*chaos, 10*time.Minute)
	q.warm(c)
	before, filesBefore := c.stacks(t), c.Servers[0].metric(t, "process_open_fds")
	ctx, cancel := context.WithTimeout(t.Context(), span)
	defer cancel()
	var work sync.WaitGroup
	var done, slowest atomic.Int64
	for range clients {
		work.Go(func() {
			for ctx.Err() == nil && !t.Failed() {
				d := q.check(asked[rand.IntN(len(asked)-1)]) // skip the last query, whose output file would be shared
				done.Add(1)
				slowest.Store(max(slowest.Load(), int64(d)))
			}
		})
	}
	var used []float64
	for n := 0; ctx.Err() == nil && !t.Failed(); n++ {
		time.Sleep(rand.N(2 * time.Second))
		switch victim := c.Servers[1+rand.IntN(len(c.Servers)-1)]; n % 6 {
		case 2:
			victim = c.Servers[rand.IntN(len(c.Servers))]
			victim.Freeze()
			time.Sleep(rand.N(4 * time.Second))
			victim.Thaw()
		case 5:
			victim.Leave()
			if err := os.RemoveAll(victim.Dir); err != nil {
				t.Fatal(err)
			}
			victim.Start() // the server rejoins as a new node
		default:
			victim.Kill()
			time.Sleep(rand.N(time.Second))
			victim.Start()
		}
		c.WaitReady()
		used = append(used, c.Servers[0].metric(t, "process_resident_memory_bytes")/(1<<20))
	}
	work.Wait()
	t.Logf("%d queries, the slowest took %v; %d servers were hurt",
		done.Load(), time.Duration(slowest.Load()).Round(time.Millisecond), len(used))
	flat(t, used)
	c.WaitUntil("all that queries needed is gone", time.Minute, func() string {
		return moreStacks(before, c.stacks(t))
	})
	// Connection pools may have filled up, but they must not keep connections to servers that have
	// left.
	const pooledConnections = 12
	files := c.Servers[0].metric(t, "process_open_fds")
	if t.Logf("%.0f open files, then %.0f", filesBefore, files); files > filesBefore+pooledConnections {
		open, _ := exec.Command("ls", "-l", fmt.Sprintf("/proc/%d/fd", c.Servers[0].cmd.Process.Pid)).Output()
		t.Errorf("the first server leaks file descriptors:\n%s", open)
	}
}

// flat checks that a series of usage samples, in MB, is not growing. The last third must be about
// the same as the middle third.
func flat(t *testing.T, used []float64) {
	t.Helper()
	third := len(used) / 3
	if third == 0 {
		return
	}
	second, last := median(used[third:2*third]), median(used[2*third:])
	t.Logf("%.0f MB, then %.0f MB; at most %.0f MB", second, last, slices.Max(used))
	if *chaos > 0 && last > 1.25*second {
		t.Error("it grows:", used)
	}
}

func median(list []float64) float64 {
	list = slices.Sorted(slices.Values(list))
	return list[len(list)/2]
}

// warm runs a query through each server to establish the long-lived connections.
func (q *querying) warm(c *Cluster) {
	q.t.Helper()
	for i := range c.Servers {
		by := *q
		by.cfg.Run = queryclient.NewRunner(c.Client(i))
		by.check(asked[1])
	}
}
