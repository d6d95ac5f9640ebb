package formats_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/connect/write"
)

// memoryPlace is an in-memory formats.ParallelWritePlace that holds one file or directory. It makes
// one chosen call fail.
type memoryPlace struct {
	old       string
	mu        sync.Mutex
	calls, at int
	files     map[int64]*memoryTarget // keyed by piece position or part number
}

// checkNames returns an error unless a call has the test file's path and display name.
func checkNames(path, display string) error {
	if path != "dir/t" || display != "shown" {
		return fmt.Errorf("called for %s, shown as %s", path, display)
	}
	return nil
}

func (p *memoryPlace) call() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.calls++; p.calls == p.at {
		return syscall.EIO
	}
	return nil
}

// content returns the committed data.
func (p *memoryPlace) content() (text string) {
	for _, at := range slices.Sorted(maps.Keys(p.files)) {
		if f := p.files[at]; f.done {
			text += f.text.String()
		}
	}
	return text
}

func (p *memoryPlace) begin(at int64) (*memoryTarget, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.files[at] = &memoryTarget{p: p}
	return p.files[at], nil
}

func (p *memoryPlace) Open(string, string) (scan.Input, error) { return nil, fs.ErrNotExist }
func (p *memoryPlace) Create(path, display string, _ connect.WriteMode) (formats.Target, error) {
	if err := errors.Join(checkNames(path, display), p.call()); err != nil {
		return nil, err
	}
	return p.begin(-1)
}
func (p *memoryPlace) Begin(path, display string, _ connect.WriteMode) (formats.FirstWrittenPiece, error) {
	if err := errors.Join(checkNames(path, display), p.call()); err != nil {
		return nil, err
	}
	return p.begin(-1)
}
func (p *memoryPlace) Piece(path, display string, at int64) (write.Piece, error) {
	if err := errors.Join(checkNames(path, display), p.call()); err != nil {
		return nil, err
	}
	return p.begin(at)
}
func (p *memoryPlace) FolderFile(dir, _, display string, part int, _ connect.WriteMode) (formats.FolderFile, error) {
	if err := errors.Join(checkNames(dir, display), p.call()); err != nil {
		return nil, err
	}
	return p.begin(int64(part))
}

type memoryTarget struct {
	p             *memoryPlace
	text          strings.Builder
	done, aborted bool
	spare         bool // the file is kept only if there is no other file
}

// failingOld is the existing file to which the test appends.
type failingOld struct {
	conntest.File
	p *memoryPlace
}

func (f failingOld) ReadAt(b []byte, off int64) (int, error) {
	if err := f.p.call(); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, off)
}

func (m *memoryTarget) Write(b []byte) (int, error) {
	if err := m.p.call(); err != nil {
		return 0, err
	}
	return m.text.Write(b)
}
func (m *memoryTarget) Commit() error {
	if err := m.p.call(); err != nil {
		m.aborted = true // same behavior as a real Output
		return err
	}
	m.done = true
	return nil
}
func (m *memoryTarget) Abort() error        { m.aborted = true; return nil }
func (m *memoryTarget) End() error          { return m.p.call() }
func (m *memoryTarget) Spare()              { m.spare = true }
func (m *memoryTarget) RequireEmptyTarget() {}
func (m *memoryTarget) Existing() (scan.Input, error) {
	if m.p.old == "" {
		return nil, m.p.call()
	}
	return failingOld{conntest.File{Data: []byte(m.p.old)}, m.p}, m.p.call()
}
func (m *memoryTarget) EndLine() error {
	if !strings.HasSuffix(m.p.old, "\n") {
		m.text.WriteByte('\n')
	}
	return m.p.call()
}

// writeAlone writes rows with one sink, and writeTogether writes them with two tasks. Both abort
// the file after an error.
func writeAlone(p *memoryPlace, cols []arrow.Array, format string) error {
	s, err := formats.NewSink(p, "dir/t", "shown", smallSchema, connect.Options{Format: format, Mode: "append"})
	if err != nil {
		return err
	}
	if err := s.Write(cols, cols[0].Len()); err != nil {
		return errors.Join(err, s.Abort())
	}
	return s.Commit()
}

func writeTogether(
	sharing connect.Sharing, order ...int,
) func(p *memoryPlace, cols []arrow.Array, format string) error {
	return func(p *memoryPlace, cols []arrow.Array, format string) error {
		all, err := formats.NewJoint(p, "dir/t", "shown", smallSchema, connect.Options{Format: format, Mode: "append"},
			sharing, []int{0, 1})
		if err != nil {
			return err
		}
		for _, i := range order {
			task, err := all.Task(i)
			if err == nil {
				err = task.Write(cols, cols[0].Len(), i)
			}
			if err == nil {
				err = task.EndSplit(i)
			}
			if err == nil {
				err = task.End()
			}
			if err != nil {
				return errors.Join(err, all.Abort())
			}
		}
		if err := all.Commit(); err != nil {
			return errors.Join(err, all.Abort())
		}
		return nil
	}
}

// smallColumns returns two rows of smallSchema.
func smallColumns(t *testing.T) (cols []arrow.Array) {
	t.Helper()
	for i, values := range []string{`[1, 2]`, `["x", "y"]`} {
		col, _, err := array.FromJSON(memory.DefaultAllocator, smallSchema[i].Type.Arrow(), strings.NewReader(values))
		if err != nil {
			t.Fatal(err)
		}
		cols = append(cols, col)
	}
	return cols
}

// TestFailedTargets appends to files from one or several tasks, and makes each call to the storage
// fail in turn. The error must be returned, and every file must end up committed or aborted.
func TestFailedTargets(t *testing.T) {
	cols := smallColumns(t)
	defer release(cols)
	const rows, objects = "1,x\n2,y\n", `{"a":1,"b":"x"}` + "\n" + `{"a":2,"b":"y"}` + "\n"
	for _, c := range []struct {
		name, format, old, want string
		write                   func(*memoryPlace, []arrow.Array, string) error
	}{
		{"a new file", "csv", "", "a,b\n" + rows, writeAlone},
		{"an old one", "csv", mark + "a,b\r\n5,z\r\n", rows, writeAlone},
		{"one whose last line has no end", "csv", "a,b\n5,z", "\n" + rows, writeAlone},
		{"packed", "csv.gz", packed(t, compress.Gzip, "a,b\n5,z\n"), rows, writeAlone},
		{"packed, without the last end", "csv.gz", packed(t, compress.Gzip, "a,b\n5,z"), "\n" + rows, writeAlone},
		{"packed and long", "csv.gz", packed(t, compress.Gzip, "a,b\n"+strings.Repeat("5,z\n", 1<<15-1)),
			rows, writeAlone},
		{"packed and long, without the last end", "csv.gz",
			packed(t, compress.Gzip, "a,b\n"+strings.Repeat("5,z\n", 50_000)+"5,z"), "\n" + rows, writeAlone},
		{"packed objects", "jsonl.zst", packed(t, compress.Zstd, "{}\n", "{}"), "\n" + objects, writeAlone},
		{"in order", "csv", "", "a,b\n" + rows + rows, writeTogether(connect.BySplit, 0, 1)},
		{"the second part first", "csv", "", "a,b\n" + rows + rows, writeTogether(connect.BySplit, 1, 0)},
		{"in any order", "jsonl", "{}", "\n" + objects + objects, writeTogether(connect.ByTask, 0, 1)},
		{"a directory", "csv", "", "a,b\n" + rows + "a,b\n" + rows, writeTogether(connect.InFolder, 0, 1)},
	} {
		unpacked := func(p *memoryPlace) string {
			text := p.content()
			if _, kind, ok := strings.Cut(c.format, "."); ok {
				in, err := compress.Open(conntest.File{Data: []byte(text)}, kind, "t")
				if err != nil {
					return err.Error()
				}
				defer in.Close()
				b := make([]byte, 1000)
				n, _ := in.ReadAt(b, 0)
				return string(b[:n])
			}
			return text
		}
		whole := &memoryPlace{old: c.old, files: map[int64]*memoryTarget{}}
		if err := c.write(whole, cols, c.format); err != nil || unpacked(whole) != c.want {
			t.Errorf("%s: %q, %v, want %q", c.name, unpacked(whole), err, c.want)
		}
		for at := 1; at <= whole.calls; at++ {
			p := &memoryPlace{old: c.old, files: map[int64]*memoryTarget{}, at: at}
			err := c.write(p, cols, c.format)
			left := ""
			for i, f := range p.files {
				if !f.done && !f.aborted {
					left += fmt.Sprint(i, " ")
				}
			}
			if !errors.Is(err, syscall.EIO) || left != "" {
				t.Errorf("%s, call %d of %d fails: %v; files %s are left", c.name, at, whole.calls, err, left)
			}
		}
	}
}

// TestFolderWithoutRows checks that the first task always writes a file that contains the header.
// That file is kept if no other task has rows. Other tasks write a file only if they have rows.
func TestFolderWithoutRows(t *testing.T) {
	cols := smallColumns(t)
	defer release(cols)
	for withRows, want := range map[int]string{
		-1: "0: spare a,b\n", 0: "0: a,b\n1,x\n2,y\n", 1: "0: spare a,b\n1: a,b\n1,x\n2,y\n",
	} {
		p := &memoryPlace{files: map[int64]*memoryTarget{}}
		all, err := formats.NewJoint(p, "dir/t", "shown", smallSchema, connect.Options{Format: "csv"},
			connect.InFolder, []int{0, 1})
		if err != nil {
			t.Fatal(err)
		}
		for i := range 2 {
			task, err := all.Task(i)
			if err == nil && i == withRows {
				err = task.Write(cols, 2, 0)
			}
			if err == nil {
				err = task.End()
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		got := ""
		for _, at := range slices.Sorted(maps.Keys(p.files)) {
			f := p.files[at]
			got += fmt.Sprint(at, ": ")
			if f.spare {
				got += "spare "
			}
			got += f.text.String()
		}
		if err := all.Commit(); err != nil || got != want {
			t.Errorf("task %d has rows: %q, %v, want %q", withRows, got, err, want)
		}
	}
}
