package functions

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"cmp"
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// printKernel makes text of any type, in the form that results are shown in.
func printKernel(from types.Type) kernel {
	if from.HasClock() {
		return printWith(wallIn, text.AppendTimestampSpace)
	}
	return func(c *kernelCall) (arrow.Array, error) {
		print, mask := c.printer(c.args[0].Arr, false), c.args[0].Mask()
		var buf []byte
		return mapRows(c, bytesOut(c), func(i int) (_ []byte, err error) {
			buf, err = print(buf[:0], i&mask)
			return buf, err
		})
	}
}

func printWith[T any](read argumentReader[T], f func([]byte, T) []byte) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		x := read(c.args[0])
		var buf []byte
		return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
			buf = f(buf[:0], x(i))
			return buf, nil
		})
	}
}

// parsingKernel makes the kernel of a conversion from text; blanks around it do not matter.
func parsingKernel[T any](to types.Type, r resultWriter[T], try bool, parse func([]byte) (T, bool)) kernel {
	return conversionKernel(bytesIn, r, try, func(s []byte) (T, error) {
		v, ok := parse(bytes.Trim(s, " \t\r\n"))
		switch {
		case ok:
			return v, nil
		case try: // it becomes NULL, and nothing reads the reason
			return v, strconv.ErrSyntax
		}
		return v, parseError(s, to)
	})
}

// parseKernel reads text as another type, or is nil.
func parseKernel(to types.Type, try bool) kernel {
	switch to.Kind {
	case types.Bool:
		return parsingKernel(to, boolOut, try, text.ParseBoolLoose)
	case types.Int8:
		return parsingKernel(to, fixedOut[int8], try, withDigitGroups(parseNarrow[int8]))
	case types.Int16:
		return parsingKernel(to, fixedOut[int16], try, withDigitGroups(parseNarrow[int16]))
	case types.Int32:
		return parsingKernel(to, fixedOut[int32], try, withDigitGroups(parseNarrow[int32]))
	case types.Int64:
		return parsingKernel(to, intOut, try, withDigitGroups(parseInt))
	case types.Float32:
		return parsingKernel(to, fixedOut[float32], try, withDigitGroups(func(s []byte) (float32, bool) {
			v, ok := text.ParseFloat(s)
			return float32(v), ok
		}))
	case types.Float64:
		return parsingKernel(to, floatOut, try, withDigitGroups(text.ParseFloat))
	case types.Decimal:
		return parsingKernel(to, fixedOut[decimal128.Num], try, withDigitGroups(func(s []byte) (decimal128.Num, bool) {
			return text.ParseDecimal(s, to.Precision, to.Scale)
		}))
	case types.Date:
		return parsingKernel(to, dateOut, try, text.ParseDay)
	case types.Timestamp:
		return parseMoments(to, try)
	case types.Datetime:
		return parsingKernel(to, stampOut, try, text.ParseDatetime)
	case types.Interval:
		return parsingKernel(to, intervalOut, try, text.ParseInterval)
	case types.Bytes:
		return conversionKernel(bytesIn, bytesOut, try, unescape)
	}
	return nil
}

// withDigitGroups makes parse read digits in groups, 1_000, as number literals have
// them; a _ stands between two digits.
func withDigitGroups[T any](parse func([]byte) (T, bool)) func([]byte) (T, bool) {
	return func(s []byte) (T, bool) {
		v, ok := parse(s)
		if ok || bytes.IndexByte(s, '_') < 0 {
			return v, ok
		}
		digit := func(i int) bool { return i >= 0 && i < len(s) && s[i] >= '0' && s[i] <= '9' }
		bare := make([]byte, 0, len(s))
		for i, b := range s {
			if b != '_' {
				bare = append(bare, b)
			} else if !digit(i-1) || !digit(i+1) {
				return v, false
			}
		}
		return parse(bare)
	}
}

// parseInt also reads 0xff and 0b11, and rounds a number with a fraction or an
// exponent, as DuckDB does.
func parseInt(s []byte) (int64, bool) {
	if v, ok := text.ParseInt(s); ok {
		return v, true
	}
	if len(s) > 2 && s[0] == '0' && s[2] != '-' && s[2] != '+' {
		base := map[byte]int{'x': 16, 'b': 2}[s[1]|' ']
		if base > 0 {
			v, err := strconv.ParseInt(string(s[2:]), base, 64)
			return v, err == nil
		}
	}
	d, ok := text.ParseDecimal(s, types.MaxPrecision, 0)
	return int64(d.LowBits()), ok && vec.IsSmall(d)
}

func parseNarrow[T int8 | int16 | int32](s []byte) (T, bool) {
	v, ok := parseInt(s)
	return T(v), ok && int64(T(v)) == v
}

// unescape reads BYTES as they are printed: \xNN is a byte, all else stands for itself.
func unescape(s []byte) ([]byte, error) {
	if bytes.IndexByte(s, '\\') < 0 {
		return s, nil
	}
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' {
			out = append(out, s[i])
			continue
		}
		if i+3 >= len(s) || s[i+1] != 'x' {
			return nil, fmt.Errorf(`a \ in BYTES is written \x5C, and any byte as \x and two hexadecimal digits`)
		}
		hi, ok1 := unhex(s[i+2])
		lo, ok2 := unhex(s[i+3])
		if !ok1 || !ok2 {
			return nil, fmt.Errorf(`\x%s in BYTES is not two hexadecimal digits`, s[i+2:i+4])
		}
		out = append(out, hi<<4|lo)
		i += 3
	}
	return out, nil
}

func unhex(b byte) (byte, bool) {
	switch {
	case b >= '0' && b <= '9':
		return b - '0', true
	case b >= 'a' && b <= 'f':
		return b - 'a' + 10, true
	case b >= 'A' && b <= 'F':
		return b - 'A' + 10, true
	}
	return 0, false
}

// textOf appends any operand as text.
func (c *kernelCall) textOf(v Vector) func(dst []byte, i int) ([]byte, error) {
	if dt := v.Arr.DataType(); vec.IsText(dt) && !vec.IsBytes(dt) {
		x := textIn(v)
		return func(dst []byte, i int) ([]byte, error) { return appendWithMemory(c, dst, x(i)) }
	}
	if v.Arr.DataType().ID() == arrow.TIMESTAMP {
		x := wallIn(v)
		return func(dst []byte, i int) ([]byte, error) { return text.AppendTimestampSpace(dst, x(i)), nil }
	}
	print, mask := c.printer(v.Arr, false), v.Mask()
	return func(dst []byte, i int) ([]byte, error) { return print(dst, i&mask) }
}

// parseError is the error of text that is no value of t, with advice.
func parseError(s []byte, t types.Type) error {
	const most = 60
	shown := s
	if len(shown) > most {
		for shown = s[:most]; len(shown) > 0 && !utf8.RuneStart(s[len(shown)]); {
			shown = shown[:len(shown)-1]
		}
		shown = append(append([]byte{}, shown...), "…"...)
	}
	msg, trimmed := fmt.Sprintf("cannot read '%s' as %s", shown, t), bytes.TrimSpace(s)
	if t.IsNumeric() && text.IsNullWord(trimmed) {
		hint := fmt.Sprintf("TRY_CAST makes it NULL, as does (null = '%s') behind the name of a csv", trimmed)
		return &HintError{errkind.InvalidText, msg, hint}
	}
	return &HintError{errkind.InvalidText, msg, parseHint(trimmed, t) + "TRY_CAST makes it NULL"}
}

func parseHint(s []byte, t types.Type) string {
	if name, offset := text.AmbiguousZone(s); name != "" && t.IsTemporal() {
		return fmt.Sprintf("%s is the name of several zones: write the offset, as in replace(x, '%s', '%s'), ", name, name, offset)
	}
	switch {
	case t.Kind == types.Date:
		return cmp.Or(spelledHint(s, "::DATE"), "write YYYY-MM-DD, strptime reads other forms, ")
	case t.HasClock():
		return cmp.Or(spelledHint(s, ""), "write YYYY-MM-DD hh:mm:ss, strptime reads other forms, ")
	case t.Kind == types.Interval:
		return "write 10 minutes or 1 month, "
	case !t.IsNumeric() || len(s) > 60:
		return ""
	case forms().thousands.Match(s):
		return fmt.Sprintf("with thousands separators write replace(x, ',', '')::%s, ", t)
	case forms().european.Match(s):
		return fmt.Sprintf("with dots for thousands and a decimal comma write replace(replace(x, '.', ''), ',', '.')::%s, ", t)
	case forms().comma.Match(s):
		return fmt.Sprintf("with a decimal comma write replace(x, ',', '.')::%s, ", t)
	}
	return ""
}

// spelledHint returns the strptime call for a date in a common format, or "".
func spelledHint(s []byte, cast string) string {
	var fit []string
	for _, date := range []string{"%d.%m.%Y", "%d/%m/%Y", "%m/%d/%Y", "%d-%m-%Y", "%m-%d-%Y", "%Y/%m/%d", "%Y%m%d", "%Y%m%d%H%M", "%Y%m%d%H%M%S", "%d %B %Y", "%B %d, %Y", "%d-%b-%Y", "%d.%m.%y", "%d/%m/%y", "%m/%d/%y"} {
		for _, clock := range []string{"", " %H:%M:%S", " %H:%M", " %I:%M:%S %p", " %I:%M %p"} {
			f, err := parseFormat(date + clock)
			if err != nil {
				continue
			}
			at, ok := parseTime(string(s), f.parts, nil, text.ZoneOf(""))
			if ok && len(fit) < 2 && timeOf(at).Year() >= 1000 { // %Y also reads 26, as that year
				fit = append(fit, fmt.Sprintf("strptime(x, '%s')%s", date+clock, cast))
			}
		}
	}
	if len(fit) == 0 {
		return ""
	}
	return "write " + strings.Join(fit, " or ") + ", "
}

// numberForms are numbers as people write them and RQL does not.
type numberForms struct{ thousands, european, comma *regexp.Regexp }

var forms = sync.OnceValue(func() *numberForms {
	return &numberForms{
		thousands: regexp.MustCompile(`^[-+]?\d{1,3}(,\d{3})+(\.\d*)?$`),
		european:  regexp.MustCompile(`^[-+]?\d{1,3}(\.\d{3})+,\d*$`),
		comma:     regexp.MustCompile(`^[-+]?\d*,\d+$`),
	}
})
