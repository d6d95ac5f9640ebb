package write

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
)

// oneFails makes one chosen call to the encoder or the output fail.
type oneFails struct {
	mu        sync.Mutex
	calls, at int
	failed    bool
	commits   int
}

func (f *oneFails) next() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.calls++; f.calls == f.at {
		f.failed = true
		return errFull
	}
	return nil
}

type failingEncoder struct {
	numbers
	f *oneFails
}

func (e failingEncoder) Row(cols []arrow.Array) (func([]byte, int) ([]byte, error), error) {
	if err := e.f.next(); err != nil {
		return nil, err
	}
	row, err := e.numbers.Row(cols)
	return func(dst []byte, i int) ([]byte, error) {
		if i == cols[0].Len()/2 {
			if err := e.f.next(); err != nil {
				return dst, err
			}
		}
		return row(dst, i)
	}, err
}

type failingPiece struct{ f *oneFails }

func (p *failingPiece) Write(b []byte) (int, error) { return len(b), p.f.next() }
func (p *failingPiece) End() error                  { return p.f.next() }
func (p *failingPiece) Abort() error                { return nil }
func (p *failingPiece) Commit() error {
	err := p.f.next()
	if err == nil {
		p.f.commits++
	}
	return err
}

// writeSplits writes four splits, alternating between two tasks. The last split has no rows.
func writeSplits(all connect.JointTarget, rows arrow.Array) error {
	var tasks [2]connect.TaskTarget
	for i := range tasks {
		var err error
		if tasks[i], err = all.Task(i); err != nil {
			return err
		}
	}
	for split := range 4 {
		task := tasks[split%2]
		if split < 3 {
			if err := task.Write([]arrow.Array{rows}, rows.Len(), split); err != nil {
				return err
			}
		}
		if split != 1 { // starting the next split or ending the task also ends a split
			if err := task.EndSplit(split); err != nil {
				return err
			}
		}
	}
	if err := errors.Join(tasks[0].End(), tasks[1].End()); err != nil {
		return err
	}
	return all.Commit()
}

// TestFailedCalls checks that a failure in any encoder or output call is returned and prevents the
// commit.
func TestFailedCalls(t *testing.T) {
	b := array.NewInt64Builder(memory.DefaultAllocator)
	for i := range int64(3000) {
		b.Append(i)
	}
	rows := b.NewArray()
	for name, write := range map[string]func(f *oneFails) error{
		"alone": func(f *oneFails) error {
			s := New(failingEncoder{f: f}, &failingPiece{f}, true)
			for range 3 {
				if err := s.Write([]arrow.Array{rows}, rows.Len()); err != nil {
					if again := s.Write([]arrow.Array{rows}, rows.Len()); !errors.Is(again, err) {
						t.Errorf("a write behind a failed one: %v", again)
					}
					return errors.Join(s.Commit(), s.Abort())
				}
			}
			return s.Commit()
		},
		string(connect.BySplit): nil, string(connect.ByTask): nil,
	} {
		if write == nil {
			write = func(f *oneFails) error {
				all := NewJoint(Pieces{
					Encoder: func() (Encoder, error) { return failingEncoder{f: f}, f.next() },
					First:   &failingPiece{f},
					Begin:   func(int64) (Piece, error) { return &failingPiece{f}, f.next() },
				}, connect.Sharing(name), []int{0, 1})
				err := writeSplits(all, rows)
				return errors.Join(err, all.Abort())
			}
		}
		whole := &oneFails{}
		if err := write(whole); err != nil || whole.commits == 0 {
			t.Fatalf("%s: %d commits, %v", name, whole.commits, err)
		}
		var missed []string
		for at := 1; ; at++ {
			f := &oneFails{at: at}
			err := write(f)
			if !f.failed {
				break
			}
			if !errors.Is(err, errFull) || f.commits == whole.commits {
				missed = append(missed, fmt.Sprintf("call %d: %v, %d commits", at, err, f.commits))
			}
		}
		if slices.Sort(missed); len(missed) > 0 {
			t.Errorf("%s: %q", name, missed)
		}
	}
}

// TestLastRowsOfTask ends a task without calling EndSplit, in a process that does not own the first
// piece of the file. Either the task's rows must be written, or an error must be returned.
func TestLastRowsOfTask(t *testing.T) {
	b := array.NewInt64Builder(memory.DefaultAllocator)
	b.Append(7)
	rows := b.NewArray()
	for _, sharing := range []connect.Sharing{connect.BySplit, connect.ByTask} {
		for _, beginErr := range []error{nil, errFull} {
			d := &disk{room: 1 << 30}
			all := NewJoint(Pieces{
				Encoder: func() (Encoder, error) { return numbers{}, nil }, Begin: func(at int64) (Piece, error) {
					if beginErr != nil {
						return nil, beginErr
					}
					return d.begin(at)
				},
			}, sharing, []int{1})
			task, err := all.Task(1)
			if err != nil {
				t.Fatal(err)
			}
			if err = errors.Join(task.Write([]arrow.Array{rows}, 1, 0), task.End()); err == nil {
				err = all.Commit()
			}
			if !errors.Is(err, beginErr) || err == nil && d.text() != string(appendRow(nil, 7)) {
				t.Errorf("%s: %q, %v, want %v", sharing, d.text(), err, beginErr)
			}
		}
	}
}
