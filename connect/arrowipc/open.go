// Package arrowipc reads and writes the Arrow IPC formats. The file format (.arrow, .feather, .ipc)
// has an index at the end. The stream format (.arrows) has no index and can therefore be read from
// a pipe.
//
// Only the requested columns are read, and values are not copied if the engine supports their
// layout. All references in buffers are validated before rows are returned, and all sizes that
// messages declare are validated before memory is allocated.
//
// Arrow types that RQL lacks are mapped to the closest RQL type:
//   - Unsigned integers become the next wider signed type, and UINT64 becomes DECIMAL(20,0).
//   - Times of day and UUIDs become TIME and UUID, which are stored as strings.
//   - Durations become INTERVAL.
//   - MAP becomes LIST<STRUCT<key, value>>.
//   - Timestamps of any unit become microseconds in UTC, with finer digits truncated.
//   - The null type becomes STRING.
//
// An unsupported column causes an error only if a query reads it.
package arrowipc

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/arrowipc/internal/flat"
	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

const magic = "ARROW1"

// Open returns a source that reads from the given input, and takes ownership of the input on
// success. The display argument is the file name used in messages and in _file. The leading bytes
// determine whether the input is in the file format or the stream format. The context applies only
// to opening. The only option that has an effect is "columns", which overrides the types of the
// named columns.
func Open(ctx context.Context, in scan.Input, display string, o connect.Options) (src connect.Source, err error) {
	defer connect.RecoverPanic(&err, display)
	head := make([]byte, len(magic))
	n, err := in.ReadAt(head, 0)
	if n < len(head) {
		if err = (input{in: in}).tooShort(n, err); err != nil {
			return nil, &connect.Error{
				File: display, Msg: err.Error(), Hint: "specify its actual format: (format = '…')", Err: err,
			}
		}
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	s := &Source{in: in, display: display}
	switch {
	case bytes.HasPrefix(head, []byte("FEA1")):
		return nil, &connect.Error{
			File: display, Msg: "Feather version 1 is not supported", Hint: "rewrite the file with a newer library",
		}
	case string(head) == magic && in.Size() >= 0:
		err = s.openFile()
	default:
		if string(head) == magic {
			s.start = 8 // if a pipe carries the file format, parse the stream that follows the magic number
		}
		err = s.openStream()
	}
	if err != nil {
		return nil, s.damaged(err)
	}
	names := make([]string, len(s.cols))
	for i, f := range s.cols {
		names[i] = f.name
	}
	for i, name := range infer.UsableNames(names) {
		s.schema = append(s.schema, types.Field{Name: name, Type: s.cols[i].typ})
	}
	if err := s.overrideTypes(o); err != nil {
		return nil, connect.WithFile(err, display)
	}
	return s, nil
}

func (f input) tooShort(n int, err error) error {
	if err != nil && !isEnd(err) {
		return &readError{err}
	}
	return fmt.Errorf("not an Arrow file or stream: it has only %d bytes", n)
}

// damaged returns an error about the file's contents, with the file name added.
func (s *Source) damaged(err error) error {
	if e, ok := errors.AsType[*connect.Error](err); ok {
		return connect.WithFile(e, s.display)
	}
	if _, ok := errors.AsType[*readError](err); ok {
		return &connect.Error{File: s.display, Msg: err.Error(), Err: err}
	}
	return &connect.Error{
		File: s.display, Msg: err.Error(), Hint: "the file is damaged: copy or export it again", Err: err,
	}
}

// openFile reads the index at the end of the file.
func (s *Source) openFile() error {
	var read int64
	in := input{in: s.in, read: &read}
	size := s.in.Size()
	const trail = 4 + len(magic)
	if size < int64(8+trail) {
		return errors.New("the file ends after its header")
	}
	tail, err := in.bytes(size-int64(trail), trail)
	if err != nil {
		return err
	}
	if string(tail[4:]) != magic {
		return &connect.Error{Msg: "the Arrow file has no footer", Hint: "it is truncated or is still being written"}
	}
	n := int64(int32(binary.LittleEndian.Uint32(tail)))
	if n <= 0 || n > maxMetadata || n > size-int64(8+trail) {
		return fmt.Errorf("the footer declares an index of %d bytes, but the file has only %d", n, size)
	}
	b, err := in.bytes(size-int64(trail)-n, int(n))
	if err != nil {
		return err
	}
	buf := flat.New(b)
	footer := buf.Root()
	// A version of 0 means unset, which is acceptable because each message has its own version.
	if v := footer.Int16(0, 0); buf.Err() == nil && v != 0 && (v < 3 || v > 4) {
		return connect.Unsupported("metadata version %d is not supported", v+1)
	}
	if s.cols, err = readSchema(footer.Table(1)); err == nil {
		err = buf.Err()
	}
	if err != nil {
		return err
	}
	end := size - int64(trail) - n
	if s.dicts, err = readBlocks(footer.Vector(2, 24), end); err != nil {
		return err
	}
	if s.blocks, err = readBlocks(footer.Vector(3, 24), end); err != nil {
		return err
	}
	s.isFile = true
	return buf.Err()
}

// block is the location of a message in the file.
type block struct{ off, size int64 }

func readBlocks(v flat.Vector, end int64) ([]block, error) {
	out := make([]block, v.Len())
	last := int64(8)
	for i := range out {
		off, head, body := v.Int64(i, 0), int64(v.Int32(i, 8)), v.Int64(i, 16)
		if off < last || off > end || head <= 0 || body < 0 || head > end-off || body > end-off-head {
			return nil, errors.New("the index refers to messages that do not exist")
		}
		out[i] = block{off, head + body}
		last = off + head + body
	}
	return out, nil
}

// openStream reads the first message, which is the schema.
func (s *Source) openStream() error {
	var read int64
	m, err := readMessage(input{in: s.in, read: &read}, s.start)
	if err != nil || m == nil || m.kind != schemaMessage {
		return &connect.Error{
			Msg: "not an Arrow file or stream", Hint: "specify its actual format: (format = '…')", Err: err,
		}
	}
	if s.cols, err = readSchema(m.header); err == nil {
		err = m.buf.Err()
	}
	s.start = m.next()
	return err
}

// overrideTypes applies the columns option.
func (s *Source) overrideTypes(o connect.Options) error {
	s.recast = make([]bool, len(s.schema))
	if err := infer.OverrideTypes(s.schema, o); err != nil {
		return err
	}
	for i, f := range s.schema {
		c := s.cols[i]
		switch {
		case f.Type.Equal(c.typ) || c.unsupported != "":
			s.schema[i].Type = c.typ
		case !recast.CanCast(c.typ, f.Type):
			return &connect.Error{
				Column: f.Name, Msg: fmt.Sprintf("stored as %s and cannot be read as %s", c.typ, f.Type),
				Hint: "remove it from the columns option and use CAST in the query",
			}
		default:
			s.recast[i] = true
		}
	}
	return nil
}
