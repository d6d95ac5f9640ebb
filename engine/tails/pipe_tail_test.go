//go:build unix

package tails_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
)

// Closing a PipeTail whose buffer is full unblocks the writer.
func TestPipeIsLetGo(t *testing.T) {
	path := filepath.Join(t.TempDir(), "p")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Skip("no pipes here:", err)
	}
	ended := make(chan error, 1)
	go func() {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		for range 64 { // 64 MB, more than the read-ahead limit
			if err == nil {
				_, err = f.Write(make([]byte, 1<<20))
			}
		}
		_ = f.Close()
		ended <- err
	}()
	p, err := tails.NewPipeTail(path)
	if err != nil {
		t.Fatal(err)
	}
	for before := int64(-1); ; time.Sleep(50 * time.Millisecond) {
		waiting, _ := p.Lag()
		if waiting > 0 && waiting == before {
			break // the tail has stopped reading
		}
		before = waiting
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-ended:
		if err == nil {
			t.Error("all was read, so this test shows nothing")
		}
	case <-time.After(20 * time.Second):
		t.Error("the writer still waits")
	}
}

// A row may exceed the buffer limit, and it is returned only when it is complete. The tail also
// counts the data that has been consumed.
func TestRowsOfPipe(t *testing.T) {
	path := filepath.Join(t.TempDir(), "p")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Skip("no pipes here:", err)
	}
	if _, err := tails.NewPipeTail(path + "none"); err == nil || !strings.Contains(err.Error(), "cannot be read") {
		t.Errorf("no pipe is there: %v", err)
	}
	long := strings.Repeat("x", 17<<20) // more than the read-ahead limit
	parts := make(chan string)
	go func() {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		for part := range parts {
			if err == nil {
				_, err = f.WriteString(part)
			}
		}
		_ = f.Close()
	}()
	p, err := tails.NewPipeTail(path)
	if err != nil {
		t.Fatal(err)
	}
	p.SetReading(connect.Options{Format: "text"}, types.Schema{{Name: "line", Type: types.STRING}},
		func(text string) { t.Error(text) })
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	next := func(want string) {
		t.Helper()
		for {
			list, err := p.FindNewRanges(ctx)
			got := ""
			for _, r := range list {
				got = fmt.Sprintf("%d-%d behind %d lines, last: %v", r.From, r.To, r.Lines, r.Last)
			}
			if errors.Is(err, io.EOF) {
				got = "the end"
			} else if err != nil {
				t.Fatal(err)
			}
			if got != "" {
				if got != want {
					t.Errorf("%s, not %s", got, want)
				}
				break
			}
			if err := p.WaitForChange(ctx); err != nil {
				t.Fatalf("%s does not come: %v", want, err)
			}
		}
		p.MarkRead()
	}
	parts <- "a\nb\n"
	next("0-4 behind 0 lines, last: false")
	parts <- long
	go func() { parts <- "\nc" }()
	next(fmt.Sprintf("4-%d behind 2 lines, last: false", 5+len(long)))
	if bytes, _ := p.Lag(); bytes > 1 {
		t.Errorf("%d bytes wait", bytes)
	}
	close(parts)
	for ended := false; !ended; {
		list, err := p.FindNewRanges(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if ended = len(list) > 0; !ended {
			if err := p.WaitForChange(ctx); err != nil {
				t.Fatal(err)
			}
		} else if list[0].From != int64(5+len(long)) || list[0].To != int64(6+len(long)) || !list[0].Last ||
			list[0].Lines != 3 {
			t.Errorf("the last row without a line end: %+v", list[0])
		}
	}
	if err := p.WaitForChange(ctx); err != nil {
		t.Errorf("rows that were not read are waited for: %v", err)
	}
	p.MarkRead()
	if _, err := p.FindNewRanges(ctx); !errors.Is(err, io.EOF) {
		t.Errorf("behind the end: %v", err)
	}
	cancel()
	if err := p.WaitForChange(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("behind the end nothing comes: %v", err)
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
}

// Planning gets the first complete rows of a pipe, with the detected format if none is specified,
// and can wait for more rows.
func TestFirstRowsOfPipe(t *testing.T) {
	for _, tc := range []struct {
		name, format, text string
		ends               bool
		want               string // format, byte count, and whether the pipe has ended
		wrong              string
	}{
		{name: "p", text: "{\"a\":1}\n", want: "jsonl 8 false"},
		{name: "p", text: "a,b\n1,2\n", want: "csv 8 false"},
		{name: "p", text: "{\"a\":1}", ends: true, want: "jsonl 7 true"},
		{name: "p.csv", text: "a\n1\n", want: " 4 false"},
		{name: "p", format: "text", text: "a", want: "text 1 false"},
		{name: "p", format: "parquet", text: "PAR1",
			wrong: "format parquet must be read in full, so it cannot be followed from a pipe; remove FOLLOW"},
		{name: "p", format: "csv", text: "a,b", wrong: "enough"},
		{name: "p", text: "a", wrong: "enough"},
		{name: "p", ends: true, want: "text 0 true"},
	} {
		path := filepath.Join(t.TempDir(), tc.name)
		if err := syscall.Mkfifo(path, 0o600); err != nil {
			t.Skip("no pipes here:", err)
		}
		read, written := make(chan bool), make(chan bool)
		go func() {
			defer close(written)
			f, err := os.OpenFile(path, os.O_WRONLY, 0)
			if err == nil {
				_, _ = f.WriteString(tc.text)
			}
			if !tc.ends {
				<-read
			}
			_ = f.Close()
		}()
		p, err := tails.NewPipeTail(path)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeoutCause(t.Context(), 20*time.Second, errors.New("it takes too long"))
		if tc.wrong == "enough" {
			cancel()
			ctx, cancel = context.WithTimeoutCause(t.Context(), 50*time.Millisecond, errors.New("enough"))
		}
		for size := int64(-1); size < int64(len(tc.text)); size, _ = p.Lag() { // wait until all data has arrived
			time.Sleep(time.Millisecond)
		}
		first, err := p.WaitForFirstRows(ctx, connect.Options{Format: tc.format}, 0)
		if got := fmt.Sprintf("%s %d %v", first.Options.Format, first.Seen,
			first.Whole); tc.wrong == "" && (err != nil || got != tc.want) ||
			tc.wrong != "" && (err == nil || !strings.Contains(err.Error(), tc.wrong)) {
			t.Errorf("%+v: %s, %v", tc, got, err)
		}
		cancel()
		if err == nil && !tc.ends && tc.format == "" { // simulate planning that needs more rows
			ctx, cancel := context.WithTimeoutCause(t.Context(), 130*time.Millisecond, errors.New("no more comes"))
			if more, err := p.WaitForFirstRows(ctx, connect.Options{}, first.Seen); err == nil ||
				err.Error() != "no more comes" {
				t.Errorf("%+v: %d bytes are more than %d: %v", tc, more.Seen, first.Seen, err)
			}
			cancel()
		}
		close(read)
		if err := p.Close(); err != nil {
			t.Error(err)
		}
		if _, err := p.WaitForFirstRows(t.Context(), connect.Options{}, 0); err == nil ||
			!strings.Contains(err.Error(), "can be read only once") {
			t.Errorf("closed: %v", err)
		}
		<-written
	}
}

// A read error is not mistaken for the end of the input.
func TestUnreadablePipe(t *testing.T) {
	t.Setenv("HOME", "")
	if _, err := tails.NewPipeTail("~/p"); err == nil ||
		!strings.Contains(err.Error(), "cannot determine the home directory") {
		t.Error(err)
	}
	p, err := tails.NewPipeTail(t.TempDir()) // a directory can be opened but not read
	must(t, err)
	_, err = p.WaitForFirstRows(t.Context(), connect.Options{Format: "csv"}, 0)
	must(t, err)
	if list, err := p.FindNewRanges(t.Context()); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("%v, %v", list, err)
	}
	must(t, p.Close())
}

// A poll fails if the format has no detectable row boundaries.
func TestPipeWithoutRowEnds(t *testing.T) {
	path := filepath.Join(t.TempDir(), "p")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Skip("no pipes here:", err)
	}
	writer, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	p, err := tails.NewPipeTail(path)
	must(t, err)
	p.SetReading(connect.Options{Format: "parquet"}, nil, nil)
	if list, err := p.FindNewRanges(t.Context()); err == nil {
		t.Errorf("%v", list)
	}
	must(t, errors.Join(p.Close(), writer.Close()))
}
