// Package write contains the writer logic shared by all row-oriented formats. An [Encoder]
// implements the format, and an [Output] is the destination.
package write

import (
	"errors"
	"io"

	"github.com/apache/arrow-go/v18/arrow"
)

// An Encoder converts rows to bytes. It is the format-specific part of a sink.
type Encoder interface {
	// Header appends the bytes that precede the first row.
	Header(dst []byte) []byte
	// Row returns a function that appends row i of the columns. The function is not called after
	// the columns are released.
	Row(cols []arrow.Array) (func(dst []byte, i int) ([]byte, error), error)
}

// A Footer is an Encoder whose files have a trailer.
type Footer interface {
	// Footer appends the bytes that follow the last row.
	Footer(dst []byte) []byte
}

// An Output is a destination whose bytes become visible atomically on Commit.
type Output interface {
	io.Writer
	Commit() error
	Abort() error
}

// bufferBytes is the number of bytes buffered before each write.
const bufferBytes = 256 << 10

// Sink writes rows through an encoder. It implements connect.Sink.
type Sink struct {
	enc     Encoder
	out     Output
	buf     []byte
	flushed int64
	done    bool
	err     error // first error; once set, the sink is unusable
}

// New returns a sink. The header argument specifies whether to write the encoder's header, and
// should be false when appending to a file that has one.
func New(enc Encoder, out Output, header bool) *Sink {
	s := &Sink{enc: enc, out: out, buf: make([]byte, 0, 4096)} // start small, since many sinks get only a few rows
	if header {
		s.buf = enc.Header(s.buf)
	}
	return s
}

// Write appends rows.
func (s *Sink) Write(cols []arrow.Array, rows int) error {
	if s.err != nil {
		return s.err
	}
	row, err := s.enc.Row(cols)
	if err != nil {
		return s.fail(err)
	}
	for i := range rows {
		if s.buf, err = row(s.buf, i); err != nil {
			return s.fail(err)
		}
		if len(s.buf) >= bufferBytes {
			if err := s.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Sink) fail(err error) error {
	s.err = err
	return err
}

func (s *Sink) flush() error {
	if len(s.buf) == 0 {
		return nil
	}
	n, err := s.out.Write(s.buf)
	s.flushed += int64(n)
	s.buf = s.buf[:0]
	if err != nil {
		return s.fail(err)
	}
	return nil
}

// Commit writes the buffered rows and makes everything visible. If it fails,
// nothing is left behind.
func (s *Sink) Commit() error {
	if s.done {
		return s.err
	}
	if s.err == nil {
		if f, ok := s.enc.(Footer); ok {
			s.buf = f.Footer(s.buf)
		}
		s.err = s.flush()
	}
	if s.err != nil {
		return errors.Join(s.err, s.Abort())
	}
	s.done = true
	if err := s.out.Commit(); err != nil {
		return s.fail(err)
	}
	return nil
}

// Abort discards the written rows.
func (s *Sink) Abort() error {
	if s.done {
		return nil
	}
	s.done = true
	return s.out.Abort()
}

// Bytes returns the number of bytes written so far.
func (s *Sink) Bytes() int64 { return s.flushed + int64(len(s.buf)) }

// A StreamOutput is an Output for a plain writer, such as standard output. Writes take effect
// immediately.
type StreamOutput struct{ io.Writer }

// Commit does nothing.
func (StreamOutput) Commit() error { return nil }

// Abort does nothing, because writes cannot be undone.
func (StreamOutput) Abort() error { return nil }
