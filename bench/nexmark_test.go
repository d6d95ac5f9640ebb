package bench

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
)

var nexmarkDir = flag.String("nexmark", "", "directory with the files of queries/nexmark/data.rql; by default, a million events are generated")

// BenchmarkNexmarkStreams runs each NEXMark query as a job over a backlog, for profiling. The job
// computes a checksum of the result's changes.
func BenchmarkNexmarkStreams(b *testing.B) {
	queries, err := filepath.Abs("../queries/nexmark")
	if err != nil {
		b.Fatal(err)
	}
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(queries, name+".rql"))
		if err != nil {
			b.Fatal(err)
		}
		return string(text)
	}
	run := func(text string) string {
		out, err := enginetest.Run(b, engine.Config{}, map[string]string{"events": "1000000"}, "nexmark", text)
		if err != nil {
			b.Fatal(err)
		}
		return out
	}
	if b.Chdir(cmp.Or(*nexmarkDir, b.TempDir())); *nexmarkDir == "" {
		run(read("data"))
	}
	drain := make(chan struct{})
	close(drain)
	for q := range 23 {
		name := fmt.Sprintf("q%02d", q)
		b.Run(name, func(b *testing.B) {
			query := strings.TrimSuffix(strings.TrimSpace(read(name)), ";")
			columns := strings.TrimSpace(run(read("files") + query + " LIMIT 0"))
			text := read("follow") + query + " EMIT CHANGES AGGREGATE count(*) AS n, sum(hash(" + columns +
				") % 1000) AS checksum INTO 'out.csv'"
			for b.Loop() {
				e := engine.New(engine.Config{Store: sdfs.Config{Dir: b.TempDir()}})
				var state int64
				err := e.RunJob(b.Context(), engine.Job{
					Text: text, Folder: "system/jobs/1/", Drain: drain,
					Report: func(s engine.JobStatus) { state = max(state, s.State) },
				})
				if err := errors.Join(err, e.Close()); err != nil {
					b.Fatal(err)
				}
				b.ReportMetric(float64(state)/1e6, "state-MB")
			}
		})
	}
}
