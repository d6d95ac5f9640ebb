package follow

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rainsql/rainsql/test/syscalls"
)

// lineReader counts how often a follower finds each line.
type lineReader struct {
	got    map[string]int
	unread []File
}

// look polls and reads until the follower finds nothing more. If a file cannot be read, the next
// call retries that file first, unless the file was truncated.
func (r *lineReader) look(t *testing.T, f *Follower) error {
	for still := 0; still < 2 || f.holdsBack(); still++ {
		list, err := f.FindChanges(t.Context())
		if err != nil {
			return err
		}
		for _, x := range list {
			if i := slices.IndexFunc(r.unread, func(old File) bool { return old.ID == x.ID }); i >= 0 {
				r.unread[i] = x
			} else {
				r.unread = append(r.unread, x)
			}
		}
		for len(r.unread) > 0 {
			if err := r.take(f, r.unread[0]); err != nil && !errors.Is(err, ErrTruncated) {
				return err
			}
			r.unread, still = r.unread[1:], 0
		}
	}
	return nil
}

func (r *lineReader) take(f *Follower, x File) (err error) {
	in, err := x.Open()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	b := make([]byte, x.Size-x.From)
	if _, err := in.ReadAt(b, x.From); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if !x.Ended {
		b = b[:bytes.LastIndexByte(b, '\n')+1]
	}
	for line := range strings.Lines(string(b)) {
		r.got[line]++
	}
	f.Read(x.ID, x.From+int64(len(b)))
	return nil
}

// TestFailedCalls makes each of a follower's system calls fail once while logs grow and rotate. The
// follower may return the error. Afterward, every line must still be read exactly once, whether the
// test continues with the same follower or resumes with a new one.
func TestFailedCalls(t *testing.T) {
	for at, more := 1, true; more; at++ {
		resumed := at%2 == 0
		dir := t.TempDir()
		log, number := filepath.Join(dir, "app.log"), 0
		write := func(name string, lines int) {
			var text string
			for range lines {
				number++
				text += fmt.Sprintf("line %d of a log that is followed\n", number)
			}
			file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
			if err == nil {
				_, err = file.WriteString(text)
			}
			if err = errors.Join(err, file.Close()); err != nil {
				t.Fatal(err)
			}
		}
		write(log, 30)
		o := Options{Quiet: time.Nanosecond}
		f, err := New(log+"*", o)
		if err != nil {
			t.Fatal(err)
		}
		r, failed, calls := &lineReader{got: map[string]int{}}, "", 0
		for round := range 3 {
			syscalls.Run(t, func(_ int, call string) syscall.Errno {
				if calls++; calls == at {
					failed = call
					return syscall.EIO
				}
				return 0
			}, func() { err = errors.Join(err, r.look(t, f)) })
			switch round {
			case 0:
				write(log, 5)
			case 1:
				if err := os.Rename(log, log+".1"); err != nil {
					t.Fatal(err)
				}
				write(log+".1", 3)
				write(log, 4)
			}
		}
		more = failed != ""
		if resumed {
			s := f.State()
			if err := f.Close(); err != nil {
				t.Error(err)
			}
			r.unread = nil
			if f, err = Resume(log+"*", s, o); err != nil {
				t.Fatal(err)
			}
		}
		if err := r.look(t, f); err != nil {
			t.Errorf("after call %d (%s): %v", at, failed, err)
		}
		for i := range number {
			if line := fmt.Sprintf("line %d of a log that is followed\n", i+1); r.got[line] != 1 {
				t.Errorf("call %d (%s) fails: line %d is read %d times, resumed: %v: %v",
					at, failed, i+1, r.got[line], resumed, err)
				break
			}
		}
		if len(r.got) != number {
			t.Errorf("call %d (%s) fails: %d lines are read, not %d", at, failed, len(r.got), number)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	}
}
