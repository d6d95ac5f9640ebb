package column

import (
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// newConverter returns the converter for a non-nested type. The NULL type is read as STRING.
func newConverter(alloc memory.Allocator, t types.Type, details ColumnDetails, ordinal int) Converter {
	c := converterOf(alloc, t, details, ordinal)
	if details.Guessed && details.Kinds {
		switch {
		case t.Kind == types.String:
			c.(*viewColumn).quoted = true
		case t.IsNumeric() || t.Kind == types.Bool:
			return &unquotedColumn{c}
		}
	}
	return c
}

func converterOf(alloc memory.Allocator, t types.Type, details ColumnDetails, ordinal int) Converter {
	if details.Dates != 0 {
		switch t.Kind { //nolint:exhaustive // other cases do not involve dates
		case types.Date:
			return newParsed(alloc, ordinal, t, func(b []byte) (arrow.Date32, bool) {
				return text.ParseSpelledDate(b, details.Dates)
			})
		case types.Timestamp, types.Datetime:
			read := func(b []byte) (arrow.Timestamp, bool) { return text.ParseSpelledTimestamp(b, details.Dates) }
			if zone := text.ZoneOf(details.Zone); details.Zone != "" && t.Kind == types.Timestamp {
				read = func(b []byte) (arrow.Timestamp, bool) {
					wall, ok := text.ParseSpelledTimestamp(b, details.Dates)
					if !ok {
						return 0, false
					}
					return zone.Moment(wall)
				}
			}
			return newParsed(alloc, ordinal, t, read)
		}
	}
	switch t.Kind {
	case types.Bool:
		if details.Guessed {
			return &boolColumn{
				parsedColumn[uint8]{fixedVector: newVector[uint8](alloc, ordinal), parse: parseStrictBool},
			}
		}
		return &boolColumn{parsedColumn[uint8]{fixedVector: newVector[uint8](alloc, ordinal), parse: parseBool}}
	case types.Int8:
		return newParsed(alloc, ordinal, t, parseSmallInt[int8])
	case types.Int16:
		return newParsed(alloc, ordinal, t, parseSmallInt[int16])
	case types.Int32:
		return newParsed(alloc, ordinal, t, parseSmallInt[int32])
	case types.Int64:
		return &intColumn{newVector[int64](alloc, ordinal), details.Guessed}
	case types.Float32:
		return newParsed(alloc, ordinal, t, parseFloat32)
	case types.Float64:
		return &floatColumn{newVector[float64](alloc, ordinal), details.Guessed}
	case types.Decimal:
		return newParsed(alloc, ordinal, t, func(b []byte) (decimal128.Num, bool) {
			if details.Guessed && !text.IsWhole(b) {
				return decimal128.Num{}, false
			}
			return text.ParseDecimal(b, t.Precision, t.Scale)
		})
	case types.Date:
		if details.Guessed {
			return newParsed(alloc, ordinal, t, text.ParseLongDate)
		}
		return newParsed(alloc, ordinal, t, text.ParseDay)
	case types.Timestamp:
		if details.Zone != "" {
			return newParsed(alloc, ordinal, t, timestampParser(text.ZoneOf(details.Zone), details.Guessed))
		}
		if details.Guessed {
			return newParsed(alloc, ordinal, t, text.ParseTimestampOrDate)
		}
		return newParsed(alloc, ordinal, t, text.ParseTimestampOrEpoch)
	case types.Datetime:
		return newParsed(alloc, ordinal, t, text.ParseDatetime)
	case types.Interval:
		return newParsed(alloc, ordinal, t, text.ParseInterval)
	case types.Json:
		return &viewColumn{fixedVector: newVector[view](alloc, ordinal), dt: t.Arrow(), utf8: true, json: true}
	case types.Bytes:
		return &viewColumn{fixedVector: newVector[view](alloc, ordinal), dt: arrow.BinaryTypes.BinaryView}
	}
	return &viewColumn{
		fixedVector: newVector[view](alloc, ordinal), dt: arrow.BinaryTypes.StringView, utf8: true, domain: t.Domain,
	}
}

// timestampParser returns a parser for TIMESTAMP values. Values without an offset are interpreted
// as local time in the given zone.
func timestampParser(zone *text.Zone, guessed bool) func(b []byte) (arrow.Timestamp, bool) {
	return func(b []byte) (arrow.Timestamp, bool) {
		switch w, ok := text.ParseWritten(b); {
		case ok && !w.Zoned:
			return zone.Moment(w.Wall)
		case ok || guessed:
			return w.Moment(), ok
		}
		return text.ParseTimestampOrEpoch(b)
	}
}

// intColumn converts INT columns. They are the most common, so the loop avoids indirect calls.
type intColumn struct {
	fixedVector[int64]
	guessed bool
}

func (c *intColumn) Convert(t *ChunkText, spans []Span, at int) int {
	vals := c.vals[at : at+len(spans)]
	padded := t.Data[: len(t.Data)+Padding : cap(t.Data)]
	for i, s := range spans {
		start, n := int(s.start), int(s.end)-int(s.start)
		// This is the fast path for plain digits. If the span's kind is not Plain, n is huge, so
		// the length check fails.
		if uint(n-1) < 16 && (padded[start] > '0' || !c.guessed) {
			if v, ok := text.ParsePadded(padded[start:], n); ok {
				vals[i] = v
				continue
			}
		}
		if s.Kind() == Null {
			c.setNull(at + i)
			continue
		}
		b := t.value(s)
		v, ok := text.ParseInt(b)
		if !ok || c.guessed && b[0] <= '0' && !text.IsWhole(b) {
			if len(b) == 0 {
				c.setNull(at + i)
				continue
			}
			return i
		}
		vals[i] = v
	}
	return -1
}

func (c *intColumn) Finish(_ *ChunkText, rows int) arrow.Array {
	return c.finish(arrow.PrimitiveTypes.Int64, rows)
}

type floatColumn struct {
	fixedVector[float64]
	guessed bool
}

func (c *floatColumn) Convert(t *ChunkText, spans []Span, at int) int {
	vals := c.vals[at : at+len(spans)]
	for i, s := range spans {
		if s.Kind() == Null {
			c.setNull(at + i)
			continue
		}
		b := t.value(s)
		v, ok := text.ParseFloat(b)
		if !ok || c.guessed &&
			(b[0] < '0' || b[0] == '0' && len(b) > 1 && b[1] != '.' || len(b) > exactDigits) && !text.FitsFloat(b) {
			if len(b) == 0 {
				c.setNull(at + i)
				continue
			}
			return i
		}
		vals[i] = v
	}
	return -1
}

func (c *floatColumn) Finish(_ *ChunkText, rows int) arrow.Array {
	return c.finish(arrow.PrimitiveTypes.Float64, rows)
}

// parsedColumn converts a fixed-width type that has no specialized converter, using a parse
// function.
type parsedColumn[T any] struct {
	fixedVector[T]
	dt    arrow.DataType
	parse func([]byte) (T, bool)
}

func newParsed[T any](
	alloc memory.Allocator, ordinal int, t types.Type, parse func([]byte) (T, bool),
) *parsedColumn[T] {
	return &parsedColumn[T]{newVector[T](alloc, ordinal), t.Arrow(), parse}
}

func (c *parsedColumn[T]) Convert(t *ChunkText, spans []Span, at int) int {
	for i, s := range spans {
		if s.Kind() == Null {
			c.setNull(at + i)
			continue
		}
		b := t.value(s)
		v, ok := c.parse(b)
		if !ok {
			if len(b) == 0 { // a quoted empty value is NULL for all non-string types
				c.setNull(at + i)
				continue
			}
			return i
		}
		c.vals[at+i] = v
	}
	return -1
}

func (c *parsedColumn[T]) Finish(_ *ChunkText, rows int) arrow.Array { return c.finish(c.dt, rows) }

func parseSmallInt[T int8 | int16 | int32](b []byte) (T, bool) {
	v, ok := text.ParseInt(b)
	return T(v), ok && int64(T(v)) == v
}

func parseFloat32(b []byte) (float32, bool) {
	v, ok := text.ParseFloat(b)
	f := float32(v)
	return f, ok && (!math.IsInf(float64(f), 0) || math.IsInf(v, 0))
}

// exactDigits is the number of integer digits that a FLOAT always represents exactly.
const exactDigits = 15

func parseStrictBool(b []byte) (uint8, bool) {
	v, ok := text.ParseBool(b)
	if v {
		return 1, ok
	}
	return 0, ok
}

func parseBool(b []byte) (uint8, bool) {
	v, ok := text.ParseBoolLoose(b)
	if v {
		return 1, ok
	}
	return 0, ok
}

// boolColumn parses values into bytes and packs them into bits in Finish.
type boolColumn struct{ parsedColumn[uint8] }

func (c *boolColumn) Finish(_ *ChunkText, rows int) arrow.Array {
	if c.buf == nil {
		c.Reserve(1)
	}
	bits := allocate(c.alloc, (rows+63)/64*8, 0)
	defer bits.Release()
	packed := bits.Bytes()
	clear(packed)
	for i, v := range c.vals[:rows] {
		packed[i>>3] |= v << (i & 7)
	}
	bitmap := c.bitmap
	if c.nulls == 0 {
		bitmap = nil
	}
	data := array.NewData(arrow.FixedWidthTypes.Boolean, rows, []*memory.Buffer{bitmap, bits}, nil, c.nulls, 0)
	defer data.Release()
	c.Release()
	return array.MakeFromData(data)
}
