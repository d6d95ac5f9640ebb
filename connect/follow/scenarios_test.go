package follow

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

var header = func() []string {
	lines := make([]string, 20)
	for i := range lines {
		lines[i] = fmt.Sprintf("# part %d of the licence that every file begins with%s",
			i, strings.Repeat(", and so on", 20))
	}
	return lines
}()

func TestTruncated(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"app.log", "app.log*"} {
		for _, keepsPlace := range []bool{false, true} {
			t.Run(fmt.Sprint(pattern, " ", keepsPlace), func(t *testing.T) {
				l := newLogger(t)
				l.log("app.log", 50)
				r := l.follow(pattern, Options{Quiet: deadline}) // the copy is held back until the truncation
				for i, pause := range []time.Duration{0, quiet, 0} {
					r.has(l.must)
					info, err := os.Stat(l.path("app.log"))
					l.check(err)
					l.copy("app.log", fmt.Sprint("app.log.", i))
					time.Sleep(pause)
					l.truncate("app.log", 0)
					time.Sleep(pause)
					if keepsPlace {
						l.truncate("app.log", info.Size())
					}
					l.burst("app.log", []int{30, 20, 10}[i])
				}
				r.exactly(l.must)
			})
		}
	}
}

func TestSameStart(t *testing.T) {
	l := newLogger(t)
	r := l.follow("*.log", Options{})
	for _, name := range []string{"a.log", "b.log", "c.log"} {
		l.burst(name, 30, header...)
		r.has(l.must)
	}
	for _, name := range []string{"a.log", "b.log", "c.log", "a.log", "b.log", "c.log"} {
		l.log(name, 5)
	}
	r.exactly(l.must)
}

func TestSameInode(t *testing.T) {
	l := newLogger(t)
	l.log("app.log", 20)
	r := l.follow("app.log", Options{})
	for _, n := range []int{50, 90, 150} {
		r.has(l.must)
		l.remove("app.log")
		l.burst("next", n)
		time.Sleep(2 * quiet)
		l.rename("next", "app.log")
	}
	r.exactly(l.must)
}

func TestLinkSwitch(t *testing.T) {
	l := newLogger(t)
	l.log("data/0", 30)
	l.check(os.Symlink("data/0", l.path("current.log")))
	r := l.follow("current.log", Options{})
	r.has(l.must)
	for i := range 2 {
		l.check(os.Symlink(fmt.Sprint("data/", i+1), l.path("next")))
		l.rename("next", "current.log")
		l.log(fmt.Sprint("data/", i), 10) // the link dangles for a while
		l.log(fmt.Sprint("data/", i+1), 30)
		r.has(l.must)
	}
	r.exactly(l.must)
}

func TestHalfLine(t *testing.T) {
	l := newLogger(t)
	l.log("app.log", 5)
	r := l.follow("app.log", Options{})
	data := strings.Join(l.lines(60), "\n") + "\n"
	for len(data) > 0 {
		n := min(len(data), 211)
		l.write("app.log", data[:n])
		data = data[n:]
		time.Sleep(2 * time.Millisecond)
	}
	r.exactly(l.must)
}

func TestNoNewline(t *testing.T) {
	l := newLogger(t)
	l.log("app.log", 20)
	r := l.follow("app.log*", Options{})
	r.has(l.must)
	l.write("app.log", "the last words")
	time.Sleep(quiet)
	l.shift()
	l.must["the last words"]++
	l.log("app.log", 20)
	r.exactly(l.must)
}

func TestLongLine(t *testing.T) {
	l := newLogger(t)
	l.log("app.log", 5)
	r := l.follow("app.log", Options{})
	for _, size := range []int{70_000, 1_000_000, 5_000_000} {
		line := l.lines(1)[0]
		delete(l.must, line)
		line += strings.Repeat("x", size)
		l.must[line]++
		for data := line + "\n"; data != ""; {
			n := min(len(data), 500_000)
			l.write("app.log", data[:n])
			data = data[n:]
		}
		l.log("app.log", 5)
	}
	r.exactly(l.must)
}

func TestLateFolder(t *testing.T) {
	l := newLogger(t)
	l.log("pods/a/app.log", 10)
	r := l.follow("pods/*/app.log", Options{})
	for _, name := range []string{"pods/b", "pods/c", "pods/d", "elsewhere"} {
		l.burst(name+"/app.log", 20)
	}
	l.rename("elsewhere", "pods/e")
	r.has(l.must)
	l.remove("pods/b")
	l.burst("pods/b/app.log", 30)
	l.log("pods/e/app.log", 20)
	r.exactly(l.must)
}

func TestManyFiles(t *testing.T) {
	l := newLogger(t)
	var r *reader
	for n := range 3 {
		for i := range 300 {
			l.burst(fmt.Sprintf("many/%d.log", i), n+1)
		}
		if r == nil {
			r = l.follow("many/*.log", Options{Open: 50})
		}
		r.has(l.must)
	}
	r.exactly(l.must)
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	if n := r.f.open.recent.Len(); n > 50 {
		t.Errorf("%d files are open, not 50 at most", n)
	}
}

func TestOldClock(t *testing.T) {
	l := newLogger(t)
	l.log("a.log", 20)
	r := l.follow("*.log", Options{})
	r.has(l.must)
	for i := range 10 {
		l.burst("new", 10)
		old := time.Unix(int64(1e9-i), 0)
		l.check(os.Chtimes(l.path("new"), old, old))
		l.rename("new", fmt.Sprint(i, ".log"))
	}
	r.exactly(l.must)
}

func TestRotated(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"app.log", "app.log*"} {
		t.Run(pattern, func(t *testing.T) {
			l := newLogger(t)
			l.log("app.log", 20)
			r := l.follow(pattern, Options{})
			for range 4 {
				r.has(l.must)
				l.shift()
				l.log("app.log.1", 5) // the writer has not noticed the rotation yet
				l.log("app.log", 10)
			}
			r.exactly(l.must)
		})
	}
}

func TestRotatedTwiceBetweenLooks(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"app.log", "app.log*"} {
		t.Run(pattern, func(t *testing.T) {
			l := newLogger(t)
			l.write("app.log.1", "older than the follower\n")
			if pattern == "app.log*" {
				l.must["older than the follower"]++
			}
			l.log("app.log", 20)
			r := l.follow(pattern, Options{})
			r.has(l.must)
			for range 3 {
				r.pause()
				for n := range 4 {
					l.burst("app.log", n+1)
					l.shift()
				}
				l.burst("app.log", 5)
				r.resume()
				r.has(l.must)
			}
			r.exactly(l.must)
			r.inOrder()
		})
	}
}
