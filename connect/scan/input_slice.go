package scan

import (
	"context"
	"io"
	"sync"
)

// A Slice is an Input of which only a part is to be read. That part consists of the rows that start
// at or after the offset returned by the From method, which is a row boundary. Earlier bytes remain
// readable, for example to get a CSV header.
type Slice interface{ From() int64 }

// LimitInput returns a view of the input that ends at the given offset.
func LimitInput(in Input, end int64) Input { return &limitedInput{in, end} }

type limitedInput struct {
	Input
	end int64
}

func (l *limitedInput) Size() int64 { return l.end }

func (l *limitedInput) ReadAt(p []byte, off int64) (int, error) {
	if off+int64(len(p)) <= l.end {
		return l.Input.ReadAt(p, off)
	}
	n, err := 0, error(nil)
	if off < l.end {
		n, err = l.Input.ReadAt(p[:l.end-off], off)
	}
	if err == nil {
		err = io.EOF
	}
	return n, err
}

// A NumberedSlice is a Slice that may know the number of lines before it. If LinesBefore returns 0,
// the lines are counted when a query or an error message needs them.
type NumberedSlice interface{ LinesBefore() int64 }

// A GrowingInput is an Input whose last row may be partially written. The reader skips such a row
// and passes its offset to the Rest method. The next slice starts at the smallest offset that was
// reported this way. Rest must be safe for concurrent use.
type GrowingInput interface{ Rest(off int64) }

// sourceStart describes where a source's rows start in the file.
type sourceStart struct {
	from int64

	mu    sync.Mutex // held while counting lines, so that other readers wait for the result
	known bool
	lines int64 // number of lines before the start offset
}

// setStart initializes the start offset from the input, if it is a Slice.
func (s *Source) setStart() {
	if in, ok := s.in.(Slice); ok && !s.Probe { // a sample always comes from the start of the file
		s.start.from = in.From()
	}
	if in, ok := s.in.(GrowingInput); ok && !s.Probe {
		s.growing = in
	}
	if in, ok := s.in.(NumberedSlice); ok && in.LinesBefore() > 0 {
		s.start.lines, s.start.known = in.LinesBefore(), true
	}
}

// linesBefore returns the number of lines that end before offset off, which must not precede the
// slice.
func (s *Source) linesBefore(ctx context.Context, off int64) (int64, error) {
	above, err := s.linesAbove(ctx)
	if err != nil {
		return 0, err
	}
	n, err := s.lines.Before(ctx, off)
	return above + n, err
}

// linesAbove returns the number of lines that end before the slice.
func (s *Source) linesAbove(ctx context.Context) (int64, error) {
	count := func() (int64, error) { return Count(ctx, s.in, '\n', 0, s.start.from) }
	if in, ok := s.in.(*rewrittenInput); ok {
		count = func() (int64, error) { return in.linesAbove(ctx) }
	} else if s.start.from == 0 {
		return 0, nil
	}
	s.start.mu.Lock()
	defer s.start.mu.Unlock()
	if !s.start.known {
		n, err := count()
		if err != nil {
			return 0, err
		}
		s.start.lines, s.start.known = n, true
	}
	return s.start.lines, nil
}
