package state

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Every encoded value starts with a tag, and no encoded value is a prefix of another.
const (
	tagEnd     = 0x00 // ends a string or a list
	tagValue   = 0x01 // starts a float, string, list or struct
	tagInteger = 0x80 // base tag: a non-negative integer adds its byte count; negative integers use lower tags
	tagNull    = 0xff

	escape = 0x01 // within a string, bytes 0 and 1 are written as this byte followed by their value plus 1
)

// An Encoder encodes the value at the given row of a column and appends it to dst. It borrows the
// column.
type Encoder func(dst []byte, row int) []byte

// NewRowEncoder returns an Encoder whose output DecodeRows converts back to identical values.
func NewRowEncoder(column arrow.Array) Encoder { return newEncoder(column, false) }

// NewKeyEncoder returns an order-preserving Encoder: comparing its output bytewise is equivalent to
// comparing the values in the given sort order. Values that are equal but not identical, such as
// 0.0 and -0.0, have the same encoding.
func NewKeyEncoder(column arrow.Array, order vec.SortOrder) Encoder {
	encode := newEncoder(column, true)
	if order == (vec.SortOrder{}) {
		return encode
	}
	return func(dst []byte, row int) []byte {
		start := len(dst)
		switch dst = encode(dst, row); {
		case dst[start] == tagNull && order.NullsFirst:
			dst[start] = 0
		case dst[start] != tagNull && order.Desc:
			invert(dst[start:])
		}
		return dst
	}
}

func invert(data []byte) {
	for ; len(data) >= 8; data = data[8:] {
		binary.LittleEndian.PutUint64(data, ^binary.LittleEndian.Uint64(data))
	}
	for i := range data {
		data[i] = ^data[i]
	}
}

func newEncoder(column arrow.Array, isKey bool) Encoder {
	if column.DataType().ID() == arrow.NULL {
		return func(dst []byte, _ int) []byte { return append(dst, tagNull) }
	}
	encode, valid := newValueEncoder(column, isKey), vec.ValidityOf(column)
	if valid.None() {
		return encode
	}
	return func(dst []byte, row int) []byte {
		if valid.Null(row) {
			return append(dst, tagNull)
		}
		return encode(dst, row)
	}
}

func newValueEncoder(column arrow.Array, isKey bool) Encoder {
	switch column.DataType().ID() {
	case arrow.BOOL:
		values := vec.BoolsOf(column)
		return func(dst []byte, row int) []byte {
			if values.At(row) {
				return AppendInt(dst, 1)
			}
			return AppendInt(dst, 0)
		}
	case arrow.INT8:
		return intEncoder[int8](column)
	case arrow.INT16:
		return intEncoder[int16](column)
	case arrow.INT32, arrow.DATE32:
		return intEncoder[int32](column)
	case arrow.INT64, arrow.TIMESTAMP:
		return intEncoder[int64](column)
	case arrow.FLOAT32:
		return floatEncoder[float32](column, isKey)
	case arrow.FLOAT64:
		return floatEncoder[float64](column, isKey)
	case arrow.DECIMAL128:
		values := vec.Values[decimal128.Num](column)
		return func(dst []byte, row int) []byte { return appendDecimal(dst, values[row]) }
	case arrow.INTERVAL_MONTH_DAY_NANO:
		return intervalEncoder(column, isKey)
	case arrow.LIST:
		return listEncoder(column.(*array.List), isKey)
	case arrow.STRUCT:
		return structEncoder(column.(*array.Struct), isKey)
	}
	values := vec.Strings(column)
	if isKey && types.IsJSON(column.DataType()) {
		var scratch []byte
		return func(dst []byte, row int) []byte {
			scratch = vec.AppendJSONOrder(scratch[:0], values.At(row))
			return appendString(dst, scratch)
		}
	}
	return func(dst []byte, row int) []byte { return appendString(dst, values.At(row)) }
}

func intEncoder[T int8 | int16 | int32 | int64](column arrow.Array) Encoder {
	values := vec.Values[T](column)
	return func(dst []byte, row int) []byte { return AppendInt(dst, int64(values[row])) }
}

// AppendInt appends the encoding of an integer, DATE or TIMESTAMP.
func AppendInt(dst []byte, v int64) []byte {
	n := (bits.Len64(uint64(v^v>>63)) + 7) / 8
	dst = append(dst, integerTag(n, v < 0))
	if n == 0 {
		return dst
	}
	return binary.BigEndian.AppendUint64(dst, uint64(v)<<(64-8*n))[:len(dst)+n]
}

func integerTag(size int, negative bool) byte {
	if negative {
		return byte(tagInteger - 1 - size)
	}
	return byte(tagInteger + size)
}

func appendDecimal(dst []byte, v decimal128.Num) []byte {
	high, low := v.HighBits(), v.LowBits()
	if high == int64(low)>>63 {
		return AppendInt(dst, int64(low))
	}
	dst = append(dst, integerTag(16, high < 0))
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, uint64(high)), low)
}

func floatEncoder[T float32 | float64](column arrow.Array, isKey bool) Encoder {
	values := vec.Values[T](column)
	return func(dst []byte, row int) []byte {
		v := float64(values[row])
		raw := math.Float64bits(v)
		switch {
		case math.IsNaN(v): // NaN payloads are invisible to queries, and arithmetic may change them
			raw = math.Float64bits(math.NaN())
		case isKey && v == 0:
			raw = 0
		}
		return binary.BigEndian.AppendUint64(append(dst, tagValue), raw^(uint64(int64(raw)>>63)|1<<63))
	}
}

func intervalEncoder(column arrow.Array, isKey bool) Encoder {
	values := vec.Values[arrow.MonthDayNanoInterval](column)
	return func(dst []byte, row int) []byte {
		v := values[row]
		if isKey {
			days, nanos := vec.NormalInterval(v)
			return AppendInt(AppendInt(dst, days), nanos)
		}
		return AppendInt(AppendInt(AppendInt(dst, int64(v.Months)), int64(v.Days)), v.Nanoseconds)
	}
}

func appendString(dst, v []byte) []byte {
	dst = append(dst, tagValue)
	if bytes.IndexByte(v, tagEnd) < 0 && bytes.IndexByte(v, escape) < 0 {
		return append(append(dst, v...), tagEnd)
	}
	for _, c := range v {
		if c <= escape {
			dst, c = append(dst, escape), c+1
		}
		dst = append(dst, c)
	}
	return append(dst, tagEnd)
}

func listEncoder(column *array.List, isKey bool) Encoder {
	element := newEncoder(column.ListValues(), isKey)
	return func(dst []byte, row int) []byte {
		dst = append(dst, tagValue)
		for at, end := column.ValueOffsets(row); at < end; at++ {
			dst = element(dst, int(at))
		}
		return append(dst, tagEnd)
	}
}

func structEncoder(column *array.Struct, isKey bool) Encoder {
	fields := make([]Encoder, column.NumField())
	for i := range fields {
		fields[i] = newEncoder(column.Field(i), isKey)
	}
	return func(dst []byte, row int) []byte {
		dst = append(dst, tagValue)
		for _, field := range fields {
			dst = field(dst, row)
		}
		return dst
	}
}
