package clusters

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server"
)

// A viewClient runs statements on a cluster whose servers run jobs as the rainsql binary does.
type viewClient struct {
	t     *testing.T
	store *sdfs.Store
	jobs  queryclient.ContinuousJobs
}

func withViews(t *testing.T, test func(t *testing.T, c *Cluster, v viewClient)) {
	three(t, func(t *testing.T, c *Cluster) {
		c.SetLoops(func(*Server) continuousjobs.LoopFunc { return server.Config{}.NodeConfig().Streams })
		cl := c.Client()
		s := files.OpenStore(cl)
		defer s.Close()
		test(t, c, viewClient{t, s, queryclient.ContinuousJobs{Client: cl}})
	})
}

// try returns the output of a script, with its lines joined by spaces.
func (v viewClient) try(script string) (string, error) {
	out, err := enginetest.Run(v.t, engine.Config{
		Parallelism: 2, Files: v.store, Remote: true, Run: queryclient.NewRunner(v.jobs.Client), Jobs: v.jobs,
	}, nil, "test.rql", script)
	return strings.Join(strings.Fields(out), " "), err
}

func (v viewClient) run(script string) string {
	v.t.Helper()
	out, err := v.try(script)
	if err != nil {
		v.t.Fatalf("%s: %v", script, err)
	}
	return out
}

func (v viewClient) await(query, want string) {
	v.t.Helper()
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		got, err := v.try(query)
		if got == want && err == nil {
			return
		}
		if time.Since(began) > time.Minute {
			jobs, _ := v.jobs.List(v.t.Context())
			v.t.Fatalf("%s: got %q, %v; want %q\n%v", query, got, err, want, jobs)
		}
	}
}

func (v viewClient) add(rows string) {
	v.t.Helper()
	if err := v.store.Append(v.t.Context(), "in.csv", []byte(rows)); err != nil {
		v.t.Fatal(err)
	}
}

func (v viewClient) fileNames(pattern string) (names []string) {
	v.t.Helper()
	list, err := v.store.List(v.t.Context(), pattern)
	if err != nil {
		v.t.Fatal(err)
	}
	for _, f := range list {
		names = append(names, f.Name)
	}
	return names
}

func (v viewClient) checkNoJobs() {
	v.t.Helper()
	time.Sleep(time.Second)
	jobs, err := v.jobs.List(v.t.Context())
	left := slices.Concat(v.fileNames("system/jobs/**"), v.fileNames("*.mview"))
	if err != nil || len(jobs.GetJobs()) > 0 || len(left) > 0 {
		v.t.Errorf("jobs %v and files %v are left: %v", jobs.GetJobs(), left, err)
	}
}

const createSums = "CREATE MATERIALIZED VIEW sums AS FROM 'in.csv' FOLLOW AGGREGATE sum(n) AS total BY k"

func TestMaterializedViews(t *testing.T) {
	withViews(t, func(t *testing.T, _ *Cluster, v viewClient) {
		v.add("k,n\na,1\nb,2\n")
		_, err := v.try("CREATE MATERIALIZED VIEW bad AS FROM 'in.csv' FOLLOW TRANSFORM 1 // (n - 2) AS x")
		if err == nil || !strings.Contains(err.Error(), "division by zero") {
			t.Error(err)
		}
		v.checkNoJobs()

		v.run(createSums)
		v.run("CREATE TABLE names (k STRING, name STRING)")
		v.run("CREATE MATERIALIZED VIEW named AS FROM sums FOLLOW JOIN names FOLLOW USING (k) TRANSFORM name, total")
		v.run("CREATE JOB top AS FROM sums FOLLOW AGGREGATE max(total) AS most INTO 'top.csv'")
		if got := v.run("FROM sums SORT k; FROM named"); got != "k,total a,1 b,2 name,total" {
			t.Errorf("right after CREATE: %q", got)
		}
		v.add("a,10\n")
		v.run("INSERT INTO names VALUES ('a', 'Ann'), ('b', 'Bo')")
		v.await("FROM named SORT name", "name,total Ann,11 Bo,2")
		v.await("FROM 'top.csv'", "most 11")
		if got := v.run("FROM sums FOLLOW FILTER k = 'b' EMIT CHANGES LIMIT 1"); !strings.Contains(got, "b,2") {
			t.Errorf("FOLLOW: %q", got)
		}
		v.run("DROP JOB top; DROP MATERIALIZED VIEW named; DROP MATERIALIZED VIEW sums")
		v.checkNoJobs()
	})
}

// TestViewFollowerFallsBehind pauses a job that follows a view. The job stays paused until the
// changes that it missed have been merged and removed. Meanwhile, each read of the view must see
// the state of a single epoch.
func TestViewFollowerFallsBehind(t *testing.T) {
	withViews(t, func(t *testing.T, _ *Cluster, v viewClient) {
		v.add("k,n\n0,0\n")
		v.run(createSums)
		v.run("CREATE MATERIALIZED VIEW copy AS FROM sums FOLLOW; PAUSE JOB copy")
		dir, err := v.jobs.Folder(t.Context(), "sums")
		if err != nil {
			t.Fatal(err)
		}
		for i := range 40 {
			v.add(fmt.Sprintf("%d,%d\n%d,-%[2]d\n", i%7, i+1, i%11))
			time.Sleep(time.Duration(i%4) * 250 * time.Millisecond)
			if got := v.run("FROM sums AGGREGATE sum(total) AS total"); got != "total 0" {
				t.Fatalf("round %d: %q", i, got)
			}
		}
		time.Sleep(15 * time.Second)
		if runs := v.fileNames(dir + "runs/000000000002-e-*"); len(runs) > 0 {
			t.Errorf("merged runs are not removed: %v", runs)
		}
		v.run("RESUME JOB copy")
		v.await("FROM copy SORT k", v.run("FROM 'in.csv' AGGREGATE sum(n) AS total BY k SORT k"))
		v.add("0,1000\n")
		v.await("FROM copy SORT k", v.run("FROM 'in.csv' AGGREGATE sum(n) AS total BY k SORT k"))
	})
}

func TestViewSurvivesFailures(t *testing.T) {
	withViews(t, func(t *testing.T, c *Cluster, v viewClient) {
		v.add("k,n\na,1\n")
		v.run(createSums)
		v.run("CREATE MATERIALIZED VIEW doubled AS FROM sums FOLLOW TRANSFORM 2 * total AS total")
		job, _, err := v.jobs.Find(t.Context(), "sums")
		if err != nil {
			t.Fatal(err)
		}
		driver := c.server(job.GetDriver())
		v.add("a,2\n")
		driver.Kill()
		v.add("a,4\n")
		v.await("FROM doubled", "total 14")
		driver.Start()
		c.WaitReady()

		for _, s := range c.Servers {
			s.Kill()
		}
		for _, s := range c.Servers {
			s.Start()
		}
		c.WaitReady()
		v.await("FROM sums", "k,total a,7")
		v.add("a,8\n")
		v.await("FROM doubled", "total 30")
	})
}
