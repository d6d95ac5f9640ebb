package xlsx

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/expr/text"
)

// cell is the value of a cell, as a string that the CSV reader can convert.
type cell struct {
	text string
	kind cellKind
}

type cellKind uint8

const (
	blankCell   cellKind = iota
	errorCell            // such as #N/A; read as NULL
	pendingCell          // a formula whose result is not stored; read as NULL
	textCell
	stringCell // a STRING value written by this package's Sink; never converted to another type
	headerCell // a column name written by Sink
	numberCell
	floatCell // a number stored with a decimal point or an exponent, even if integral
	otherCell // a boolean, date or time
)

func (c cell) isText() bool {
	return c.kind == textCell || c.kind == stringCell || c.kind == headerCell
}

// cellOf interprets the contents of a cell according to its t (type) and s (style) attributes.
func (w *workbook) cellOf(cellType string, style int, c content) (cell, error) {
	textKind := textCell
	if w.ours && style == textStyle {
		textKind = stringCell
	} else if w.ours && style == headerStyle {
		textKind = headerCell
	}
	switch {
	case c.inline && (cellType == "inlineStr" || c.value == ""):
		// Use the inline text, because some writers also add a <v> element with a different value.
		c.value, cellType = c.text, "str"
	case cellType != "str" && cellType != "inlineStr":
		c.value = strings.TrimSpace(c.value)
	}
	switch {
	case cellType == "e":
		return cell{kind: errorCell}, nil
	case c.value == "" && c.formula && cellType != "str": // for type "str", an empty value is a valid result
		return cell{kind: pendingCell}, nil
	case c.value == "":
		return cell{}, nil
	}
	switch cellType {
	case "s":
		i, err := strconv.Atoi(c.value)
		if err != nil || i < 0 || i >= w.shared.count {
			return cell{}, fmt.Errorf("shared string %q does not exist", c.value)
		}
		shared, err := w.shared.at(i)
		return cell{shared, textKind}, err
	case "str", "inlineStr":
		return cell{c.value, textKind}, nil
	case "b":
		if v, ok := text.ParseBoolLoose([]byte(c.value)); ok {
			return cell{strconv.FormatBool(v), otherCell}, nil
		}
		return cell{c.value, textCell}, nil
	case "d": // ISO 8601
		if strings.Trim(c.value, "0123456789+-:.TZ") != "" {
			return cell{c.value, textCell}, nil
		}
		return cell{strings.TrimSuffix(strings.TrimPrefix(c.value, "T"), "T00:00:00"), otherCell}, nil
	}
	return w.numberOf(c.value, style), nil
}

// numberOf converts a stored number to a date if it has a date style. Otherwise it returns the
// number's shortest form, because Excel stores 1.1 as 1.1000000000000001.
func (w *workbook) numberOf(stored string, style int) cell {
	v, ok := text.ParseFloat([]byte(stored))
	if !ok {
		return cell{stored, textCell}
	}
	if style >= 0 && style < len(w.dates) && w.dates[style] != noDate {
		unit := time.Millisecond // Excel's precision; further digits are rounding noise
		if w.ours && v < maxMicrosecondDays {
			unit = time.Microsecond
		}
		if date, ok := w.dates[style].format(v, w.from1904, unit); ok {
			return cell{date, otherCell}
		}
	}
	switch {
	case text.IsWhole([]byte(stored)): // the integer may have more digits than a float64 can hold
		return cell{stored, numberCell}
	case v == math.Trunc(v) && math.Abs(v) < 1<<53:
		return cell{strconv.FormatInt(int64(v), 10), floatCell}
	}
	return cell{string(text.AppendFloat(nil, v)), floatCell}
}
