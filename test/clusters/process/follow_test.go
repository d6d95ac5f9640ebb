package process

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/internal/race"
)

// followed holds the pipelines of three continuous jobs: a filter, a tumbling window and an
// updating result.
var followed = map[string]string{
	"pass":    "FILTER n > 7",
	"windows": "AGGREGATE count(*) AS c, sum(n) AS s BY tumble(ts, 10s), k",
	"table":   "AGGREGATE count(*) AS c, sum(n) AS s BY k SORT k",
}

// create starts one continuous job for each pipeline.
func create(t *testing.T, jobs queryclient.ContinuousJobs, pipelines, settings map[string]string) {
	t.Helper()
	for name, pipeline := range pipelines {
		text := fmt.Sprintf("FROM 'events.csv' FOLLOW EVENT TIME ts WATERMARK 10s %s INTO '%s.csv'", pipeline, name)
		if err := jobs.Create(t.Context(), name, text, nil, settings); err != nil {
			t.Fatal(err)
		}
	}
}

// TestFollowKilled repeatedly kills one of three servers while jobs follow a growing file. Each
// job's final output must match the result of running its pipeline over the complete file.
func TestFollowKilled(t *testing.T) {
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	kills, each := 2, 20
	if *chaos > 0 {
		kills, each = 100, 2000
	} else {
		t.Parallel()
	}
	c := New(t, program(t), Options{Servers: 3})
	cl := c.Client()
	store := files.OpenStore(cl)
	t.Cleanup(func() { _ = store.Close() })
	jobs := queryclient.ContinuousJobs{Client: cl}

	rnd, rows := rand.New(rand.NewPCG(9, 10)), 0
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	grow := func(n int) {
		t.Helper()
		var text bytes.Buffer
		for range n {
			at := begin.Add(time.Duration(rows)*10*time.Millisecond - time.Duration(rnd.Int64N(int64(4*time.Second))))
			fmt.Fprintf(&text, "%s,%c,%d\n", at.Format(time.DateTime), 'a'+rune(rnd.IntN(8)), rnd.IntN(10))
			rows++
		}
		if err := store.Append(t.Context(), "events.csv", text.Bytes()); err != nil {
			t.Fatal(err)
		}
	}
	if err := store.Append(t.Context(), "events.csv", []byte("ts,k,n\n")); err != nil {
		t.Fatal(err)
	}
	grow(each)
	create(t, jobs, followed, nil)
	for range kills {
		victim := c.Servers[rand.IntN(len(c.Servers))]
		killed := make(chan struct{})
		time.AfterFunc(rand.N(time.Second), func() {
			defer close(killed)
			victim.Kill()
		})
		for began := time.Now(); time.Since(began) < 2*time.Second; time.Sleep(20 * time.Millisecond) {
			grow(each)
		}
		<-killed
		victim.Start()
		c.WaitReady()
	}

	cfg := engine.Config{Files: store, Remote: true, Run: queryclient.NewRunner(cl)}
	answer := func(pipeline string) []string {
		t.Helper()
		got, err := enginetest.Run(t, cfg, nil, "test.rql", pipeline)
		if err != nil {
			t.Fatal(err)
		}
		return slices.Sorted(strings.Lines(got))
	}
	for name, pipeline := range followed {
		info, err := jobs.ChangeState(t.Context(), "DRAIN", name)
		if err != nil {
			t.Fatal(err)
		}
		if err := jobs.WaitDrained(t.Context(), info.GetId()); err != nil {
			t.Fatal(err)
		}
		got, want := answer("FROM '"+name+".csv'"), answer("FROM 'events.csv' "+pipeline)
		if !slices.Equal(got, want) {
			t.Errorf("%s: %d rows, not %d, or other ones", name, len(got)-1, len(want)-1)
		}
	}
	t.Logf("%d kills, %d rows", kills, rows)
}

// TestFollowStaysSmall checks that the servers' memory and disk usage stay flat over 10,000 epochs
// of one row each.
func TestFollowStaysSmall(t *testing.T) {
	long(t)
	const epochs = 10_000
	c := New(t, program(t), Options{Servers: 3})
	cl := c.Client()
	store := files.OpenStore(cl)
	t.Cleanup(func() { _ = store.Close() })
	jobs := queryclient.ContinuousJobs{Client: cl}
	if err := store.Append(t.Context(), "events.csv", []byte("ts,k,n\n")); err != nil {
		t.Fatal(err)
	}
	create(t, jobs, map[string]string{"table": followed["table"]}, map[string]string{"checkpoint_interval": "0s"})
	var memory, disk []float64
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for n, done := 0, uint64(0); done < epochs; n++ {
		row := fmt.Sprintf("%s,%c,%d\n",
			begin.Add(time.Duration(n)*time.Second).Format(time.DateTime), 'a'+rune(n%8), n%10)
		if err := store.Append(t.Context(), "events.csv", []byte(row)); err != nil {
			t.Fatal(err)
		}
		if n%250 > 0 {
			continue
		}
		info, _, err := jobs.Find(t.Context(), "table")
		if err != nil {
			t.Fatal(err)
		}
		done = info.GetProgress().GetEpoch()
		memory = append(memory, c.Servers[0].metric(t, "process_resident_memory_bytes")/(1<<20))
		disk = append(disk, float64(used(t, c.dir))/(1<<20))
	}
	t.Logf("MB on the disks of all: %.1f", disk)
	flat(t, memory)
	flat(t, disk)
}

// used returns the total size of the files under a directory. It tolerates concurrent deletions.
func used(t *testing.T, folder string) (sum int64) {
	t.Helper()
	err := filepath.WalkDir(folder, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			var info fs.FileInfo
			if info, err = d.Info(); err == nil {
				sum += info.Size()
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sum
}
