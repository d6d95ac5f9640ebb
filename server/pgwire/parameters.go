package pgwire

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// A parameter is the value bound to a placeholder such as $1.
type parameter struct {
	text  string        // used where the grammar requires a literal, such as after LIMIT
	value *expr.Literal // if nil, the text is parsed as the type that its context requires
}

// set binds the query's parameters in session s.
func (q *engineText) set(s *engine.Session, params []parameter) {
	for n, name := range q.numbers {
		if n > len(params) {
			continue
		}
		p := params[n-1]
		s.SetParam(name, p.text)
		if p.value != nil {
			s.SetTypedParam(name, p.value)
		}
	}
}

// newParameter decodes a value in text (0) or binary (1) format. A nil value means NULL.
func newParameter(oid uint32, format int16, data []byte) (parameter, error) {
	t, known := valueType(oid)
	if elem, ok := elementOf(oid); ok {
		t, known = types.ListOf(elem), true
	}
	switch {
	case data == nil && oid == oidNumeric:
		return parameter{value: expr.Null(types.DecimalOf(18, 3))}, nil
	case data == nil && t.Equal(types.ListOf(anyNumeric)):
		return parameter{value: expr.Null(types.ListOf(types.DecimalOf(18, 3)))}, nil
	case data == nil:
		return parameter{value: &expr.Literal{T: t}}, nil // t is the NULL type if the OID is unknown
	case format == 1:
		v, err := readBinary(oid, data)
		if err != nil {
			return parameter{}, err
		}
		return parameter{constantText(v), v}, nil
	case format != 0:
		return parameter{}, newError(invalidParameterValue, "", "unsupported format code: %d", format)
	}
	p := parameter{text: string(data)}
	var err error
	switch {
	case oid == oidNumeric:
		p.value, err = readNumber(p.text)
	case known:
		p.value, err = readText(p.text, t)
	}
	return p, err
}

// constantText formats a numeric, boolean or string literal. It returns "" for other types.
func constantText(l *expr.Literal) string {
	switch v := l.Value.(type) {
	case int64, float64, bool, string:
		return fmt.Sprint(v)
	case decimal128.Num:
		return v.ToString(int32(l.T.Scale))
	}
	return ""
}

// readText parses a value in PostgreSQL's text format.
func readText(s string, t types.Type) (*expr.Literal, error) {
	wrong := func() error {
		return newError(invalidTextRepresents, "", "invalid input syntax for type %s: %q",
			strings.ToLower(t.String()), s)
	}
	switch t.Kind {
	case types.List:
		if !strings.HasPrefix(s, "[") || t.Elem.Equal(anyNumeric) {
			return readArray(s, *t.Elem)
		} // otherwise the cast below parses JSON
	case types.Decimal:
		if t.Equal(anyNumeric) {
			return readNumber(s)
		}
	case types.String:
		if t.IsPlainString() {
			return expr.Constant(s), nil
		}
	case types.Bool:
		switch word := strings.ToLower(strings.TrimSpace(s)); word {
		case "t", "tr", "tru", "true", "y", "ye", "yes", "on", "1":
			return expr.Constant(true), nil
		case "f", "fa", "fal", "fals", "false", "n", "no", "of", "off", "0":
			return expr.Constant(false), nil
		}
		return nil, wrong()
	case types.Bytes:
		digits, ok := strings.CutPrefix(s, `\x`)
		if !ok {
			return &expr.Literal{Value: unescapeBytes(s), T: types.BYTES}, nil
		}
		v, err := hex.DecodeString(digits)
		if err != nil {
			return nil, wrong()
		}
		return &expr.Literal{Value: v, T: types.BYTES}, nil
	}
	value := strings.TrimSpace(s)
	if hasZonedDay(value) {
		day, zone, _ := strings.Cut(value, " ")
		if value = day; t.Kind == types.Timestamp {
			value += " 00:00:00" + zone
		}
	}
	x, err := expr.NewCast(expr.Constant(value), t, false)
	if v, ok := x.(*expr.Literal); ok && err == nil {
		return v, nil
	}
	return nil, wrong()
}

// unescapeBytes decodes the escape format of bytea, in which \\ is a backslash and \ooo is a byte
// in octal. Any other backslash is kept.
func unescapeBytes(s string) []byte {
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		c := s[i]
		if c == '\\' && strings.HasPrefix(s[i+1:], `\`) {
			i++
		} else if c == '\\' && i+4 <= len(s) {
			if n, err := strconv.ParseUint(s[i+1:i+4], 8, 8); err == nil {
				c, i = byte(n), i+3
			}
		}
		out = append(out, c)
	}
	return out
}

// hasZonedDay reports whether s is a date with a time zone, such as 2026-01-31 +01.
func hasZonedDay(s string) bool {
	day, zone, ok := strings.Cut(s, " ")
	return ok && len(day) == len("2026-01-31") && strings.Count(day, "-") == 2 && len(zone) >= len("+01") &&
		strings.Trim(zone, "+-:0123456789") == "" && zone[0] < '0'
}

// readNumber parses s as an exact DECIMAL. It returns a FLOAT if s has an exponent or too many
// digits.
func readNumber(s string) (*expr.Literal, error) {
	digits := strings.TrimSpace(s)
	whole, fraction, _ := strings.Cut(digits, ".")
	n, ok := new(big.Int).SetString(whole+fraction, 10)
	precision := len(strings.TrimLeft(strings.TrimLeft(whole, "+-"), "0")) + len(fraction)
	if !ok || precision > types.MaxPrecision {
		return readText(digits, types.FLOAT)
	}
	return &expr.Literal{Value: decimal128.FromBigInt(n), T: types.DecimalOf(max(precision, 1), len(fraction))}, nil
}

// readBinary decodes a value in PostgreSQL's binary format.
func readBinary(oid uint32, data []byte) (*expr.Literal, error) {
	if elem, ok := elementOf(oid); ok {
		return readBinaryArray(data, elem)
	}
	if size := binarySize(oid); size > 0 && len(data) != size {
		return nil, errWrongBinary
	}
	t, _ := valueType(oid)
	switch oid {
	case oidBool:
		return expr.Constant(data[0] != 0), nil
	case oidInt2:
		return &expr.Literal{Value: int64(int16(network.Uint16(data))), T: t}, nil
	case oidInt4:
		return &expr.Literal{Value: int64(int32(network.Uint32(data))), T: t}, nil
	case oidOID:
		return &expr.Literal{Value: int64(network.Uint32(data)), T: t}, nil
	case oidInt8:
		return &expr.Literal{Value: int64(network.Uint64(data)), T: t}, nil
	case oidFloat4:
		return &expr.Literal{Value: float64(math.Float32frombits(network.Uint32(data))), T: t}, nil
	case oidFloat8:
		return &expr.Literal{Value: math.Float64frombits(network.Uint64(data)), T: t}, nil
	case oidDate:
		day := int32(network.Uint32(data))
		if day >= math.MaxInt32-epochDays || day == math.MinInt32 {
			return nil, errInfinite
		}
		return &expr.Literal{Value: arrow.Date32(day + epochDays), T: t}, nil
	case oidTimestamp, oidTimestamptz:
		at := int64(network.Uint64(data))
		if at >= math.MaxInt64-epochMicros || at == math.MinInt64 {
			return nil, errInfinite
		}
		return &expr.Literal{Value: arrow.Timestamp(at + epochMicros), T: t}, nil
	case oidInterval:
		if micros := int64(network.Uint64(data)); micros > math.MaxInt64/1000 || micros < math.MinInt64/1000 {
			return nil, newError(datetimeOverflow, "", "interval out of range")
		}
		return &expr.Literal{Value: arrow.MonthDayNanoInterval{
			Months: int32(network.Uint32(data[12:])), Days: int32(network.Uint32(data[8:])),
			Nanoseconds: int64(network.Uint64(data)) * 1000,
		}, T: t}, nil
	case oidBytea:
		return &expr.Literal{Value: data, T: t}, nil
	case oidNumeric:
		return readBinaryNumeric(data)
	case oidUUID:
		return &expr.Literal{Value: string(text.AppendUUID(nil, [16]byte(data))), T: t}, nil
	case oidTime:
		micros := int64(network.Uint64(data))
		if micros < 0 || micros > microsPerDay {
			return nil, newError(datetimeOverflow, "", "time out of range")
		}
		return &expr.Literal{Value: string(text.AppendTimeOfDay(nil, micros)), T: t}, nil
	case oidJSONB:
		if len(data) == 0 || data[0] != 1 {
			return nil, errWrongBinary
		}
		return expr.Constant(string(data[1:])), nil
	case 0, oidText, oidVarchar, oidBPChar, oidName, oidChar, oidJSON, oidUnknown:
		return expr.Constant(string(data)), nil
	}
	return nil, newError(featureNotSupported, "send the parameter in text format",
		"binary format is not supported for parameters of type %d", oid)
}

// binarySize returns the size in bytes of a fixed-size type, or 0 for a variable-size type.
func binarySize(oid uint32) int {
	switch oid {
	case oidBool:
		return 1
	case oidInt2:
		return 2
	case oidInt4, oidOID, oidFloat4, oidDate:
		return 4
	case oidInt8, oidFloat8, oidTime, oidTimestamp, oidTimestamptz:
		return 8
	case oidInterval, oidUUID:
		return 16
	}
	return 0
}

var errInfinite = newError(featureNotSupported, "use a date in the distant past or future",
	"infinite dates and timestamps are not supported as parameters")

var errWrongBinary = newError(invalidBinaryRepresents, "", "incorrect binary data format")

// readBinaryNumeric decodes a binary numeric, which may be NaN or infinite.
func readBinaryNumeric(data []byte) (*expr.Literal, error) {
	digits, err := numericText(data)
	if err != nil {
		return nil, err
	}
	return readNumber(digits)
}

// numericText converts a binary numeric, which uses base-10000 digits, to a decimal string.
func numericText(data []byte) (string, error) {
	if len(data) < 8 || len(data) != 8+2*int(network.Uint16(data)) {
		return "", errWrongBinary
	}
	weight, sign, scale := int(int16(network.Uint16(data[2:]))), network.Uint16(data[4:]), int(network.Uint16(data[6:]))
	switch sign {
	case 0xc000:
		return "NaN", nil
	case 0xd000:
		return "Infinity", nil
	case 0xf000:
		return "-Infinity", nil
	}
	const most = 1000 // maximum digits on each side of the decimal point
	if weight > most/4 || scale > most {
		return "", errWrongBinary
	}
	var room [64]byte
	digits := room[:0]
	if sign != 0 {
		digits = append(digits, '-')
	}
	group := func(i int) {
		v := uint16(0)
		if i >= 0 && 8+2*i < len(data) {
			v = network.Uint16(data[8+2*i:])
		}
		digits = append(digits, byte('0'+v/1000%10), byte('0'+v/100%10), byte('0'+v/10%10), byte('0'+v%10))
	}
	digits = append(digits, '0')
	for i := 0; i <= weight; i++ {
		group(i)
	}
	if scale == 0 {
		return string(digits), nil
	}
	digits = append(digits, '.')
	from := len(digits)
	for i := weight + 1; len(digits)-from < scale; i++ {
		group(i)
	}
	return string(digits[:from+scale]), nil
}
