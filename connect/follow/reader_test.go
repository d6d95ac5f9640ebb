package follow

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "64"); err != nil { // run many tests in parallel, since they mostly sleep
		panic(err)
	}
	goleak.VerifyTestMain(m)
}

const (
	quiet    = 100 * time.Millisecond
	deadline = 20 * time.Second // generous timeout for a loaded machine
)

// reader uses a follower as a query does. It reads up to the last newline, commits those lines, and
// repeats.
type reader struct {
	t    *testing.T
	f    *Follower
	stop context.CancelFunc
	done chan struct{}

	paused sync.Mutex // held to simulate a busy caller

	noticed sync.Mutex
	notices []string

	mu     sync.Mutex
	got    map[string]int
	order  []string
	asleep time.Time // time of the last poll that found changes
	looks  int       // number of polls since the time in the field named asleep
	total  int
}

func newReader(t *testing.T, pattern string, o Options) *reader {
	t.Helper()
	r := &reader{t: t, got: map[string]int{}}
	r.start(func(o Options) (*Follower, error) { return New(pattern, o) }, o)
	t.Cleanup(r.end)
	return r
}

func (r *reader) start(open func(Options) (*Follower, error), o Options) {
	r.t.Helper()
	if o.Quiet == 0 {
		o.Quiet = quiet
	}
	o.Notice = func(err error) {
		r.noticed.Lock()
		defer r.noticed.Unlock()
		r.notices = append(r.notices, err.Error())
	}
	f, err := open(o)
	if err != nil {
		r.t.Fatal(err)
	}
	var ctx context.Context
	ctx, r.stop = context.WithCancel(context.Background())
	r.f, r.done, r.asleep = f, make(chan struct{}), time.Now()
	go r.run(ctx)
}

func (r *reader) end() {
	r.stop()
	<-r.done
	if err := r.f.Close(); err != nil {
		r.t.Error(err)
	}
}

func (r *reader) run(ctx context.Context) {
	defer close(r.done)
	for ctx.Err() == nil {
		r.paused.Lock()
		list, err := r.f.FindChanges(ctx)
		r.paused.Unlock()
		if err != nil && ctx.Err() == nil {
			r.t.Error(err)
			return
		}
		for _, x := range list {
			if err := r.take(x); err != nil && !errors.Is(err, ErrTruncated) {
				r.t.Error(err)
			}
		}
		r.mu.Lock()
		r.total++
		if r.looks++; len(list) > 0 {
			r.looks, r.asleep = 0, time.Now()
		}
		r.mu.Unlock()
		if err := r.f.Wait(ctx, time.Second); err != nil && ctx.Err() == nil {
			r.t.Error(err)
			return
		}
	}
}

func (r *reader) take(x File) error {
	in, err := x.Open()
	if err != nil {
		return err
	}
	b := make([]byte, x.Size-x.From)
	if _, err := in.ReadAt(b, x.From); err != nil && !errors.Is(err, io.EOF) {
		return errors.Join(err, in.Close())
	}
	taken := len(b)
	if strings.HasSuffix(x.Name, ".gz") {
		b = unzip(r.t, b)
	} else if !x.Ended {
		b = b[:bytes.LastIndexByte(b, '\n')+1]
		taken = len(b)
	}
	r.mu.Lock()
	for line := range strings.Lines(string(b)) {
		line = strings.TrimLeft(strings.TrimSuffix(line, "\n"), "\x00")
		r.got[line]++
		r.order = append(r.order, line)
	}
	r.mu.Unlock()
	r.f.Read(x.ID, x.From+int64(taken))
	return in.Close()
}

// until waits for the given callback to return true.
func (r *reader) until(what string, ok func() bool) {
	r.t.Helper()
	for end := time.Now().Add(deadline); ; time.Sleep(time.Millisecond) {
		r.mu.Lock()
		met := ok()
		r.mu.Unlock()
		if met {
			return
		}
		if time.Now().After(end) {
			r.t.Fatalf("%s: not within %v", what, deadline)
		}
	}
}

// has waits until the given lines have been read.
func (r *reader) has(lines map[string]int) {
	r.t.Helper()
	missing := ""
	for end := time.Now().Add(deadline); ; time.Sleep(time.Millisecond) {
		r.mu.Lock()
		if missing = "some lines"; len(r.got) >= len(lines) || time.Now().After(end) {
			missing = r.compare(lines, false)
		}
		r.mu.Unlock()
		if missing == "" {
			return
		}
		if time.Now().After(end) {
			r.t.Fatal(missing)
		}
	}
}

// exactly waits for the follower to become idle and checks that only the given lines were read.
func (r *reader) exactly(lines map[string]int) {
	r.t.Helper()
	r.has(lines)
	r.until("the follower is still", func() bool {
		return r.looks >= 3 && time.Since(r.asleep) > 3*quiet && !r.f.holdsBack()
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	if wrong := r.compare(lines, true); wrong != "" {
		r.t.Error(wrong)
	}
}

// holdsBack reports whether the follower is withholding any nonempty file from the caller.
func (f *Follower) holdsBack() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.all {
		if c.size > 0 && !c.isReported() {
			return true
		}
	}
	return false
}

func (r *reader) compare(want map[string]int, exact bool) string {
	lost, extra := 0, 0
	var examples []string
	for _, line := range slices.Sorted(maps.Keys(want)) {
		if n := want[line] - r.got[line]; n > 0 {
			lost += n
			examples = append(examples, "lost "+line[:min(len(line), 60)])
		}
	}
	for _, line := range slices.Sorted(maps.Keys(r.got)) {
		if n := r.got[line] - want[line]; n > 0 && exact {
			extra += n
			examples = append(examples, "not expected "+line[:min(len(line), 60)])
		}
	}
	if lost+extra == 0 {
		return ""
	}
	return fmt.Sprintf("%d lines lost, %d too many: %q", lost, extra, examples[:min(len(examples), 5)])
}

// restart stops the follower, calls the given function, and resumes with a new follower.
func (r *reader) restart(pattern string, o Options, meanwhile func(*State)) {
	r.t.Helper()
	r.end()
	stored, err := json.Marshal(r.f.State())
	if err != nil {
		r.t.Fatal(err)
	}
	var s State
	if err := json.Unmarshal(stored, &s); err != nil {
		r.t.Fatal(err)
	}
	meanwhile(&s)
	r.start(func(o Options) (*Follower, error) { return Resume(pattern, s, o) }, o)
}

// noticesAre waits until each notice matches the corresponding substring in the given list.
func (r *reader) noticesAre(parts ...string) {
	r.t.Helper()
	r.until(fmt.Sprintf("notices %q", parts), func() bool {
		r.noticed.Lock()
		defer r.noticed.Unlock()
		return slices.EqualFunc(r.notices, parts, strings.Contains)
	})
}

func (r *reader) pause()  { r.paused.Lock() }
func (r *reader) resume() { r.paused.Unlock() }

// inOrder checks that the numbered lines were read in the order they were written.
func (r *reader) inOrder() {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	numbered := slices.DeleteFunc(slices.Clone(r.order), func(line string) bool {
		return !strings.HasPrefix(line, "0")
	})
	if !slices.IsSorted(numbered) {
		r.t.Errorf("not in order: %q", numbered)
	}
}
