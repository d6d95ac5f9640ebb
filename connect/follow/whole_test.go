package follow

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/gzip"
)

func unzip(t *testing.T, b []byte) []byte {
	z, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		t.Error(err)
		return nil
	}
	all, err := io.ReadAll(z)
	if err != nil {
		t.Error(err)
	}
	return all
}

// zip compresses a file and then removes the original, as gzip does.
func (l *logger) zip(name string) {
	l.t.Helper()
	b, err := os.ReadFile(l.path(name))
	l.check(err)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err = z.Write(b)
	l.check(err)
	l.check(z.Close())
	for half := packed.Len() / 2; packed.Len() > 0; half = packed.Len() {
		l.write(name+".gz", string(packed.Next(half)))
		time.Sleep(10 * time.Millisecond)
	}
	l.remove(name)
}

func whole(name string) bool {
	return strings.HasSuffix(name, ".gz") || strings.HasSuffix(name, ".json")
}

func TestCompressedAfterRotation(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 20, header...)
	r := l.follow("app.log*", Options{Whole: whole, Quiet: time.Second})
	for i := range 4 {
		r.has(l.must)
		l.shift()
		l.burst("app.log", 20, header...)
		l.zip("app.log.1")
		l.rename("app.log.1.gz", fmt.Sprintf("app.log.%d.gz", i+10))
	}
	r.exactly(l.must)
}

// In this test, the rotation number comes before the file extension.
func TestCompressedWithinName(t *testing.T) {
	l := newLogger(t)
	l.burst("app.log", 20, header...)
	r := l.follow("app*", Options{Whole: whole, Quiet: time.Second})
	for i := range 3 {
		r.has(l.must)
		l.rename("app.log", fmt.Sprintf("app.%d.log", i))
		l.burst("app.log", 20, header...)
		r.has(l.must)
		l.zip(fmt.Sprintf("app.%d.log", i))
	}
	r.exactly(l.must)
}

// In this test, the file is compressed while the follower is not running.
func TestCompressedBetweenRuns(t *testing.T) {
	t.Parallel()
	for _, pattern := range []string{"app.log", "app.log*"} {
		for _, more := range []int{0, 9, 20_000} { // number of unread lines
			t.Run(fmt.Sprint(pattern, " ", more), func(t *testing.T) {
				l := newLogger(t)
				l.burst("app.log", 20)
				r := l.follow(pattern, Options{Whole: whole})
				for range 2 {
					r.has(l.must)
					r.restart(l.path(pattern), Options{Whole: whole}, func(*State) {
						if more > 0 {
							l.burst("app.log", more)
						}
						l.shift()
						l.zip("app.log.1")
						l.rename("app.log.1.gz", fmt.Sprintf("app.log.%d.gz", l.number))
						l.burst("app.log", 20)
					})
				}
				r.exactly(l.must)
			})
		}
	}
}

func TestFilesThatAreReadWhole(t *testing.T) {
	l := newLogger(t)
	line := func() string { return l.lines(1)[0] + "\n" }
	r := l.follow("*.json", Options{Whole: whole})
	l.write("moved", line())
	l.rename("moved", "moved.json")
	r.has(l.must)
	for range 2 { // rewrite with the same length twice: first in place, then by renaming a new file over it
		l.check(os.WriteFile(l.path("moved.json"), []byte(line()), 0o644))
		r.has(l.must)
		l.write("next", line())
		l.rename("next", "moved.json")
		r.has(l.must)
	}
	r.exactly(l.must)
}

// TestWholeChangedWithin checks that a rewritten file is read again even if only bytes in the
// middle changed.
func TestWholeChangedWithin(t *testing.T) {
	l := newLogger(t)
	lines := l.lines(200)
	r := l.follow("*.json", Options{Whole: whole})
	l.write("a.json", strings.Join(lines, "\n")+"\n")
	r.has(l.must)
	for i, line := range lines {
		if i == 100 {
			lines[i] = l.lines(1)[0]
		} else {
			l.must[line]++
		}
	}
	l.check(os.WriteFile(l.path("a.json"), []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	r.exactly(l.must)
}
