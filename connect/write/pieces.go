package write

import (
	"errors"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
)

// A Piece is an Output that holds one part of a larger file.
type Piece interface {
	Output
	// End marks the piece as complete, so that its content can be flushed.
	End() error
}

// Pieces gives one process access to a text file that several tasks write in pieces.
type Pieces struct {
	Encoder func() (Encoder, error)
	// First is the first piece of the file, which holds any header. It is nil if another process
	// owns that piece.
	First Piece
	// Begin creates a piece. In the file, these pieces come after the piece in the First field. The
	// argument named place determines their order and starts at 0.
	Begin func(place int64) (Piece, error)
}

// NewJoint returns a target that is shared by the given tasks of this process. There must be at
// least one task. The target's Commit method commits the pieces individually, in any order.
func NewJoint(p Pieces, sharing connect.Sharing, tasks []int) connect.JointTarget {
	made := &begunPieces{Pieces: p}
	if sharing == connect.BySplit {
		return newOrdered(made, tasks)
	}
	return newUnordered(made, tasks)
}

// begunPieces tracks the pieces of a file that have been created.
type begunPieces struct {
	Pieces
	mu  sync.Mutex
	all []Piece // all pieces except the first one
}

func (m *begunPieces) begin(place int64) (Piece, error) {
	out, err := m.Begin(place)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all = append(m.all, out)
	return out, nil
}

// commit commits all pieces.
func (m *begunPieces) commit() error {
	if m.First != nil {
		if err := m.First.Commit(); err != nil {
			return err
		}
	}
	for _, out := range m.all {
		if err := out.Commit(); err != nil {
			return err
		}
	}
	m.First, m.all = nil, nil
	return nil
}

// Abort implements connect.JointTarget.
func (m *begunPieces) Abort() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	var errs []error
	if m.First != nil {
		errs = append(errs, m.First.Abort())
	}
	for _, out := range m.all {
		errs = append(errs, out.Abort())
	}
	m.First, m.all = nil, nil
	return errors.Join(errs...)
}

// A rowEncoder encodes one task's rows into a buffer.
type rowEncoder struct {
	enc Encoder
	buf []byte
}

func (m *begunPieces) rows() (rowEncoder, error) {
	enc, err := m.Encoder()
	return rowEncoder{enc: enc}, err
}

// add encodes rows. Whenever the buffer fills up, add calls the callback named full, which must
// drain the buffer.
func (r *rowEncoder) add(cols []arrow.Array, n int, full func() error) error {
	if r.buf == nil {
		r.buf = newBuffer()
	}
	row, err := r.enc.Row(cols)
	if err != nil {
		return err
	}
	for i := range n {
		if r.buf, err = row(r.buf, i); err != nil {
			return err
		}
		if len(r.buf) >= bufferBytes {
			if err := full(); err != nil {
				return err
			}
		}
	}
	return nil
}

func newBuffer() []byte { return make([]byte, 0, bufferBytes+4096) }
