package follow

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// followByLooks returns a follower of app.log whose quiet period never expires. It also returns a
// function that polls once and reads all data that the poll reports.
func (l *logger) followByLooks() (f *Follower, look func() string) {
	f, err := New(l.path("app.log"), Options{Quiet: time.Hour})
	l.check(err)
	l.t.Cleanup(func() { l.check(f.Close()) })
	return f, func() string {
		l.t.Helper()
		list, err := f.FindChanges(l.t.Context())
		l.check(err)
		var text strings.Builder
		for _, x := range list {
			in, err := x.Open()
			l.check(err)
			_, err = io.Copy(&text, io.NewSectionReader(in, x.From, x.Size-x.From))
			l.check(err)
			l.check(in.Close())
			f.Read(x.ID, x.Size)
		}
		return text.String()
	}
}

// TestNextLook modifies a fully read file and checks that the next poll lists each new row once and
// no old rows.
func TestNextLook(t *testing.T) {
	old := strings.Repeat("a line of a log\n", 200)
	otherEnd := old[:len(old)-4] + "LOG\n"
	replace := func(l *logger, text string) {
		l.write("new", text)
		l.rename("new", "app.log")
	}
	for name, tt := range map[string]struct {
		change func(l *logger)
		want   string
	}{
		"replaced by an equal file":             {func(l *logger) { replace(l, old) }, ""},
		"replaced by one with another last row": {func(l *logger) { replace(l, otherEnd) }, otherEnd},
		"truncated": {func(l *logger) {
			l.truncate("app.log", 0)
			l.write("app.log", "new\n")
		}, "new\n"},
		"copied and truncated": {func(l *logger) {
			l.copyTruncate()
			l.write("app.log", "new\n")
		}, "new\n"},
		"grown, copied and truncated": {func(l *logger) {
			l.write("app.log", "last\n")
			l.copyTruncate()
			l.write("app.log", "new\n")
		}, "last\nnew\n"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogger(t)
			_, look := l.followByLooks()
			l.write("app.log", old)
			if got := look(); got != old {
				t.Fatalf("%d bytes of %d are read", len(got), len(old))
			}
			tt.change(l)
			for i, want := range []string{tt.want, "", ""} {
				if got := look(); got != want {
					t.Errorf("look %d reads %d bytes, not %d: %.40q", i, len(got), len(want), got)
				}
			}
		})
	}
}

// TestLateRowsOfMissedFile checks that rows appended shortly after an empty file was rotated are
// read, regardless of the age of earlier rotations.
func TestLateRowsOfMissedFile(t *testing.T) {
	l := newLogger(t)
	f, look := l.followByLooks()
	for i := range 20 {
		l.write("app.log", fmt.Sprintln("old", i))
		look()
		l.rename("app.log", fmt.Sprint("app.log-", 20260101+i))
	}
	l.write("app.log", "one\n")
	look()
	for _, c := range f.all {
		if !c.away.IsZero() {
			c.away = c.away.Add(-24 * time.Hour)
		}
	}
	for i := range 3 {
		l.shift()
		l.write("app.log", "")
		l.shift()
		l.write("app.log", fmt.Sprintln("new", i))
		got := look()
		l.write("app.log.1", fmt.Sprintln("late", i))
		if got += look(); got != fmt.Sprintf("new %d\nlate %[1]d\n", i) {
			t.Errorf("rotation %d: %q", i, got)
		}
	}
}

// TestRotatedFilesIn checks that rotated files are returned oldest first.
func TestRotatedFilesIn(t *testing.T) {
	l := newLogger(t)
	for _, name := range []string{"app.log", "app.log.1", "app.log.10", "app.log.2.gz", "other.log.1"} {
		l.write(name, "a line\n")
	}
	var got []string
	for _, p := range rotatedFilesIn(l.dir, map[string]bool{l.path("app.log"): true}) {
		got = append(got, filepath.Base(p.path))
	}
	if want := []string{"app.log.10", "app.log.2.gz", "app.log.1"}; !slices.Equal(got, want) {
		t.Errorf("%q, not %q", got, want)
	}
}

// TestCopyWithMoreRows checks that a rotated file with the known rows plus new ones counts as a
// copy, even after the original is truncated.
func TestCopyWithMoreRows(t *testing.T) {
	l := newLogger(t)
	f, look := l.followByLooks()
	l.burst("app.log", 5)
	look()
	l.burst("app.log", 2)
	l.copyTruncate()
	l.burst("app.log.2", 7)
	for name, want := range map[string]bool{"app.log.1": true, "app.log.2": false} {
		stat, err := statPath(l.path(name))
		l.check(err)
		if got := f.isCopy(matchedFile{path: l.path(name), fileStat: stat}); got != want {
			t.Errorf("%s is a copy: %t", name, got)
		}
	}
}

// TestReplacedAndRotatedWithinALook replaces a file with a longer copy and rotates it in the middle
// of a poll, between the stat and the directory listing. The next poll must find the new rows, even
// if the same log was also rotated shortly before.
func TestReplacedAndRotatedWithinALook(t *testing.T) {
	l := newLogger(t)
	f, look := l.followByLooks()
	l.write("app.log", "first\n")
	got := look()
	l.shift()
	l.write("app.log", "second\n")
	got += look()

	f.round++
	f.look = scanState{began: time.Now(), before: f.looked}
	found, err := f.matchingFiles()
	l.check(err)
	f.compareFiles(found)
	l.write("new", "second\nmore\n")
	l.rename("new", "app.log")
	l.shift()
	l.write("app.log", "third\n")
	if missed := f.findMissedFiles(); len(missed) > 0 {
		t.Fatalf("the copy is taken for a content of its own: %v", missed)
	}

	if got += look() + look(); got != "first\nsecond\nmore\nthird\n" {
		t.Errorf("the rows are %q", got)
	}
}
