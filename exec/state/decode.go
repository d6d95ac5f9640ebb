package state

import (
	"bytes"
	"encoding/binary"
	"math"
	"runtime"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// DecodeRows decodes encoded rows into columns of the given types. It overwrites the elements of
// the rows slice, but not the bytes that they refer to. The caller releases the columns.
func DecodeRows(mem memory.Allocator, columns []types.Type, rows [][]byte) (out []arrow.Array, err error) {
	// Checksums protect the files, so only a forged file has malformed rows. Relying on Go's bounds
	// checks for that case keeps the loops below simple.
	defer func() {
		if r := recover(); r != nil {
			if _, ok := r.(runtime.Error); !ok {
				panic(r)
			}
			vec.ReleaseAll(out)
			out, err = nil, errDamaged
		}
	}()
	for _, t := range columns {
		out = append(out, decodeColumn(mem, t, rows))
	}
	if slices.ContainsFunc(rows, func(rest []byte) bool { return len(rest) > 0 }) {
		vec.ReleaseAll(out)
		return nil, errDamaged
	}
	return out, nil
}

// decodeColumn decodes the first value of each row, and advances the row past it.
func decodeColumn(mem memory.Allocator, t types.Type, rows [][]byte) arrow.Array {
	switch t.Kind {
	case types.Null:
		for i := range rows {
			rows[i] = rows[i][1:]
		}
		return array.MakeArrayOfNull(mem, t.Arrow(), len(rows))
	case types.Bool:
		return decodeBools(mem, rows)
	case types.Int8:
		return decodeFixed(mem, t, rows, readNarrowInt[int8])
	case types.Int16:
		return decodeFixed(mem, t, rows, readNarrowInt[int16])
	case types.Int32, types.Date:
		return decodeFixed(mem, t, rows, readNarrowInt[int32])
	case types.Int64, types.Timestamp, types.Datetime:
		return decodeFixed(mem, t, rows, ReadInt)
	case types.Float32:
		return decodeFixed(mem, t, rows, readFloat[float32])
	case types.Float64:
		return decodeFixed(mem, t, rows, readFloat[float64])
	case types.Decimal:
		return decodeFixed(mem, t, rows, readDecimal)
	case types.Interval:
		return decodeFixed(mem, t, rows, readInterval)
	case types.List:
		return decodeLists(mem, t, rows)
	case types.Struct:
		return decodeStructs(mem, t, rows)
	}
	return decodeStrings(mem, t, rows)
}

func decodeFixed[T vec.FixedWidth](
	mem memory.Allocator, t types.Type, rows [][]byte, read func([]byte) (T, []byte),
) arrow.Array {
	b := vec.NewFixedBuilder[T](mem, t.Arrow(), len(rows))
	defer b.Release()
	for i, row := range rows {
		if row[0] == tagNull {
			var zero T
			b.Set(i)
			b.Values[i], rows[i] = zero, row[1:]
		} else {
			b.Values[i], rows[i] = read(row)
		}
	}
	return b.Finish()
}

func decodeBools(mem memory.Allocator, rows [][]byte) arrow.Array {
	b := vec.NewBools(mem, len(rows))
	defer b.Release()
	for i, row := range rows {
		if row[0] == tagNull {
			b.Set(i)
		} else if row[0] != tagInteger {
			b.SetTrue(i)
		}
		rows[i] = skipValue(types.BOOL, row)
	}
	return b.Finish()
}

func integerSize(tag byte) int {
	if tag < tagInteger {
		return tagInteger - 1 - int(tag)
	}
	return int(tag) - tagInteger
}

// ReadInt is the inverse of AppendInt. It also returns the data that follows the integer.
func ReadInt(data []byte) (v int64, rest []byte) {
	if data[0] < tagInteger {
		v = -1
	}
	end := 1 + integerSize(data[0])
	if n := uint(end - 1); n-1 < 8 && len(data) >= 9 { // load eight bytes and discard the extra ones
		return v<<(8*n) | int64(binary.BigEndian.Uint64(data[1:9])>>(64-8*n)), data[end:]
	}
	for _, c := range data[1:end] {
		v = v<<8 | int64(c)
	}
	return v, data[end:]
}

func readNarrowInt[T int8 | int16 | int32](data []byte) (T, []byte) {
	v, rest := ReadInt(data)
	return T(v), rest
}

func readDecimal(data []byte) (decimal128.Num, []byte) {
	if integerSize(data[0]) <= 8 {
		v, rest := ReadInt(data)
		return decimal128.FromI64(v), rest
	}
	return decimal128.New(int64(binary.BigEndian.Uint64(data[1:])), binary.BigEndian.Uint64(data[9:])), data[17:]
}

func readFloat[T float32 | float64](data []byte) (T, []byte) {
	raw := binary.BigEndian.Uint64(data[1:])
	return T(math.Float64frombits(raw ^ (uint64(int64(^raw)>>63) | 1<<63))), data[9:]
}

func readInterval(data []byte) (v arrow.MonthDayNanoInterval, rest []byte) {
	v.Months, rest = readNarrowInt[int32](data)
	v.Days, rest = readNarrowInt[int32](rest)
	v.Nanoseconds, rest = ReadInt(rest)
	return v, rest
}

func decodeStrings(mem memory.Allocator, t types.Type, rows [][]byte) arrow.Array {
	b := vec.NewViewBuilder(mem, t.Arrow(), len(rows))
	defer b.Release()
	var scratch []byte
	for i, row := range rows {
		if row[0] == tagNull {
			b.AppendNull()
			rows[i] = row[1:]
			continue
		}
		end := bytes.IndexByte(row, tagEnd)
		v := row[1:end]
		if bytes.IndexByte(v, escape) >= 0 {
			scratch = appendUnescaped(scratch[:0], v)
			v = scratch
		}
		b.Append(v)
		rows[i] = row[end+1:]
	}
	return b.Finish()
}

func appendUnescaped(dst, v []byte) []byte {
	for i := 0; i < len(v); i++ {
		c := v[i]
		if c == escape {
			i++
			c = v[i] - 1
		}
		dst = append(dst, c)
	}
	return dst
}

func decodeLists(mem memory.Allocator, t types.Type, rows [][]byte) arrow.Array {
	nulls := vec.NewNulls(mem, len(rows))
	defer nulls.Release()
	offsets := make([]int32, len(rows)+1)
	var elements [][]byte
	for i, row := range rows {
		if row[0] == tagNull {
			nulls.Set(i)
		} else {
			for row = row[1:]; row[0] != tagEnd; row = skipValue(*t.Elem, row) {
				elements = append(elements, row)
			}
		}
		rows[i], offsets[i+1] = row[1:], int32(len(elements))
	}
	values := decodeColumn(mem, *t.Elem, elements)
	defer values.Release()
	return vec.NewList(mem, values, offsets, &nulls)
}

func decodeStructs(mem memory.Allocator, t types.Type, rows [][]byte) arrow.Array {
	nulls := vec.NewNulls(mem, len(rows))
	defer nulls.Release()
	nullFields := bytes.Repeat([]byte{tagNull}, len(t.Fields))
	values := make([][]byte, len(rows))
	for i, row := range rows {
		if values[i] = row[1:]; row[0] == tagNull {
			nulls.Set(i)
			values[i] = nullFields
		}
		rows[i] = skipValue(t, row)
	}
	var fields []arrow.Array
	defer func() { vec.ReleaseAll(fields) }()
	for _, f := range t.Fields {
		fields = append(fields, decodeColumn(mem, f.Type, values))
	}
	return vec.NewStruct(t.Arrow().(*arrow.StructType), len(rows), fields, &nulls)
}

// skipValue returns the bytes after the first value in data.
func skipValue(t types.Type, data []byte) []byte {
	if data[0] == tagNull {
		return data[1:]
	}
	switch t.Kind {
	case types.Float32, types.Float64:
		return data[9:]
	case types.Interval:
		_, rest := readInterval(data)
		return rest
	case types.String, types.Bytes, types.Json:
		return data[bytes.IndexByte(data, tagEnd):][1:]
	case types.List:
		for data = data[1:]; data[0] != tagEnd; {
			data = skipValue(*t.Elem, data)
		}
		return data[1:]
	case types.Struct:
		data = data[1:]
		for _, f := range t.Fields {
			data = skipValue(f.Type, data)
		}
		return data
	}
	return data[1+integerSize(data[0]):]
}
