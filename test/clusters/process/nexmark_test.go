package process

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// TestNexmarkKilled runs all NEXMark queries as jobs on three servers while their events arrive in
// slices. It kills a random server every 20 seconds. The results must equal those of the bounded
// queries.
func TestNexmarkKilled(t *testing.T) {
	long(t)
	// Each time slice holds one second of events.
	const events, slicesOfTime, killInterval, kills = 300_000, 30, 20 * time.Second, 4
	c := New(t, program(t), Options{Servers: 3})
	cl := c.Client()
	store := files.OpenStore(cl)
	t.Cleanup(func() { _ = store.Close() })
	jobs := queryclient.ContinuousJobs{Client: cl}
	read := func(name string) string {
		text, err := os.ReadFile("../../../queries/nexmark/" + name + ".rql")
		c.must(err, name)
		return strings.TrimSuffix(strings.TrimSpace(strings.ReplaceAll(string(text), "'./", "'")), ";")
	}
	run := func(text string) []string {
		t.Helper()
		cfg := engine.Config{Files: store, Remote: true, Run: queryclient.NewRunner(cl)}
		got, err := enginetest.Run(t, cfg, map[string]string{"events": fmt.Sprint(events)}, "nexmark", text)
		c.must(err, text)
		return slices.Sorted(strings.Lines(got))
	}
	run(read("data"))
	tables := []string{"person", "auction", "bid"}
	for _, table := range tables {
		for i := range slicesOfTime {
			run(fmt.Sprintf("FROM '%s.parquet' FILTER least(%d, epoch(dateTime)::INT - "+
				"(FROM 'person.parquet' AGGREGATE min(epoch(dateTime)::INT))) = %d INTO 'waiting/%[1]s%02[3]d.parquet'",
				table, slicesOfTime-1, i))
		}
	}
	publish := func(i int) {
		for _, at := range rand.Perm(len(tables)) {
			name := fmt.Sprintf("%s%02d.parquet", tables[at], i)
			c.must(store.Rename(t.Context(), "waiting/"+name, "live/"+name), name)
		}
	}
	publish(0)
	sources := strings.ReplaceAll(read("follow"), "EVENT TIME dateTime", "EVENT TIME dateTime IDLE 1h") + ";\n"
	for _, table := range tables {
		sources = strings.Replace(sources, "'"+table+"*", "'live/"+table+"*", 1)
	}
	var queries []string
	for q := range 23 {
		name := fmt.Sprintf("q%02d", q)
		queries = append(queries, name)
		c.must(jobs.Create(t.Context(), name, sources+read(name)+" INTO '"+name+".jsonl'", nil, nil), name)
	}
	nextKill := time.Now().Add(killInterval / 2)
	for i := 1; i < slicesOfTime; i++ {
		time.Sleep(kills * killInterval / slicesOfTime)
		if publish(i); time.Now().After(nextKill) {
			time.Sleep(rand.N(300 * time.Millisecond)) // wait until the jobs are partway through the slice
			victim := c.Servers[rand.IntN(len(c.Servers))]
			victim.Kill()
			nextKill = time.Now().Add(killInterval)
			victim.Start()
			c.WaitReady()
			t.Logf("killed a server after slice %d", i)
		}
	}
	for _, name := range queries {
		info, err := jobs.ChangeState(t.Context(), "DRAIN", name)
		c.must(err, name)
		c.must(jobs.WaitDrained(t.Context(), info.GetId()), name)
		run(read("files") + ";\n" + read(name) + " INTO 'want.jsonl'")
		got, want := run("FROM '"+name+".jsonl' (format = 'text')"), run("FROM 'want.jsonl' (format = 'text')")
		if !slices.Equal(got, want) || len(want) < 2 {
			t.Errorf("%s: the job's %d rows differ from the %d rows of the bounded query",
				name, len(got)-1, len(want)-1)
		}
	}
}
