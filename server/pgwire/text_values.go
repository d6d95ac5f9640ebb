package pgwire

import (
	"bytes"
	"encoding/hex"
	"math"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// An encoder appends the non-NULL value at the given row of a column.
type encoder func(dst []byte, row int) []byte

// textEncoder returns an encoder for a column in PostgreSQL's text format. It prints dates in ISO
// 8601 format and timestamps in the given zone.
func textEncoder(column arrow.Array, t types.Type, zone *text.Zone) encoder {
	switch a := column.(type) {
	case *array.Dictionary:
		value := textEncoder(a.Dictionary(), t, zone)
		return func(dst []byte, i int) []byte { return value(dst, a.GetValueIndex(i)) }
	case *array.Boolean:
		return func(dst []byte, i int) []byte {
			if a.Value(i) {
				return append(dst, 't')
			}
			return append(dst, 'f')
		}
	case *array.Float64:
		return func(dst []byte, i int) []byte { return appendFloat(dst, a.Value(i), 64, 1e15) }
	case *array.Float32:
		return func(dst []byte, i int) []byte { return appendFloat(dst, float64(a.Value(i)), 32, 1e6) }
	case *array.Date32:
		return func(dst []byte, i int) []byte {
			dst, before := appendDate(dst, a.Value(i))
			return append(dst, before...)
		}
	case *array.Timestamp:
		if t.Kind == types.Datetime {
			return func(dst []byte, i int) []byte {
				dst, before := appendDateTime(dst, a.Value(i))
				return append(dst, before...)
			}
		}
		return func(dst []byte, i int) []byte { return appendTimestamp(dst, a.Value(i), zone) }
	case *array.MonthDayNanoInterval:
		return func(dst []byte, i int) []byte { return appendInterval(dst, a.Value(i)) }
	case *array.BinaryView:
		return func(dst []byte, i int) []byte { return hex.AppendEncode(append(dst, '\\', 'x'), a.Value(i)) }
	case *array.StringView:
		return func(dst []byte, i int) []byte { return append(dst, a.Value(i)...) }
	case array.ListLike:
		if strings.HasSuffix(t.Catalog, "vector") {
			return vectorTextEncoder(a)
		}
		if !t.Elem.IsNested() {
			return listTextEncoder(a, *t.Elem, zone)
		}
		return func(dst []byte, i int) []byte { return text.AppendJSON(dst, column, i) }
	case *array.Struct:
		return func(dst []byte, i int) []byte { return text.AppendJSON(dst, column, i) }
	}
	return func(dst []byte, i int) []byte { return text.AppendValue(dst, column, i) }
}

// appendFloat appends the shortest representation of v that round-trips. It uses an exponent if the
// magnitude is at least limit or less than 0.0001.
func appendFloat(dst []byte, v float64, bits int, limit float64) []byte {
	switch size := math.Abs(v); {
	case math.IsNaN(v):
		return append(dst, "NaN"...)
	case math.IsInf(v, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(v, -1):
		return append(dst, "-Infinity"...)
	case size != 0 && size < 1e-4 && (bits == 64 || float32(size) < 1e-4), size >= limit:
		return strconv.AppendFloat(dst, v, 'e', -1, bits)
	}
	return strconv.AppendFloat(dst, v, 'f', -1, bits)
}

// appendDate appends a date. It returns the BC suffix, if any, separately because the suffix must
// follow the time.
func appendDate(dst []byte, day arrow.Date32) (out []byte, before string) {
	dst = text.AppendDate(dst, day)
	if cut, ok := bytes.CutSuffix(dst, []byte(" (BC)")); ok {
		return cut, " BC"
	}
	return dst, ""
}

const microsPerDay = 86_400_000_000

func appendDateTime(dst []byte, at arrow.Timestamp) (out []byte, before string) {
	day := at / microsPerDay
	if at%microsPerDay < 0 {
		day--
	}
	dst, before = appendDate(dst, arrow.Date32(day))
	return appendClock(append(dst, ' '), int64(at-day*microsPerDay)), before
}

// appendClock appends microseconds as HH:MM:SS, with fractional seconds if they are nonzero.
func appendClock(dst []byte, micros int64) []byte {
	seconds := micros / 1e6
	dst = append(appendTwo(dst, seconds/3600), ':')
	dst = append(appendTwo(dst, seconds/60%60), ':')
	dst = appendTwo(dst, seconds%60)
	rest := micros % 1e6
	if rest == 0 {
		return dst
	}
	dst = append(dst, '.')
	for scale := int64(1e5); rest > 0; scale /= 10 {
		dst = append(dst, byte('0'+rest/scale))
		rest %= scale
	}
	return dst
}

func appendTwo(dst []byte, n int64) []byte {
	if n < 10 {
		dst = append(dst, '0')
	}
	return strconv.AppendInt(dst, n, 10)
}

func appendTimestamp(dst []byte, at arrow.Timestamp, zone *text.Zone) []byte {
	ahead := zone.Offset(at)
	dst, before := appendDateTime(dst, at+arrow.Timestamp(ahead))
	sign, seconds := byte('+'), ahead/1e6
	if seconds < 0 {
		sign, seconds = '-', -seconds
	}
	dst = appendTwo(append(dst, sign), seconds/3600)
	if seconds%3600 != 0 {
		dst = appendTwo(append(dst, ':'), seconds/60%60)
	}
	if seconds%60 != 0 {
		dst = appendTwo(append(dst, ':'), seconds%60)
	}
	return append(dst, before...)
}

// appendInterval appends an interval such as 1 year 2 mons -3 days +04:05:06. A positive field that
// follows a negative one has an explicit sign.
func appendInterval(dst []byte, v arrow.MonthDayNanoInterval) []byte {
	start, negative := len(dst), false
	part := func(n int32, unit string) {
		if n == 0 {
			return
		}
		if len(dst) > start {
			dst = append(dst, ' ')
		}
		if negative && n > 0 {
			dst = append(dst, '+')
		}
		dst = append(append(strconv.AppendInt(dst, int64(n), 10), ' '), unit...)
		if n != 1 {
			dst = append(dst, 's')
		}
		negative = n < 0
	}
	part(v.Months/12, "year")
	part(v.Months%12, "mon")
	part(v.Days, "day")
	micros := v.Nanoseconds / 1000
	if micros == 0 && len(dst) > start {
		return dst
	}
	if len(dst) > start {
		dst = append(dst, ' ')
	}
	if micros < 0 {
		dst, micros = append(dst, '-'), -micros
	} else if negative {
		dst = append(dst, '+')
	}
	return appendClock(dst, micros)
}

// listTextEncoder returns an encoder for array literals such as {1,NULL,"a b"}.
func listTextEncoder(a array.ListLike, elem types.Type, zone *text.Zone) encoder {
	values := a.ListValues()
	value := textEncoder(values, elem, zone)
	var scratch []byte
	return func(dst []byte, i int) []byte {
		from, to := a.ValueOffsets(i)
		dst = append(dst, '{')
		for j := from; j < to; j++ {
			if j > from {
				dst = append(dst, ',')
			}
			if isNull(values, int(j)) {
				dst = append(dst, "NULL"...)
				continue
			}
			scratch = value(scratch[:0], int(j))
			dst = appendElement(dst, scratch)
		}
		return append(dst, '}')
	}
}

// vectorTextEncoder returns an encoder for the catalogs' space-separated vectors, such as 1 2 3.
func vectorTextEncoder(a array.ListLike) encoder {
	return func(dst []byte, i int) []byte {
		from, to := a.ValueOffsets(i)
		for j := from; j < to; j++ {
			if j > from {
				dst = append(dst, ' ')
			}
			dst = append(dst, a.ListValues().ValueStr(int(j))...)
		}
		return dst
	}
}

// appendElement appends an array element, quoting it if necessary.
func appendElement(dst, v []byte) []byte {
	if len(v) > 0 && !bytes.ContainsAny(v, "\"\\{}, \t\n\r\v\f") && !strings.EqualFold(string(v), "NULL") {
		return append(dst, v...)
	}
	dst = append(dst, '"')
	for _, c := range v {
		if c == '"' || c == '\\' {
			dst = append(dst, '\\')
		}
		dst = append(dst, c)
	}
	return append(dst, '"')
}

// isNull reports whether a value is NULL. It also handles arrays of the NULL type, which have no
// validity bitmap.
func isNull(a arrow.Array, i int) bool { return a.DataType().ID() == arrow.NULL || a.IsNull(i) }
