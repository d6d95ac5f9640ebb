package xlsx

import (
	"bytes"
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

const (
	maxDigits = 15 // number of significant digits that Excel preserves

	// Dates are stored as days since 1899-12-30.
	unixEpochDays      = 25_569
	firstExactDay      = 61        // 1900-03-01; spreadsheet programs disagree about earlier days
	endOfDays          = 2_958_466 // 10000-01-01
	maxMicrosecondDays = 1 << 16   // a day in 2079; beyond it, a float64 cannot represent microseconds
	microsecondsPerDay = 86_400_000_000
)

// cellWriter writes the cells of one column. A value that a number cell cannot represent exactly is
// written as text instead. The writer never produces formulas.
type cellWriter struct {
	field   types.Field
	letters string
	values  arrow.Array
	nulls   vec.Validity
	scratch []byte
}

func newCellWriter(column int, f types.Field) cellWriter {
	return cellWriter{field: f, letters: columnName(column)}
}

func (w *cellWriter) setValues(values arrow.Array) {
	w.values, w.nulls = values, vec.ValidityOf(values)
}

// width returns the column width in characters. Excel shows ### for a date or number that does not
// fit.
func (w *cellWriter) width() int {
	const narrow, wide, widest = 12, 20, 60
	width := narrow
	if t := w.field.Type; t.HasClock() || t.Kind == types.String || t.Kind == types.Decimal || t.Kind == types.Int64 {
		width = wide
	}
	return min(max(width, utf8.RuneCountInString(w.field.Name)+2), widest)
}

// appendCell appends value i as a cell of the given row. No cell is written for NULL.
func (w *cellWriter) appendCell(dst, row []byte, i int) ([]byte, error) {
	if w.nulls.Null(i) {
		return dst, nil
	}
	w.scratch = text.AppendValue(w.scratch[:0], w.values, i)
	v, t := w.scratch, w.field.Type
	switch {
	case t.Kind == types.Bool:
		return w.appendValue(dst, row, generalStyle, "b", []byte{'0' + byte(bytes.Count(v, []byte("true")))}), nil
	case t.IsFloat():
		if last := v[len(v)-1]; last >= '0' && last <= '9' { // the value is neither NaN nor infinite
			return w.appendValue(dst, row, generalStyle, "n", v), nil
		}
	case t.IsNumeric():
		if t.Scale <= maxDigits && significantDigits(v) <= maxDigits {
			return w.appendValue(dst, row, decimalStyle+t.Scale, "n", v), nil
		}
	case t.Kind == types.Date, t.HasClock():
		style := timestampStyle
		if t.Kind == types.Date {
			style = dateStyle
		}
		if days, ok := serialDate(v); ok {
			return w.appendValue(dst, row, style, "n", strconv.AppendFloat(v[:0], days, 'f', -1, 64)), nil
		}
		if written, ok := text.ParseWritten(v); ok && t.HasClock() { // drop the UTC offset, as in the other cells
			v = text.AppendDatetime(v[:0], written.Wall)
		}
	default:
		return w.appendText(dst, row, textStyle, v)
	}
	return w.appendText(dst, row, generalStyle, v)
}

// significantDigits counts the digits of an INT or DECIMAL, ignoring leading zeros and trailing
// zeros in the fraction.
func significantDigits(v []byte) int {
	if bytes.IndexByte(v, '.') >= 0 {
		v = bytes.TrimRight(v, "0")
	}
	v = bytes.TrimLeft(v, "-0.")
	return len(v) - bytes.Count(v, []byte{'.'})
}

// serialDate converts a formatted date or timestamp to a number of days. Sheets have no time zones,
// so the local time is used. The ok result is false if a number cell cannot represent the value.
func serialDate(v []byte) (days float64, ok bool) {
	var micros int64
	if date, ok := text.ParseDate(v); ok {
		micros = int64(date) * microsecondsPerDay
	} else if written, ok := text.ParseWritten(v); ok {
		micros = int64(written.Wall)
	} else {
		return 0, false
	}
	micros += unixEpochDays * microsecondsPerDay
	days = float64(micros/microsecondsPerDay) + float64(micros%microsecondsPerDay)/microsecondsPerDay
	return days, days >= firstExactDay && days < endOfDays && (days < maxMicrosecondDays || micros%1000 == 0)
}

func (w *cellWriter) appendStart(dst, row []byte, style int, cellType string) []byte {
	dst = append(append(append(dst, `<c r="`...), w.letters...), row...)
	dst = strconv.AppendInt(append(dst, `" s="`...), int64(style), 10)
	return append(append(append(dst, `" t="`...), cellType...), `">`...)
}

func (w *cellWriter) appendValue(dst, row []byte, style int, cellType string, v []byte) []byte {
	dst = append(w.appendStart(dst, row, style, cellType), "<v>"...)
	return append(append(dst, v...), "</v></c>"...)
}

func (w *cellWriter) appendText(dst, row []byte, style int, v []byte) ([]byte, error) {
	switch {
	case len(v) == 0:
		return w.appendValue(dst, row, style, "s", []byte{'0'}), nil
	case len(v) > maxCellLength && utf16Length(v) > maxCellLength:
		return dst, &connect.Error{
			Column: w.field.Name,
			Msg: fmt.Sprintf("a cell can have at most %d characters, but %s%s would have %d",
				maxCellLength, w.letters, row, utf16Length(v)),
			Hint: "shorten the value with left(), or " + otherFormatsHint,
		}
	case !utf8.Valid(v):
		return dst, &connect.Error{
			Column: w.field.Name, Msg: fmt.Sprintf("the text for cell %s%s is not valid UTF-8", w.letters, row),
		}
	}
	dst = append(w.appendStart(dst, row, style, "inlineStr"), `<is><t xml:space="preserve">`...)
	return append(appendEscaped(dst, v), "</t></is></c>"...), nil
}

func utf16Length(v []byte) (n int) {
	for _, r := range string(v) {
		n += utf16.RuneLen(r)
	}
	return n
}

// appendEscaped appends XML text. It is the inverse of unescapeText.
func appendEscaped(dst, v []byte) []byte {
	for i, r := range string(v) {
		switch {
		case r == '<', r == '>', r == '&', r == '"', r == '\r':
			dst = append(strconv.AppendInt(append(dst, "&#"...), int64(r), 10), ';')
		case r < ' ' && r != '\n' && r != '\t', r == 0xFFFE, r == 0xFFFF, r == '_' && startsEscape(v[i:]):
			dst = fmt.Appendf(dst, "_x%04X_", r)
		default:
			dst = utf8.AppendRune(dst, r)
		}
	}
	return dst
}

// startsEscape reports whether a reader could mistake the start of v for an escape. It does not
// check for the closing underscore, because that underscore could be produced by escaping the next
// character.
func startsEscape(v []byte) bool {
	if len(v) < escapeLength || v[1] != 'x' {
		return false
	}
	_, ok := escapedRune(string(v[:escapeLength-1]) + "_")
	return ok
}
