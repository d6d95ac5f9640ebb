// Package recast converts values from columnar files, such as big-endian decimals, UUIDs and times
// of day, to the engine's layouts. It also casts a column to another type when the columns option
// requests it.
//
// All functions borrow the arrays passed to them and return arrays that the caller owns. They are
// safe for concurrent use.
package recast

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// An Error reports a value that cannot be converted.
type Error struct {
	Row int
	Msg string
}

// Error returns the message.
func (e *Error) Error() string { return e.Msg }

// FromBytes converts a binary column to type t by applying f to each value. For a
// dictionary-encoded column, f is applied once per dictionary value.
func FromBytes[R vec.FixedWidth](
	mem memory.Allocator, a arrow.Array, t types.Type, f func([]byte) (R, bool),
) (arrow.Array, error) {
	out := vec.NewFixedBuilder[R](mem, t.Arrow(), a.Len())
	out.Merge(vec.ValidityOf(a))
	r := vec.Strings(a)
	at := r.At
	var table []R
	var good []bool
	if d, ok := a.(*array.Dictionary); ok && d.Dictionary().Len() < a.Len() {
		dict := vec.Strings(d.Dictionary())
		table, good = make([]R, d.Dictionary().Len()), make([]bool, d.Dictionary().Len())
		for i := range table {
			table[i], good[i] = f(dict.At(i))
		}
		codes := vec.Codes(d)
		for i := range out.Values {
			if r.Null(i) {
				continue
			}
			c := codes[i]
			if !good[c] {
				out.Release()
				return nil, castError(i, at(i), t)
			}
			out.Values[i] = table[c]
		}
		return out.Finish(), nil
	}
	for i := range out.Values {
		if r.Null(i) {
			continue
		}
		v, ok := f(at(i))
		if !ok {
			out.Release()
			return nil, castError(i, at(i), t)
		}
		out.Values[i] = v
	}
	return out.Finish(), nil
}

func castError(row int, v []byte, t types.Type) error {
	const most = 24
	tail := ""
	if len(v) > most {
		v, tail = v[:most], "…"
	}
	return &Error{Row: row, Msg: fmt.Sprintf("the bytes %x%s are not a valid %s", v, tail, t)}
}

// ParseBigEndian parses a big-endian two's complement integer of any length. It returns false if
// the value does not fit in 128 bits.
func ParseBigEndian(b []byte) (decimal128.Num, bool) {
	if len(b) == 0 {
		return decimal128.Num{}, true
	}
	sign := int64(int8(b[0])) >> 63
	for len(b) > 16 { // only sign-extension bytes can be dropped
		if int8(b[0]) != int8(sign) || int64(int8(b[1]))>>63 != sign {
			return decimal128.Num{}, false
		}
		b = b[1:]
	}
	hi, lo := sign, uint64(sign)
	for _, c := range b {
		hi = hi<<8 | int64(lo>>56)
		lo = lo<<8 | uint64(c)
	}
	return decimal128.New(hi, lo), true
}

// ParseHalfFloat parses a little-endian 16-bit float.
func ParseHalfFloat(b []byte) (float32, bool) {
	if len(b) != 2 {
		return 0, false
	}
	return HalfFloat(binary.LittleEndian.Uint16(b)), true
}

// HalfFloat converts a 16-bit float to float32. The conversion in arrow-go is wrong for subnormal
// values.
func HalfFloat(bits uint16) float32 {
	sign, exponent, fraction := uint32(bits>>15)<<31, uint32(bits>>10&31), uint32(bits&1023)
	switch exponent {
	case 0:
		return math.Float32frombits(sign | math.Float32bits(float32(fraction)/(1<<24)))
	case 31: // infinity or NaN
		return math.Float32frombits(sign | 255<<23 | fraction<<13)
	}
	return math.Float32frombits(sign | (exponent+127-15)<<23 | fraction<<13)
}

// FormatUUIDs formats 16-byte values as canonical UUID strings.
func FormatUUIDs(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
	r := vec.Strings(a)
	for i := range a.Len() {
		if !r.Null(i) && len(r.At(i)) != 16 {
			return nil, &Error{Row: i, Msg: "the value is not a 16-byte UUID"}
		}
	}
	var b [36]byte
	return texts(mem, a, func(_ []byte, i int) []byte {
		v := r.At(i)
		hex.Encode(b[:], v[:4])
		at := 8
		for k := 4; k < 16; {
			n := 2
			if k == 10 {
				n = 6
			}
			b[at] = '-'
			hex.Encode(b[at+1:], v[k:k+n])
			at, k = at+1+2*n, k+n
		}
		return b[:]
	}), nil
}

// FormatTimesOfDay formats an INT column of microseconds since midnight as hh:mm:ss, followed by
// fractional seconds if there are any. The strings sort in time order.
func FormatTimesOfDay(mem memory.Allocator, a arrow.Array) arrow.Array {
	us := vec.Values[int64](a)
	return texts(mem, a, func(dst []byte, i int) []byte {
		return text.AppendInterval(dst, arrow.MonthDayNanoInterval{Nanoseconds: us[i] * 1000})
	})
}

// texts builds a STRING column from an array. It calls f to append the string for each non-NULL
// row.
func texts(mem memory.Allocator, a arrow.Array, f func(dst []byte, i int) []byte) arrow.Array {
	out := vec.NewViewBuilder(mem, arrow.BinaryTypes.StringView, a.Len())
	valid := vec.ValidityOf(a)
	var scratch []byte
	for i := range a.Len() {
		if valid.Null(i) {
			out.AppendNull()
			continue
		}
		scratch = f(scratch[:0], i)
		out.Append(scratch)
	}
	return out.Finish()
}
