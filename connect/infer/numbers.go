package infer

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/text"
)

// numberNotation is a set of number formatting conventions.
type numberNotation uint16

const (
	decimalComma numberNotation = 1 << iota // 2,5
	decimalPoint                            // 2.5
	commaEither                             // 1,234, where the comma may be a decimal or a thousands separator
	pointEither                             // 1.234, which is ambiguous in the same way
	commaGroups                             // 1,234,567 or 1,234.5
	pointGroups                             // 1.234.567 or 1.234,5
	otherGroups                             // 1'234 or 1 234, including no-break spaces
	affixed                                 // 5 €, $5, 45 %
	accounted                               // (5) or 5-
	longMinus                               // −5
	wideDigits                              // ５
)

const (
	commas = decimalComma | pointGroups // the comma is the decimal separator
	points = decimalPoint | commaGroups
)

// currencies lists the alphabetic currency symbols other than three-letter codes.
var currencies = []string{
	"kr", "Kr", "KR", "zł", "Kč", "Ft", "lei", "Rs", "US$", "R$", "C$", "CA$", "A$", "AU$", "NZ$", "HK$", "S$",
}

// isAffix reports whether b is a currency or percent sign, which may precede or follow a number.
func isAffix(b []byte) bool {
	b = bytes.TrimSpace(b)
	r, size := utf8.DecodeRune(b)
	if size == len(b) && (unicode.Is(unicode.Sc, r) || r == '%' || r == '‰') {
		return true
	}
	if len(b) == 3 && len(bytes.Trim(b, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")) == 0 {
		return true
	}
	for _, c := range currencies {
		if string(b) == c {
			return true
		}
	}
	return false
}

// isUnit reports whether b looks like a unit such as kg, °C or km/h. All numbers in a column must
// have the same unit.
func isUnit(b []byte) bool {
	return utf8.RuneCount(b) <= 5 && !bytes.ContainsFunc(b, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.Is(unicode.So, r) && !strings.ContainsRune("°/²³", r)
	})
}

// wide is the offset from ASCII digits and punctuation to their full-width forms.
const wide = '０' - '0'

// notationOf returns the notation and the unit of a formatted number.
func notationOf(b []byte) (n numberNotation, unit string, ok bool) {
	b = bytes.TrimSpace(b)
	if bytes.ContainsFunc(b, func(r rune) bool { return r >= '０' && r <= '９' }) {
		n |= wideDigits
		b = bytes.Map(func(r rune) rune {
			if r > wide && r < wide+utf8.RuneSelf {
				return r - wide
			}
			return r
		}, b)
	}
	if len(b) > 2 && b[0] == '(' && b[len(b)-1] == ')' {
		b, n = b[1:len(b)-1], n|accounted
	}
	digit := func(r rune) bool { return r >= '0' && r <= '9' }
	first, last := bytes.IndexFunc(b, digit), bytes.LastIndexFunc(b, digit)
	if first < 0 {
		return 0, "", false
	}
	before, behind := b[:first], b[last+1:]
	for _, minus := range []string{"-", "−", "+"} {
		if at := bytes.Index(before, []byte(minus)); at >= 0 && n&accounted == 0 {
			if before = bytes.Replace(before, []byte(minus), nil, 1); minus == "−" {
				n |= longMinus
			}
			break
		}
	}
	if len(behind) > 0 && behind[len(behind)-1] == '-' && n&accounted == 0 {
		behind, n = behind[:len(behind)-1], n|accounted
	}
	apart := len(behind) > 0 && behind[0] == ' '
	before, behind = bytes.TrimSpace(before), bytes.TrimSpace(behind)
	switch side := slices.Concat(before, behind); {
	case len(side) == 0:
	case len(before) > 0 && len(behind) > 0:
		return 0, "", false
	case isAffix(side):
		n |= affixed
	case len(before) == 0 && isUnit(side) && (apart || utf8.RuneCount(side) > 1):
		n, unit = n|affixed, string(side)
	default:
		return 0, "", false
	}
	how, ok := separatorsOf(b[first : last+1])
	return n | how, unit, ok
}

// separatorsOf determines the decimal and thousands separators of a number.
func separatorsOf(b []byte) (numberNotation, bool) {
	if text.HasNeedlessZero(b) {
		return 0, false
	}
	var marks []rune
	var long []int // digit counts before the first separator and after each one
	n := 0
	for _, r := range string(b) {
		if r >= '0' && r <= '9' {
			n++
			continue
		}
		marks, long, n = append(marks, r), append(long, n), 0
		if !strings.ContainsRune(",.'’ \u00a0\u202f\u2009", r) {
			return 0, false
		}
	}
	if long = append(long, n); len(marks) == 0 {
		return 0, true
	}
	end := len(marks) - 1
	if end == 2 && marks[0] == '.' && marks[2] == '.' { // an IP address
		return 0, false
	}
	for i := range end {
		if long[i+1] != 3 || marks[i] != marks[0] {
			return 0, false
		}
	}
	grouped := long[0] > 0 && long[0] <= 3 && b[0] != '0'
	last := marks[end]
	if end > 0 && !grouped {
		return 0, false
	}
	if end > 0 && last == marks[0] || last != ',' && last != '.' { // all separators are thousands separators
		if long[end+1] != 3 || !grouped {
			return 0, false
		}
		return groupNotation(last), true
	}
	var how numberNotation
	if end > 0 {
		how = groupNotation(marks[0])
	}
	switch unsure := end == 0 && long[1] == 3 && grouped; {
	case unsure && last == ',':
		return commaEither, true
	case unsure:
		return pointEither, true
	case last == ',':
		return how | decimalComma, true
	}
	return how | decimalPoint, true
}

func groupNotation(mark rune) numberNotation {
	switch mark {
	case ',':
		return commaGroups
	case '.':
		return pointGroups
	}
	return otherGroups
}

// isPartlyNumeric reports whether the column contains numbers, some of which are formatted and
// therefore read as strings.
func (g *ColumnGuess) isPartlyNumeric() bool {
	return g.seen&isNumber != 0 && g.seen&^(isNumber|isInt|isWide|isBig|isPlus|isFloat|isString) == 0
}

// decimalSigns reports whether the columns of a file use a decimal comma, and whether they use a
// decimal point. If the file uses both separators, both results are false.
func decimalSigns(columns []ColumnGuess) (comma, point bool) {
	var all numberNotation
	for _, g := range columns {
		if g.seen&^(isNumber|isInt|isWide|isBig|isPlus|isFloat|isString) == 0 && !g.plainText {
			all |= g.notation
		}
	}
	comma, point = all&commas != 0, all&points != 0
	return comma && !point, point && !comma
}

// Grouped reports whether the column looks like FLOAT even though its periods could be thousands
// separators, as in a file with decimal commas.
func (g *ColumnGuess) Grouped() bool {
	return g.typed&numberCell == 0 && g.notation&pointEither != 0 && g.notation&points == 0 &&
		g.seen&^(isInt|isWide|isPlus|isFloat) == 0
}

// readNumber returns an expression that parses the column's numbers as FLOAT. The comma argument
// indicates that the numbers use a decimal comma.
func (g *ColumnGuess) readNumber(comma bool) string {
	x := columnPlaceholder
	if g.notation&wideDigits != 0 {
		x = "translate(" + x + ", '０１２３４５６７８９．，－', '0123456789.,-')"
	}
	if g.notation&longMinus != 0 {
		x = "replace(" + x + ", '−', '-')"
	}
	switch simple := g.notation&(otherGroups|affixed|accounted) == 0; {
	case simple && comma:
		x = "replace(replace(" + x + ", '.', ''), ',', '.')"
	case simple:
		x = "replace(" + x + ", ',', '')"
	case comma: // map the comma to a period and delete the other characters
		x = "translate(" + x + ", " + characters(",."+g.marks) + ", '.')"
	default:
		x = "translate(" + x + ", " + characters(","+g.marks) + ", '')"
	}
	if g.notation&accounted != 0 {
		x = "regexp_replace(" + x + `, '^\(?(.*?)[-)]$', '-\1')`
	}
	if g.seen&isString != 0 {
		return "TRY_CAST(" + x + " AS FLOAT)"
	}
	if g.blank {
		x = "nullif(" + x + ", '')"
	}
	return x + "::FLOAT"
}

// marksOf adds the characters of b to the set of marks, except for digits, signs, parentheses,
// commas and periods.
func marksOf(marks string, b []byte) string {
	for _, r := range string(b) {
		if !unicode.IsDigit(r) && !strings.ContainsRune(",.-−+()，．－＋（）", r) && !strings.ContainsRune(marks, r) {
			marks += string(r)
		}
	}
	return marks
}

// characters returns an RQL expression for a string. Whitespace other than the space character is
// written with chr() to make it visible.
func characters(list string) string {
	text, spaces := "", ""
	for _, r := range list {
		if r != ' ' && unicode.IsSpace(r) {
			spaces += fmt.Sprintf(" || chr(%d)", r)
			continue
		}
		text += string(r)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'" + spaces
}
