package follow

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/internal/unprivileged"
)

// In this test, the logger does not create the next file until it has a line to write.
func TestRotatedWithoutNewFile(t *testing.T) {
	l := newLogger(t)
	l.log("app.log", 10)
	r := l.follow("app.log", Options{})
	for range 3 {
		r.has(l.must)
		l.shift()
		l.log("app.log.1", 3)
		r.exactly(l.must)
		l.log("app.log", 10)
	}
	r.exactly(l.must)
}

func TestManyRotationsInABurst(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"app.log", "app.log*"} {
		t.Run(pattern, func(t *testing.T) {
			l := newLogger(t)
			l.log("app.log", 10)
			r := l.follow(pattern, Options{})
			r.has(l.must)
			for i := range 60 {
				l.burst("app.log", 3)
				l.rename("app.log", fmt.Sprintf("app.log-20261220%04d", i))
			}
			l.burst("app.log", 3)
			r.exactly(l.must)
		})
	}
}

// In this test, a partial copy of the file matches the glob while the original keeps growing.
func TestCopyOfGrowingFile(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 1000)
	r := l.follow("app.log*", Options{Quiet: deadline})
	r.has(l.must)
	b, err := os.ReadFile(l.path("app.log"))
	l.check(err)
	for half := len(b) / 2; len(b) > 0; half = len(b) {
		l.write("app.log.1", string(b[:half]))
		b = b[half:]
		l.log("app.log", 20)
		r.has(l.must)
	}
	b, err = os.ReadFile(l.path("app.log"))
	l.check(err)
	l.check(os.WriteFile(l.path("app.log.1"), b, 0o644))
	l.truncate("app.log", 0)
	l.log("app.log", 5)
	r.exactly(l.must)
}

// A copy of a file is read as a separate file if the original stays in place.
func TestEqualFilesAreTwo(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 10)
	r := l.follow("app.log*", Options{})
	r.has(l.must)
	l.copy("app.log", "app.log.1")
	for line := range l.must {
		l.must[line]++
	}
	r.exactly(l.must)
}

func TestLinkedFolder(t *testing.T) {
	l := newLogger(t)
	l.log("real/1/app.log", 10)
	l.log("real/2/app.log", 10)
	l.check(os.Symlink("real/1", l.path("logs")))
	r := l.follow("logs/*.log", Options{})
	r.until("the first folder is read", func() bool { return len(r.got) >= 10 })
	l.check(os.Symlink("real/2", l.path("next")))
	l.rename("next", "logs")
	l.log("real/1/app.log", 5)
	l.log("real/2/app.log", 5)
	r.exactly(l.must)
}

func TestHardLinks(t *testing.T) {
	l := newLogger(t)
	l.log("b.log", 10)
	r := l.follow("*.log", Options{})
	r.has(l.must)
	l.check(os.Link(l.path("b.log"), l.path("a.log")))
	l.log("a.log", 10)
	r.has(l.must)
	l.remove("b.log")
	l.log("a.log", 10)
	r.exactly(l.must)
}

func TestReplacedByOneOfTheSameLength(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 30, header...)
	r := l.follow("app.log", Options{})
	for range 3 {
		r.has(l.must)
		l.burst("next", 30, header...)
		l.rename("next", "app.log")
	}
	r.has(l.must)
	l.truncate("app.log", 0)
	l.burst("app.log", 30, header...)
	r.exactly(l.must)
}

func TestSparseFile(t *testing.T) {
	l := newLogger(t)
	l.write("app.log", "")
	l.truncate("app.log", 1<<40)
	r := l.follow("app.log", Options{})
	r.until("it was looked at", func() bool { return r.looks > 2 })
	l.log("app.log", 10)
	r.exactly(l.must)
}

func TestNamesWithSpacesAndNewlines(t *testing.T) {
	l := newLogger(t)
	r := l.follow("**/*.log", Options{})
	for _, name := range []string{"my app.log", "two\nlines.log", "a folder/é 🦊.log", "-x.log", "a\\b/c.log"} {
		l.log(name, 5)
	}
	r.exactly(l.must)
}

func TestUnreadableFile(t *testing.T) {
	if !unprivileged.RunUnprivileged(t) {
		return
	}
	l := newLogger(t)
	l.log("a.log", 5)
	l.check(os.Chmod(l.path("a.log"), 0))
	l.log("b.log", 5)
	r := l.follow("*.log", Options{})
	r.noticesAre("permission denied")
	r.until("the other is read", func() bool { return len(r.got) == 5 })
	l.check(os.Chmod(l.path("a.log"), 0o644))
	r.exactly(l.must)
	r.noticesAre("permission denied")
}

func TestUnreadableFolder(t *testing.T) {
	if !unprivileged.RunUnprivileged(t) {
		return
	}
	l := newLogger(t)
	l.log("a/app.log", 5)
	l.log("b/app.log", 5)
	l.check(os.Chmod(l.path("a"), 0))
	r := l.follow("*/*.log", Options{})
	r.noticesAre("cannot read some directories")
	r.until("the other is read", func() bool { return len(r.got) == 5 })
	l.check(os.Chmod(l.path("a"), 0o755))
	r.exactly(l.must)
}

func TestFolderThatComesAndGoes(t *testing.T) {
	l := newLogger(t)
	r := l.follow("logs/*.log", Options{})
	r.noticesAre("does not exist")
	l.log("logs/a.log", 5)
	r.has(l.must)
	l.remove("logs")
	r.noticesAre("does not exist", "does not exist")
	l.log("logs/a.log", 5)
	r.exactly(l.must)
}

// This test rotates more files than the follower may keep open.
func TestRotatedBeyondTheBudget(t *testing.T) {
	l := newLogger(t)
	for i := range 40 {
		l.burst(fmt.Sprintf("%d/app.log", i), 3)
	}
	r := l.follow("*/app.log", Options{Open: 5})
	r.has(l.must)
	for i := range 40 {
		l.burst(fmt.Sprintf("%d/app.log", i), 3)
		l.rename(fmt.Sprintf("%d/app.log", i), fmt.Sprintf("%d/app.log.1", i))
		l.burst(fmt.Sprintf("%d/app.log", i), 3)
	}
	r.exactly(l.must)
}

func TestWrittenWithoutPause(t *testing.T) {
	l := newLogger(t)
	r := l.follow("app.log*", Options{})
	for i := range 3000 {
		l.burst("app.log", 1)
		if i%500 == 499 {
			l.shift()
		}
	}
	r.exactly(l.must)
	r.inOrder()
}

func TestNameIsAsInThePattern(t *testing.T) {
	l := newLogger(t)
	l.write("logs/a.log", "x\n")
	t.Run("relative", func(t *testing.T) {
		for pattern, want := range map[string]string{
			l.dir + "/logs/a.log":     l.dir + "/logs/a.log",
			l.dir + "/./logs//*.log":  l.dir + "/./logs/a.log",
			l.dir + "/x/../logs/*":    l.dir + "/x/../logs/a.log",
			l.dir + "/**":             l.dir + "/logs/a.log",
			l.dir + "/{logs,x}/a.log": l.dir + "/logs/a.log",
		} {
			f, err := New(pattern, Options{})
			l.check(err)
			list, err := f.FindChanges(t.Context())
			l.check(err)
			if len(list) != 1 || list[0].Name != want {
				t.Errorf("%s: %+v", pattern, list)
			}
			l.check(f.Close())
		}
	})
}

func TestIdleCostsNothing(t *testing.T) {
	l := newLogger(t)
	l.log("app.log", 5)
	r := l.follow("app.log", Options{})
	r.exactly(l.must)
	r.until("it looks once a second", func() bool { return time.Since(r.asleep) > 2500*time.Millisecond })
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.looks > 14 {
		t.Errorf("%d looks though nothing happens", r.looks)
	}
}

func TestBadPattern(t *testing.T) {
	for _, pattern := range []string{"", "a[", "{a"} {
		if _, err := New(pattern, Options{}); err == nil || !strings.Contains(err.Error(), "not a valid glob") {
			t.Errorf("%q: %v", pattern, err)
		}
	}
}

func TestHiddenFilesAreNamed(t *testing.T) {
	l := newLogger(t)
	l.log(".hidden.log", 5)
	l.write("seen.log", "seen\n")
	r := l.follow("*.log", Options{})
	r.exactly(map[string]int{"seen": 1})
	l.follow(".hidden.log", Options{}).exactly(l.must)
	l.follow(".*.log", Options{}).exactly(l.must)
}

// In this test, a buffered writer is in the middle of a line when its file is rotated, and writes
// the rest later.
func TestRotatedWithinALine(t *testing.T) {
	l := newLogger(t)
	l.log("app.log", 5)
	r := l.follow("app.log*", Options{Quiet: deadline})
	for range 3 {
		line := l.lines(1)[0] + "\n"
		l.write("app.log", line[:10])
		r.until("half a line is seen", func() bool { return r.looks > 0 })
		l.shift()
		l.log("app.log", 5)
		l.write("app.log.1", line[10:])
	}
	r.exactly(l.must)
}

func TestTruncatedWhileItIsRead(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 50)
	f, err := New(l.path("app.log"), Options{})
	l.check(err)
	defer f.Close()
	list, err := f.FindChanges(t.Context())
	l.check(err)
	in, err := list[0].Open()
	l.check(err)
	l.copyTruncate()
	l.burst("app.log", 90)
	b := make([]byte, 100)
	if n, err := in.ReadAt(b, 0); n != 0 || !errors.Is(err, ErrTruncated) {
		t.Errorf("%d %v", n, err)
	}
	again, err := f.FindChanges(t.Context())
	l.check(err)
	if len(again) != 2 || again[0].ID != list[0].ID || again[0].Size != list[0].Size || again[0].From != 0 {
		t.Fatalf("%+v", again)
	}
	if n, err := in.ReadAt(b, 0); n != 100 || err != nil || !strings.HasPrefix(string(b), "000001") {
		t.Errorf("from the copy: %q %v", b[:n], err)
	}
}

// TestSameBeginning rewrites a file so that it starts with the same bytes as before. The rewrite
// happens after the follower reports the file, after the file is read, or after the read is
// committed. The next poll must report the new content from its first byte.
func TestSameBeginning(t *testing.T) {
	header := strings.Repeat("#", 2*fingerprintBytes) + "\n"
	for _, when := range []string{"found", "read", "taken"} {
		t.Run(when, func(t *testing.T) {
			l := newLogger(t)
			l.write("app.log", header+"old\n")
			f, err := New(l.path("app.log"), Options{})
			l.check(err)
			defer f.Close()
			list, err := f.FindChanges(t.Context())
			l.check(err)
			rewrite := func(now string) {
				if now == when {
					l.truncate("app.log", 0)
					l.write("app.log", header+"new, and more\n")
				}
			}
			in, err := list[0].Open()
			l.check(err)
			rewrite("found")
			if _, err := in.ReadAt(make([]byte, list[0].Size), 0); (when == "found") != errors.Is(err, ErrTruncated) {
				t.Errorf("it is read: %v", err)
			}
			rewrite("read")
			if when != "found" {
				f.Read(list[0].ID, list[0].Size)
			}
			rewrite("taken")
			again, err := f.FindChanges(t.Context())
			l.check(err)
			if len(again) == 0 {
				t.Fatal("nothing new")
			}
			if last := again[len(again)-1]; last.ID == list[0].ID || last.From != 0 ||
				last.Size != int64(len(header)+14) {
				t.Errorf("the next look: %+v", last)
			}
		})
	}
}

// TestEmptyFileIsRotated rotates a still-empty file between two polls. The follower must read the
// data that the writer later appends to it.
func TestEmptyFileIsRotated(t *testing.T) {
	l := newLogger(t)
	f, err := New(l.path("app.log"), Options{})
	l.check(err)
	defer f.Close()
	look := func(want ...int64) {
		t.Helper()
		list, err := f.FindChanges(t.Context())
		l.check(err)
		var sizes []int64
		for _, x := range list {
			sizes = append(sizes, x.Size-x.From)
			f.Read(x.ID, x.Size)
		}
		if !slices.Equal(sizes, want) {
			t.Errorf("%d bytes, not %d", sizes, want)
		}
	}
	l.write("app.log", "one\n")
	look(4)
	l.shift()
	l.write("app.log", "")
	l.shift()
	look()
	l.write("app.log.1", "three\n")
	l.write("app.log", "fifth\n")
	l.write("app.log", "6\n")
	look(6, 8)
}

// This test truncates the file after a poll has seen the file and its copy, but before the two are
// compared.
func TestTruncatedBeforeItsCopyIsCompared(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 50)
	f, err := New(l.path("app.log*"), Options{Quiet: deadline})
	l.check(err)
	defer f.Close()
	list, err := f.FindChanges(t.Context())
	l.check(err)
	f.Read(list[0].ID, list[0].Size)
	l.copy("app.log", "app.log.1")
	if list, err = f.FindChanges(t.Context()); len(list) > 0 || err != nil {
		t.Fatalf("the copy is listed: %+v, %v", list, err)
	}
	l.truncate("app.log", 0)
	l.burst("app.log", 10)
	copies := 0
	for _, c := range f.all {
		if !c.isReported() {
			copies++
			if !f.isHeldBack(c) {
				t.Error("the copy counts as a file of its own")
			}
		}
	}
	if copies != 1 {
		t.Errorf("%d copies", copies)
	}
}

// This test truncates the file after a poll has seen it grow, but before the poll reports the file
// to the caller.
func TestTruncatedBeforeItIsListed(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 5)
	rotated := make(chan bool, 1)
	rotate := func(name string) bool {
		if strings.HasSuffix(name, "new.log") { // called between the stat and the listing
			l.copyTruncate()
			l.burst("app.log", 40)
			rotated <- true
		}
		return false
	}
	r := l.follow("*.log", Options{Whole: rotate})
	r.has(l.must)
	r.pause()
	l.burst("app.log", 10)
	l.burst("new.log", 1)
	r.resume()
	<-rotated
	r.exactly(l.must)
}

// Bytes that the caller has not consumed are reported again only when the file changes.
func TestHalfALineIsListedOnce(t *testing.T) {
	l := newLogger(t)
	l.write("app.log", "a line\nhalf")
	f, err := New(l.path("app.log"), Options{})
	l.check(err)
	defer f.Close()
	for _, want := range []string{"0-11", "", "", "7-14", ""} {
		list, err := f.FindChanges(t.Context())
		l.check(err)
		got := ""
		for _, x := range list {
			got += fmt.Sprint(x.From, "-", x.Size)
			f.Read(x.ID, 7)
		}
		if got != want {
			t.Errorf("%q, not %q", got, want)
		}
		if want == "" && f.round == 3 {
			l.write("app.log", " a ")
		}
	}
}

// TestRemovedWhileClosed removes a file while the follower does not have it open. A notice must be
// issued only if unread rows were lost.
func TestRemovedWhileClosed(t *testing.T) {
	l := newLogger(t)
	var notices []string
	f, err := New(l.path("*.log"), Options{Open: 1, Notice: func(err error) { notices = append(notices, err.Error()) }})
	l.check(err)
	defer f.Close()
	for _, unread := range []bool{false, true} {
		l.burst("a.log", 5)
		l.burst("b.log", 5)
		list, err := f.FindChanges(t.Context())
		l.check(err)
		for _, x := range list {
			if !unread {
				f.Read(x.ID, x.Size)
			}
		}
		l.remove("a.log")
		l.remove("b.log")
		_, err = f.FindChanges(t.Context())
		l.check(err)
		want := 0
		if unread {
			want = 1
		}
		if len(notices) != want || unread && !strings.Contains(notices[0], "was removed before it could be read") {
			t.Errorf("unread %t: the notices are %q", unread, notices)
		}
	}
}

// TestRotatedSinceTheLookBegan checks that a rotated file is ignored only if the followed file has
// not been rotated again since the poll began. Otherwise the decision is deferred to the next poll.
func TestRotatedSinceTheLookBegan(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(l *logger)
		want   rotatedFileKind
	}{
		"unchanged": {func(*logger) {}, needless},
		"grown":     {func(l *logger) { l.burst("app.log", 5) }, needless},
		"rotated":   {func(l *logger) { l.rename("app.log", "app.log.2"); l.burst("app.log", 20) }, undecided},
		"truncated": {func(l *logger) { l.truncate("app.log", 0); l.burst("app.log", 5) }, undecided},
		"removed":   {func(l *logger) { l.remove("app.log") }, undecided},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLogger(t)
			l.burst("app.log", 10)
			f, err := New(l.path("app.log"), Options{})
			l.check(err)
			defer f.Close()
			list, err := f.FindChanges(t.Context())
			l.check(err)
			f.Read(list[0].ID, list[0].Size)
			tt.change(l)
			l.burst("app.log.1", 5)
			if got := f.classifyRotated(matchedFile{path: l.path("app.log.1")}, f.all[list[0].ID],
				nil); got != tt.want {
				t.Errorf("%d, not %d", got, tt.want)
			}
		})
	}
}
