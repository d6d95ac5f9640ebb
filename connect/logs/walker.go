package logs

import (
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/scan"
)

// objectWalker is the walker of package json.
type objectWalker interface {
	scan.Walker
	scan.NestedWalker
	scan.RowFilter
}

// walker has faults speak of the log, not of the JSON that it was made into.
type walker struct {
	objectWalker
	format string
}

func (w *walker) Rows(out *column.Spans, most, limit int) (more bool, err error) {
	more, err = w.objectWalker.Rows(out, most, limit)
	return more, describeMisfit(err, w.format)
}

func (w *walker) Count(out *column.Spans, limit int) (rows int, err error) {
	rows, err = w.objectWalker.Count(out, limit)
	return rows, describeMisfit(err, w.format)
}

// describeMisfit rewrites the error about a line of another form, from a walker or from the sample. Other errors stay as they are.
func describeMisfit(err error, format string) error {
	e, ok := errors.AsType[*connect.Error](err)
	if f, isFault := errors.AsType[*scan.Fault](err); isFault {
		e, ok = &f.Err, true
	}
	if ok && json.IsSyntaxError(e) {
		e.Msg, e.Hint = "the line is not one of format "+format, "on_error = 'skip' passes over such lines, and counts them"
	}
	return err
}
