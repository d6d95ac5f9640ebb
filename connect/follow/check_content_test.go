package follow

import (
	"strings"
	"syscall"
	"testing"
)

// badSector is a ten-byte file with one unreadable byte.
type badSector int64

func (bad badSector) ReadAt(p []byte, off int64) (int, error) {
	if off <= int64(bad) && int64(bad) < off+int64(len(p)) {
		return 0, syscall.EIO
	}
	return strings.NewReader("some text\n").ReadAt(p, off)
}

// TestNoticeUnreadable checks that an unreadable first or last byte causes a notice, but a file
// that has only shrunk does not.
func TestNoticeUnreadable(t *testing.T) {
	for _, tt := range []struct {
		bad     badSector
		size    int64
		notices int
	}{{0, 10, 1}, {9, 10, 1}, {-1, 10, 0}, {-1, 20, 0}} {
		notices := 0
		f, err := New("app.log", Options{Notice: func(error) { notices++ }})
		if err != nil {
			t.Fatal(err)
		}
		f.noticeUnreadable(&content{path: "app.log", size: tt.size}, tt.bad)
		if err := f.Close(); err != nil || notices != tt.notices {
			t.Errorf("byte %d of %d is bad: %d notices, %v", tt.bad, tt.size, notices, err)
		}
	}
}

// TestContentOfUnopenedFile checks that a file that temporarily cannot be opened is not treated as
// truncated, which would cause its rows to be read again.
func TestContentOfUnopenedFile(t *testing.T) {
	l := newLogger(t)
	f, look := l.followByLooks()
	l.write("app.log", "one\n")
	look()
	l.write("app.log", "two\n")
	stat, err := statPath(l.path("app.log"))
	l.check(err)
	c := f.all[1]
	f.open.drop(c)
	l.remove("app.log")
	if !f.hasContent(c, stat) {
		t.Error("the file has lost its content")
	}
}
