package parquet

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

const (
	magic      = "PAR1"
	tailBytes  = 64 << 10 // size of the first read, enough for most footers
	maxFooter  = 256 << 20
	trailBytes = 8 // the footer length and the magic bytes
)

// Open returns a source that reads a Parquet file, and takes ownership of the input on success. The
// display argument is the file name used in messages and in _file. The context applies only to
// opening. The only option that has an effect is "columns", which overrides the types of the named
// columns.
func Open(ctx context.Context, in scan.Input, display string, o connect.Options) (src connect.Source, err error) {
	defer connect.RecoverPanic(&err, display)
	if in.Size() < 0 {
		return nil, &connect.Error{
			File: display, Msg: "cannot read Parquet from a pipe because its footer is at the end",
			Hint: "write it to a file first, or use the Arrow stream format",
		}
	}
	footer, err := readFooter(in, display)
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, context.Cause(ctx)
	}
	s := &Source{in: in, display: display}
	decoded, err := o.Samples.DecodedFooter(footer, in.Size(), s.decodeFooter)
	if err != nil {
		return nil, err
	}
	if s.fileLayout == nil { // the layout is from the cache
		s.fileLayout = decoded.(*fileLayout)
		if s.cols, s.leaves, err = newTree(s.elements); err != nil {
			return nil, damaged(display, err.Error())
		}
	}
	names := make([]string, len(s.cols))
	for i, c := range s.cols {
		names[i] = c.name
	}
	for i, name := range infer.UsableNames(names) {
		s.schema = append(s.schema, types.Field{Name: name, Type: s.cols[i].typ})
	}
	if err := s.override(o); err != nil {
		return nil, connect.WithFile(err, display)
	}
	return s, nil
}

// decodeFooter decodes and validates a footer. It sets the layout and the columns of s, and returns
// the layout.
func (s *Source) decodeFooter(footer []byte) (any, error) {
	f, err := meta.ReadFile(footer)
	if err != nil {
		return nil, damaged(s.display, "the footer is damaged: "+err.Error())
	}
	if f.Encrypted {
		return nil, encrypted(s.display)
	}
	if s.cols, s.leaves, err = newTree(f.Schema); err != nil {
		return nil, damaged(s.display, err.Error())
	}
	s.fileLayout = &fileLayout{elements: f.Schema, orders: f.Orders, createdBy: f.CreatedBy, table: f.Table}
	err = s.listGroups(f)
	s.unused = s.in.Size() - int64(len(magic)+len(footer)+trailBytes) - s.groupBytes()
	return s.fileLayout, err
}

func damaged(display, msg string) error {
	return &connect.Error{File: display, Msg: msg, Hint: "copy or export the file again"}
}

func encrypted(display string) error {
	return &connect.Error{
		File: display, Msg: "encrypted files are not supported", Hint: "decrypt the file with the tool that wrote it",
	}
}

// readFooter returns the metadata at the end of the file.
func readFooter(in scan.Input, display string) ([]byte, error) {
	size := in.Size()
	if size < int64(len(magic)+trailBytes) {
		var cause error
		if size == 0 {
			cause = connect.ErrEmpty // a multi-file source treats such a file as having no rows
		}
		return nil, &connect.Error{
			File: display, Msg: fmt.Sprintf("not a Parquet file: it has only %d bytes", size),
			Hint: "specify its actual format: (format = '…')", Err: cause,
		}
	}
	tail := make([]byte, min(size, tailBytes))
	if err := readFull(in, tail, size-int64(len(tail))); err != nil {
		return nil, &connect.Error{File: display, Msg: err.Error(), Err: err}
	}
	end := tail[len(tail)-trailBytes:]
	switch string(end[4:]) {
	case magic:
	case "PARE":
		return nil, encrypted(display)
	default:
		return nil, notParquet(in, display)
	}
	n := int64(binary.LittleEndian.Uint32(end))
	switch {
	case n > size-int64(len(magic)+trailBytes):
		return nil, damaged(display,
			fmt.Sprintf("the footer declares a size of %d bytes, but the file has only %d", n, size))
	case n > maxFooter:
		return nil, damaged(display, fmt.Sprintf("the footer declares a size of %d bytes, but the limit is %d",
			n, maxFooter))
	}
	if n+trailBytes <= int64(len(tail)) {
		return tail[int64(len(tail))-n-trailBytes : len(tail)-trailBytes], nil
	}
	const decodedFactor = 8
	if err := scan.ClaimMemory("Parquet footer", decodedFactor*n); err != nil {
		return nil, connect.WithFile(err, display)
	}
	footer := make([]byte, n)
	if err := readFull(in, footer, size-n-trailBytes); err != nil {
		return nil, &connect.Error{File: display, Msg: err.Error(), Err: err}
	}
	return footer, nil
}

// notParquet returns the error for a file without the trailing magic bytes. It distinguishes a
// truncated Parquet file from a file in another format.
func notParquet(in scan.Input, display string) error {
	head := make([]byte, len(magic))
	if readFull(in, head, 0) == nil && bytes.Equal(head, []byte(magic)) {
		return &connect.Error{
			File: display, Msg: "the Parquet file has no footer", Hint: "it is truncated or is still being written",
		}
	}
	return &connect.Error{File: display, Msg: "not a Parquet file", Hint: "specify its actual format: (format = '…')"}
}
