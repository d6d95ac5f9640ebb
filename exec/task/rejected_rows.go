package task

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// withoutRejectColumns returns the scan's columns except for the reject columns, which the source
// does not produce.
func withoutRejectColumns(columns []connect.Column) []connect.Column {
	if n := len(columns); n > 0 && columns[n-1].Pseudo == connect.PseudoRejectedReason {
		return columns[:n-len(connect.RejectPseudos())]
	}
	return columns
}

// A rejectReader wraps a reader and adds the REJECTS INTO columns to its batches. Rejected rows are
// returned in separate batches. See connect.RejectPseudos.
type rejectReader struct {
	connect.Reader
	scan    connect.Scan
	columns []connect.Column // scan.Columns followed by the reject columns
	stored  types.Schema
	pending []connect.Reject
	isDone  bool
}

// add implements connect.Scan.Reject.
func (r *rejectReader) add(row connect.Reject) {
	if utf8.Valid(row.Text) {
		row.Text = slices.Clone(row.Text)
	} else {
		row.Text = text.AppendBytes(nil, row.Text)
	}
	r.pending = append(r.pending, row)
}

// Next implements connect.Reader.
func (r *rejectReader) Next() (*connect.Batch, error) {
	if len(r.pending) > 0 {
		return r.takeRejects(), nil
	}
	if r.isDone {
		return nil, io.EOF
	}
	b, err := r.Reader.Next()
	// Sort the rejects, because a reader reports malformed rows before it reports invalid values.
	slices.SortStableFunc(r.pending, func(a, b connect.Reject) int { return cmp.Compare(a.Offset, b.Offset) })
	if r.isDone = errors.Is(err, io.EOF); r.isDone {
		return r.Next()
	}
	if err != nil {
		return nil, err
	}
	if b.Rows == 0 {
		b.Release()
		return r.Next()
	}
	for _, f := range connect.RejectPseudos() {
		b.Columns = append(b.Columns, array.MakeArrayOfNull(r.scan.Alloc, f.Type.Arrow(), b.Rows))
	}
	return b, nil
}

// takeRejects removes one batch of rows from the pending rejects.
func (r *rejectReader) takeRejects() *connect.Batch {
	rows := r.pending[:min(len(r.pending), r.scan.BatchRows)]
	r.pending = r.pending[len(rows):]
	b := &connect.Batch{Rows: len(rows)}
	for _, c := range r.columns {
		b.Columns = append(b.Columns, r.rejectColumn(c, rows))
	}
	return b
}

func (r *rejectReader) rejectColumn(c connect.Column, rows []connect.Reject) arrow.Array {
	switch c.Pseudo {
	case "":
		t, _ := c.TypeIn(r.stored)
		nulls, _ := vec.FromLiteral(r.scan.Alloc, nil, t, len(rows)) // NULL is valid for every type
		return nulls
	case connect.PseudoLine, connect.PseudoOffset:
		numbers := array.NewInt64Builder(r.scan.Alloc)
		defer numbers.Release()
		for _, row := range rows {
			switch {
			case c.Pseudo == connect.PseudoLine && row.Line > 0:
				numbers.Append(row.Line)
			case c.Pseudo == connect.PseudoOffset && row.Offset >= 0:
				numbers.Append(row.Offset)
			default:
				numbers.AppendNull()
			}
		}
		return numbers.NewArray()
	}
	texts := vec.NewViewBuilder(r.scan.Alloc, types.STRING.Arrow(), len(rows))
	for _, row := range rows {
		switch c.Pseudo {
		case connect.PseudoFile:
			texts.AppendString(row.File)
		case connect.PseudoRejectedText:
			texts.Append(row.Text)
		default:
			texts.AppendString(strings.ToValidUTF8(row.Reason, "?"))
		}
	}
	return texts.Finish()
}
