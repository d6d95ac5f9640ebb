package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// timeBounded holds one query for each kind of operator whose state expires. Each key is in use for
// only a short time, so the state grows steadily if it does not expire.
var timeBounded = map[string]string{
	"interval-join": "FROM a JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts AND a.ts + 10m TRANSFORM a.k, b.n",
	"outer-join":    "FROM a FULL JOIN b ON a.k = b.k AND b.ts BETWEEN a.ts + 1s AND a.ts + 10m TRANSFORM a.k, b.n",
	"asof-join":     "FROM a ASOF JOIN b ON a.n = b.n AND a.ts >= b.ts TRANSFORM a.k, b.k AS other",
	"windows":       "FROM a AGGREGATE count(*) AS c BY k, tumble(ts, 1m) AGGREGATE max(c) AS m BY k, hop(window_start, 1h, 20m)",
	"over":          "FROM a EXTEND sum(n) OVER (PARTITION BY k ORDER BY ts RANGE 10m PRECEDING) AS s",
	"sessions":      "FROM a AGGREGATE count(*) AS c BY k, session(ts, 10m)",
	"dedup":         "FROM a DISTINCT ON (k, time_bucket(10m, ts))",
}

// BenchmarkFlatState runs jobs over 24 hours of event time, in epochs of two minutes and 1,200 rows
// per source. It compares the last six hours with hours 2 to 8 and reports two ratios: one for the
// peak size of the stored state and one for the median epoch duration. It fails if the state grows.
func BenchmarkFlatState(b *testing.B) {
	for name, query := range timeBounded {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				sizes, times := runForADay(b, query)
				early, late := len(sizes)/12, len(sizes)*3/4
				quarter := func(values []float64, from int) []float64 { return values[from : from+len(values)/4] }
				middle := func(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
				growth := slices.Max(quarter(sizes, late)) / slices.Max(quarter(sizes, early))
				b.ReportMetric(growth, "state-ratio")
				b.ReportMetric(slices.Max(sizes)/1e3, "max-state-KB")
				b.ReportMetric(middle(quarter(times, late))/middle(quarter(times, early)), "epoch-time-ratio")
				if growth > 2 {
					b.Errorf("the state has grown %.1f times", growth)
				}
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// runForADay runs a job over one day of event time. It returns the size of the job's state and the
// epoch duration for each two-minute epoch.
func runForADay(b *testing.B, query string) (sizes, times []float64) {
	const steps, rowsPerStep = 24 * 30, 1200
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: b.TempDir()}})
	store, err := e.Store(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	appendStep := func(step int) error {
		var text []byte
		if step == 0 {
			text = []byte("ts,k,n\n")
		}
		for i := step * rowsPerStep; i < (step+1)*rowsPerStep; i++ {
			at := time.Date(2026, 1, 1, 0, 0, i/10, 0, time.UTC).Format(time.DateTime)
			text = fmt.Appendf(text, "%s,user-%d,%d\n", at, i/600*200+i*7%200, i%100)
		}
		return errors.Join(store.Append(b.Context(), "a.csv", text), store.Append(b.Context(), "b.csv", text))
	}
	ctx, stop := context.WithCancelCause(b.Context())
	defer stop(nil)
	if err := appendStep(0); err != nil {
		b.Fatal(err)
	}
	var sources string
	for _, name := range []string{"a", "b"} {
		sources += fmt.Sprintf("LET %s = (FROM '%[1]s.csv' FOLLOW EVENT TIME ts WATERMARK 5s);", name)
	}
	err = e.RunJob(ctx, engine.Job{
		Text: sources + query + " INTO 'out.csv'", Folder: "system/jobs/1/",
		Settings: map[string]string{"checkpoint_interval": "0s"},
		Report: func(s engine.JobStatus) { // the next epoch reads the rows that are appended here
			if sizes, times = append(sizes, float64(s.State)), append(times, s.Took.Seconds()); len(sizes) == steps {
				stop(nil)
			} else if err := appendStep(len(sizes)); err != nil {
				stop(err)
			}
		},
	})
	if err := errors.Join(err, e.Close()); !errors.Is(err, context.Canceled) {
		b.Fatal(err)
	}
	return sizes, times
}
