package bench

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// BenchmarkFollow measures the end-to-end latency of a continuous query. It appends a row every 25
// ms to a file in an embedded store and times how long the row takes to appear in the output file.
// It reports the p50 and p99 of that latency and of the epoch duration, in milliseconds. As a
// baseline for the machine, it also times a small write with fsync and the SHA-256 of 64 KB.
func BenchmarkFollow(b *testing.B) {
	for name, query := range map[string]string{
		"filter":  "FILTER n >= 0 INTO 'out.csv'",
		"top":     "AGGREGATE count(*) AS c BY k SORT c DESC, k LIMIT 10 INTO 'out.csv'",
		"windows": "AGGREGATE count(*) AS c BY tumble(ts, 10s), k INTO 'out.csv'",
	} {
		b.Run(name, func(b *testing.B) {
			e := engine.New(engine.Config{Store: sdfs.Config{Dir: b.TempDir()}})
			defer e.Close()
			store, err := e.Store(b.Context())
			if err != nil {
				b.Fatal(err)
			}
			if err := store.Append(b.Context(), "ev.csv", []byte("ts,k,n\n2026-01-01 10:00:00,a,0\n")); err != nil {
				b.Fatal(err)
			}
			ctx, cancel := context.WithCancel(b.Context())
			told, ended := make(chan engine.JobStatus, 1000), make(chan error, 1)
			go func() {
				ended <- e.RunJob(ctx, engine.Job{
					Text:   "FROM 'ev.csv' FOLLOW EVENT TIME ts WATERMARK 1s " + query,
					Folder: "system/jobs/1/", Report: func(s engine.JobStatus) { told <- s },
				})
			}()
			<-told
			disk, err := os.Create(filepath.Join(b.TempDir(), "disk"))
			if err != nil {
				b.Fatal(err)
			}
			defer disk.Close()
			var latency, epochs, syncs, sums []float64
			block := make([]byte, 64<<10)
			for i := 1; i <= b.N; i++ {
				began := time.Now()
				row := fmt.Appendf(nil, "%s,%c,%d\n",
					time.UnixMilli(int64(i)*100).UTC().Format("2006-01-02 15:04:05.000"), 'a'+rune(i%5), i)
				if err := store.Append(ctx, "ev.csv", row); err != nil {
					b.Fatal(err)
				}
				for s := range told {
					epochs = append(epochs, s.Took.Seconds()*1e3)
					if s.Read > int64(i) {
						break
					}
				}
				latency = append(latency, time.Since(began).Seconds()*1e3)
				time.Sleep(15 * time.Millisecond)
				began = time.Now()
				if _, err := disk.Write(row); err != nil {
					b.Fatal(err)
				}
				if err := disk.Sync(); err != nil {
					b.Fatal(err)
				}
				syncs = append(syncs, time.Since(began).Seconds()*1e3)
				began = time.Now()
				block[0] = sha256.Sum256(block)[0]
				sums = append(sums, time.Since(began).Seconds()*1e3)
				time.Sleep(10 * time.Millisecond)
			}
			cancel()
			if err := <-ended; !errors.Is(err, context.Canceled) {
				b.Error(err)
			}
			quantiles(b, "row", latency)
			quantiles(b, "epoch", epochs)
			quantiles(b, "fsync", syncs)
			quantiles(b, "sha256", sums)
			b.ReportMetric(0, "ns/op")
		})
	}
}

func quantiles(b *testing.B, what string, ms []float64) {
	slices.Sort(ms)
	b.ReportMetric(ms[len(ms)/2], what+"-p50-ms")
	b.ReportMetric(ms[len(ms)*99/100], what+"-p99-ms")
}
