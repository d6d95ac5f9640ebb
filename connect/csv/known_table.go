package csv

import (
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/scan"
)

// KnownTable describes comma-separated rows that the reader of another format generates. The text
// has no header, and blank lines are skipped. To distinguish a NULL from a blank line, each row of
// a single-column table ends with an extra, empty field.
type KnownTable struct {
	Names     []string            // nil if the table has no header
	Guesses   []infer.ColumnGuess // one per column, based on all rows
	Notices   []string
	EmptyHint string                       // overrides the error hint for a table without columns
	Unescape  func(dst, src []byte) []byte // decodes a quoted field that contains a quote
}

// OpenTable is like Open for text whose layout and types are already known.
func OpenTable(in scan.Input, display string, known KnownTable, o connect.Options) (*scan.Source, error) {
	o = o.Normalized()
	d, err := newDialect("csv", connect.Options{Null: o.Null, OnError: o.OnError, Header: o.Header})
	if err != nil {
		return nil, &connect.Error{File: display, Msg: err.Error()}
	}
	if err := checkFlat(display, "a sheet", o); err != nil {
		return nil, err
	}
	t := tableInfo{names: known.Names, width: len(known.Guesses), in: in, notices: known.Notices}
	if t.width > 0 {
		d.header = known.Names != nil
	}
	if t.width == 1 {
		t.width, d.spare = 2, 1
	}
	f, err := d.newFormat(t, display, o)
	if err != nil {
		if empty, ok := errors.AsType[*connect.Error](err); ok && known.EmptyHint != "" {
			empty.Hint = known.EmptyHint
		}
		return nil, connect.WithFile(err, display)
	}
	f.Unescape = known.Unescape
	if o.HasOtherColumns { // widen the types from earlier files to fit this file, not the reverse
		o.KnownColumns = nil
	}
	err = d.inferTypes(&f, o, func(unknown []int) error {
		guesses := make([]infer.ColumnGuess, len(unknown))
		for i, column := range unknown {
			guesses[i] = known.Guesses[column]
		}
		f.ApplyGuesses(unknown, guesses)
		return nil
	})
	if err != nil {
		return nil, connect.WithFile(err, display)
	}
	return scan.NewSource(in, f), nil
}
