package formats

import (
	"bytes"
	"context"
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/scan"
)

// WholeRowsEnd determines how far a growing file can be read. It considers the complete rows that
// start at or after the given offset, and returns the end of the last one. If there is no such row
// yet, it returns the given offset. The next slice starts at the returned offset. The options must
// come from ResolveOptions.
//
// A slice is at most maxBytes long, unless a single row is longer. If maxBytes is 0, there is no
// limit. Once a file has stopped growing, its last slice may end without a newline.
func WholeRowsEnd(
	ctx context.Context, in scan.Input, from, maxBytes int64, display string, o connect.Options,
) (to int64, err error) {
	k, err := chooseKind("", display, o)
	if err != nil {
		return from, err
	}
	if !k.canReadSlices() {
		return from, k.sliceError(display)
	}
	if k.format == "json" {
		return json.LastWholeValueEnd(ctx, in, from, maxBytes, display)
	}
	c := &scan.RowEndFinder{Display: display, Quote: -1}
	if isRewritten(o) {
		return csv.WholeRowsEndRewritten(ctx, in, from, maxBytes, display, k.format, o.Reading.Written)
	}
	if k.format == "csv" || k.format == "tsv" {
		if c, err = csv.NewRowEndFinder(display, k.format, o); err != nil {
			return from, err
		}
	}
	return c.LastRowEnd(ctx, in, from, maxBytes)
}

// CanFollow reports whether a file can be read incrementally as it grows. Other files are read in
// full. The options must come from ResolveOptions.
func CanFollow(display string, o connect.Options) bool {
	k, err := chooseKind("", display, o)
	return err == nil && k.canReadSlices()
}

// wholeRows truncates the input before a final row that has no newline, because another process may
// still be writing that row.
func (k fileKind) wholeRows(ctx context.Context, in scan.Input, display string, o connect.Options) (scan.Input, error) {
	if in.Size() < 0 || !k.canReadSlices() {
		return in, nil
	}
	end, err := k.wholeEnd(ctx, in, display, o)
	if err != nil || end == in.Size() {
		return in, err
	}
	return scan.LimitInput(in, end), nil
}

func (k fileKind) wholeEnd(
	ctx context.Context, in scan.Input, display string, o connect.Options,
) (end int64, err error) {
	if k.format == "json" {
		return json.LastWholeValueEnd(ctx, in, 0, 0, display)
	}
	line := scan.RowEndFinder{Display: display, Quote: -1}
	if k.format != "csv" && k.format != "tsv" {
		return line.LastRowEnd(ctx, in, 0, 0)
	}
	head, _, err := scan.ReadHead(in, 0, lineEndProbeBytes)
	if err != nil {
		return 0, scan.ReadError(err, display)
	}
	if bytes.IndexByte(head, '\r') >= 0 && bytes.IndexByte(head, '\n') < 0 || bytes.IndexByte(head, 0) >= 0 {
		return in.Size(), nil // the file has CR line endings or is UTF-16, and the reader handles those cases
	}
	if in.Size() <= maxHeadBytes {
		header := false // treat the header as a row
		o.Format, o.Header, o.Skip = k.String(), &header, nil
		if end, err = WholeRowsEnd(ctx, in, 0, 0, display, o); err == nil {
			_, err = WholeRowsEnd(ctx, in, end, 0, display, o)
		}
		described, ok := errors.AsType[*connect.Error](err)
		if unreadable := !ok || described.Err != nil && !errors.Is(err, connect.ErrOdd); err == nil || unreadable {
			return end, err
		}
	}
	return line.LastRowEnd(ctx, in, 0, 0) // the quoting is nonstandard
}

// lineEndProbeBytes is the number of bytes of a CSV file that are examined to detect its line
// endings.
const lineEndProbeBytes = 4 << 10

// maxHeadBytes is the size limit up to which a CSV file is scanned for quotes in order to find its
// last complete row. In a larger file, the sampled rows do not reach the end.
const maxHeadBytes = 16 << 20

// LeavesRest reports whether the reader of a file omits an incomplete final row, as described for
// scan.GrowingInput.
func LeavesRest(display string, o connect.Options) bool {
	k, err := chooseKind("", display, o)
	return err == nil && k.canReadSlices() && k.canAppend() && !isRewritten(o)
}

// isRewritten reports whether a CSV file is normalized as it is read.
func isRewritten(o connect.Options) bool {
	return o.Reading != nil && o.Reading.Written != nil && o.Reading.Written.Odd
}

// canReadSlices reports whether a slice of the file can be read without reading the data that
// precedes the slice.
func (k fileKind) canReadSlices() bool { return k.isText() && k.compression == "" }

func (k fileKind) sliceError(display string) error {
	return &connect.Error{
		File: display, Msg: "format " + k.String() + " cannot be read incrementally as the file grows",
		Hint: "use an uncompressed text format",
	}
}

// checkSlice rejects a slice of a file that can only be read in full.
func (k fileKind) checkSlice(in scan.Input, display string) error {
	if s, ok := in.(scan.Slice); ok && s.From() > 0 && !k.canReadSlices() {
		return k.sliceError(display)
	}
	return nil
}
