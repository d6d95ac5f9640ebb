package follow

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestReplacedWithMore checks that overwriting a file with its old rows plus new ones yields only
// the new rows, regardless of how the file is copied.
func TestReplacedWithMore(t *testing.T) {
	t.Parallel()
	ways := map[string]func(l *logger, text string){
		"renamed into place, as rsync does": func(l *logger, text string) {
			l.write("new", text)
			l.rename("new", "app.log")
		},
		"removed, and written anew": func(l *logger, text string) {
			l.remove("app.log")
			l.write("app.log", text)
		},
		"written over, as cp does": func(l *logger, text string) {
			l.check(os.WriteFile(l.path("app.log"), []byte(text), 0o644))
		},
		"written over slowly": func(l *logger, text string) {
			l.truncate("app.log", 0)
			for ; text != ""; text = text[min(len(text), 400):] {
				time.Sleep(3 * time.Millisecond)
				l.write("app.log", text[:min(len(text), 400)])
			}
		},
	}
	for _, ending := range []string{"~", ".bak", ".orig", ".backup"} {
		ways["with the old rows in app.log"+ending+", as editors and sed do"] = func(l *logger, text string) {
			l.write("new", text)
			l.rename("app.log", "app.log"+ending)
			l.rename("new", "app.log")
		}
	}
	for name, put := range ways {
		t.Run(name, func(t *testing.T) {
			l := newLogger(t)
			l.burst("app.log", 3)
			r := l.follow("app.log", Options{Quiet: deadline})
			r.has(l.must)
			for _, more := range []int{1, 50, 2} {
				before, err := os.ReadFile(l.path("app.log"))
				l.check(err)
				put(l, string(before)+strings.Join(l.lines(more), "\n")+"\n")
				r.has(l.must)
			}
			r.exactly(l.must)
		})
	}
}

// TestReplacedAndRotated replaces a file with a copy. It checks that the copy is found even if it
// is rotated before the next poll.
func TestReplacedAndRotated(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 3)
	r := l.follow("app.log", Options{})
	for range 3 {
		r.has(l.must)
		before, err := os.ReadFile(l.path("app.log"))
		l.check(err)
		l.write("new", string(before)+strings.Join(l.lines(2), "\n")+"\n")
		l.makeRoom()
		next := strings.Join(l.lines(2), "\n") + "\n"
		l.write("next", next)
		l.rename("new", "app.log")
		l.rename("app.log", "app.log.1")
		l.rename("next", "app.log")
	}
	r.exactly(l.must)
}

// TestRewrittenAtOnce checks that a rewrite is detected even if the size and modification time are
// unchanged.
func TestRewrittenAtOnce(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 3)
	at := time.Now().Add(-time.Hour).Truncate(time.Second)
	l.check(os.Chtimes(l.path("app.log"), at, at))
	r := l.follow("app.log", Options{})
	r.has(l.must)
	l.check(os.WriteFile(l.path("app.log"), []byte(strings.Join(l.lines(3), "\n")+"\n"), 0o644))
	l.check(os.Chtimes(l.path("app.log"), at, at))
	r.exactly(l.must)
}

func TestSettled(t *testing.T) {
	written := time.Unix(1_800_000_000, 0)
	for _, tc := range []struct {
		mod  time.Duration // offset of the modification time from a whole second
		age  time.Duration
		want bool
	}{
		{time.Millisecond, 10 * time.Millisecond, false},
		{time.Millisecond, 30 * time.Millisecond, true},
		{0, 900 * time.Millisecond, false}, // the file system may store only whole seconds
		{0, 3 * time.Second, true},
	} {
		if got := isSettled(fileStat{mod: written.Add(tc.mod).UnixNano()}, written.Add(tc.mod+tc.age)); got != tc.want {
			t.Errorf("written %v behind the second, %v ago: %v", tc.mod, tc.age, got)
		}
	}
}

// TestTruncatedWhileBusy checks that rows written after a truncation are read promptly, even if the
// file has the same header and keeps growing.
func TestTruncatedWhileBusy(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 200, header[0])
	r := l.follow("app.log", Options{Quiet: deadline / 2})
	r.has(l.must)
	for range 2 {
		l.truncate("app.log", 0)
		l.burst("app.log", 1, header[0])
		for range 5 {
			l.log("app.log", 1)
			r.has(l.must)
		}
	}
	r.exactly(l.must)
}

// TestBeginsLike checks that a file is treated as a potential copy of a known content only as long
// as the leading bytes of both match.
func TestBeginsLike(t *testing.T) {
	l := newLogger(t)
	const old = "first line\nsecond line\n"
	head, _ := fingerprintAt(strings.NewReader(old), int64(len(old)))
	c := &content{read: 100, first: []byte(old[:5]), head: head}
	for i, tt := range []struct {
		text string
		want bool
	}{
		{old[:3], true}, {"other", false}, {old, true}, {old + "more\n", true},
		{strings.Replace(old, "second", "latest", 1), false},
	} {
		name := strconv.Itoa(i)
		l.write(name, tt.text)
		file, err := os.Open(l.path(name))
		l.check(err)
		if got := c.beginsLike(&openFileHandle{f: file}, int64(len(tt.text))); got != tt.want {
			t.Errorf("%q: %t", tt.text, got)
		}
		l.check(file.Close())
	}
}

// TestCopyOfRemoved checks that a rotated file is treated as the continuation of a removed file
// only if it starts with rows that were already reported from the removed file.
func TestCopyOfRemoved(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 5)
	f, err := New(l.path("app.log"), Options{})
	l.check(err)
	defer f.Close()
	find(t, f, 1<<20)
	l.copy("app.log", "app.log.1")
	stat, err := statPath(l.path("app.log.1"))
	l.check(err)
	c := f.all[1]
	known := *c
	for name, change := range map[string]func(){
		"":                    func() {},
		"truncated before":    func() { c.gone = true },
		"read only whole":     func() { c.whole = true },
		"not reported":        func() { c.listed, c.read = 0, 0 },
		"without fingerprint": func() { c.head = FileFingerprint{} },
	} {
		*c = known
		c.removed = true
		change()
		if found := f.copyOfRemoved(matchedFile{
			path: l.path("app.log.1"), fileStat: stat,
		}) == c; found != (name == "") {
			t.Errorf("%q: it goes on in the copy: %t", name, found)
		}
	}
}
