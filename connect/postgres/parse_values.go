package postgres

import (
	"bytes"
	"encoding/hex"
	"strconv"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A builder builds a column from values in PostgreSQL's text format.
type builder interface {
	// add appends a value, which is nil for NULL. It appends nothing and returns false if the
	// column cannot hold the value exactly.
	add(value []byte) bool
	// truncate keeps the given number of rows and removes the rest.
	truncate(rows int)
	// finish returns the column and resets the builder.
	finish(mem memory.Allocator) arrow.Array
}

func canParse(t types.Type) bool {
	if t.Kind == types.List {
		t = *t.Elem
	}
	return !t.IsNested() && t.Kind != types.Null
}

// newBuilder returns a builder for a type that satisfies canParse. If the query declares a DECIMAL
// type, the values are rounded to that type.
func newBuilder(t types.Type, oid uint32, isDeclared bool) builder {
	switch t.Kind {
	case types.List:
		return &listBuilder{elements: newBuilder(*t.Elem, oid, isDeclared), ends: []int32{0}}
	case types.Bool:
		return &boolBuilder{valueBuilder[bool]{parse: text.ParseBoolLoose}}
	case types.Int8:
		return fixed(t, parseInteger[int8])
	case types.Int16:
		return fixed(t, parseInteger[int16])
	case types.Int32:
		return fixed(t, parseInteger[int32])
	case types.Int64:
		return fixed(t, text.ParseInt)
	case types.Float32:
		return fixed(t, func(b []byte) (float32, bool) {
			v, err := strconv.ParseFloat(string(b), 32)
			return float32(v), err == nil
		})
	case types.Float64:
		return fixed(t, func(b []byte) (float64, bool) {
			v, err := strconv.ParseFloat(string(b), 64)
			return v, err == nil
		})
	case types.Decimal:
		return fixed(t, func(b []byte) (decimal128.Num, bool) {
			v, ok := text.ParseDecimal(b, t.Precision, t.Scale)
			_, fraction, _ := bytes.Cut(b, []byte{'.'})
			return v, ok && (isDeclared || len(bytes.TrimRight(fraction, "0")) <= t.Scale)
		})
	case types.Date:
		return fixed(t, parseDate)
	case types.Timestamp, types.Datetime:
		return fixed(t, parseTimestamp)
	case types.Interval:
		return fixed(t, text.ParseInterval)
	}
	return &textBuilder{column: t, convert: textConverter(t, oid)}
}

func parseInteger[T int8 | int16 | int32](b []byte) (T, bool) {
	v, ok := text.ParseInt(b)
	return T(v), ok && int64(T(v)) == v
}

func parseDate(b []byte) (arrow.Date32, bool) {
	if day, isBC := bytes.CutSuffix(b, []byte(" BC")); isBC {
		b = append(bytes.Clone(day), " (BC)"...)
	}
	return text.ParseLongDate(b)
}

const microsPerDay = 86_400_000_000

// parseTimestamp parses a timestamp with or without a time zone. The session's zone is UTC.
func parseTimestamp(b []byte) (arrow.Timestamp, bool) {
	rest, isBC := bytes.CutSuffix(b, []byte(" BC"))
	date, clock, _ := bytes.Cut(rest, []byte{' '})
	if !isBC && len(date) == len("2026-01-31") {
		return text.ParseTimestampOrDate(b)
	}
	if isBC {
		date = append(bytes.Clone(date), " BC"...)
	}
	day, ok := parseDate(date)
	micros, isClock := text.ParseTimestamp(append([]byte("1970-01-01 "), clock...))
	return arrow.Timestamp(day)*microsPerDay + micros, ok && isClock && max(day, -day) < maxDay
}

// A valueBuilder collects the values of a column whose values have a fixed size.
type valueBuilder[T any] struct {
	parse  func([]byte) (T, bool)
	values []T
	nulls  []bool
}

func (b *valueBuilder[T]) add(value []byte) (ok bool) {
	var v T
	if value != nil {
		if v, ok = b.parse(value); !ok {
			return false
		}
	}
	b.values, b.nulls = append(b.values, v), append(b.nulls, value == nil)
	return true
}

func (b *valueBuilder[T]) truncate(rows int) { b.values, b.nulls = b.values[:rows], b.nulls[:rows] }

func setNulls(to *vec.Nulls, nulls []bool) {
	for i, isNull := range nulls {
		if isNull {
			to.Set(i)
		}
	}
}

type fixedBuilder[T vec.FixedWidth] struct {
	valueBuilder[T]
	column types.Type
}

func fixed[T vec.FixedWidth](t types.Type, parse func([]byte) (T, bool)) builder {
	return &fixedBuilder[T]{valueBuilder[T]{parse: parse}, t}
}

func (b *fixedBuilder[T]) finish(mem memory.Allocator) arrow.Array {
	defer b.truncate(0)
	out := vec.NewFixedBuilder[T](mem, b.column.Arrow(), len(b.values))
	copy(out.Values, b.values)
	setNulls(&out.Nulls, b.nulls)
	return out.Finish()
}

type boolBuilder struct{ valueBuilder[bool] }

func (b *boolBuilder) finish(mem memory.Allocator) arrow.Array {
	defer b.truncate(0)
	out := vec.NewBools(mem, len(b.values))
	for i, v := range b.values {
		if v {
			out.SetTrue(i)
		}
	}
	setNulls(&out.Nulls, b.nulls)
	return out.Finish()
}

// A textBuilder builds a STRING, BYTES or JSON column.
type textBuilder struct {
	column  types.Type
	convert func(dst, value []byte) ([]byte, bool)
	data    []byte
	ends    []int
	nulls   []bool
}

func textConverter(t types.Type, oid uint32) func(dst, value []byte) ([]byte, bool) {
	switch {
	case t.Kind == types.Json:
		return func(dst, value []byte) ([]byte, bool) {
			if value, _ = text.TrimJSON(value); value == nil {
				return dst, false
			}
			return text.AppendHeldJSON(dst, value), true
		}
	case t.Kind == types.Bytes && oid == oidBytea:
		return func(dst, value []byte) ([]byte, bool) {
			dst, err := hex.AppendDecode(dst, bytes.TrimPrefix(value, []byte(`\x`)))
			return dst, err == nil
		}
	}
	return func(dst, value []byte) ([]byte, bool) {
		if oid == oidBpchar { // strip the padding, because PostgreSQL ignores it in comparisons
			value = bytes.TrimRight(value, " ")
		}
		return append(dst, value...), t.Kind == types.Bytes || utf8.Valid(value)
	}
}

func (b *textBuilder) add(value []byte) bool {
	if value != nil {
		data, ok := b.convert(b.data, value)
		if !ok {
			return false
		}
		b.data = data
	}
	b.ends, b.nulls = append(b.ends, len(b.data)), append(b.nulls, value == nil)
	return true
}

func (b *textBuilder) truncate(rows int) {
	end := 0
	if rows > 0 {
		end = b.ends[rows-1]
	}
	b.data, b.ends, b.nulls = b.data[:end], b.ends[:rows], b.nulls[:rows]
}

func (b *textBuilder) finish(mem memory.Allocator) arrow.Array {
	defer b.truncate(0)
	out, start := vec.NewViewBuilder(mem, b.column.Arrow(), len(b.ends)), 0
	for i, end := range b.ends {
		if b.nulls[i] {
			out.AppendNull()
		} else {
			out.Append(b.data[start:end])
		}
		start = end
	}
	return out.Finish()
}

// A listBuilder builds a LIST column from one-dimensional arrays whose first index is 1.
type listBuilder struct {
	elements builder
	ends     []int32 // end offset of each list, preceded by 0
	nulls    []bool
}

func (b *listBuilder) add(value []byte) bool {
	count := b.ends[len(b.ends)-1]
	var items []*string
	if value != nil {
		var ok bool
		if items, ok = text.ParseArray(string(value)); !ok {
			return false
		}
	}
	for _, item := range items {
		var element []byte
		if item != nil {
			element = append([]byte{}, *item...)
		}
		if !b.elements.add(element) {
			b.elements.truncate(int(count))
			return false
		}
	}
	b.ends, b.nulls = append(b.ends, count+int32(len(items))), append(b.nulls, value == nil)
	return true
}

func (b *listBuilder) truncate(rows int) {
	b.elements.truncate(int(b.ends[rows]))
	b.ends, b.nulls = b.ends[:rows+1], b.nulls[:rows]
}

func (b *listBuilder) finish(mem memory.Allocator) arrow.Array {
	defer b.truncate(0)
	elements, nulls := b.elements.finish(mem), vec.NewNulls(mem, len(b.nulls))
	defer elements.Release()
	setNulls(&nulls, b.nulls)
	return vec.NewList(mem, elements, b.ends, &nulls)
}
