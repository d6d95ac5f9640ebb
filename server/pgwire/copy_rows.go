package pgwire

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/jackc/pgx/v5/pgproto3"
)

// copyData reads the bytes of the messages CopyData after COPY … FROM STDIN. It implements io.Reader.
type copyData struct {
	ctx    context.Context // its end is seen when the next message comes
	client *client
	rest   []byte // of the last message
	ended  bool
}

// Read implements io.Reader.
func (d *copyData) Read(p []byte) (int, error) {
	for len(d.rest) == 0 {
		if d.ended {
			return 0, io.EOF
		}
		m, err := d.client.receive(maxMessageBytes)
		if err != nil {
			return 0, &lostError{err}
		}
		if cause := context.Cause(d.ctx); cause != nil {
			return 0, cause
		}
		switch m := m.(type) {
		case *pgproto3.CopyData:
			d.rest = m.Data
		case *droppedMessage:
			return 0, m.err
		case *pgproto3.CopyDone:
			d.ended = true
		case *pgproto3.CopyFail:
			return 0, refuse(queryCanceled, "", "COPY from stdin failed: %s", m.Message)
		case *pgproto3.Flush, *pgproto3.Sync:
		default:
			return 0, &lostError{refuse(protocolViolation, "", "unexpected message %T during COPY from stdin", m)}
		}
	}
	n := copy(p, d.rest)
	d.rest = d.rest[n:]
	return n, nil
}

// rowReader returns the fields of the next row, nil for NULL, until io.EOF. They are valid until the next call.
type rowReader func() ([][]byte, error)

// reader returns the function that reads rows of the format.
func (o *copyOptions) reader(from io.Reader) rowReader {
	in := &copyFields{copyOptions: o, in: bufio.NewReaderSize(from, 64<<10)}
	switch o.format {
	case "binary":
		return in.readBinary
	case "csv":
		return in.readCSV
	}
	return in.readText
}

// copyFields reads the fields of rows, which lie one behind the other in a buffer.
type copyFields struct {
	*copyOptions
	in     *bufio.Reader
	buffer []byte
	ends   []int  // of the fields in the buffer
	nulls  []bool // which of them are NULL
	begun  bool
}

func (f *copyFields) reset() { f.buffer, f.ends, f.nulls = f.buffer[:0], f.ends[:0], f.nulls[:0] }

func (f *copyFields) endField(isNull bool) {
	f.ends, f.nulls = append(f.ends, len(f.buffer)), append(f.nulls, isNull)
}

func (f *copyFields) fields() [][]byte {
	list, from := make([][]byte, len(f.ends)), 0
	for i, end := range f.ends {
		if !f.nulls[i] {
			list[i] = f.buffer[from:end:end]
		}
		from = end
	}
	return list
}

var errLongRow = refuse("54000", "", "a row of COPY has more than %d MB", maxMessageBytes>>20)

// readByte reads a byte of a row. ended is the end of all rows.
func (f *copyFields) readByte() (c byte, ended bool, err error) {
	if len(f.buffer) > maxMessageBytes {
		return 0, false, errLongRow
	}
	c, err = f.in.ReadByte()
	if errors.Is(err, io.EOF) {
		return 0, true, nil
	}
	return c, false, err
}

// escaped returns the character that a letter behind a backslash means.
func escaped(letter byte) byte {
	for c := byte('\b'); c <= '\r'; c++ {
		if escapeOf(c) == letter {
			return c
		}
	}
	return letter
}

// readText reads a row of the format text. A line of \. ends them, as in scripts.
func (f *copyFields) readText() ([][]byte, error) {
	f.reset()
	var written []byte // the field as it stands there
	start := 0
	endField := func() {
		isNull := string(written) == f.null
		if isNull {
			f.buffer = f.buffer[:start]
		}
		f.endField(isNull)
		written, start = written[:0], len(f.buffer)
	}
	for any := false; ; any = true {
		c, ended, err := f.readByte()
		switch {
		case err != nil:
			return nil, err
		case ended && !any:
			return nil, io.EOF
		case ended || c == '\n':
			if len(f.ends) == 0 && string(written) == `\.` {
				_, err := io.Copy(io.Discard, f.in)
				return nil, errors.Join(err, io.EOF)
			}
			endField()
			return f.skipHeader(f.readText)
		case c == '\r':
		case c == f.delimiter[0]:
			endField()
		case c == '\\':
			written = append(written, c)
			if c, ended, err = f.readByte(); err != nil || ended {
				return nil, errors.Join(err, refuse("22P04", "", "COPY data ends behind a backslash"))
			}
			written = append(written, c)
			f.buffer = append(f.buffer, escaped(c))
		default:
			written, f.buffer = append(written, c), append(f.buffer, c)
		}
	}
}

// readCSV reads a row of csv.
func (f *copyFields) readCSV() ([][]byte, error) {
	f.reset()
	start, quoted, inQuotes := 0, false, false
	endField := func() {
		f.endField(!quoted && string(f.buffer[start:]) == f.null)
		start, quoted = len(f.buffer), false
	}
	for any := false; ; any = true {
		c, ended, err := f.readByte()
		switch {
		case err != nil:
			return nil, err
		case ended && inQuotes:
			return nil, refuse("22P04", "", "unterminated CSV quoted field")
		case ended && !any:
			return nil, io.EOF
		case inQuotes && c == f.escape[0]:
			next, err := f.in.Peek(1)
			if err == nil && (next[0] == f.quote[0] || next[0] == f.escape[0]) {
				f.buffer = append(f.buffer, next[0])
				_, _ = f.in.Discard(1) // it was peeked
				continue
			}
			if inQuotes = c != f.quote[0]; inQuotes {
				f.buffer = append(f.buffer, c)
			}
		case c == f.quote[0] && !ended:
			inQuotes, quoted = !inQuotes, true
		case inQuotes:
			f.buffer = append(f.buffer, c)
		case ended || c == '\n':
			endField()
			return f.skipHeader(f.readCSV)
		case c == '\r':
		case c == f.delimiter[0]:
			endField()
		default:
			f.buffer = append(f.buffer, c)
		}
	}
}

// skipHeader returns the row that was read, or the next if it is the header.
func (f *copyFields) skipHeader(next rowReader) ([][]byte, error) {
	if f.header && !f.begun {
		f.begun = true
		return next()
	}
	f.begun = true
	return f.fields(), nil
}

// readBinary reads a row of PostgreSQL's binary format.
func (f *copyFields) readBinary() ([][]byte, error) {
	wrong := func(err error) error {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return refuse("22P04", "", "unexpected end of binary COPY data")
		}
		return err
	}
	f.reset()
	if !f.begun {
		f.begun = true
		head := make([]byte, len(binaryHeader))
		if _, err := io.ReadFull(f.in, head); err != nil {
			return nil, wrong(err)
		}
		const signature = 11
		more := int64(network.Uint32(head[signature+4:]))
		if !bytes.Equal(head[:signature], []byte(binaryHeader[:signature])) || more > maxMessageBytes {
			return nil, refuse("22P04", "", "COPY file signature not recognized")
		}
		if _, err := io.CopyN(io.Discard, f.in, more); err != nil {
			return nil, wrong(err)
		}
	}
	var number [4]byte
	if _, err := io.ReadFull(f.in, number[:2]); err != nil {
		if errors.Is(err, io.EOF) { // ADBC sends no other end
			return nil, io.EOF
		}
		return nil, wrong(err)
	}
	count := int16(network.Uint16(number[:]))
	if count < 0 {
		_, err := io.Copy(io.Discard, f.in)
		return nil, errors.Join(err, io.EOF)
	}
	for range count {
		if _, err := io.ReadFull(f.in, number[:]); err != nil {
			return nil, wrong(err)
		}
		size := int(int32(network.Uint32(number[:])))
		if size > maxMessageBytes-len(f.buffer) {
			return nil, errLongRow
		}
		from := len(f.buffer)
		f.buffer = append(f.buffer, make([]byte, max(size, 0))...)
		if _, err := io.ReadFull(f.in, f.buffer[from:]); err != nil {
			return nil, wrong(err)
		}
		f.endField(size < 0)
	}
	return f.fields(), nil
}

// checkCount refuses a row that has not the columns of the table.
func checkCount(fields [][]byte, columns int) error {
	switch n := len(fields); {
	case n > columns:
		return fmt.Errorf("extra data after last expected column: there are %d, and the row has %d", columns, n)
	case n < columns:
		return fmt.Errorf("missing data: the row has %d of %d columns", n, columns)
	}
	return nil
}
