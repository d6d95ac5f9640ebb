package json

import (
	"bytes"
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/scan"
)

// lineWalker is a walker for one value per line. If a line contains a partial value or several
// values, it reports a wrong guess so that the planner samples the whole file.
type lineWalker struct {
	*walker
	text []byte
}

// Begin implements scan.Walker.
func (w *lineWalker) Begin(c scan.Chunk) scan.ChunkSummary {
	w.text = c.Data
	return w.walker.Begin(c)
}

// Rows implements scan.Walker.
func (w *lineWalker) Rows(out *column.Spans, max, limit int) (more bool, err error) {
	more, err = w.walker.Rows(out, max, limit)
	return more, w.asWrongGuess(err)
}

// Count implements scan.Walker.
func (w *lineWalker) Count(out *column.Spans, limit int) (rows int, err error) {
	rows, err = w.walker.Count(out, limit)
	return rows, w.asWrongGuess(err)
}

func (w *lineWalker) asWrongGuess(err error) error {
	f, ok := errors.AsType[*scan.Fault](err)
	if !ok || f.Err.Err != nil {
		return err
	}
	line, _, _ := bytes.Cut(w.text[f.At:], []byte{'\n'})
	doubted := *f
	if !isPartOfValue(line) {
		doubted.Err.Hint = rowHint(line)
		return &doubted
	}
	doubted.Err.Err = connect.ErrOdd
	doubted.Err.Hint = "add (format = 'json') after the file name to read values that are not one per line"
	return &doubted
}

// rowHint returns the hint for a row that is not an object.
func rowHint(row []byte) string {
	if scanPlainRow(row, values, func(int, token) {}) == nil {
		return "use (format = 'text') to read each line as a string, or on_error = 'skip' to skip such rows"
	}
	return "use on_error = 'skip' to skip such rows"
}

// isPartOfValue reports whether a line appears to contain part of a value or more than one value.
func isPartOfValue(text []byte) bool {
	i := skipSpace(text, 0)
	if i == len(text) {
		return false
	}
	if bytes.IndexByte([]byte("]},"), text[i]) >= 0 {
		return true
	}
	v, err := scanValue(text, i, 0)
	if err != nil {
		return skipSpace(text, err.at) == len(text) // the value may continue on the next line
	}
	rest := skipSpace(text, v.end)
	return rest < len(text) && bytes.IndexByte([]byte("{[:,]}\""), text[rest]) >= 0
}
