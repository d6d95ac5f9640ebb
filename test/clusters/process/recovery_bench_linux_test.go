package process

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/queryclient"
)

// BenchmarkRecovery runs a job with memory_limit = '256MB' that counts the rows for each of 10
// million keys. It then kills the server repeatedly, and measures the time from each kill until the
// job has processed a new row. The job writes only the keys that it has seen twice, so each result
// proves that the state has survived. The benchmark also reports the peak memory of the server that
// built the state.
func BenchmarkRecovery(b *testing.B) {
	const keys, keysPerAppend = 10_000_000, 500_000
	c := New(b, program(b), Options{Servers: 1})
	files, server := store(b, c), c.Servers[0]
	for from := 0; from < keys; from += keysPerAppend {
		var rows []byte
		if from == 0 {
			rows = []byte("k\n")
		}
		for k := range keysPerAppend {
			rows = fmt.Appendf(rows, "user-%d\n", from+k)
		}
		c.must(files.Append(b.Context(), "keys.csv", rows), "append the keys")
	}
	want := "_op,k,c\n"
	repeatKey := func(k int) {
		c.must(files.Append(b.Context(), "keys.csv", fmt.Appendf(nil, "user-%d\n", k)), "append a key")
		want += fmt.Sprintf("insert,user-%d,2\n", k)
		c.WaitUntil("the job has counted the key", 10*time.Minute, func() string {
			if got, err := readFile(b.Context(), files, "twice.csv"); string(got) != want {
				return fmt.Sprintf("the result is %q: %v", got, err)
			}
			return ""
		})
	}
	began := time.Now()
	c.must(queryclient.ContinuousJobs{Client: c.Client()}.Create(b.Context(), "twice",
		"FROM 'keys.csv' FOLLOW AGGREGATE count(*) AS c BY k FILTER c > 1 EMIT CHANGES INTO 'twice.csv'",
		nil, map[string]string{"memory_limit": "256MB"}), "create the job")
	repeatKey(0)
	build, peak := time.Since(began), peakMegabytes(b, server)
	var seconds []float64
	for b.Loop() {
		began = time.Now()
		server.Kill()
		server.Start()
		c.WaitReady()
		repeatKey((len(seconds) + 1) * 1_234_567 % keys)
		seconds = append(seconds, time.Since(began).Seconds())
	}
	b.ReportMetric(build.Seconds(), "build-s")
	b.ReportMetric(peak, "peak-MB")
	b.ReportMetric(slices.Max(seconds), "max-recovery-s")
	b.ReportMetric(0, "ns/op")
}

func peakMegabytes(b *testing.B, s *Server) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.cmd.Process.Pid))
	m := regexp.MustCompile(`VmHWM:\s+(\d+) kB`).FindSubmatch(status)
	if m == nil {
		b.Fatalf("cannot read the server's peak memory: %v", err)
	}
	kilobytes, _ := strconv.ParseFloat(string(m[1]), 64) // the pattern matches only digits
	return kilobytes / 1024
}
