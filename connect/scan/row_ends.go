package scan

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/connect"
)

// WholeRowsEnd returns the end of the last complete row in a growing file. It is for formats in
// which quotes and newlines alone do not determine where rows end. If no row is complete, it
// returns the argument named from.
//
// The search starts at the offset in the argument named begin. The callback named next receives the
// unconsumed bytes. The callback returns the number of bytes that it consumed and the end of the
// last complete row in them, or 0 if there is no such row. The search stops once the rows reach
// maxBytes, unless maxBytes is 0.
func WholeRowsEnd(
	ctx context.Context, in Input, display string, begin, from, maxBytes int64, next func(data []byte) (pos, end int),
) (to int64, err error) {
	to = from
	for at, size, want := begin, in.Size(), int64(ChunkBytes); at < size; {
		if ctx.Err() != nil {
			return from, context.Cause(ctx)
		}
		data := make([]byte, min(want, size-at))
		if n, err := in.ReadAt(data, at); n < len(data) {
			return from, ReadError(err, display)
		}
		pos, end := next(data)
		if end > 0 {
			to = at + int64(end)
		}
		switch {
		case at+int64(len(data)) == size || maxBytes > 0 && to-from >= maxBytes:
			return to, nil
		case pos == 0 && want >= MaxRow:
			return size, nil // the row reader will report the oversized row
		case pos == 0:
			want *= 4
		default:
			want = ChunkBytes
		}
		at += int64(pos)
	}
	return to, nil
}

// A RowEndFinder finds row boundaries in a growing file.
type RowEndFinder struct {
	Display string // file name for error messages
	Quote   int    // same as Format.Quote
	Skip    int    // number of lines to skip before the first row
	Header  bool   // the first row holds the column names
	// Inspect checks the first bytes of an unterminated row for an error that would prevent it from
	// ever ending, such as a stray quote.
	Inspect func(head []byte) error
}

// LastRowEnd returns the end of the last complete row that starts at or after the given offset. If
// no row is complete yet, it returns that offset. The rows total at most maxBytes, unless the first
// row alone is larger or maxBytes is 0. A header does not count as a row, and is included with the
// first row.
func (c *RowEndFinder) LastRowEnd(ctx context.Context, in Input, from, maxBytes int64) (to int64, err error) {
	size := in.Size()
	begin := from
	if from == 0 {
		if begin, err = c.begin(ctx, in); err != nil || begin < 0 {
			return 0, err
		}
	}
	limit := size
	if maxBytes > 0 && size-from > maxBytes {
		limit = max(begin, from+maxBytes)
	}
	end, inside, err := c.lastRowEnd(ctx, in, begin, limit)
	if end == 0 && err == nil {
		end, err = c.nextRowEnd(ctx, in, begin, limit, inside)
	}
	return max(from, end), err
}

// begin returns the offset of the file's first row, or -1 if the header is incomplete.
func (c *RowEndFinder) begin(ctx context.Context, in Input) (int64, error) {
	if !c.Header && c.Skip == 0 {
		return BOMEnd(in, c.Display) // any errors are reported by the reader of the first row
	}
	start, err := TextStart(in, c.Display)
	if err != nil {
		return start, err
	}
	lines := *c
	lines.Quote = -1
	for range c.Skip {
		if start, err = lines.nextRowEnd(ctx, in, start, start, false); start == 0 || err != nil {
			return -1, err
		}
	}
	if !c.Header {
		return start, nil
	}
	end, err := c.nextRowEnd(ctx, in, start, start, false)
	if end == 0 {
		return -1, err
	}
	return end, err
}

// lastRowEnd returns the last row boundary in the given range, or 0 if none exists. The range must
// begin at the start of a row. The result named inside reports whether the range ends inside
// quotes.
func (c *RowEndFinder) lastRowEnd(ctx context.Context, in Input, from, to int64) (end int64, inside bool, err error) {
	if c.Quote < 0 {
		end, err = c.lastLine(ctx, in, from, to)
		return end, false, err
	}
	err = eachPiece(ctx, in, from, to, func(part []byte) bool {
		inside = inside != isOddCount(part, byte(c.Quote))
		if n := lastRowEnd(part, byte(c.Quote), inside); n > 0 {
			end = from + int64(n)
		}
		from += int64(len(part))
		return true
	})
	return end, inside, c.wrapReadError(ctx, err)
}

// lastLine implements lastRowEnd for formats without quoting. It searches backward, so its cost
// does not depend on how much the file has grown.
func (c *RowEndFinder) lastLine(ctx context.Context, in Input, from, to int64) (end int64, err error) {
	for n := int64(lookahead); end == 0 && from < to && err == nil; n = min(2*n, pieceBytes) {
		at := max(from, to-n)
		err = eachPiece(ctx, in, at, to, func(part []byte) bool {
			if i := bytes.LastIndexByte(part, '\n'); i >= 0 {
				end = at + int64(i) + 1
			}
			return true
		})
		to = at
	}
	return end, c.wrapReadError(ctx, err)
}

// nextRowEnd returns the end of the row that starts at the given offset, or 0 if the row is
// incomplete. The caller already knows that the row does not end before the offset in the argument
// named at.
func (c *RowEndFinder) nextRowEnd(ctx context.Context, in Input, row, at int64, inside bool) (end int64, err error) {
	size := in.Size()
	err = eachPiece(ctx, in, at, min(size, row+MaxRow), func(part []byte) bool {
		var n int
		if n, inside = firstRowEnd(part, c.Quote, inside); n > 0 {
			end = at + int64(n)
		}
		at += int64(len(part))
		return end == 0
	})
	if err != nil || end > 0 {
		return end, c.wrapReadError(ctx, err)
	}
	if size-row >= MaxRow {
		return 0, c.locate(ctx, in, row, tooLong(c.Quote))
	}
	if !inside || c.Inspect == nil {
		return 0, nil
	}
	head, _, err := ReadHead(in, row, int(min(size-row, ChunkBytes)))
	if err != nil {
		return 0, c.wrapReadError(ctx, err)
	}
	if bytes.IndexByte(head, '\n') < 0 {
		return 0, nil // it is too early to diagnose an error
	}
	return 0, c.locate(ctx, in, row, c.Inspect(head))
}

// locate adds the file and line to an error in a row.
func (c *RowEndFinder) locate(ctx context.Context, in Input, row int64, err error) error {
	e, ok := errors.AsType[*connect.Error](err)
	if !ok {
		return err
	}
	located := *e
	located.File = c.Display
	if lines, err := Count(ctx, in, '\n', 0, row); err == nil {
		located.Line = lines + max(1, e.Line)
	}
	return &located
}

func (c *RowEndFinder) wrapReadError(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	return ReadError(err, c.Display)
}

// tooLong returns the error for a row that exceeds MaxRow.
func tooLong(quote int) *connect.Error {
	e := &connect.Error{
		Msg: fmt.Sprintf("row is longer than %d MB", MaxRow>>20), Hint: "specify its actual format: (format = '…')",
	}
	if quote >= 0 {
		e.Hint = "check for an unclosed quote, or use quote = '' to disable quoting"
	}
	return e
}

// lastRowEnd returns the length of the data up to and including its last unquoted newline, or 0 if
// it has none. The argument named inside specifies whether the data ends inside quotes.
func lastRowEnd(data []byte, quote byte, inside bool) int {
	for {
		at := bytes.LastIndexByte(data, '\n')
		if at < 0 {
			return 0
		}
		if inside = inside != isOddCount(data[at:], quote); !inside {
			return at + 1
		}
		data = data[:at]
	}
}

// firstRowEnd returns the length of the data up to and including its first unquoted newline, or 0
// if it has none. The argument named inside specifies whether the data starts inside quotes. The
// second result reports whether the scan ended inside quotes.
func firstRowEnd(data []byte, quote int, inside bool) (n int, _ bool) {
	if quote < 0 {
		return bytes.IndexByte(data, '\n') + 1, false
	}
	line := 0 // index just past the next newline
	for at := 0; ; inside = !inside {
		if !inside && line <= at {
			if line = at + bytes.IndexByte(data[at:], '\n') + 1; line == at {
				return 0, isOddCount(data[at:], byte(quote))
			}
		}
		rest := data[at:]
		if !inside {
			rest = data[at:line]
		}
		i := bytes.IndexByte(rest, byte(quote))
		switch {
		case i < 0 && inside:
			return 0, true
		case i < 0:
			return line, false
		}
		at += i + 1
	}
}

func isOddCount(data []byte, c byte) bool { return bytes.Count(data, []byte{c})&1 == 1 }
