package json

import (
	"bytes"
	"context"
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// layout is how the values of a file stand in it, and what a row is made of.
type layout struct {
	lines  bool // each value has a line of its own, so the file can be read in parallel
	kind   rowKind
	names  []string // of the columns, if the first array has them
	inside bool     // the rows begin behind that one
}

// rowKind is the kind of values that are the rows of a file.
type rowKind uint8

const (
	objects rowKind = iota // their keys are the columns
	lists                  // arrays: the columns are column0, column1, …
	values                 // scalars or a mixture: there is one column, value
)

// maxLayoutBytes is how much of a file is looked at for its layout; if its first line is longer, it is as much as a chunk.
const maxLayoutBytes = 4 << 10

// framer returns a framer for the values of a file.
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

// findLayout looks at the first values of a file. spread tells that later ones have shown that they do not have a line each.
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

// hasLines reports whether the first value of a jsonl has a line for itself, or is no JSON on any number of lines either.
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

// rowKindOf returns what the rows of a file are made of, by those that its head holds. A few that are no objects among objects are faults.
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
		case err != nil: // no JSON, or a blank line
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

// rowKindOfCutRow is rowKindOf for a row that the head does not end, by its first byte.
func rowKindOfCutRow(first byte) rowKind {
	switch first {
	case '[':
		return lists
	case '"':
		return values
	}
	return objects
}

// layoutForFollowing returns what a scan.Format wants as Written: only lines with objects, and any values of a json, are followed.
func (l layout) layoutForFollowing(format string) func() (*connect.TextLayout, error) {
	switch {
	case l.kind != objects:
		return func() (*connect.TextLayout, error) {
			return nil, &connect.Error{Msg: "has rows that are no objects", Hint: "leave FOLLOW out, or have its program write objects"}
		}
	case !l.lines && format == "jsonl":
		return func() (*connect.TextLayout, error) {
			return nil, &connect.Error{Msg: "does not have a line for each value", Hint: "write (format = 'json') behind the name"}
		}
	}
	return nil
}

// keys returns the keys of the first rows. If these are not laid out as the head of the file let expect, it changes l.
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
	case fault == nil && (!s.faults || l.lines): // if both have faults, lines lose fewer rows
		return other, nil
	case fault != nil && l.lines: // a line tells best what is wrong with it
		return nil, fault
	}
	l.lines = !l.lines
	return keys, err
}

// isReadFailure reports an error that is no fault of the text, so that another layout would not mend it.
func isReadFailure(err error) bool {
	e, ok := errors.AsType[*connect.Error](err)
	return err != nil && (!ok || e.Err != nil)
}
