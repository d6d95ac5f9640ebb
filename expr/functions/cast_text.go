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

// printKernel returns the kernel that casts any type to STRING, in the same format as query output.
func printKernel(from types.Type) kernel {
	if from.HasClock() {
		return printWith(wallIn, text.AppendTimestampSpace)
	}
	if from.Kind == types.Int64 {
		return printInts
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

func printInts(c *kernelCall) (arrow.Array, error) {
	x, b := fixed[int64](c.args[0]), vec.NewViewBuilder(c.mem, c.t.Arrow(), c.n)
	var buf [32]byte
	for i := range c.n {
		if x.Null(i & x.mask) {
			b.AppendNull()
		} else {
			b.Append(text.AppendInt(buf[:0], x.at(i)))
		}
	}
	return b.Finish(), nil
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

// parsingKernel builds a kernel that casts from STRING. It ignores leading and trailing whitespace.
func parsingKernel[T any](to types.Type, r resultWriter[T], try bool, parse func([]byte) (T, bool)) kernel {
	return conversionKernel(bytesIn, r, try, func(s []byte) (T, error) {
		v, ok := parse(bytes.Trim(s, " \t\r\n"))
		switch {
		case ok:
			return v, nil
		case try: // the result is NULL, so skip building a message
			return v, strconv.ErrSyntax
		}
		return v, parseError(s, to)
	})
}

// parseKernel returns the kernel that casts STRING to the given type, or nil if there is no such
// cast.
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
		return parsingKernel(to, dateOut, try, text.ParseLooseDay)
	case types.Timestamp:
		return parseTimestamps(to, try)
	case types.Datetime:
		return parsingKernel(to, stampOut, try, text.ParseLooseDatetime)
	case types.Interval:
		return parsingKernel(to, intervalOut, try, text.ParseInterval)
	case types.String:
		if to.Domain != types.NoDomain {
			return canonicalKernel(to, try)
		}
	case types.Bytes:
		return conversionKernel(bytesIn, bytesOut, try, unescape)
	}
	return nil
}

// withDigitGroups wraps a parser so that it accepts underscores between digits, as in the numeric
// literal 1_000.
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

// parseInt parses an integer. Like DuckDB, it also accepts 0xff and 0b11, and rounds a number with
// a fraction or an exponent.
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

// unescape parses the string form of BYTES, in which \xNN encodes one byte and all other characters
// are literal.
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
			return nil, fmt.Errorf(`invalid escape in BYTES: write a backslash as \x5C, and any other byte as \x followed by two hexadecimal digits`)
		}
		hi, ok1 := unhex(s[i+2])
		lo, ok2 := unhex(s[i+3])
		if !ok1 || !ok2 {
			return nil, fmt.Errorf(`invalid escape \x%s in BYTES: expected two hexadecimal digits`, s[i+2:i+4])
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

// textOf returns a function that appends the string form of row i of v.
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

// parseError returns the error, with a hint, for a string that cannot be cast to t.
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
		hint := fmt.Sprintf("use TRY_CAST to return NULL instead, or add (null = '%s') after the CSV file name",
			trimmed)
		return &HintError{errkind.InvalidText, msg, hint}
	}
	return &HintError{errkind.InvalidText, msg, parseHint(trimmed, t) + "use TRY_CAST to return NULL instead"}
}

func parseHint(s []byte, t types.Type) string {
	if name, offset := text.AmbiguousZone(s); name != "" && t.IsTemporal() {
		return fmt.Sprintf("the time zone abbreviation %s is ambiguous: substitute the UTC offset, as in replace(x, "+
			"'%s', '%s'), or ", name, name, offset)
	}
	switch {
	case t.Kind == types.Date:
		return cmp.Or(spelledHint(s, "::DATE"), "use the format YYYY-MM-DD, parse other formats with strptime, or ")
	case t.HasClock():
		return cmp.Or(spelledHint(s, ""), "use the format YYYY-MM-DD hh:mm:ss, parse other formats with strptime, or ")
	case t.Domain == types.TimeDomain:
		return "use the format hh:mm:ss, or "
	case t.Kind == types.Interval:
		return "write an interval such as '10 minutes' or '1 month', or "
	case !t.IsNumeric() || len(s) > 60:
		return ""
	case forms().thousands.Match(s):
		return fmt.Sprintf("remove the thousands separators with replace(x, ',', '')::%s, or ", t)
	case forms().european.Match(s):
		return fmt.Sprintf("convert the thousands separators and the decimal comma with replace(replace(x, '.', ''), "+
			"',', '.')::%s, or ", t)
	case forms().comma.Match(s):
		return fmt.Sprintf("convert the decimal comma with replace(x, ',', '.')::%s, or ", t)
	}
	return ""
}

// spelledHint suggests strptime calls that can parse s, if s is in a common date format. Otherwise
// it returns "".
func spelledHint(s []byte, cast string) string {
	var fit []string
	for _, date := range []string{
		"%d.%m.%Y", "%d/%m/%Y", "%m/%d/%Y", "%d-%m-%Y", "%m-%d-%Y", "%Y/%m/%d", "%Y%m%d", "%Y%m%d%H%M", "%Y%m%d%H%M%S",
		"%d %B %Y", "%B %d, %Y", "%d-%b-%Y", "%d.%m.%y", "%d/%m/%y", "%m/%d/%y",
	} {
		for _, clock := range []string{"", " %H:%M:%S", " %H:%M", " %I:%M:%S %p", " %I:%M %p"} {
			f, err := parseFormat(date + clock)
			if err != nil {
				continue
			}
			at, ok := parseTime(string(s), f.parts, nil, text.ZoneOf(""))
			// %Y would also accept "26" and read it as the year 26 AD.
			if ok && len(fit) < 2 && timeOf(at).Year() >= 1000 {
				fit = append(fit, fmt.Sprintf("strptime(x, '%s')%s", date+clock, cast))
			}
		}
	}
	if len(fit) == 0 {
		return ""
	}
	return "parse it with " + strings.Join(fit, " or ") + ", or "
}

// numberForms matches locale-specific number formats that RQL does not accept.
type numberForms struct{ thousands, european, comma *regexp.Regexp }

var forms = sync.OnceValue(func() *numberForms {
	return &numberForms{
		thousands: regexp.MustCompile(`^[-+]?\d{1,3}(,\d{3})+(\.\d*)?$`),
		european:  regexp.MustCompile(`^[-+]?\d{1,3}(\.\d{3})+,\d*$`),
		comma:     regexp.MustCompile(`^[-+]?\d*,\d+$`),
	}
})
