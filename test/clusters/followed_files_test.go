package clusters

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// drives returns a loop that runs continuous jobs with the real engine, as the rainsql binary does.
func drives(*Server) continuousjobs.LoopFunc {
	return func(ctx context.Context, job continuousjobs.Job, _ func(continuousjobs.Status)) error {
		e := engine.New(engine.Config{Files: job.Store, Remote: true, Run: job.RunQuery, Parallelism: 2})
		err := e.RunJob(ctx, engine.Job{
			Text: job.Text, Folder: job.Folder, Drain: job.Drain, Watch: job.NewFileWatcher,
			Report: func(engine.JobStatus) {},
		})
		return errors.Join(err, e.Close())
	}
}

// TestFollowedFiles checks that once a job has discovered a file, it reads every row exactly once,
// even if the file is replaced, renamed or removed right after the row is written.
func TestFollowedFiles(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		c.SetLoops(drives)
		cl := c.Client()
		s := files.OpenStore(cl)
		defer s.Close()
		jobs := queryclient.ContinuousJobs{Client: cl}
		if err := jobs.Create(t.Context(), "hot", "FROM 'in/*.log' (format = 'text') FOLLOW INTO 'out.csv'", nil,
			nil); err != nil {
			t.Fatal(err)
		}
		random := rand.New(rand.NewPCG(1, 2))
		var want []string
		row := func() []byte {
			want = append(want, fmt.Sprint("row ", 1000+len(want)))
			return []byte(want[len(want)-1] + "\n")
		}
		since := map[string]time.Time{} // creation time of each existing file
		for i := range 400 {
			name := fmt.Sprintf("in/%d.log", random.IntN(3))
			var err error
			do := random.IntN(7)
			if at, there := since[name]; !there {
				since[name] = time.Now()
				do = 5
			} else if time.Since(at) < 200*time.Millisecond {
				do = 5 // the job may not have discovered the file yet
			}
			switch do {
			case 0, 6:
				var before []byte
				if do > 0 { // simulate uploading a longer version of the same log
					before = get(t, s, name)
				}
				var w *sdfs.Writer
				if w, err = s.Create(t.Context(), name, sdfs.Replace); err == nil {
					_, err = w.Write(append(before, row()...))
					err = errors.Join(err, w.Commit(t.Context()))
				}
			case 1:
				err = s.Rename(t.Context(), name, fmt.Sprint("old/", i))
				delete(since, name)
			case 2:
				err = s.Remove(t.Context(), name)
				delete(since, name)
			default:
				err = s.Append(t.Context(), name, row())
			}
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Duration(random.IntN(3)) * 20 * time.Millisecond)
		}
		rows := func() []string {
			got := strings.Split(strings.TrimSpace(string(get(t, s, "out.csv"))), "\n")[1:]
			slices.Sort(got)
			return got
		}
		c.WaitUntil("all rows are there", time.Minute, func() bool { return len(rows()) >= len(want) })
		time.Sleep(time.Second)
		if got := rows(); !slices.Equal(got, want) {
			t.Errorf("%d rows, not %d:\n%s", len(got), len(want), strings.Join(got, "\n"))
		}
	})
}
