package formats

import (
	"bytes"
	"errors"
	"io"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/arrowipc"
	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/lines"
	"github.com/rainsql/rainsql/connect/parquet"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/connect/xlsx"
	"github.com/rainsql/rainsql/expr/types"
)

// NewSink starts writing a file, which appears atomically at Commit. The mode option specifies how
// an existing file is handled. In append mode, the header is written only to an empty file, and
// must otherwise match the existing header.
func NewSink(place Place, path, display string, schema types.Schema, o connect.Options) (connect.Sink, error) {
	k, err := chooseKind(path, display, o)
	if err != nil {
		return nil, err
	}
	if err := k.checkMode(o); err != nil {
		return nil, connect.WithFile(err, display)
	}
	mode, err := o.WriteMode()
	if err != nil {
		return nil, err
	}
	var enc write.Encoder
	if k.isText() {
		if enc, err = newEncoder(k.format, schema, o); err != nil {
			return nil, connect.WithFile(err, display)
		}
	}
	out, err := place.Create(path, display, mode)
	if err != nil {
		return nil, err
	}
	if o.AddsRowGroups {
		return newParquetAppender(out, display, schema, o)
	}
	fresh := true
	if k.canAppend() {
		var cut bool
		if fresh, cut, err = needsHeader(out, enc, k, display); err != nil {
			return nil, errors.Join(err, out.Abort())
		}
		if cut {
			enc, fresh = lineEnder{enc}, true
		}
	}
	sink, err := newSink(out, enc, k, display, schema, o, fresh)
	if err != nil {
		return nil, errors.Join(connect.WithFile(err, display), out.Abort())
	}
	return sink, nil
}

// newParquetAppender returns a sink that appends row groups to the existing file of a target.
func newParquetAppender(out Target, display string, schema types.Schema, o connect.Options) (connect.Sink, error) {
	old, err := out.Existing()
	if err != nil {
		return nil, errors.Join(err, out.Abort())
	}
	sink, err := parquet.NewAppender(out, old, display, schema, o)
	if err != nil {
		return nil, errors.Join(err, out.Abort())
	}
	return sink, nil
}

// newSink returns a sink that writes rows in the given format to the output.
func newSink(
	out write.Output, enc write.Encoder, k fileKind, display string, schema types.Schema, o connect.Options,
	isNewFile bool,
) (connect.Sink, error) {
	switch k.format {
	case "parquet":
		return parquet.NewSink(out, schema, o)
	case "arrow", "arrows":
		return arrowipc.NewSink(out, schema, o, k.format == "arrows")
	case "xlsx":
		return xlsx.NewSink(out, display, schema, o)
	}
	if k.compression != "" {
		packed, err := compress.Create(out, k.compression)
		if err != nil {
			return nil, err
		}
		out = packed
	}
	return write.New(enc, out, isNewFile), nil
}

// lineEnder is an Encoder that writes a newline in place of the header, for appending to a file
// that lacks a final newline.
type lineEnder struct{ write.Encoder }

// Header implements write.Encoder.
func (lineEnder) Header(dst []byte) []byte { return append(dst, '\n') }

// needsHeader reports whether the new rows are the first in the file, and therefore need a header.
// When appending, it checks that the header of the new rows matches the existing one. The result
// named cut is true if the existing file is compressed and lacks a final newline. For uncompressed
// files, the target adds the newline itself.
func needsHeader(out Target, enc write.Encoder, k fileKind, display string) (fresh, cut bool, err error) {
	old, err := out.Existing()
	if old == nil || err != nil {
		if len(enc.Header(nil)) > 0 {
			out.RequireEmptyTarget() // otherwise a concurrent writer could add a second header
		}
		return true, false, err
	}
	if k.compression == "" {
		if err := out.EndLine(); err != nil {
			return false, false, errors.Join(err, old.Close())
		}
	}
	unpacked, err := decompress(old, k, display, connect.Options{})
	if err != nil {
		return false, false, errors.Join(err, old.Close())
	}
	defer unpacked.Close() //nolint:errcheck // read-only
	want := enc.Header(nil)
	have := make([]byte, len(want)+4) // space for a byte order mark and a CR
	n, err := unpacked.ReadAt(have, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return false, false, scan.ReadError(err, display)
	}
	line, _, _ := bytes.Cut(bytes.TrimPrefix(have[:n], []byte("\xEF\xBB\xBF")), []byte{'\n'})
	if len(want) > 0 && !bytes.Equal(bytes.TrimSuffix(line, []byte{'\r'}), want[:len(want)-1]) {
		return false, false, &connect.Error{
			File: display, Line: 1, Msg: "the header does not match the rows being appended",
			Hint: "write the columns " + string(line) + ", or use mode = 'replace'",
		}
	}
	if k.compression == "" {
		return false, false, nil
	}
	cut, err = endsWithinLine(unpacked, display)
	return false, cut, err
}

// endsWithinLine reads the input to the end and reports whether it lacks a final newline.
func endsWithinLine(in scan.Input, display string) (bool, error) {
	part, last := make([]byte, 64<<10), byte('\n')
	for at := int64(0); ; in.Forget(at) {
		n, err := in.ReadAt(part, at)
		if n > 0 {
			last = part[n-1]
		}
		if at += int64(n); errors.Is(err, io.EOF) {
			return last != '\n', nil
		} else if err != nil {
			return false, scan.ReadError(err, display)
		}
	}
}

// NewWriter returns a sink that writes rows to w in one of the formats that Names lists. Commit
// flushes the buffer but does not close w.
func NewWriter(w io.Writer, format string, schema types.Schema, o connect.Options) (connect.Sink, error) {
	o.Format = format
	k, err := chooseKind("", "", o)
	if err == nil {
		err = k.checkWritable()
	}
	if err != nil {
		return nil, err
	}
	var enc write.Encoder
	if k.isText() {
		if enc, err = newEncoder(k.format, schema, o); err != nil {
			return nil, err
		}
	}
	return newSink(write.StreamOutput{Writer: w}, enc, k, "", schema, o, true)
}

func newEncoder(format string, schema types.Schema, o connect.Options) (write.Encoder, error) {
	switch format {
	case "json", "jsonl":
		if o.Header != nil {
			return nil, optionFormatError("header", format)
		}
		return json.NewEncoder(format, schema, o.Optional)
	case "text":
		return lines.NewEncoder(schema)
	}
	return csv.NewEncoder(format, schema, o)
}
