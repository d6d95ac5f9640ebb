package write

import (
	"slices"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
)

// unorderedPieces writes a file whose row order does not matter. Each task writes its own piece. If
// a task's output is too short to justify a separate piece, it goes to a shared piece.
type unorderedPieces struct {
	*begunPieces
	place int64 // position of the shared piece within the file

	mu   sync.Mutex
	left int    // number of running tasks
	rest []byte // leftover output of the finished tasks
}

func newUnordered(m *begunPieces, tasks []int) *unorderedPieces {
	return &unorderedPieces{begunPieces: m, place: int64(slices.Min(tasks)), left: len(tasks)}
}

// addLastText collects a task's leftover output. When the last task ends, it writes all leftovers
// to the shared piece.
func (u *unorderedPieces) addLastText(text []byte) (err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.rest = append(u.rest, text...)
	if u.left--; u.left > 0 {
		return nil
	}
	out := u.First
	if out == nil {
		if len(u.rest) == 0 {
			return nil
		}
		if out, err = u.begin(u.place); err != nil {
			return err
		}
	}
	if _, err := out.Write(u.rest); err != nil {
		return err
	}
	u.rest = nil
	return out.End()
}

// Task implements connect.JointTarget.
func (u *unorderedPieces) Task(task int) (connect.TaskTarget, error) {
	r, err := u.rows()
	if err != nil {
		return nil, err
	}
	t := &unorderedTask{rowEncoder: r, u: u, task: task}
	if task == 0 {
		t.out = u.First
	}
	return t, nil
}

// Commit implements connect.JointTarget.
func (u *unorderedPieces) Commit() error { return u.commit() }

// An unorderedTask is one task's writer for an unordered file.
type unorderedTask struct {
	rowEncoder
	u    *unorderedPieces
	task int
	out  Piece // nil until the task has enough output for its own piece
}

// Write implements connect.TaskTarget.
func (t *unorderedTask) Write(cols []arrow.Array, n, _ int) error { return t.add(cols, n, t.flush) }

func (t *unorderedTask) flush() (err error) {
	if t.out == nil {
		if t.out, err = t.u.begin(int64(t.task)); err != nil {
			return err
		}
	}
	_, err = t.out.Write(t.buf)
	t.buf = t.buf[:0]
	return err
}

// EndSplit implements connect.TaskTarget.
func (*unorderedTask) EndSplit(int) error { return nil }

// End implements connect.TaskTarget.
func (t *unorderedTask) End() error {
	rest := t.buf
	// the first piece stays open for the leftover output of the other tasks
	if t.buf = nil; t.out != nil && t.out != t.u.First {
		if _, err := t.out.Write(rest); err != nil {
			return err
		}
		rest = nil
		if err := t.out.End(); err != nil {
			return err
		}
	}
	return t.u.addLastText(rest)
}
