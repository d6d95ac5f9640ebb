package hashtable

import (
	"encoding/binary"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/vec"
)

// encodedNestedRows holds the concatenated byte encodings of a range of LIST or STRUCT values.
type encodedNestedRows struct {
	write valueEncoder
	first int // first row of the range
	buf   []byte
	ends  []int
}

func encodeNested(a arrow.Array) *encodedNestedRows {
	return &encodedNestedRows{write: encoderFor(a)}
}

// encode replaces the contents with the encodings of rows [from, to). It encodes fewer rows if they
// are long. It returns the index after the last encoded row.
func (r *encodedNestedRows) encode(from, to int, null vec.Validity) int {
	r.first, r.buf, r.ends = from, r.buf[:0], r.ends[:0]
	for i := from; i < to; i++ {
		if len(r.buf) >= maxEncodedBytes {
			return i
		}
		if null.Valid(i) {
			r.buf = r.write(r.buf, i)
		}
		r.ends = append(r.ends, len(r.buf))
	}
	return to
}

func (r *encodedNestedRows) at(i int) []byte {
	from, k := 0, i-r.first
	if k > 0 {
		from = r.ends[k-1]
	}
	return r.buf[from:r.ends[k]]
}

// words writes the key words of the rows, like vec.StringReader.Words.
func (r *encodedNestedRows) words(dst []uint64, stride, from, to int) (long bool) {
	for i := from; i < to; i++ {
		at := (i - from) * stride
		dst[at], dst[at+1] = vec.TextWords(r.at(i))
		if vec.IsLong(dst[at]) {
			dst[at+1], long = uint64(i), true
		}
	}
	return long
}

// A valueEncoder appends the encoding of a value. The encoding is prefix-free within a type, and
// two values have the same encoding if and only if they compare equal.
type valueEncoder func(dst []byte, i int) []byte

// nullableEncoder returns an encoder for list elements or struct fields, which may be NULL.
func nullableEncoder(a arrow.Array) valueEncoder {
	null, write := vec.ValidityOf(a), encoderFor(a)
	return func(dst []byte, i int) []byte {
		if null.Null(i) {
			return append(dst, 0)
		}
		return write(append(dst, 1), i)
	}
}

func encoderFor(a arrow.Array) valueEncoder {
	switch a := a.(type) {
	case *array.List:
		write := nullableEncoder(a.ListValues())
		return func(dst []byte, i int) []byte {
			from, to := a.ValueOffsets(i)
			dst = binary.LittleEndian.AppendUint32(dst, uint32(to-from))
			for k := from; k < to; k++ {
				dst = write(dst, int(k))
			}
			return dst
		}
	case *array.Struct:
		fields := make([]valueEncoder, a.NumField())
		for k := range fields {
			fields[k] = nullableEncoder(a.Field(k))
		}
		return func(dst []byte, i int) []byte {
			for _, write := range fields {
				dst = write(dst, i)
			}
			return dst
		}
	}
	if put := fixedWidthWords(a); put != nil {
		words := make([]uint64, 1, 2)
		switch a.DataType().ID() {
		case arrow.DECIMAL128, arrow.INTERVAL_MONTH_DAY_NANO:
			words = words[:2]
		}
		return func(dst []byte, i int) []byte {
			put(words, len(words), i, i+1)
			for _, w := range words {
				dst = binary.LittleEndian.AppendUint64(dst, w)
			}
			return dst
		}
	}
	text := vec.Strings(a)
	return func(dst []byte, i int) []byte {
		v := text.At(i)
		return append(binary.LittleEndian.AppendUint32(dst, uint32(len(v))), v...)
	}
}
