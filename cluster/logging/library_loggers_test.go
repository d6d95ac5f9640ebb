package logging

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// TestMain checks for leaked goroutines, except for lumberjack's cleanup goroutine, which never
// exits.
func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("gopkg.in/natefinch/lumberjack%2ev2.(*Logger).millRun"))
}

// disk is a fake writer that can hang or fail.
type disk struct {
	works chan struct{} // writes block until this is closed
	fails int           // number of writes that fail
	bytes.Buffer
}

var errFull = errors.New("no space left")

func (d *disk) Write(p []byte) (int, error) {
	<-d.works
	if d.fails > 0 {
		d.fails--
		return 0, errFull
	}
	return d.Buffer.Write(p)
}

func missing(lost int) []byte { return fmt.Appendf(nil, "%d missing\n", lost) }

// TestHang checks that logging never blocks on a hung disk. Excess lines are dropped, and a notice
// reports how many were lost once the disk recovers.
func TestHang(t *testing.T) {
	for name, test := range map[string]struct{ length, kept int }{
		"many lines": {20, maxLines},
		"long lines": {maxBytes / 3, 3},
		"too long":   {maxBytes + 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &disk{works: make(chan struct{})}
				q := newQueue(d, missing, nil)
				buffer := make([]byte, test.length)
				line := func(i int) string {
					number := fmt.Sprint(i)
					return number + strings.Repeat(" ", test.length-len(number)-1) + "\n"
				}
				write := func(i int) {
					copy(buffer, line(i))
					if n, err := q.Write(buffer); n != test.length || err != nil {
						t.Error(n, err)
					}
				}
				q.Write([]byte("first\n"))
				synctest.Wait() // the writer is now blocked on the first line
				const lost = 10
				for i := range test.kept + lost {
					write(i)
				}
				began := time.Now()
				if err := q.Sync(); !errors.Is(err, errNotWritten) || time.Since(began) != syncWait {
					t.Error("Sync:", err, "after", time.Since(began))
				}
				close(d.works)
				if err := q.Sync(); err != nil {
					t.Error(err)
				}
				synctest.Wait()
				q.Write([]byte("last\n"))
				if err := q.Close(t.Context()); err != nil {
					t.Error(err)
				}
				want := "first\n"
				for i := range test.kept {
					want += line(i)
				}
				if want += string(missing(lost)) + "last\n"; d.String() != want {
					t.Errorf("%d bytes were written, want %d; the end is %q",
						d.Len(), len(want), d.String()[max(0, d.Len()-60):])
				}
			})
		})
	}
}

// TestFail checks that lines rejected by a full disk are also counted as lost.
func TestFail(t *testing.T) {
	for name, test := range map[string]struct {
		fails int
		want  string
		err   error
	}{
		"not":                       {0, "0\n1\n2\n", nil},
		"once":                      {1, "1 missing\n1\n2\n", nil},
		"so that it cannot be said": {2, "1\n2\n1 missing\n", nil},
		"a while":                   {4, "3 missing\n", nil},
		"for ever":                  {5, "", errFull},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &disk{works: make(chan struct{}), fails: test.fails}
				q := newQueue(d, missing, nil)
				for i := range 3 {
					fmt.Fprintln(q, i)
					synctest.Wait() // the writer is blocked on the first line
				}
				close(d.works)
				if err := q.Close(t.Context()); !errors.Is(err, test.err) || d.String() != test.want {
					t.Errorf("%q, %v, want %q, %v", d.String(), err, test.want, test.err)
				}
			})
		})
	}
}

// TestCloseHangs checks that a hung disk neither blocks shutdown nor keeps the console from being
// flushed.
func TestCloseHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hung, fine := &disk{works: make(chan struct{})}, &disk{works: make(chan struct{})}
		close(fine.works)
		ends := 0
		out := outputs{
			file: newQueue(hung, missing, func() error { ends++; return nil }), console: newQueue(fine, missing, nil),
		}
		for _, q := range []*queue{out.file, out.console} {
			fmt.Fprintln(q, "a")
			fmt.Fprintln(q, "b")
		}
		began := time.Now()
		if err := out.Close(); !errors.Is(err, errNotWritten) || time.Since(began) != closeWait {
			t.Error(err, "after", time.Since(began))
		}
		if fine.String() != "a\nb\n" || ends != 0 {
			t.Errorf("%q", fine.String())
		}
		close(hung.works)
		if err := out.file.Close(context.Background()); err != nil || ends != 1 || hung.String() != "a\nb\n" {
			t.Errorf("in the end %q, %v", hung.String(), err)
		}
		fmt.Fprintln(out.file, "c") // this line is dropped
	})
}

// TestOpen checks that lines reach the file even if nothing reads the console.
func TestOpen(t *testing.T) {
	r, console, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer console.Close()
	dir := t.TempDir()
	logger, _, log, err := OpenLog(dir, zapcore.InfoLevel, console)
	if err != nil {
		t.Fatal(err)
	}
	const lines = 1000
	for i := range lines {
		logger.Info(strings.Repeat("x", 200), zap.Int("line", i)) // write more than a pipe can hold
	}
	logger.Debug("not this")
	r.Close()
	if err := log.Close(); err != nil {
		t.Error(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, fileName))
	if err != nil || bytes.Count(text, []byte("\n")) != lines || !bytes.Contains(text, []byte(`"line":999}`)) {
		t.Errorf("%v, %d lines, the end is %q", err, bytes.Count(text, []byte("\n")), text[max(0, len(text)-100):])
	}
}

// TestNotice checks that the notice about dropped lines has the same format as other lines.
func TestNotice(t *testing.T) {
	conf := zap.NewProductionEncoderConfig()
	if line := string(newLossNotice(zapcore.NewJSONEncoder(conf))(7)); !strings.HasPrefix(line, `{"level":"warn"`) ||
		!strings.HasSuffix(line, `"lines":7}`+"\n") {
		t.Error(line)
	}
}
