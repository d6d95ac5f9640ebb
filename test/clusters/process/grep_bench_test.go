package process

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// searches lists the benchmark patterns. Each is either a literal string or an extended regular
// expression that is valid in both grep and rainsql.
var searches = []struct{ name, text, expr string }{
	{"text", "connection timeout", ""},
	{"often", "took", ""},
	{"regexp", "", "took 49[0-9]+ ms"},
	{"no literal", "", "[5-9]9[0-9]+ ms"},
}

// writeLog writes a log file of the given size whose timestamps lead up to the current time.
func writeLog(b *testing.B, path string, bytes int) {
	b.Helper()
	f, err := os.Create(path)
	if err != nil {
		b.Fatal(err)
	}
	w, rnd := bufio.NewWriterSize(f, 1<<20), rand.New(rand.NewPCG(1, 2))
	at := time.Now().UTC().Add(-3 * time.Hour).Truncate(time.Second)
	step := 3 * time.Hour / time.Duration(bytes/110)
	for n, i := 0, 0; n < bytes; i++ {
		more := ""
		if i%997 == 0 {
			more = " connection timeout"
		}
		k, err := fmt.Fprintf(w, "%s INFO request %d from 10.0.%d.%d took %d ms path=/api/v1/items/%d%s\n",
			at.Add(time.Duration(i)*step).Format("2006-01-02T15:04:05.000Z"), i, i%256, i%7, rnd.IntN(5000),
			rnd.IntN(100_000), more)
		if err != nil {
			b.Fatal(err)
		}
		n += k
	}
	if err := w.Flush(); err != nil {
		b.Fatal(err)
	}
	if err := f.Close(); err != nil {
		b.Fatal(err)
	}
}

// timed runs a command and returns its duration and the sum of the numbers that end its output
// lines.
func timed(b *testing.B, bin string, args ...string) (time.Duration, int) {
	b.Helper()
	began := time.Now()
	out, err := exec.Command(bin, args...).Output()
	took := time.Since(began)
	if err != nil {
		b.Fatalf("%s %v: %v", bin, args, err)
	}
	sum := 0
	for line := range strings.Lines(string(out)) {
		var n int
		if _, err := fmt.Sscan(line[strings.LastIndexAny(line[:len(line)-1], ":\t ")+1:], &n); err == nil {
			sum += n
		}
	}
	return took, sum
}

// ratios reports the median time of rainsql and, for each other tool, the median ratio of rainsql's
// time to that tool's time in the same round.
func ratios(b *testing.B, ours []time.Duration, others map[string][]time.Duration) {
	for name, took := range others {
		times := make([]float64, len(took))
		for i := range took {
			times[i] = ours[i].Seconds() / took[i].Seconds()
		}
		slices.Sort(times)
		b.ReportMetric(times[len(times)/2], "of-"+name)
	}
	slices.Sort(ours)
	b.ReportMetric(float64(ours[len(ours)/2].Milliseconds()), "ms")
	b.ReportMetric(0, "ns/op")
}

// greps returns the installed tools to compare against.
func greps(b *testing.B) []string {
	var list []string
	for _, name := range []string{"grep", "rg"} {
		if _, err := exec.LookPath(name); err == nil {
			list = append(list, name)
		}
	}
	if len(list) == 0 {
		b.Skip("neither grep nor rg is here")
	}
	return list
}

// BenchmarkGrep counts matching lines in a gigabyte of logs on each of three servers. It alternates
// with grep and ripgrep on the same files, if they are installed.
func BenchmarkGrep(b *testing.B) {
	bin, others := program(b), greps(b)
	dir := b.TempDir()
	log := filepath.Join(dir, "app.log")
	writeLog(b, log, 1_000_000_000)
	c := New(b, bin, Options{Servers: 3, Args: []string{"--watch-logs", log}})
	for _, s := range searches {
		b.Run(s.name, func(b *testing.B) {
			var ours []time.Duration
			theirs := map[string][]time.Duration{}
			for range b.N {
				took, n := timed(b, bin, "grep", "--connect", c.Servers[0].Addr(), "-c", "-E", s.text+s.expr)
				ours = append(ours, took)
				for _, other := range others {
					args := []string{"-c", "-E", s.text + s.expr, log, log, log}
					if other == "rg" {
						args = slices.Delete(args, 1, 2)
					}
					took, want := timed(b, other, args...)
					theirs[other] = append(theirs[other], took)
					if n != want && n != 2*want { // rainsql prints a total line, which doubles the sum
						b.Fatalf("%d lines, and %s finds %d", n, other, want)
					}
				}
			}
			ratios(b, ours, theirs)
		})
	}
}

// BenchmarkSystemLogs compares searching shipped logs with running grep on the original file.
func BenchmarkSystemLogs(b *testing.B) {
	bin, others := program(b), greps(b)
	log := filepath.Join(b.TempDir(), "app.log")
	writeLog(b, log, 1_000_000_000)
	c := New(b, bin, Options{Servers: 1, Args: []string{"--ship-logs", "--watch-logs", log}})
	count := func(filter string) (time.Duration, int) {
		return timed(b, bin, "--connect", c.Servers[0].Addr(), "-c",
			"FROM system.logs FILTER "+filter+" AGGREGATE count(*) AS n")
	}
	_, lines := timed(b, "grep", "-c", "", log)
	for began := time.Now(); ; time.Sleep(time.Second) {
		if _, n := count("file = '" + log + "'"); n == lines {
			b.Logf("%d lines were shipped within %v", lines, time.Since(began).Round(time.Second))
			break
		}
		if time.Since(began) > time.Hour {
			b.Fatal("the lines are not shipped")
		}
	}
	for _, s := range searches {
		for _, recent := range []bool{false, true} {
			name, filter := s.name, "contains(message, '"+s.text+"')"
			if s.expr != "" {
				filter = "message ~ '" + s.expr + "'"
			}
			if recent {
				name, filter = name+" of ten minutes", filter+" AND time > now() - INTERVAL '10 minutes'"
			}
			b.Run(name, func(b *testing.B) {
				var ours []time.Duration
				theirs := map[string][]time.Duration{}
				for range b.N {
					took, n := count(filter)
					ours = append(ours, took)
					for _, other := range others {
						args := []string{"-c", "-E", s.text + s.expr, log}
						if other == "rg" {
							args = slices.Delete(args, 1, 2)
						}
						took, want := timed(b, other, args...)
						theirs[other] = append(theirs[other], took)
						if n != want && !recent {
							b.Fatalf("%d lines, and %s finds %d", n, other, want)
						}
					}
				}
				ratios(b, ours, theirs)
			})
		}
	}
}
