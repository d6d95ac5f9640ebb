package follow

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// logger writes numbered lines to a temporary directory and tracks the lines that must be read.
type logger struct {
	t      *testing.T
	dir    string
	number int
	must   map[string]int
}

func newLogger(t *testing.T) *logger {
	t.Parallel()
	return &logger{t: t, dir: t.TempDir(), must: map[string]int{}}
}

func (l *logger) path(name string) string { return filepath.Join(l.dir, name) }

func (l *logger) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *logger) lines(n int) []string {
	lines := make([]string, n)
	for i := range lines {
		l.number++
		lines[i] = fmt.Sprintf("%06d %08x something happened", l.number, uint32(l.number)*2654435761)
		l.must[lines[i]]++
	}
	return lines
}

// write appends data to a file without adding it to the lines that must be read.
func (l *logger) write(name, data string) {
	l.t.Helper()
	l.check(os.MkdirAll(filepath.Dir(l.path(name)), 0o755))
	f, err := os.OpenFile(l.path(name), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	l.check(err)
	_, err = f.WriteString(data)
	l.check(err)
	l.check(f.Close())
}

// log writes n new lines, one by one.
func (l *logger) log(name string, n int) {
	l.t.Helper()
	for _, line := range l.lines(n) {
		l.write(name, line+"\n")
		time.Sleep(time.Millisecond) // simulate a slow logger
	}
}

// burst writes an optional header and n new lines in a single write.
func (l *logger) burst(name string, n int, header ...string) {
	l.t.Helper()
	for _, line := range header {
		l.must[line]++
	}
	l.write(name, strings.Join(append(header, l.lines(n)...), "\n")+"\n")
}

func (l *logger) rename(from, to string) {
	l.t.Helper()
	l.check(os.Rename(l.path(from), l.path(to)))
}

func (l *logger) remove(name string) {
	l.t.Helper()
	l.check(os.RemoveAll(l.path(name)))
}

func (l *logger) copy(from, to string) {
	l.t.Helper()
	b, err := os.ReadFile(l.path(from))
	l.check(err)
	l.check(os.WriteFile(l.path(to), b, 0o644))
}

func (l *logger) truncate(name string, size int64) {
	l.t.Helper()
	l.check(os.Truncate(l.path(name), size))
}

// shift rotates like logrotate: app.log.1 becomes app.log.2, and so on; then app.log becomes
// app.log.1.
func (l *logger) shift() {
	l.t.Helper()
	l.makeRoom()
	l.rename("app.log", "app.log.1")
}

// copyTruncate rotates like logrotate's copytruncate option.
func (l *logger) copyTruncate() {
	l.t.Helper()
	l.makeRoom()
	l.copy("app.log", "app.log.1")
	l.truncate("app.log", 0)
}

func (l *logger) makeRoom() {
	l.t.Helper()
	for i := 99; i > 0; i-- {
		if _, err := os.Stat(l.path(fmt.Sprint("app.log.", i))); err == nil {
			l.rename(fmt.Sprint("app.log.", i), fmt.Sprint("app.log.", i+1))
		}
	}
}

func (l *logger) follow(pattern string, o Options) *reader {
	l.t.Helper()
	return newReader(l.t, l.path(pattern), o)
}
