package postgres

import (
	"bytes"
	"encoding/hex"
	"fmt"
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

// A formatter appends a value that is not NULL in PostgreSQL's text format.
type formatter func(dst []byte, col arrow.Array, i int) []byte

// newFormatter returns the formatter for writing values of type t to a column.
func newFormatter(t types.Type, to column) formatter {
	switch isJSON := to.Type.Kind == types.Json; {
	case t.Kind == types.List && to.Type.Kind == types.List:
		return arrayFormatter(newFormatter(*t.Elem, column{Type: *to.Type.Elem}))
	case t.Kind == types.Json, isJSON && t.Kind != types.String: // a string is parsed, as by a cast
		return text.AppendJSON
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
		return func(dst []byte, col arrow.Array, i int) []byte { return appendTime(dst, t.Kind, col, i) }
	}
	return text.AppendValue
}

// appendTime appends a date or timestamp. A TIMESTAMP is written in UTC, whatever the session's
// time zone, so that a column without a time zone gets the same value from every query.
func appendTime(dst []byte, kind types.Kind, col arrow.Array, i int) []byte {
	var day arrow.Date32
	var micros int64
	if kind == types.Date {
		day = vec.Values[arrow.Date32](col)[i]
	} else {
		at := int64(vec.Values[arrow.Timestamp](col)[i])
		micros = (at%microsPerDay + microsPerDay) % microsPerDay
		day = arrow.Date32((at - micros) / microsPerDay)
	}
	dst, isBC := bytes.CutSuffix(text.AppendDate(dst, day), []byte(" (BC)"))
	if kind != types.Date {
		dst = time.UnixMicro(micros).UTC().AppendFormat(dst, " 15:04:05.999999")
	}
	if kind == types.Timestamp {
		dst = append(dst, "+00"...)
	}
	if isBC {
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
