package logs

import (
	"bytes"
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/scan"
)

// objectWalker is the interface of the walker in package json.
type objectWalker interface {
	scan.Walker
	scan.NestedWalker
	scan.RowFilter
	scan.RowTexts
}

// walker rewrites errors so that they refer to the log rather than to the intermediate JSON.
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

// RowText implements scan.RowTexts. A line that matches the format but has an invalid value is
// returned as a JSON object.
func (w *walker) RowText(start int, reason *connect.Error) []byte {
	_ = describeMisfit(reason, w.format) // modifies the reason in place
	return bytes.TrimPrefix(w.objectWalker.RowText(start, reason), []byte(misfit))
}

// describeMisfit rewrites an error about a line that does not match the format. The error may come
// from a walker or from sampling. Other errors are returned unchanged.
func describeMisfit(err error, format string) error {
	e, ok := errors.AsType[*connect.Error](err)
	if f, isFault := errors.AsType[*scan.Fault](err); isFault {
		e, ok = &f.Err, true
	}
	if ok && json.IsSyntaxError(e) {
		e.Msg, e.Hint = "the line does not match format "+format, "use on_error = 'skip' to skip and count such lines"
	}
	return err
}
