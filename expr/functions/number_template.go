package functions

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// numberPatterns lists the patterns of number templates.
var numberPatterns = []string{
	"9", "0", ".", ",", "D", "EEEE", "FM", "G", "L", "MI", "PL", "PR", "RN", "SG", "S", "TH", "V",
}

// A numberTemplate is a parsed template for numbers. The locale is always that of the United
// States.
type numberTemplate struct {
	parts        []templatePart
	has          map[string]bool
	whole, scale int // the digits before and after the decimal point
	shift        int // the digits after V, by which the number is scaled
	firstZero    int // position of the first 0 among the digits; earlier leading zeros are blank
	zerosEnd     int // position after the last 0; FM drops later trailing zeros
	signTrails   bool
}

func parseNumberTemplate(template string) (*numberTemplate, error) {
	t := &numberTemplate{parts: splitTemplate(template, numberPatterns), has: map[string]bool{}, firstZero: math.MaxInt}
	for i, p := range t.parts {
		switch p.pattern {
		case "9", "0":
			if p.pattern == "0" {
				t.firstZero, t.zerosEnd = min(t.firstZero, t.whole+t.scale), t.whole+t.scale+1
			}
			if t.has["."] {
				t.scale++
			} else {
				t.whole++
			}
			if t.signTrails = false; t.has["V"] {
				t.shift++
			}
		case "D", ".":
			if t.parts[i].pattern = "."; t.has["."] {
				return nil, errors.New("the template has more than one decimal point")
			}
		case "G":
			t.parts[i].pattern = ","
		case "S":
			t.signTrails = t.whole+t.scale > 0
		}
		t.has[t.parts[i].pattern] = true
	}
	const mostDigits = 1000
	switch {
	case t.has["V"] && t.has["."]:
		return nil, errors.New("the template cannot have both V and a decimal point")
	case t.whole+t.scale > mostDigits:
		return nil, fmt.Errorf("the template has more than %d digits", mostDigits)
	}
	return t, nil
}

func checkNumberTemplate(args []Arg) (int, error) {
	if template, ok := constantText(args[1]); ok && len(template) <= maxCheckedTemplate {
		_, err := parseNumberTemplate(template)
		return 1, err
	}
	return 0, nil
}

// binaryIn reads a FLOAT as an exact fraction, or as nil if it is not finite.
func binaryIn(v Vector) func(i int) *big.Rat {
	x := floatIn(v)
	return func(i int) *big.Rat { return new(big.Rat).SetFloat64(x(i)) }
}

func formatNumbers(read argumentReader[*big.Rat]) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		values, templates := read(c.args[0]), templateReader(c, parseNumberTemplate)
		isFloat := c.args[0].Arr.DataType().ID() == arrow.FLOAT64
		return mapRows(c, textOut(c), func(i int) (string, error) {
			t, err := templates(i)
			if err != nil {
				return "", err
			}
			x := values(i)
			if x != nil && isFloat && !t.has["EEEE"] { // as in C, ties round to the even digit
				x = roundHalfEven(x, int64(t.scale+t.shift))
			}
			return t.format(x), nil
		})
	}
}

// format formats x, which is nil for NaN and infinity. Digits that do not fit are shown as #.
func (t *numberTemplate) format(x *big.Rat) string {
	if x != nil && t.has["EEEE"] {
		f, _ := x.Float64()
		return fmt.Sprintf("% .*e", t.scale, f)
	}
	whole, fraction, negative := strings.Repeat("#", t.whole+1), "", false
	if x != nil {
		printed := strings.TrimPrefix(x.FloatString(t.scale+t.shift), "-")
		negative = x.Sign() < 0 && strings.Trim(printed, "0.") != ""
		whole, fraction, _ = strings.Cut(printed, ".")
		if whole += fraction[:t.shift]; t.shift > 0 {
			fraction = ""
		}
		if whole = strings.TrimLeft(whole, "0"); whole == "" && t.scale == 0 {
			whole = "0"
		}
	}
	if t.has["RN"] {
		return t.roman(whole, negative)
	}
	if len(whole) > t.whole {
		whole, fraction = strings.Repeat("#", t.whole), strings.Repeat("#", t.scale)
	}
	if t.has["FM"] {
		fraction = fraction[:max(len(strings.TrimRight(fraction, "0")), t.zerosEnd-t.whole)]
		if whole == "" && fraction == "" && t.whole > 0 {
			whole = "0"
		}
	}
	return t.layOut(whole, fraction, negative)
}

func (t *numberTemplate) roman(digits string, negative bool) string {
	const longest = 15
	s := strings.Repeat("#", longest)
	if n, err := strconv.Atoi(digits); err == nil && n >= 1 && n <= 3999 && !negative {
		s = t.parts[slices.IndexFunc(t.parts, func(p templatePart) bool { return p.pattern == "RN" })].
			inCaseOf(romanNumeral(n))
	}
	if t.has["FM"] {
		return s
	}
	return fmt.Sprintf("%*s", longest, s)
}

// layOut places the digits, which fit the template, and the sign.
func (t *numberTemplate) layOut(whole, fraction string, negative bool) string {
	blank := " "
	if t.has["FM"] {
		blank = ""
	}
	signed := func(minus, plus string) string {
		if negative {
			return minus
		}
		return plus
	}
	before, after := signed("-", blank), "" // directly next to the digits
	switch {
	case t.has["PR"]:
		before, after = signed("<", blank), signed(">", blank)
	case t.has["S"] && t.signTrails:
		before, after = "", signed("-", "+")
	case t.has["S"]:
		before = signed("-", "+")
	case t.has["MI"] || t.has["SG"]:
		before = ""
	}
	digits := strings.Repeat("0", t.whole-len(whole)) + whole + fraction
	first, position, started := min(t.whole-len(whole), t.firstZero), 0, false
	var out strings.Builder
	put := func(s string) {
		if !started {
			out.WriteString(before)
		}
		started = true
		out.WriteString(s)
	}
	for _, p := range t.parts {
		switch p.pattern {
		case "9", "0":
			if position < first {
				out.WriteString(blank)
			} else if position < len(digits) {
				put(digits[position : position+1])
			}
			if position++; position == t.whole+t.scale {
				out.WriteString(after)
			}
		case ".":
			if t.scale > 0 {
				put(".")
			}
		case ",":
			if started {
				out.WriteByte(',')
			} else {
				out.WriteString(blank)
			}
		case "L":
			out.WriteByte('$')
		case "MI":
			out.WriteString(signed("-", blank))
		case "PL":
			out.WriteString(signed(blank, "+"))
		case "SG":
			out.WriteString(signed("-", "+"))
		case "TH":
			if !negative && !t.has["."] && !strings.Contains(whole, "#") {
				out.WriteString(p.inCaseOf(ordinalSuffix(whole)))
			}
		case "":
			out.WriteString(p.written)
		}
	}
	return out.String()
}

// parsedNumberType returns the type of to_number, whose scale is that of a constant template.
func parsedNumberType(args []Arg) (types.Type, error) {
	const usualPrecision, unknownScale = 18, 9
	if template, ok := constantText(args[1]); ok && len(template) <= maxCheckedTemplate {
		if t, err := parseNumberTemplate(template); err == nil {
			return types.DecimalOf(max(usualPrecision, t.whole+t.scale), t.scale+t.shift), nil
		}
	}
	return types.DecimalOf(types.MaxPrecision, unknownScale), nil
}

func parseNumbers(c *kernelCall) (arrow.Array, error) {
	texts, templates := textIn(c.args[0]), templateReader(c, parseNumberTemplate)
	return mapRows(c, fixedOut[decimal128.Num](c), func(i int) (d decimal128.Num, _ error) {
		t, err := templates(i)
		if err != nil {
			return d, err
		}
		if t.has["RN"] || t.has["EEEE"] {
			return d, errors.New("the patterns RN and EEEE are only supported in to_char")
		}
		d, ok := text.ParseDecimal(t.scan(texts(i)), c.t.Precision, c.t.Scale)
		if !ok {
			return d, fmt.Errorf("'%.60s' does not match the template '%.60s'", texts(i), textIn(c.args[1])(i))
		}
		return d, nil
	})
}

// scan returns the number in s in plain notation. As in PostgreSQL, each digit of the template
// consumes one character, whether or not that is a digit.
func (t *numberTemplate) scan(s string) (number []byte) {
	negative, decimals := false, -1 // the digits read after the decimal point, once there is one
	skip := func(prefixes string) (found bool) {
		if found = s != "" && strings.IndexByte(prefixes, s[0]) >= 0; found {
			negative, s = negative || s[0] == '-' || s[0] == '<', s[1:]
		}
		return found
	}
	skipOther := func() {
		if s != "" && strings.IndexByte("0123456789.,+-", s[0]) < 0 {
			s = s[byteOfCharacter(s, 1):]
		}
	}
	for _, p := range t.parts {
		switch p.pattern {
		case "9", "0", ".":
			if skip(" "); len(number) == 0 {
				skip("+-<")
			}
			switch {
			case s == "":
				continue
			case s[0]-'0' <= 9 && decimals < 0:
				number = append(number, s[0])
			case s[0]-'0' <= 9 && decimals < t.scale:
				number, decimals = append(number, s[0]), decimals+1
			case s[0] == '.' && decimals < 0 && t.has["."]:
				number, decimals = append(number, '.'), 0
			case s[0] == '-' && (t.has["S"] || t.has["MI"]):
				negative = true
			}
			s = s[1:]
		case ",":
			skip(",")
		case "S", "MI", "PL", "SG":
			skip("+-")
		case "L":
			skipOther()
		case "", "TH":
			for range countRunes(p.written) {
				skipOther()
			}
		}
	}
	if negative {
		number = append([]byte("-"), number...)
	}
	return fmt.Appendf(number, "e-%d", t.shift)
}
