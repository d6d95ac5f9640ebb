package json

import (
	"bytes"
	"context"
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// layout describes how values are arranged in a file and what kind of value forms a row.
type layout struct {
	lines  bool // one value per line, so the file can be read in parallel
	kind   rowKind
	names  []string // column names from the first array, if it is a header
	inside bool     // the rows start after the header array
}

// rowKind is the kind of JSON value that forms a row.
type rowKind uint8

const (
	objects rowKind = iota // objects: the keys are the columns
	lists                  // arrays: the columns are column0, column1, …
	values                 // scalars or mixed kinds: a single column named value
)

// maxLayoutBytes is the number of bytes that are examined to detect the layout. If the first line
// is longer, a whole chunk is examined.
const maxLayoutBytes = 4 << 10

// framer returns the valueFinder for this layout.
func (l layout) framer(format string, slice bool) valueFinder {
	if l.lines {
		return lineFinder{}
	}
	f := &documentFinder{lists: format == "jsonl", slice: slice}
	if l.inside {
		f.state = resumed
	}
	return f
}

// findLayout detects the layout from the first values of a file. The argument named spread is true
// if it is already known that the file does not have one value per line further on.
func findLayout(in scan.Input, start int64, format string, spread bool) (layout, error) {
	head, eof, err := scan.ReadHead(in, start, maxLayoutBytes)
	if err == nil && !eof && bytes.IndexByte(head[skipSpace(head, 0):], '\n') < 0 {
		head, eof, err = scan.ReadHead(in, start, scan.ChunkBytes)
	}
	if err != nil {
		return layout{}, err
	}
	l := layout{lines: format == "jsonl" && !spread}
	if l.lines {
		l.lines = hasLines(head, eof)
	}
	l.kind = rowKindOf(head, eof, l.framer(format, true))
	return l, nil
}

// hasLines reports whether a JSONL file should be read line by line. This is the case if the file's
// first value is alone on its line, or if that value is invalid even when it is allowed to span
// lines.
func hasLines(head []byte, eof bool) bool {
	head = head[skipSpace(head, 0):]
	if len(head) == 0 {
		return true
	}
	line, _, ended := bytes.Cut(head, []byte{'\n'})
	if v, err := scanValue(line, 0, 0); err == nil && skipSpace(line, v.end) == len(line) {
		first := skipSpace(line, 1)
		return v.kind != '[' || bytes.IndexByte([]byte("{[]"), line[first]) < 0
	}
	if !ended && !eof {
		return true
	}
	_, err := scanValue(head, 0, 0)
	return err != nil && (eof || !err.mayBeCut(head))
}

// rowKindOf determines the kind of the rows from the start of a file. If any row is an object, the
// rows are objects and the other values are errors.
func rowKindOf(head []byte, eof bool, f valueFinder) (kind rowKind) {
	for pos, rows := 0, 0; ; {
		found, fault := f.next(head, pos, len(head), eof)
		if fault != nil || !found.whole {
			if pos = skipSpace(head, found.next); pos == len(head) || rows > 0 && head[pos] != '{' {
				return kind
			}
			return rowKindOfCutRow(head[pos])
		}
		row := head[found.start:found.end]
		pos = found.next
		v, err := scanValue(row, skipSpace(row, 0), 0)
		switch {
		case err != nil: // invalid JSON or a blank line
			continue
		case v.kind == '{':
			return objects
		case v.kind != '[' || kind == values:
			kind = values
		default:
			kind = lists
		}
		rows++
	}
}

// rowKindOfCutRow determines the kind of an incomplete row from its first byte.
func rowKindOfCutRow(first byte) rowKind {
	switch first {
	case '[':
		return lists
	case '"':
		return values
	}
	return objects
}

// layoutForFollowing returns the function to use as scan.Format.Written. A file can be streamed
// only if its rows are objects. In JSONL, each object must also be on its own line.
func (l layout) layoutForFollowing(format string) func() (*connect.TextLayout, error) {
	switch {
	case l.kind != objects:
		return func() (*connect.TextLayout, error) {
			return nil, &connect.Error{
				Msg: "the rows are not JSON objects", Hint: "remove FOLLOW, or write the rows as objects",
			}
		}
	case !l.lines && format == "jsonl":
		return func() (*connect.TextLayout, error) {
			return nil, &connect.Error{
				Msg: "the file does not have one value per line", Hint: "add (format = 'json') after the file name",
			}
		}
	}
	return nil
}

// keys samples the first rows and returns the object keys that they contain. It updates s.layout if
// the rows contradict the layout that was detected from the start of the file.
func (s *sampler) keys(ctx context.Context, format string) (*keyShapes, error) {
	l := s.layout
	keys, err := s.sample(ctx)
	if isReadFailure(err) {
		return nil, err
	}
	if format != "jsonl" || l.lines && !s.parts || !l.lines && !s.faults && err == nil {
		return keys, err
	}
	l.lines = !l.lines
	other, fault := s.sample(ctx)
	switch {
	case isReadFailure(fault):
		return nil, fault
	case fault == nil && (!s.faults || l.lines):
		// If both layouts cause errors, prefer reading line by line, which loses fewer rows.
		return other, nil
	case fault != nil && l.lines: // reading by line produces the better error message
		return nil, fault
	}
	l.lines = !l.lines
	return keys, err
}

// isReadFailure reports whether err is unrelated to the file's syntax, so that trying another
// layout would not help.
func isReadFailure(err error) bool {
	e, ok := errors.AsType[*connect.Error](err)
	return err != nil && (!ok || e.Err != nil)
}
