package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// BenchmarkLargeState compares the cost of processing one new row in two jobs, one with a thousand
// keys in its state and one with a million. The jobs take turns, and each row updates a different
// existing key. The benchmark reports the median time from appending a row to committing the
// result. It also reports the bytes that the process writes per row, including the append, the
// checkpoint and the background merges.
func BenchmarkLargeState(b *testing.B) {
	for name, query := range map[string]string{
		"groups": "FROM 'a.csv' FOLLOW AGGREGATE count(*) AS c, sum(n) AS s BY k EMIT CHANGES INTO 'out.csv'",
		"join":   "FROM 'a.csv' FOLLOW JOIN (FROM 'b.csv' FOLLOW RENAME n AS m) USING (k) INTO 'out.csv'",
	} {
		b.Run(name, func(b *testing.B) {
			small, large := startKeyedJob(b, query, 1000), startKeyedJob(b, query, 1_000_000)
			for i := 0; b.Loop(); i++ {
				small.addRow(b, i)
				large.addRow(b, i)
			}
			b.ReportMetric(median(small.ms), "1k-p50-ms")
			b.ReportMetric(median(large.ms), "1M-p50-ms")
			b.ReportMetric(median(large.ms)/median(small.ms), "1M/1k")
			b.ReportMetric(median(large.epochMs), "1M-epoch-p50-ms")
			b.ReportMetric(median(large.epochMs)/median(small.epochMs), "epoch-1M/1k")
			total := 0.0
			for _, bytes := range large.written {
				total += bytes
			}
			b.ReportMetric(total/float64(len(large.written)), "1M-mean-B/row")
			b.ReportMetric(slices.Max(large.written), "1M-max-B/row")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// A keyedJob is a running job that has read one row for each key from each of its sources.
type keyedJob struct {
	keys        int
	store       *sdfs.Store
	reports     chan engine.JobStatus
	ms, written []float64 // one sample per added row
	epochMs     []float64 // same as the ms field, but excluding the delay before the job notices the row
}

func startKeyedJob(b *testing.B, query string, keys int) *keyedJob {
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: b.TempDir()}})
	store, err := e.Store(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	rows := []byte("k,n\n")
	for k := range keys {
		rows = fmt.Appendf(rows, "user-%d,%d\n", k, k%100)
	}
	for _, name := range []string{"a.csv", "b.csv"} {
		if err := store.Append(b.Context(), name, rows); err != nil {
			b.Fatal(err)
		}
	}
	j := &keyedJob{keys: keys, store: store.Store, reports: make(chan engine.JobStatus, 1000)}
	ended := make(chan error, 1)
	go func() {
		defer close(j.reports)
		ended <- e.RunJob(b.Context(), engine.Job{
			Text: query, Folder: "system/jobs/1/", Report: func(s engine.JobStatus) { j.reports <- s },
		})
	}()
	b.Cleanup(func() {
		if err := errors.Join(<-ended, e.Close()); !errors.Is(err, context.Canceled) {
			b.Error(err)
		}
	})
	j.awaitCaughtUp(b)
	return j
}

func (j *keyedJob) awaitCaughtUp(b *testing.B) (lastEpoch time.Duration) {
	for s := range j.reports {
		if s.Lag == 0 {
			return s.Took
		}
	}
	b.Fatal("the job has ended")
	return 0
}

func (j *keyedJob) addRow(b *testing.B, i int) {
	before, began := bytesWritten(b), time.Now()
	if err := j.store.Append(b.Context(), "a.csv", fmt.Appendf(nil, "user-%d,1\n", i*7919%j.keys)); err != nil {
		b.Fatal(err)
	}
	j.epochMs = append(j.epochMs, j.awaitCaughtUp(b).Seconds()*1e3)
	j.ms = append(j.ms, time.Since(began).Seconds()*1e3)
	time.Sleep(25 * time.Millisecond) // wait for the job's minimum epoch interval and its background merge
	j.written = append(j.written, bytesWritten(b)-before)
}

// bytesWritten returns the number of bytes that this process has passed to write calls.
func bytesWritten(b *testing.B) (written float64) {
	text, err := os.ReadFile("/proc/self/io")
	if err != nil {
		b.Skip(err)
	}
	if _, err := fmt.Sscanf(string(text), "rchar: %f\nwchar: %f", new(float64), &written); err != nil {
		b.Fatal(err)
	}
	return written
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
