package ship

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/gzip"
	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/sdfs"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const deadline = time.Minute // generous timeout for busy machines

// scene is a test fixture: a directory of logs and a store to ship them to.
type scene struct {
	*testing.T
	dir   string
	store *sdfs.Store
	sets  []Set
	keep  int64 // backlog limit
	now   func() time.Time
}

func newScene(t *testing.T, patterns ...string) *scene {
	t.Helper()
	s := &scene{T: t, dir: t.TempDir(), now: time.Now}
	open, err := sdfs.Open(t.Context(), sdfs.Config{Dir: filepath.Join(t.TempDir(), "store")})
	s.must(err)
	t.Cleanup(func() { s.must(open.Close()) })
	s.store = open.Store
	for _, p := range patterns {
		s.sets = append(s.sets, Set{Pattern: filepath.Join(s.dir, p)})
	}
	return s
}

func (s *scene) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *scene) config() Config {
	return Config{
		Node: "n1", Self: "1", Sets: s.sets, Files: s.store, IsAlive: func(string) bool { return false },
		MaxBacklog: s.keep, Logger: zap.NewNop(), Now: s.now,
		Interval: time.Millisecond, Quiet: 100 * time.Millisecond,
	}
}

func (s *scene) start() *Shipper {
	sh := Start(s.config())
	s.Cleanup(sh.Close)
	return sh
}

// loop returns a setShipper that the test drives step by step.
func (s *scene) loop() *setShipper {
	s.Helper()
	l := &setShipper{shipper: &Shipper{cfg: s.config()}, log: zap.NewNop()}
	s.Cleanup(l.closeSources)
	_, err := l.resume(s.Context())
	s.must(err)
	return l
}

func (s *scene) write(name, text string) {
	s.Helper()
	f, err := os.OpenFile(filepath.Join(s.dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	s.must(err)
	_, err = f.WriteString(text)
	s.must(errors.Join(err, f.Close()))
}

func (s *scene) rename(from, to string) {
	s.Helper()
	s.must(os.Rename(filepath.Join(s.dir, from), filepath.Join(s.dir, to)))
}

// shipped returns the stored lines in the form log:number:message, sorted.
func (s *scene) shipped() []string {
	s.Helper()
	files, err := s.store.List(s.Context(), shippedlogs.Folder+"**")
	s.must(err)
	var list []string
	for _, info := range files {
		name, ok := shippedlogs.Parse(info.Name)
		if !ok {
			s.Fatal("a strange file:", info.Name)
		}
		f, err := s.store.OpenFile(s.Context(), info.Name)
		s.must(err)
		text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
		s.must(errors.Join(err, f.Close()))
		for line := range bytes.Lines(text) {
			var row struct {
				Line    int64
				Message string
				Time    time.Time
			}
			s.must(json.Unmarshal(line, &row))
			if row.Time.Before(name.From) || !row.Time.Before(name.End()) {
				s.Errorf("%s has a line of %v", info.Name, row.Time)
			}
			list = append(list, fmt.Sprintf("%s:%d:%s",
				strings.TrimPrefix(name.Log, shippedlogs.LogPath(s.dir)+"/"), row.Line, row.Message))
		}
	}
	slices.Sort(list)
	return list
}

// until waits until the store contains exactly the given lines.
func (s *scene) until(want ...string) {
	s.Helper()
	slices.Sort(want)
	var got []string
	for began := time.Now(); time.Since(began) < deadline; time.Sleep(5 * time.Millisecond) {
		if got = s.shipped(); slices.Equal(got, want) {
			return
		}
		if len(got) > len(want) {
			break
		}
	}
	s.Fatalf("the store has %.2000q\nand not %.2000q", got, want)
}

// TestLines checks that a partial line is held back unless its file is gone, that duplicate lines
// are kept, and that lines are numbered in file order.
func TestLines(t *testing.T) {
	t.Parallel()
	s := newScene(t, "*.log", "a.*")
	s.write("a.log", "one\none\n\nha")
	s.write("b.txt", "of no pattern\n")
	s.start()
	s.until("a.log:1:one", "a.log:2:one", "a.log:3:")
	s.write("a.log", "lf\r\nend")
	s.until("a.log:1:one", "a.log:2:one", "a.log:3:", "a.log:4:half")
	s.rename("a.log", "a.old")
	s.write("a.log", "next\n")
	s.until("a.log:1:one", "a.log:2:one", "a.log:3:", "a.log:4:half", "a.log:5:end", "a.log:6:next")
}

// TestRestarted checks that lines are numbered consecutively when a log is written and rotated
// while the shipper restarts repeatedly.
func TestRestarted(t *testing.T) {
	t.Parallel()
	s := newScene(t, "app.log*")
	var want []string
	line, since, turns := 0, 0, 0
	for range 20 {
		sh := Start(s.config())
		for range 20 {
			for range rand.IntN(50) {
				line, since = line+1, since+1
				s.write("app.log", fmt.Sprint("line ", line, "\n"))
				want = append(want, fmt.Sprintf("app.log:%d:line %d", line, line))
			}
			if rand.IntN(10) == 0 && since > 0 {
				turns, since = turns+1, 0
				s.rename("app.log", fmt.Sprintf("app.log-20260101%03d", turns))
			}
		}
		sh.Close()
	}
	s.start()
	for began := time.Now(); len(s.shipped()) < len(want) &&
		time.Since(began) < deadline; time.Sleep(5 * time.Millisecond) {
	}
	got := s.shipped()
	slices.Sort(want)
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("%d lines for %d, and %q for %q", len(got), len(want), got[i], want[i])
		}
	}
}

// TestCommitUnknown checks that a batch is shipped exactly once when the outcome of its commit is
// unknown.
func TestCommitUnknown(t *testing.T) {
	t.Parallel()
	s := newScene(t, "a.log")
	l := s.loop()
	var want []string
	cut := 0
	for i := range 200 {
		s.write("a.log", fmt.Sprint(i, "\n"))
		want = append(want, fmt.Sprintf("a.log:%d:%d", i+1, i))
		for l.pending == nil {
			s.must(l.findNewText(t.Context()))
			var err error
			l.pending, err = l.nextBatch(t.Context())
			s.must(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), rand.N(3*time.Millisecond))
		err := l.commit(ctx)
		cancel()
		if err != nil {
			cut++
		}
		for tries := 0; err != nil; tries++ {
			if err = l.commit(t.Context()); tries > 10 {
				t.Fatal(err)
			}
		}
	}
	s.until(want...)
	t.Logf("%d of 200 commits were cut off", cut)
}

// TestTwoShip checks that when two shippers ship the same lines, the second detects the conflict.
func TestTwoShip(t *testing.T) {
	t.Parallel()
	s := newScene(t, "a.log")
	s.write("a.log", "one\n")
	a, b := s.loop(), s.loop()
	for _, l := range []*setShipper{a, b} {
		s.must(l.findNewText(t.Context()))
		var err error
		l.pending, err = l.nextBatch(t.Context())
		s.must(err)
	}
	s.must(a.commit(t.Context()))
	if err := b.commit(t.Context()); err == nil {
		t.Error("both have shipped")
	}
	if err := b.commit(t.Context()); !errors.Is(err, errOtherShipper) {
		t.Error(err)
	}
	s.until("a.log:1:one")
}

// TestPacked checks that compressed logs are decompressed, and that compressing a log that has
// already been shipped does not cause it to be shipped again.
func TestPacked(t *testing.T) {
	t.Parallel()
	s := newScene(t, "a.log*")
	pack := func(name, text string) {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		_, err := z.Write([]byte(text))
		s.must(errors.Join(err, z.Close()))
		s.write(name, b.String())
	}
	pack("a.log.9.gz", "old 1\nold 2\nend")
	s.write("a.log", "new\n")
	s.start()
	want := []string{"a.log:1:old 1", "a.log:2:old 2", "a.log:3:end", "a.log:4:new"}
	s.until(want...)
	s.rename("a.log", "a.log.1")
	s.write("a.log", "newer\n")
	s.until(append(want, "a.log:5:newer")...)
	pack("a.log.1.gz", "new\n")
	s.must(os.Remove(filepath.Join(s.dir, "a.log.1")))
	s.write("a.log", "newest\n")
	time.Sleep(500 * time.Millisecond) // long enough for the compressed copy to be read
	s.until(append(want, "a.log:5:newer", "a.log:6:newest")...)
}

// TestPackedResumed checks that a compressed log spanning several batches resumes after the last
// committed batch.
func TestPackedResumed(t *testing.T) {
	t.Parallel()
	s := newScene(t, "a.log*")
	var b bytes.Buffer
	z, err := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	s.must(err)
	const lines = 12
	for i := range lines {
		_, err := fmt.Fprintf(z, "%d%s\n", i, strings.Repeat(" ", 700_000))
		s.must(err)
	}
	s.must(z.Close())
	s.write("a.log.1.gz", b.String())
	batches := 0
	for began := time.Now(); len(s.shipped()) < lines && time.Since(began) < deadline; {
		l := s.loop()
		for l.pending == nil {
			s.must(l.findNewText(t.Context()))
			l.pending, err = l.nextBatch(t.Context())
			s.must(err)
		}
		s.must(l.commit(t.Context()))
		batches++
		if l.backlog.Load() < 0 {
			t.Error("the backlog is", l.backlog.Load())
		}
	}
	got := s.shipped()
	if len(got) != lines || batches != 2 {
		t.Errorf("%d lines in %d batches", len(got), batches)
	}
	for i, line := range got {
		if number, _, _ := strings.Cut(strings.TrimPrefix(line, "a.log:"), ":"); !strings.HasPrefix(line,
			"a.log:"+number+":") || !strings.Contains(line, fmt.Sprintf(":%s:%d ", number, atoi(t, number)-1)) {
			t.Errorf("line %d is %.40q", i, line)
		}
	}
}

func atoi(t *testing.T, text string) int {
	t.Helper()
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestTold checks that lost data is counted, whether the cause is copy-and-truncate rotation or the
// backlog limit.
func TestTold(t *testing.T) {
	t.Parallel()
	s := newScene(t, "*.log")
	s.keep = 10
	s.write("a.log", "one\n")
	l := s.loop()
	c := &l.shipper.counts
	s.must(l.findNewText(t.Context()))
	s.write("a.log", "two, which is lost\n")
	s.must(l.findNewText(t.Context()))
	s.must(os.Truncate(filepath.Join(s.dir, "a.log"), 0))
	s.write("a.log", "x\n")
	s.must(l.findNewText(t.Context()))
	if c.truncated.Load() != 1 || c.lost.Load() != 23 {
		t.Errorf("truncated %d times, %d bytes lost", c.truncated.Load(), c.lost.Load())
	}
	s.write("b.log", "more than ten bytes\n")
	s.must(l.findNewText(t.Context()))
	s.must(os.Remove(filepath.Join(s.dir, "b.log")))
	for began := time.Now(); c.lost.Load() != 43 && time.Since(began) < deadline; time.Sleep(5 * time.Millisecond) {
		s.must(l.findNewText(t.Context()))
	}
	if c.lost.Load() != 43 {
		t.Error(c.lost.Load())
	}
}

// TestClockAhead checks that no lines expire when the machine's clock is a year ahead of the
// cluster's.
func TestClockAhead(t *testing.T) {
	s := newScene(t, "*.log")
	s.sets[0].Keep.Age = 30 * 24 * time.Hour
	now := time.Now().AddDate(-1, 0, 0)
	s.now = func() time.Time { return now }
	line := now.Format(time.RFC3339) + " one"
	s.write("a.log", line+"\n")
	sh := s.start()
	s.until("a.log:1:" + line)
	sh.Close()
	s.must(sh.removeExpired(t.Context(), sh.cfg.Now()))
	s.until("a.log:1:" + line)
	now = now.AddDate(0, 2, 0)
	s.must(sh.removeExpired(t.Context(), sh.cfg.Now()))
	s.until()
}

func TestSurplus(t *testing.T) {
	now := time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)
	file := func(node, log string, days, size int64) sdfs.FileInfo {
		return sdfs.FileInfo{
			Name: shippedlogs.NewFile(node, log, now.Add(-time.Duration(days)*24*time.Hour), shippedlogs.Day).Name(),
			Size: size,
		}
	}
	day := 24 * time.Hour
	sets := map[string][]Set{
		"n1": {{Pattern: "/a/*", Keep: Retention{Age: 2 * day}}, {Pattern: "/b/*", Keep: Retention{Bytes: 10}}},
		"n2": {{Pattern: "/a/*"}},
	}
	files := []sdfs.FileInfo{
		// the third file ended two and a half days ago
		file("n1", "/a/x", 0, 1), file("n1", "/a/x", 2, 1), file("n1", "/a/x", 3, 1),
		file("n1", "/b/x", 0, 20), file("n1", "/b/x", 1, 1), file("n1", "/b/y", 0, 1),
		file("n2", "/a/x", 900, 1), file("n3", "/a/x", 900, 1),
	}
	want := []string{files[2].Name, files[4].Name, files[5].Name}
	if got := expiredFiles(files, sets, now); !slices.Equal(got, want) {
		t.Errorf("%q, not %q", got, want)
	}
}
