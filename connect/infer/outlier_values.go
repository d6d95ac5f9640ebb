package infer

import (
	"bytes"
	"strings"
	"unicode"

	"github.com/rainsql/rainsql/expr/types"
)

// exceptions tracks the few values that force a column to STRING, such as a "Total" row or
// placeholders for missing values.
type exceptions struct {
	first string
	other int  // number of exceptions that differ from the first one
	code  bool // some exceptions may be alphanumeric codes, which are real data
	dirty bool // some exceptions contain numbers, which would be lost if the exceptions were read as NULL
}

func (e *exceptions) merge(o exceptions) {
	e.other += o.other
	e.code, e.dirty = e.code || o.code, e.dirty || o.dirty
	switch {
	case e.first == "":
		e.first = o.first
	case o.first != "" && o.first != e.first:
		e.other++
	}
}

func hasDigit(b []byte) bool { return bytes.ContainsFunc(b, unicode.IsDigit) }

// isErrorCell reports whether b is a spreadsheet error value such as #DIV/0!.
func isErrorCell(b []byte) bool { return b[0] == '#' && (b[len(b)-1] == '!' || b[len(b)-1] == '?') }

// isCode reports whether b looks like an alphanumeric code such as 12a, 017 or +4930123.
func isCode(b []byte) bool {
	return !bytes.ContainsFunc(b, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '-' && r != '+' && r != '_'
	})
}

// addException records a plain string value. Once there are too many of them, the column is treated
// as plain text.
func (g *ColumnGuess) addException(b []byte) {
	g.seen |= isString
	if e := &g.words; e.first == "" {
		e.first = string(b)
	} else if string(b) != e.first {
		e.other++
	}
	if hasDigit(b) && !isErrorCell(b) {
		g.words.code = g.words.code || isCode(b)
		g.words.dirty = true
	}
	g.plainText = g.words.other > 2+g.n/16
}

// withoutExceptions returns the guess that the column would have if its exceptional values were
// removed. The ok result is false if there are many such values or if they could be real data.
func (g *ColumnGuess) withoutExceptions() (rest ColumnGuess, ok bool) {
	e := g.words
	// whitespace-only values are not reported
	if g.plainText || e.first == "" || g.n < 3 || g.n < 4*e.other || strings.TrimSpace(e.first) == "" {
		return rest, false
	}
	rest = *g
	rest.seen &^= isString
	dates := rest.seen&^(isDate|isTimestamp|isSpelled|isSpelledTime|isShort|isWorded|isForeign) == 0
	return rest, dates || !e.code
}

// Exception returns one of the few values that force the column to STRING, along with the type of
// the other values. The result named alone is true if all of those exceptional values are equal.
func (g *ColumnGuess) Exception() (value string, t types.Type, alone, ok bool) {
	rest, ok := g.withoutExceptions()
	if t = rest.Type(); !ok || t.Kind == types.String || g.isPartlyNumbers(t) {
		return "", t, false, false
	}
	return g.words.first, t, g.words.other == 0, true
}

// HasUnusualDates reports whether the column has dates that are not ISO 8601.
func (g *ColumnGuess) HasUnusualDates() bool { return g.seen&(isSpelled|isSpelledTime) != 0 }

// isPartlyNumbers reports whether the column is numeric except for some values that mix digits with
// text.
func (g *ColumnGuess) isPartlyNumbers(t types.Type) bool { return g.words.dirty && t.IsNumeric() }
