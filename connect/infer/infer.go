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

// SampleRows is how many rows of a file are looked at.
const SampleRows = 20480

// ColumnGuess gathers what the values of one column look like. The zero value has seen none.
type ColumnGuess struct {
	seen  valueForms
	ruled text.DateSpelling // ways to write dates that some value excludes
	lost  bool              // the column is text as any other, so that further values do not matter
	n     int               // values with a form
	words exceptions
	typed cellKinds // of a spreadsheet

	// Of numbers and dates that are text, for advice on how to read them.
	notation numberNotation
	forms    []string // of dates, as strptime has them
	unit     string   // of all numbers that have one
	marks    string   // characters that numbers have besides
	months   uint8    // languages that some name of a month excludes
	example  string   // the first of them
	blank    bool     // there are empty texts in quotes, too
	finer    bool     // a time has digits past microseconds
}

// valueForms is a set of forms that values had.
type valueForms uint32

const (
	isBool      valueForms = 1 << iota
	isInt                  // that FLOAT holds exactly, too
	isWide                 // INT that FLOAT would round
	isBig                  // a whole number past 64 bits, which a DECIMAL holds
	isPlus                 // a whole number behind a plus sign
	isFloat                // any other number
	isDate                 // ISO 8601
	isTimestamp            // likewise
	isSpelled              // a date written otherwise
	isSpelledTime
	isNumber  // 1.234,5 or 5 €: a number to people, and text here
	isShort   // a date with a year of two digits
	isWorded  // a date or time written otherwise, which strptime reads
	isForeign // a date that names the month in another language than English
	isString
)

// most is how many digits a DECIMAL has.
const most = 38

// Whole is the type of whole numbers past 64 bits.
var Whole = types.DecimalOf(most, 0)

// Seen reports whether there was a value that is not NULL.
func (g *ColumnGuess) Seen() bool { return g.seen != 0 }

// Add notes a value, not NULL.
func (g *ColumnGuess) Add(b []byte) {
	if g.lost {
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

// LosesDigits reports whether the column is a TIMESTAMP that loses digits past microseconds.
func (g *ColumnGuess) LosesDigits() bool { return g.finer && g.Type().Kind == types.Timestamp }

// addText notes text that may be a number or a date to people.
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
		g.ruled |= text.AllSpellings &^ ways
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

// AddBlank notes an empty text in quotes, which is NULL for every type but STRING.
func (g *ColumnGuess) AddBlank() { g.blank = true }

// AddString notes a value that is a STRING whatever it looks like.
func (g *ColumnGuess) AddString() { g.seen, g.lost = g.seen|isString, true }

// IsText reports that the column is text whatever further values are.
func (g *ColumnGuess) IsText() bool { return g.lost && g.seen&isString != 0 }

// AddTemporal notes a value in quotes of a format whose numbers and booleans
// have none: it is a DATE or TIMESTAMP if it looks like one, else a STRING.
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

// LostDigitsNotice tells of such a column.
func LostDigitsNotice(name string) string {
	return fmt.Sprintf("column %q has times with digits past microseconds, which are cut off: columns = (%[1]q STRING) keeps them", name)
}

// Merge adds what another Guess has seen of the same column.
func (g *ColumnGuess) Merge(o ColumnGuess) {
	g.seen |= o.seen
	g.ruled |= o.ruled
	g.lost = g.lost || o.lost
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
		if _, ok := text.ParseDecimal(b, most, 0); ok {
			return isBig
		}
		return isString
	}
	if _, ok := text.ParseFloat(b); ok && text.FitsFloat(b) {
		return isFloat
	}
	return isString
}

// Type returns the narrowest type for all values seen; STRING if there were none.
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

// TypeWithValue returns the type that holds all of a type and a value besides, which it does not hold; STRING if nothing else does.
func TypeWithValue(t types.Type, v []byte) types.Type {
	seen := map[types.Kind]valueForms{types.Bool: isBool, types.Int64: isInt, types.Decimal: isBig, types.Float64: isFloat, types.Date: isDate, types.Timestamp: isTimestamp}[t.Kind]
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

// CommonType returns the type that holds all values of columns of two types, by which no digit is lost.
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
	seen := map[types.Kind]valueForms{types.Bool: isBool, types.Int64: isInt, types.Decimal: isBig, types.Float64: isFloat, types.Date: isDate, types.Timestamp: isTimestamp}
	g := ColumnGuess{seen: seen[a.Kind] | seen[b.Kind]}
	if seen[a.Kind] == 0 || seen[b.Kind] == 0 {
		g.seen = isString
	}
	return g.Type()
}

// CommonJSON is Common for columns that may be JSON where values differ in kind.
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
	if numeric := func(t types.Type) bool { return t.IsNumeric() || t.Kind == types.Bool }; common.Kind == types.String && (numeric(a) || numeric(b)) {
		return types.JSON // text alone stays text, also dates beside other text
	}
	return common
}

func (g *ColumnGuess) possibleSpellings() text.DateSpelling { return text.AllSpellings &^ g.ruled }

// Spelling is how the dates of the column are written where that is not ISO 8601, or all the ways in which they could
// be read; 0 where they are no such dates.
func (g *ColumnGuess) Spelling() text.DateSpelling {
	if g.seen == 0 || g.seen&^(isSpelled|isSpelledTime) != 0 {
		return 0
	}
	return g.possibleSpellings()
}

// FitsValue reports whether one more value leaves the column a type that says something, as it has.
func (g *ColumnGuess) FitsValue(b []byte) bool {
	if g.seen&isString != 0 {
		return false
	}
	with := *g
	with.Add(b)
	return with.HasType()
}

// HasType reports whether the values are more than text.
func (g *ColumnGuess) HasType() bool {
	comma := g.notation&decimalComma != 0 && g.notation&^(commas|commaEither) == 0 && g.isPartlyNumeric()
	return g.Type().Kind != types.String || g.Spelling() != 0 || g.seen&isString == 0 && comma
}

// Resembles reports whether one more value is a number or a date to people as all others are.
func (g *ColumnGuess) Resembles(b []byte) bool {
	with := *g
	with.Add(b)
	return len(b) > 0 && with.seen&isString == 0 && (with.isPartlyNumeric() || with.isPartlyDates())
}
