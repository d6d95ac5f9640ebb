package postgres

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// sqlType returns the PostgreSQL type of a new column.
func sqlType(t types.Type) string {
	switch {
	case t.Domain != types.NoDomain:
		return strings.ToLower(t.String())
	case t.Kind == types.Decimal:
		return fmt.Sprintf("numeric(%d,%d)", t.Precision, t.Scale)
	case t.Kind == types.List && !t.Elem.IsNested():
		return sqlType(*t.Elem) + "[]"
	case t.IsNested():
		return "jsonb"
	}
	return map[types.Kind]string{
		types.Null: "text", types.Bool: "boolean", types.Int8: "smallint", types.Int16: "smallint",
		types.Int32: "integer", types.Int64: "bigint", types.Float32: "real", types.Float64: "double precision",
		types.String: "text", types.Bytes: "bytea", types.Date: "date", types.Timestamp: "timestamptz",
		types.Datetime: "timestamp", types.Interval: "interval", types.Json: "jsonb",
	}[t.Kind]
}

// A formatter appends a non-NULL value in PostgreSQL's text format.
type formatter func(dst []byte, col arrow.Array, i int) []byte

// newFormatter returns the formatter for writing values of type t to a column of another type. The
// zone argument is the session's time zone.
func newFormatter(t, to types.Type, zone *text.Zone) formatter {
	switch isJSON := to.Kind == types.Json; {
	case t.Kind == types.List && to.Kind == types.List:
		return arrayFormatter(newFormatter(*t.Elem, *to.Elem, zone))
	case t.Kind == types.Json, isJSON && !t.IsPlainString():
		// a string is excluded here, so that it is parsed as JSON, as in a cast
		return text.AppendJSON
	case t.IsNumeric() && to.IsInt(): // PostgreSQL does not accept 2.0 as an integer
		return func(dst []byte, col arrow.Array, i int) []byte {
			start := len(dst)
			dst = text.AppendValue(dst, col, i)
			if whole, fraction, _ := bytes.Cut(dst[start:], []byte{'.'}); len(bytes.Trim(fraction, "0")) == 0 {
				return dst[:start+len(whole)]
			}
			return dst
		}
	case t.Kind == types.Bytes:
		return func(dst []byte, col arrow.Array, i int) []byte {
			return hex.AppendEncode(append(dst, `\x`...), vec.ValueAt(col, i).([]byte))
		}
	case t.Kind == types.Interval:
		return func(dst []byte, col arrow.Array, i int) []byte {
			v := vec.Values[arrow.MonthDayNanoInterval](col)[i]
			return fmt.Appendf(dst, "%+d mons %+d days %+d microseconds", v.Months, v.Days, v.Nanoseconds/1000)
		}
	case t.IsTemporal():
		return timeFormatter(t.Kind, to.Kind, zone)
	}
	return text.AppendValue
}

// timeFormatter formats dates and timestamps. It converts between instants and local times itself,
// in the same way as a cast in rainsql. If PostgreSQL did the conversion, it would use another time
// zone or ignore the offset.
func timeFormatter(from, to types.Kind, zone *text.Zone) formatter {
	return func(dst []byte, col arrow.Array, i int) []byte {
		var at arrow.Timestamp
		if from != types.Date {
			at = vec.Values[arrow.Timestamp](col)[i]
		} else if day := vec.Values[arrow.Date32](col)[i]; to == types.Timestamp && max(day, -day) < maxDay {
			at = arrow.Timestamp(day) * microsPerDay
		} else {
			return appendTime(dst, day, "")
		}
		converted, ok, suffix := at, true, ""
		switch {
		case from == types.Timestamp && (to == types.Datetime || to == types.Date):
			converted, ok = zone.Wall(at)
		case from == types.Timestamp:
			suffix = "+00"
		case to == types.Timestamp:
			converted, ok = zone.Moment(at)
			suffix = "+00"
		}
		if ok { // if the conversion fails, the value is too large for PostgreSQL too
			at = converted
		}
		micros := (at%microsPerDay + microsPerDay) % microsPerDay
		clock := time.UnixMicro(int64(micros)).UTC().Format(" 15:04:05.999999")
		return appendTime(dst, arrow.Date32((at-micros)/microsPerDay), clock+suffix)
	}
}

// maxDay is the first day, counted from 1970, that a timestamp cannot represent safely.
const maxDay = math.MaxInt64/microsPerDay - 1

func appendTime(dst []byte, day arrow.Date32, clock string) []byte {
	dst, isBC := bytes.CutSuffix(text.AppendDate(dst, day), []byte(" (BC)"))
	if dst = append(dst, clock...); isBC {
		dst = append(dst, " BC"...)
	}
	return dst
}

func arrayFormatter(element formatter) formatter {
	var scratch []byte
	return func(dst []byte, col arrow.Array, i int) []byte {
		list := col.(*array.List)
		from, to := list.ValueOffsets(i)
		dst = append(dst, '{')
		for k := int(from); k < int(to); k++ {
			if k > int(from) {
				dst = append(dst, ',')
			}
			if isNull(list.ListValues(), k) {
				dst = append(dst, "NULL"...)
				continue
			}
			scratch, dst = element(scratch[:0], list.ListValues(), k), append(dst, '"')
			for _, b := range scratch {
				if b == '"' || b == '\\' {
					dst = append(dst, '\\')
				}
				dst = append(dst, b)
			}
			dst = append(dst, '"')
		}
		return append(dst, '}')
	}
}

func isNull(col arrow.Array, i int) bool { return col.IsNull(i) || col.DataType().ID() == arrow.NULL }

// appendCopyField appends a value in the text format of COPY.
func appendCopyField(dst, value []byte) []byte {
	for {
		i := bytes.IndexAny(value, "\\\t\n\r")
		if i < 0 {
			return append(dst, value...)
		}
		escape := `\tnr`[strings.IndexByte("\\\t\n\r", value[i])]
		dst, value = append(append(dst, value[:i]...), '\\', escape), value[i+1:]
	}
}
