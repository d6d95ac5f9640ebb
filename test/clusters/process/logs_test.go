package process

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/internal/race"
)

// A logger writes 10,000 lines per second to a file and rotates the file by renaming it. It often
// splits a line across two writes.
type logger struct {
	t    *testing.T
	path string
	stop chan struct{}
	work sync.WaitGroup

	lines, turns int
}

func newLogger(t *testing.T, path string, turn time.Duration) *logger {
	l := &logger{t: t, path: path, stop: make(chan struct{})}
	l.work.Go(func() { l.run(turn) })
	t.Cleanup(l.end)
	return l
}

func (l *logger) end() {
	select {
	case <-l.stop:
	default:
		close(l.stop)
	}
	l.work.Wait()
}

func (l *logger) run(turn time.Duration) {
	const rate = 10_000
	began := time.Now()
	var file *os.File
	defer func() { l.check(file.Close()) }()
	for turned := began; ; time.Sleep(5 * time.Millisecond) {
		if file == nil || time.Since(turned) > turn {
			if file != nil {
				l.turns++
				l.check(os.Rename(l.path, fmt.Sprintf("%s.%d", l.path, l.turns)))
				l.check(file.Close())
			}
			var err error
			file, err = os.OpenFile(l.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
			l.check(err)
			turned = time.Now()
		}
		var text strings.Builder
		for due := int(time.Since(began).Seconds() * rate); l.lines < due; l.lines++ {
			fmt.Fprintf(&text, "%s INFO request %d took %d ms\n",
				time.Now().UTC().Format(time.RFC3339Nano), l.lines, l.lines%7)
		}
		half := text.Len() / 2
		for _, part := range []string{text.String()[:half], text.String()[half:]} {
			_, err := file.WriteString(part)
			l.check(err)
			time.Sleep(time.Millisecond)
		}
		select {
		case <-l.stop:
			return
		default:
		}
	}
}

func (l *logger) check(err error) {
	if err != nil {
		l.t.Error(err)
	}
}

// TestLogsShipped checks that every line of a continuously written and rotated log is stored
// exactly once, while the server that ships it is stopped, restarted and killed.
func TestLogsShipped(t *testing.T) {
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	most, turn := time.Duration(0), 300*time.Millisecond
	if *chaos > 0 {
		most, turn = *chaos, time.Second
	} else {
		t.Parallel()
	}
	c := New(t, program(t), Options{Servers: 3})
	dir, s := t.TempDir(), c.Servers[0]
	log := filepath.Join(dir, "app.log")
	s.Kill()
	s.args = append(s.args, "--ship-logs", "--watch-logs", log+"*")
	s.Start()
	c.WaitReady()

	l := newLogger(t, log, turn)
	ends := 0
	for began := time.Now(); ends < 2 || time.Since(began) < most; ends++ {
		time.Sleep(time.Second)
		if ends%2 == 0 {
			s.Terminate()
			if err := s.Wait(time.Minute); err != nil {
				t.Fatal(err)
			}
		} else {
			s.Kill()
		}
		time.Sleep(turn)
		s.Start()
	}
	time.Sleep(time.Second)
	l.end()
	c.WaitReady()

	cl := c.Client()
	store := files.OpenStore(cl)
	t.Cleanup(func() { _ = store.Close() })
	ask := func(text string) []string {
		t.Helper()
		got, err := enginetest.Run(t, engine.Config{Files: store, Remote: true, Run: queryclient.NewRunner(cl)}, nil,
			"test.rql", text)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Split(strings.TrimSuffix(got, "\n"), "\n")[1:]
	}
	where := fmt.Sprintf("FROM system.logs FILTER file LIKE '%s%%' ", log)
	c.WaitUntil("all lines are shipped", time.Minute, func() string {
		if n := ask(where + "AGGREGATE count(*) AS n")[0]; n != fmt.Sprint(l.lines) {
			return fmt.Sprintf("%s of %d", n, l.lines)
		}
		return ""
	})
	var want []string
	paths, err := filepath.Glob(log + "*")
	if err != nil || len(paths) != l.turns+1 {
		t.Fatal(paths, err)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		want = append(want, strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")...)
	}
	got := ask(where + "TRANSFORM message")
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the store has %d lines, the disk %d, or they are others", len(got), len(want))
	}
	t.Logf("%d lines, %d rotations, %d times without the server", l.lines, l.turns, ends)

	s.Kill()
	c.WaitUntil("what the dead server has logged is shown by the others", time.Minute, func() string {
		out, err := exec.Command(c.bin, "logs", "--connect", c.Servers[1].Addr(), "--node", s.Name).CombinedOutput()
		if starts := strings.Count(string(out), " INFO  n1 started "); err != nil || starts != ends+2 {
			return fmt.Sprintf("%v, %d starts, %.1000s", err, starts, out)
		}
		return ""
	})
}
