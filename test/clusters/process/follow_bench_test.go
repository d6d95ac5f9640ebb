package process

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
)

// BenchmarkFollow measures the end-to-end latency of a continuous job on three servers. It appends
// a row every 100 ms and times how long the row takes to appear in the output file. It reports p50
// and p99 in milliseconds, and also the latency of the append alone.
func BenchmarkFollow(b *testing.B) {
	c := New(b, program(b), Options{Servers: 3})
	cl := c.Client()
	store := files.OpenStore(cl)
	b.Cleanup(func() { _ = store.Close() })
	jobs := queryclient.ContinuousJobs{Client: cl}
	runs := 0
	for name, pipeline := range map[string]string{
		"filter": "FILTER n >= 0",
		"top":    "AGGREGATE count(*) AS c BY k SORT c DESC, k LIMIT 10",
	} {
		b.Run(name, func(b *testing.B) {
			runs++ // use separate files for each run
			name := fmt.Sprint(name, runs)
			source := name + ".csv"
			if err := store.Append(b.Context(), source, []byte("k,n\na,0\n")); err != nil {
				b.Fatal(err)
			}
			if err := jobs.Create(b.Context(), name, "FROM '"+source+"' FOLLOW "+pipeline+" INTO 'out-"+source+"'", nil,
				nil); err != nil {
				b.Fatal(err)
			}
			version := func() uint64 {
				info, err := store.Stat(b.Context(), "out-"+source)
				if err != nil {
					return 0
				}
				return info.Version
			}
			await := func(old uint64) uint64 {
				for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(time.Millisecond) {
					if now := version(); now > old {
						return now
					}
				}
				b.Fatal("no row comes")
				return 0
			}
			last := await(0)
			time.Sleep(time.Second)
			var took, appended []float64
			for i := range b.N {
				last = max(last, version())
				began := time.Now()
				if err := store.Append(b.Context(), source, fmt.Appendf(nil, "%c,%d\n", 'a'+rune(i%5), i)); err != nil {
					b.Fatal(err)
				}
				appended = append(appended, time.Since(began).Seconds()*1e3)
				last = await(last)
				took = append(took, time.Since(began).Seconds()*1e3)
				time.Sleep(100 * time.Millisecond)
			}
			slices.Sort(took)
			slices.Sort(appended)
			b.ReportMetric(appended[len(appended)/2], "append-p50-ms")
			b.ReportMetric(appended[len(appended)*99/100], "append-p99-ms")
			b.ReportMetric(took[len(took)/2], "row-p50-ms")
			b.ReportMetric(took[len(took)*99/100], "row-p99-ms")
			b.ReportMetric(0, "ns/op")
			if err := jobs.Control(b.Context(), "DROP", name); err != nil {
				b.Error(err)
			}
		})
	}
}
