package engine_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/stores"
)

// storedStream runs queries and jobs over the current rows of ./n.csv, using a store with fault
// injection.
type storedStream struct {
	t     *testing.T
	own   *sdfs.EmbeddedStore
	store *sdfs.Store
	gate  *stores.Gated
	text  string // contents of the file
	last  engine.JobStatus
}

func newStoredStream(t *testing.T, rows string) *storedStream {
	t.Chdir(t.TempDir())
	cfg := Store(disks.New()).Store
	own, err := sdfs.Open(t.Context(), cfg)
	check(t, err)
	s := &storedStream{t: t, own: own}
	s.store, s.gate = stores.NewGated(own, sdfs.BlockSizes{Block: cfg.BlockBytes, Small: cfg.SmallBytes})
	t.Cleanup(func() { check(t, errors.Join(s.store.Close(), own.Close())) })
	return s.add(rows)
}

func (s *storedStream) add(rows string) *storedStream {
	s.text += rows
	check(s.t, os.WriteFile("n.csv", []byte(s.text), 0o600))
	return s
}

func (s *storedStream) engine() *engine.Engine {
	return engine.New(engine.WithCuts(engine.Config{Files: s.store, Parallelism: 1},
		func(string) []int64 { return []int64{int64(len(s.text))} }))
}

func (s *storedStream) query(text string) error {
	_, err := ask(s.t, s.engine(), text)
	return err
}

func (s *storedStream) job(text string) error {
	return s.engine().RunJob(s.t.Context(), engine.Job{
		Text: text, Folder: countsFolder, Report: func(now engine.JobStatus) { s.last = now },
	})
}

func (s *storedStream) names(pattern string) []string {
	list, err := s.own.List(s.t.Context(), pattern)
	check(s.t, err)
	return each(list, func(f sdfs.FileInfo) string { return f.Name })
}

// has checks the concatenated contents of the files that match a glob.
func (s *storedStream) has(pattern, want string) {
	s.t.Helper()
	if got := strings.Join(each(s.names(pattern), func(name string) string { return content(s.t, s.own.Store, name) }),
		""); got != want {
		s.t.Errorf("%s has %q, not %q", pattern, got, want)
	}
}

// A query with a LIMIT has no checkpoint, so each run starts from the beginning.
func TestLimitedStreamBeginsAnew(t *testing.T) {
	s := newStoredStream(t, "n\n1\n2\n3\n")
	for range 2 {
		check(t, s.query("FROM './n.csv' FOLLOW LIMIT 2 INTO 'out.csv'"))
	}
	s.has("out.csv", "n\n1\n2\n1\n2\n")
	s.has("system/**", "")
}

// With mode = 'replace', a query infers its columns again and rereads all rows.
func TestReplacingStreamBeginsAnew(t *testing.T) {
	const text = "FROM './n.csv' FOLLOW INTO 'out.csv' (mode = 'replace')"
	s := newStoredStream(t, "n\n1\n")
	check(t, s.query(text))
	check(t, s.add("x\n").query(text))
	s.has("out.csv", "n\n1\nx\n")
}

// A query that restarts from scratch fails if it cannot remove its old state. State files that are
// already gone are ignored.
func TestOldStateIsRemoved(t *testing.T) {
	const text = "FROM './n.csv' FOLLOW INTO 'out.csv' (mode = 'replace')"
	for _, gone := range []bool{false, true} {
		s := newStoredStream(t, "n\n1\n")
		check(t, s.query(text))
		first := true
		s.gate.SetGate(func(_ int, call string) error {
			if call != "Propose" || !first {
				return nil
			}
			if first = false; gone {
				return s.own.Remove(t.Context(), s.names("system/**")...)
			}
			return errBroken
		})
		if err := s.add("2\n").query(text); gone && err != nil || !gone && !errors.Is(err, errBroken) {
			t.Errorf("gone: %t: %v", gone, err)
		}
		s.has("out.csv", map[bool]string{false: "n\n1\n", true: "n\n1\n2\n"}[gone])
	}
}

// A job reports which state file it cannot read, and writes no duplicate rows.
func TestDamagedState(t *testing.T) {
	const text = "FROM './n.csv' FOLLOW AGGREGATE count(*) AS c BY n INTO 'out.csv'"
	first := newStoredStream(t, "n\n1\n")
	check(t, first.job(text))
	for _, name := range first.names("system/**") {
		s := newStoredStream(t, "n\n1\n")
		check(t, s.job(text))
		put(t, s.own.Store, name, "nonsense", sdfs.Replace)
		if err := s.add("1\n").job("/* another text */ " + text); !isError(err, name) ||
			isError(err, "newer version of rainsql") || isError(err, "different aggregates") {
			t.Errorf("%s: %v", name, err)
		}
		s.has("out.csv", "n,c\n1,1\n")
	}
}

// A job that wrote a single file can switch to rolling files. Unrelated files in its outbox are
// left alone.
func TestJobBeginsToRoll(t *testing.T) {
	s := newStoredStream(t, "n\n1\n")
	check(t, s.job("FROM './n.csv' FOLLOW INTO 'out.csv'"))
	put(t, s.own.Store, countsFolder+"outbox/notes/a.txt", "mine", sdfs.Replace)
	check(t, s.add("2\n").job("FROM './n.csv' FOLLOW INTO 'out/' (format = 'csv', roll = '1h')"))
	s.has("out.csv", "n\n1\n")
	s.has("out/*", "n\n2\n")
	s.has(countsFolder+"outbox/**", "mine")
}

// It is not an error if an outbox file is removed after its rows were delivered.
func TestDeliveredFileIsGone(t *testing.T) {
	s := newStoredStream(t, "n\n1\n")
	s.gate.SetGate(func(int, string) error {
		if waiting := s.names(countsFolder + "outbox/**"); len(waiting) > 0 &&
			strings.Contains(content(t, s.own.Store, countsFolder+"frontier"), `"Done":1`) {
			return s.own.Remove(t.Context(), waiting...)
		}
		return nil
	})
	check(t, s.job("FROM './n.csv' FOLLOW INTO 'out/' (format = 'csv', roll = '1h')"))
	s.has("out/*", "n\n1\n")
}

// The count of rows with values replaced by NULL persists across runs. A job fails if it cannot
// store the count.
func TestJobCountsReplacedValues(t *testing.T) {
	const text = "FROM './n.csv' (columns = (n INT), on_error = 'null') FOLLOW INTO 'out.csv'"
	s := newStoredStream(t, "n\n1\n")
	for _, more := range []string{"x\n", "y\nz\n", "u\n", "2\n"} {
		check(t, s.add(more).job(text))
	}
	if s.last.Read != 6 || s.last.Nulled != 4 {
		t.Errorf("it tells %+v", s.last)
	}
	before := content(t, s.own.Store, "out.csv")
	s.gate.SetGate(func(_ int, call string) error {
		if call == "Propose" && content(t, s.own.Store, "out.csv") != before {
			return errBroken
		}
		return nil
	})
	if err := s.add("w\n").job(text); !errors.Is(err, errBroken) {
		t.Errorf("the count is not stored: %v", err)
	}
}

// A resumed query keeps reading multiline JSON values, even with different options.
func TestGoesOnWithJSONValues(t *testing.T) {
	s := newStoredStream(t, "{\n\"n\": 1\n}\n{\n\"n\": 2\n}\n")
	check(t, s.query("FROM './n.csv' (format = 'json') FOLLOW INTO 'out.csv'"))
	check(t, s.add("{\"n\": 3}\n").query("FROM './n.csv' (format = 'json', on_error = 'skip') FOLLOW INTO 'out.csv'"))
	s.has("out.csv", "n\n1\n2\n3\n")
}

// A job that follows files in the home directory fails if the home directory becomes unknown.
func TestJobLosesHome(t *testing.T) {
	s := newStoredStream(t, "n\n1\n")
	dir, err := os.Getwd()
	check(t, err)
	drain := make(chan struct{})
	close(drain)
	for _, step := range []struct{ home, wrong string }{{dir, ""}, {"", "cannot determine the home directory"}} {
		t.Setenv("HOME", step.home)
		job := engine.Job{
			Text: "FROM '~/n.csv' FOLLOW INTO 'out.csv'", Folder: countsFolder, Drain: drain,
			Report: func(engine.JobStatus) {},
		}
		if err := engine.New(engine.Config{Files: s.store}).RunJob(t.Context(), job); !isError(err, step.wrong) {
			t.Errorf("at home in %q: %v", step.home, err)
		}
	}
	s.has("out.csv", "n\n1\n")
}

// The append notice is emitted even if the target's first line is longer than the part of the file
// that is checked for existing rows.
func TestLongFirstRow(t *testing.T) {
	name := strings.Repeat("n", 70_000)
	s, h := newStoredStream(t, name+"\n1\n"), &recorder{}
	put(t, s.own.Store, "out.csv", s.text, sdfs.Replace)
	check(t, s.engine().NewSession(nil).Run(t.Context(), "test", "FROM './n.csv' FOLLOW INTO 'out.csv'", h))
	if !strings.Contains(strings.Join(h.notices, "|"), "starts from the beginning and appends to out.csv") {
		t.Errorf("told %q", h.notices)
	}
}
