package clusters

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
)

// queries returns a loop that runs one query per epoch. The query increments a stored counter and
// appends the new value to a file.
func queries(epochs *atomic.Int64) continuousjobs.LoopFunc {
	return func(ctx context.Context, job continuousjobs.Job, tell func(continuousjobs.Status)) error {
		for n := uint64(1); ; n++ {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-job.Drain:
				return nil
			case <-time.After(50 * time.Millisecond):
			}
			src := "FROM '" + job.Folder + "n.csv' TRANSFORM n + 1 AS n TEE INTO '" + job.Name +
				".csv' (mode = 'append') INTO '" + job.Folder + "n.csv'"
			if _, err := job.Store.Stat(ctx, job.Folder+"n.csv"); err != nil {
				src = "TRANSFORM 1 AS n TEE INTO '" + job.Name + ".csv' (mode = 'append') INTO '" +
					job.Folder + "n.csv'"
			}
			e := engine.New(engine.Config{Parallelism: 2, Files: job.Store, Remote: true, Run: job.RunQuery})
			if err := errors.Join(e.NewSession(nil).Run(ctx, job.Name, src, newOpenRows()), e.Close()); err != nil {
				return err
			}
			epochs.Add(1)
			tell(continuousjobs.Status{Epoch: n})
		}
	}
}

// TestEpochs runs a job whose epochs execute queries, while servers are killed and control actions
// are applied to the job. Each epoch must be committed exactly once and in order. Epochs must not
// appear in the query list by default. An explicit request for epochs must return the latest one.
func TestEpochs(t *testing.T) {
	for seed := range *histories {
		five(t, func(t *testing.T, c *Cluster) {
			var epochs atomic.Int64
			c.SetLoops(func(*Server) continuousjobs.LoopFunc { return queries(&epochs) })
			cl := c.Client()
			jobs := queryclient.ContinuousJobs{Client: cl}
			if err := jobs.Create(t.Context(), "hot", pipeline, nil, nil); err != nil {
				t.Fatal(err)
			}
			one, _, err := jobs.Find(t.Context(), "hot")
			if err != nil {
				t.Fatal(err)
			}
			random := rand.New(rand.NewPCG(seed, 1))
			actions := []string{"PAUSE", "RESUME", "RESUME", "RESUME"}
			for range 15 {
				time.Sleep(time.Duration(random.IntN(1000)) * time.Millisecond)
				if random.IntN(3) > 0 {
					if err := jobs.Control(t.Context(), actions[random.IntN(len(actions))], "hot"); err != nil {
						t.Fatal(err)
					}
					continue
				}
				s := c.Servers[random.IntN(len(c.Servers))]
				s.Kill()
				time.Sleep(time.Duration(random.IntN(3000)) * time.Millisecond)
				s.Start()
				c.WaitReady()
			}
			if err := jobs.Control(t.Context(), "RESUME", "hot"); err != nil {
				t.Fatal(err)
			}
			before := epochs.Load()
			c.WaitUntil("it goes on", 2*time.Minute, func() bool { return epochs.Load() > before+20 })
			if list := listJobs(t, cl); len(list) != 0 {
				t.Errorf("queries: %v", list)
			}
			resp, err := cl.Read(t.Context(), &api.ReadRequest{
				What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Stream: one.GetId()}},
			})
			if n := len(resp.GetJobs()); err != nil || n < 4 || n > 5 || resp.GetJobs()[0].GetUser() != "anyone" {
				t.Errorf("%d epochs: %v, %v", n, resp.GetJobs(), err)
			}
			if err := jobs.Control(t.Context(), "DROP", "hot"); err != nil {
				t.Fatal(err)
			}
			c.idle()
			s := files.OpenStore(cl)
			defer s.Close()
			want := "n\n"
			got := string(get(t, s, "hot.csv"))
			for i := range strings.Count(got, "\n") - 1 {
				want += fmt.Sprintln(i + 1)
			}
			if got != want || int64(strings.Count(got, "\n")) <= epochs.Load() {
				t.Errorf("%d epochs wrote %q", epochs.Load(), got)
			}
			if list, err := s.List(t.Context(), "system/**"); err != nil || len(list) != 0 {
				t.Errorf("left: %v, %v", list, err)
			}
			if _, _, err := jobs.Find(t.Context(), "hot"); !errors.Is(err, state.ErrNoJob) {
				t.Error(err)
			}
		})
	}
}

// TestEpochEntries checks that each epoch needs only one log entry, apart from entries that merely
// propagate its commit. Epochs must run back to back even if the driver is not the leader.
func TestEpochEntries(t *testing.T) {
	long(t)
	three(t, func(t *testing.T, c *Cluster) {
		var epochs atomic.Int64
		c.SetLoops(func(*Server) continuousjobs.LoopFunc { return queries(&epochs) })
		jobs := queryclient.ContinuousJobs{Client: c.Client()}
		for i := range 3 {
			if err := jobs.Create(t.Context(), fmt.Sprint("job", i), pipeline, nil, nil); err != nil {
				t.Fatal(err)
			}
		}
		progress := func() (each []int64) {
			resp, err := jobs.List(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, j := range resp.GetJobs() {
				each = append(each, int64(j.GetProgress().GetEpoch()))
			}
			return each
		}
		time.Sleep(5 * time.Second)
		index := c.Leader().Node().Coordinator().State().Index()
		n, before := epochs.Load(), progress()
		time.Sleep(10 * time.Second)
		n, entries := epochs.Load()-n, c.Leader().Node().Coordinator().State().Index()-index
		for i, now := range progress() {
			if now-before[i] < 100 {
				t.Errorf("job %d had %d epochs in 10 s", i, now-before[i])
			}
		}
		if entries > 2*uint64(n) {
			t.Errorf("%d entries for %d epochs", entries, n)
		}
	})
}

// TestEpochAsked checks that an epoch is committed exactly once if the leader fails before
// acknowledging the commit.
func TestEpochAsked(t *testing.T) {
	long(t)
	five(t, func(t *testing.T, c *Cluster) {
		var epochs atomic.Int64
		c.SetLoops(func(*Server) continuousjobs.LoopFunc { return queries(&epochs) })
		cl := c.Client()
		if err := (queryclient.ContinuousJobs{Client: cl}).Create(t.Context(), "hot", pipeline, nil, nil); err != nil {
			t.Fatal(err)
		}
		for range 10 {
			before := epochs.Load()
			c.WaitUntil("it goes on", time.Minute, func() bool { return epochs.Load() > before+5 })
			s := c.Leader()
			s.Kill()
			time.Sleep(time.Second)
			s.Start()
			c.WaitReady()
		}
		s := files.OpenStore(cl)
		defer s.Close()
		got := strings.Fields(string(get(t, s, "hot.csv")))
		for i, n := range got[1:] {
			if n != fmt.Sprint(i+1) {
				t.Fatalf("row %d is %s", i+1, n)
			}
		}
	})
}
