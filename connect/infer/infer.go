package infer

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// SampleRows is the number of rows that are sampled from a file.
const SampleRows = 20480

// A ColumnGuess accumulates information about the values of one column. The zero value has seen no
// values.
type ColumnGuess struct {
	seen      valueForms
	ruledOut  text.DateSpelling // date formats ruled out by at least one value
	plainText bool              // the column is plain text, regardless of further values
	n         int               // number of values with a recognized form
	words     exceptions
	typed     cellKinds // cell kinds seen, for spreadsheets

	// The following fields describe numbers and dates that are read as strings. They are used to
	// suggest how to parse them.
	notation numberNotation
	forms    []string // strptime formats of the dates
	unit     string   // the unit, such as kg, that all numbers with a unit have in common
	marks    string   // other characters that appear in the numbers
	months   uint8    // languages ruled out by at least one month name
	example  string   // the first formatted number or date seen
	blank    bool     // the column contains quoted empty strings
	finer    bool     // some timestamp has sub-microsecond digits
}

// valueForms is a set of the forms that a value can take.
type valueForms uint32

const (
	isBool      valueForms = 1 << iota
	isInt                  // an integer that FLOAT also represents exactly
	isWide                 // an integer that fits in an INT but that FLOAT would round
	isBig                  // an integer that needs a DECIMAL
	isPlus                 // an integer with a plus sign
	isFloat                // any other number
	isDate                 // an ISO 8601 date
	isTimestamp            // an ISO 8601 timestamp
	isSpelled              // a date in another format
	isSpelledTime
	isNumber  // a formatted number such as 1.234,5 or 5 €, read as a string
	isShort   // a date with a two-digit year
	isWorded  // another date or time format that strptime can parse
	isForeign // a date with a non-English month name
	isString
)

// maxDigits is the maximum precision of a DECIMAL.
const maxDigits = 38

// Whole is the type used for integers that do not fit in 64 bits.
var Whole = types.DecimalOf(maxDigits, 0)

// Seen reports whether any non-NULL value was added.
func (g *ColumnGuess) Seen() bool { return g.seen != 0 }

// Add records a non-NULL value.
func (g *ColumnGuess) Add(b []byte) {
	if g.plainText {
		return
	}
	l := formsOf(b)
	if l == isFloat {
		how, _ := separatorsOf(bytes.TrimLeft(b, "+-"))
		g.notation |= how
	}
	if l == isString {
		if l = g.addText(b); l == isString {
			g.addException(b)
			return
		}
	}
	g.seen |= l
	g.n++
	g.finer = g.finer || l == isTimestamp && text.HasNanoseconds(b)
}

// LosesDigits reports whether the column is a TIMESTAMP whose sub-microsecond digits will be
// truncated.
func (g *ColumnGuess) LosesDigits() bool { return g.finer && g.Type().Kind == types.Timestamp }

// addText records a string that may be a formatted number or date, and returns its form.
func (g *ColumnGuess) addText(b []byte) valueForms {
	if !hasDigit(b) {
		return isString
	}
	l := isString
	if form, ways, ok := dateFormat(b); ok {
		switch long, clock := text.DateSpellings(b); {
		case long != 0 && clock:
			l = isSpelledTime
		case long != 0:
			l = isSpelled
		case strings.HasPrefix(form, shortDate):
			l = isShort
		default:
			l = isWorded
		}
		g.ruledOut |= text.AllSpellings &^ ways
		g.addForm(form)
	} else if how, unit, ok := notationOf(b); ok && (unit == "" || g.unit == "" || unit == g.unit) {
		g.notation |= how
		g.unit, g.marks = cmp.Or(g.unit, unit), marksOf(g.marks, b)
		l = isNumber
	} else if months := monthLanguages(b); months != 0 {
		g.months |= ^months
		l = isForeign
	}
	if l != isString && g.example == "" {
		g.example = string(b)
	}
	return l
}

// TrimPadding removes the spaces and tabs around a value.
func TrimPadding(b []byte) []byte {
	if len(b) > 0 && b[0] > ' ' && b[len(b)-1] > ' ' {
		return b
	}
	return bytes.Trim(b, " \t")
}

// AddBlank records a quoted empty string, which is NULL for every type except STRING.
func (g *ColumnGuess) AddBlank() { g.blank = true }

// AddString records a value that is a STRING regardless of its contents.
func (g *ColumnGuess) AddString() { g.seen, g.plainText = g.seen|isString, true }

// IsText reports whether the column is a STRING regardless of any further values.
func (g *ColumnGuess) IsText() bool { return g.plainText && g.seen&isString != 0 }

// AddTemporal records a quoted value from a format in which numbers and booleans are never quoted.
// The value counts as a DATE or TIMESTAMP if it looks like one, and as a STRING otherwise.
func (g *ColumnGuess) AddTemporal(b []byte) {
	if g.seen&isString != 0 {
		return
	}
	if l := formsOf(b); l&(isDate|isTimestamp) != 0 {
		g.seen |= l
		g.finer = g.finer || text.HasNanoseconds(b)
		return
	}
	g.AddString()
}

// LostDigitsNotice returns the notice to show for a column if LosesDigits is true.
func LostDigitsNotice(name string) string {
	return fmt.Sprintf("column %q has timestamps with sub-microsecond digits, which are truncated: "+
		"use columns = (%[1]q STRING) to keep them", name)
}

// Merge adds the observations of another ColumnGuess for the same column.
func (g *ColumnGuess) Merge(o ColumnGuess) {
	g.seen |= o.seen
	g.ruledOut |= o.ruledOut
	g.plainText = g.plainText || o.plainText
	g.n += o.n
	g.words.merge(o.words)
	g.typed |= o.typed
	g.notation |= o.notation
	for _, f := range o.forms {
		g.addForm(f)
	}
	g.months |= o.months
	if g.unit != "" && o.unit != "" && g.unit != o.unit {
		g.AddString()
	}
	g.unit, g.marks = cmp.Or(g.unit, o.unit), marksOf(g.marks, []byte(o.marks))
	g.example = cmp.Or(g.example, o.example)
	g.blank = g.blank || o.blank
	g.finer = g.finer || o.finer
}

// formsOf returns the form of one value.
func formsOf(b []byte) valueForms {
	if len(b) == 0 {
		return isString
	}
	switch c := b[0]; {
	case c-'0' <= 9, c == '-', c == '+', c == '.':
		if len(b) >= 10 && b[4] == '-' {
			if _, ok := text.ParseDate(b); ok {
				return isDate
			}
			if _, ok := text.ParseTimestamp(b); ok {
				return isTimestamp
			}
		}
		return formsOfNumber(b)
	case c|0x20 == 't', c|0x20 == 'f':
		if _, ok := text.ParseBool(b); ok {
			return isBool
		}
	case c|0x20 == 'i', c|0x20 == 'n':
		if _, ok := text.ParseFloat(b); ok {
			return isFloat
		}
	}
	return isString
}

func formsOfNumber(b []byte) valueForms {
	if text.HasNeedlessZero(b) {
		return isString
	}
	if _, ok := text.ParseInt(b); ok {
		switch {
		case b[0] == '+':
			return isPlus
		case text.FitsFloat(b):
			return isInt
		}
		return isWide
	}
	if text.IsWhole(b) {
		if _, ok := text.ParseDecimal(b, maxDigits, 0); ok {
			return isBig
		}
		return isString
	}
	if _, ok := text.ParseFloat(b); ok && text.FitsFloat(b) {
		return isFloat
	}
	return isString
}

// Type returns the narrowest type for all values seen, or STRING if there were none.
func (g *ColumnGuess) Type() types.Type {
	only := func(some valueForms) bool { return g.seen != 0 && g.seen&^some == 0 }
	switch {
	case g.keepsText():
		return types.STRING
	case only(isBool):
		return types.BOOL
	case only(isInt | isWide):
		return types.INT
	case only(isInt | isWide | isBig):
		return Whole
	case only(isInt|isPlus|isFloat) && g.seen&isFloat != 0:
		return types.FLOAT
	case only(isDate):
		return types.DATE
	case only(isDate | isTimestamp):
		return types.TIMESTAMP
	case only(isSpelled) && g.possibleSpellings().IsSingle():
		return types.DATE
	case only(isSpelled|isSpelledTime) && g.possibleSpellings().IsSingle():
		return types.TIMESTAMP
	}
	return types.STRING
}

// TypeWithValue takes a type t and a value v that is not valid for t. It returns a wider type that
// can also represent v, or STRING if no other type can.
func TypeWithValue(t types.Type, v []byte) types.Type {
	seen := map[types.Kind]valueForms{
		types.Bool: isBool, types.Int64: isInt, types.Decimal: isBig, types.Float64: isFloat, types.Date: isDate,
		types.Timestamp: isTimestamp,
	}[t.Kind]
	if seen == 0 || t.Kind == types.Decimal && t.Scale > 0 {
		return types.STRING
	}
	g := ColumnGuess{seen: seen}
	g.Add(v)
	if wider := g.Type(); !wider.Equal(t) {
		return wider
	}
	return types.STRING
}

// CommonType returns a type that can represent all values of types a and b without losing digits.
func CommonType(a, b types.Type) types.Type {
	if a.Equal(b) {
		return a
	}
	if a.IsNested() || b.IsNested() {
		if common, ok := types.CommonType(a, b); ok {
			return common
		}
		return types.STRING
	}
	seen := map[types.Kind]valueForms{
		types.Bool: isBool, types.Int64: isInt, types.Decimal: isBig, types.Float64: isFloat, types.Date: isDate,
		types.Timestamp: isTimestamp,
	}
	g := ColumnGuess{seen: seen[a.Kind] | seen[b.Kind]}
	if seen[a.Kind] == 0 || seen[b.Kind] == 0 {
		g.seen = isString
	}
	return g.Type()
}

// CommonJSON is like CommonType, but returns the JSON type wherever the two types hold different
// kinds of JSON values.
func CommonJSON(a, b types.Type) types.Type {
	switch {
	case a.Equal(b):
		return a
	case a.Kind == types.List && b.Kind == types.List:
		return types.ListOf(CommonJSON(*a.Elem, *b.Elem))
	case a.Kind == types.Struct && b.Kind == types.Struct:
		fields := slices.Clone(a.Fields)
		for _, f := range b.Fields {
			i := slices.IndexFunc(fields, func(have types.Field) bool { return have.Name == f.Name })
			if i < 0 {
				fields = append(fields, f)
			} else {
				fields[i].Type = CommonJSON(fields[i].Type, f.Type)
			}
		}
		return types.StructOf(fields...)
	case a.IsNested(), b.IsNested(), a.Kind == types.Json, b.Kind == types.Json:
		return types.JSON
	}
	common := CommonType(a, b)
	if numeric := func(t types.Type) bool {
		return t.IsNumeric() || t.Kind == types.Bool
	}; common.Kind == types.String && (numeric(a) || numeric(b)) {
		return types.JSON // only numbers and booleans widen to JSON; dates mixed with strings stay STRING
	}
	return common
}

func (g *ColumnGuess) possibleSpellings() text.DateSpelling { return text.AllSpellings &^ g.ruledOut }

// Spelling returns the set of non-ISO 8601 formats that match all dates in the column. It returns 0
// if the column does not consist of such dates.
func (g *ColumnGuess) Spelling() text.DateSpelling {
	if g.seen == 0 || g.seen&^(isSpelled|isSpelledTime) != 0 {
		return 0
	}
	return g.possibleSpellings()
}

// FitsValue reports whether HasType would return true if the value b were added.
func (g *ColumnGuess) FitsValue(b []byte) bool {
	if g.seen&isString != 0 {
		return false
	}
	with := *g
	with.Add(b)
	return with.HasType()
}

// HasType reports whether the values look like anything other than plain strings.
func (g *ColumnGuess) HasType() bool {
	comma := g.notation&decimalComma != 0 && g.notation&^(commas|commaEither) == 0 && g.isPartlyNumeric()
	return g.Type().Kind != types.String || g.Spelling() != 0 || g.seen&isString == 0 && comma
}

// Resembles reports whether the value b resembles the values seen so far. That is the case if all
// of them are formatted numbers, or all of them are formatted dates.
func (g *ColumnGuess) Resembles(b []byte) bool {
	with := *g
	with.Add(b)
	return len(b) > 0 && with.seen&isString == 0 && (with.isPartlyNumeric() || with.isPartlyDates())
}
