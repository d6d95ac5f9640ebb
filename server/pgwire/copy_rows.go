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

// copyData is an io.Reader over the CopyData messages that follow COPY … FROM STDIN.
type copyData struct {
	ctx    context.Context // checked after each message arrives
	client *client
	rest   []byte // unread part of the last message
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
			return 0, newError(queryCanceled, "", "COPY from stdin failed: %s", m.Message)
		case *pgproto3.Flush, *pgproto3.Sync:
		default:
			return 0, &lostError{newError(protocolViolation, "", "unexpected message %T during COPY from stdin", m)}
		}
	}
	n := copy(p, d.rest)
	d.rest = d.rest[n:]
	return n, nil
}

// A rowReader returns the fields of the next row, with nil for NULL, or io.EOF at the end. The
// fields are valid until the next call.
type rowReader func() ([][]byte, error)

// reader returns a rowReader for the configured format.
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

// copyFields parses rows. The fields of the current row are stored consecutively in one buffer.
type copyFields struct {
	*copyOptions
	in     *bufio.Reader
	buffer []byte
	ends   []int  // end offset of each field in the buffer
	nulls  []bool // whether each field is NULL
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

var errLongRow = newError("54000", "", "COPY row exceeds the limit of %d MB", maxMessageBytes>>20)

// readByte reads the next byte of a row. The "ended" result is true at the end of the data.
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

// escaped returns the character that is represented by a backslash followed by the given letter.
func escaped(letter byte) byte {
	for c := byte('\b'); c <= '\r'; c++ {
		if escapeOf(c) == letter {
			return c
		}
	}
	return letter
}

// readText reads a row in text format. A line containing only \. ends the data, as in psql scripts.
func (f *copyFields) readText() ([][]byte, error) {
	f.reset()
	var written []byte // the field before unescaping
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
				return nil, errors.Join(err, newError("22P04", "", "unexpected end of COPY data after a backslash"))
			}
			written = append(written, c)
			f.buffer = append(f.buffer, escaped(c))
		default:
			written, f.buffer = append(written, c), append(f.buffer, c)
		}
	}
}

// readCSV reads a row in CSV format.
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
			return nil, newError("22P04", "", "unterminated CSV quoted field")
		case ended && !any:
			return nil, io.EOF
		case inQuotes && c == f.escape[0]:
			next, err := f.in.Peek(1)
			if err == nil && (next[0] == f.quote[0] || next[0] == f.escape[0]) {
				f.buffer = append(f.buffer, next[0])
				_, _ = f.in.Discard(1) // cannot fail after Peek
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

// skipHeader returns the current row, or the next row if the current one is the header.
func (f *copyFields) skipHeader(next rowReader) ([][]byte, error) {
	if f.header && !f.begun {
		f.begun = true
		return next()
	}
	f.begun = true
	return f.fields(), nil
}

// readBinary reads a row in PostgreSQL's binary format.
func (f *copyFields) readBinary() ([][]byte, error) {
	wrong := func(err error) error {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return newError("22P04", "", "unexpected end of binary COPY data")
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
			return nil, newError("22P04", "", "COPY file signature not recognized")
		}
		if _, err := io.CopyN(io.Discard, f.in, more); err != nil {
			return nil, wrong(err)
		}
	}
	var number [4]byte
	if _, err := io.ReadFull(f.in, number[:2]); err != nil {
		if errors.Is(err, io.EOF) { // ADBC does not send the trailer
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

// checkCount returns an error if a row has the wrong number of fields.
func checkCount(fields [][]byte, columns int) error {
	switch n := len(fields); {
	case n > columns:
		return fmt.Errorf("extra data after last expected column: expected %d columns, found %d", columns, n)
	case n < columns:
		return fmt.Errorf("missing data: the row has %d of %d columns", n, columns)
	}
	return nil
}
