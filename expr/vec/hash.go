package vec

import (
	"math"
	"math/bits"
	"sync"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/zeebo/xxh3"
)

// The hash function must never change. Nodes that run different versions route rows by it, and
// checkpoints and sketches store it. A golden test pins its values.
//
//	NULL              HashNull
//	INTs, DATE, TIMESTAMP, BOOL (0, 1)
//	                  mix(value as int64)
//	FLOAT, FLOAT32    mix(bits of the float64), with -0.0 and NaN normalized
//	DECIMAL           trailing fractional zeros are removed; an integer that
//	                  fits in int64 then hashes as that INT, and other values
//	                  as mix(lo ^ mix(hi + scale*golden))
//	STRING, BYTES     xxh3 (64 bits, seed 0) of the bytes
//	INTERVAL          pair(mix(days), mix(remaining nanoseconds)), assuming
//	                  30-day months and 24-hour days, as in comparisons
//	LIST              mix(length), then pair with each element's hash
//	STRUCT            mix(number of fields), then pair with each field's hash
//
// mix is the splitmix64 finalizer applied to value+golden, and pair(a, b) is mix(rotl(a,
// 23)*pairPrime + b). Multiple key columns are combined with pair, from left to right.
const (
	goldenRatio = 0x9e3779b97f4a7c15
	pairPrime   = 0xff51afd7ed558ccd
)

// HashNull is the hash of NULL.
const HashNull uint64 = 0x6a09e667f3bcc909

func mixBits(x uint64) uint64 {
	x += goldenRatio
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func combineHashes(a, b uint64) uint64 { return mixBits(bits.RotateLeft64(a, 23)*pairPrime + b) }

// HashInt returns the hash of an INT, DATE or TIMESTAMP value.
func HashInt(v int64) uint64 { return mixBits(uint64(v)) }

// Hash writes the hash of each row of array a to the out slice, which must have a.Len() elements.
// If the combine flag is set, each hash is combined with the existing value in the slice, to hash
// multicolumn keys.
func Hash(a arrow.Array, out []uint64, combine bool) {
	if combine {
		hashMore(a, out)
		return
	}
	hashValues(a, out)
	for i := range ValidityOf(a).NullRows(len(out)) {
		out[i] = HashNull
	}
}

// hashMore combines an array's hashes with the existing values in the out slice. Integers, dates
// and timestamps are common keys, so they have a fast path without a temporary slice.
func hashMore(a arrow.Array, out []uint64) {
	null := ValidityOf(a)
	switch a.DataType().ID() {
	case arrow.INT32, arrow.DATE32:
		foldInts(Values[int32](a), null, out)
	case arrow.INT64, arrow.TIMESTAMP:
		foldInts(Values[int64](a), null, out)
	default:
		scratch := hashScratch.Get().(*[MaxBatchRows]uint64)
		defer hashScratch.Put(scratch)
		more := Scratch(scratch[:], len(out))
		Hash(a, more, false)
		for i, h := range more {
			out[i] = combineHashes(out[i], h)
		}
	}
}

var hashScratch = sync.Pool{New: func() any { return new([MaxBatchRows]uint64) }}

func foldInts[T int32 | int64](v []T, null Validity, out []uint64) {
	if out = out[:len(v)]; null.None() {
		for i, x := range v {
			out[i] = combineHashes(out[i], mixBits(uint64(int64(x))))
		}
		return
	}
	for i, x := range v {
		h := mixBits(uint64(int64(x)))
		if null.Null(i) {
			h = HashNull
		}
		out[i] = combineHashes(out[i], h)
	}
}

func hashValues(a arrow.Array, out []uint64) {
	switch a.DataType().ID() {
	case arrow.BOOL:
		b := BoolsOf(a)
		for i := range out {
			if b.At(i) {
				out[i] = mixBits(1)
			} else {
				out[i] = mixBits(0)
			}
		}
	case arrow.INT8:
		hashInts(Values[int8](a), out)
	case arrow.INT16:
		hashInts(Values[int16](a), out)
	case arrow.INT32, arrow.DATE32:
		hashInts(Values[int32](a), out)
	case arrow.INT64, arrow.TIMESTAMP:
		hashInts(Values[int64](a), out)
	case arrow.FLOAT32:
		for i, x := range Values[float32](a) {
			out[i] = mixBits(FloatBits(float64(x)))
		}
	case arrow.FLOAT64:
		for i, x := range Values[float64](a) {
			out[i] = mixBits(FloatBits(x))
		}
	case arrow.DECIMAL128:
		scale := a.DataType().(*arrow.Decimal128Type).Scale
		for i, x := range Values[decimal128.Num](a) {
			out[i] = hashDecimal(x, scale)
		}
	case arrow.INTERVAL_MONTH_DAY_NANO:
		for i, x := range Values[arrow.MonthDayNanoInterval](a) {
			days, nanos := NormalInterval(x)
			out[i] = combineHashes(mixBits(uint64(days)), mixBits(uint64(nanos)))
		}
	case arrow.LIST:
		hashLists(a.(*array.List), out)
	case arrow.STRUCT:
		s := a.(*array.Struct)
		for i := range out {
			out[i] = mixBits(uint64(s.NumField()))
		}
		for i := range s.NumField() {
			Hash(s.Field(i), out, true)
		}
	case arrow.NULL:
	default:
		hashText(a, out)
	}
}

func hashInts[T int8 | int16 | int32 | int64](v []T, out []uint64) {
	for i, x := range v {
		out[i] = mixBits(uint64(int64(x)))
	}
}

var nanBits = math.Float64bits(math.NaN())

// FloatBits returns the bits of x, with one representation for both zeros and one for all NaNs.
func FloatBits(x float64) uint64 {
	switch {
	case x == 0:
		return 0
	case x != x:
		return nanBits
	}
	return math.Float64bits(x)
}

func hashDecimal(x decimal128.Num, scale int32) uint64 {
	// the compiler turns 64-bit division by a constant into a multiplication
	if v := int64(x.LowBits()); x.HighBits() == v>>63 {
		for ; scale > 0 && v%10 == 0; scale-- {
			v /= 10
		}
		if scale == 0 {
			return mixBits(uint64(v))
		}
		return mixBits(uint64(v) ^ mixBits(uint64(v>>63)+uint64(scale)*goldenRatio))
	}
	for scale > 0 {
		q, rem := divSmall(x, 10)
		if rem != 0 {
			break
		}
		x, scale = q, scale-1
	}
	if scale == 0 && x.HighBits() == int64(x.LowBits())>>63 {
		return mixBits(x.LowBits())
	}
	return mixBits(x.LowBits() ^ mixBits(uint64(x.HighBits())+uint64(scale)*goldenRatio))
}

// divSmall returns the truncated quotient of x by a small positive divisor, and the magnitude of
// the remainder.
func divSmall(x decimal128.Num, by uint64) (decimal128.Num, uint64) {
	neg := x.Sign() < 0
	if neg {
		x = x.Negate()
	}
	hi, r := bits.Div64(0, uint64(x.HighBits()), by)
	lo, r := bits.Div64(r, x.LowBits(), by)
	q := decimal128.New(int64(hi), lo)
	if neg {
		q = q.Negate()
	}
	return q, r
}

const dayNanos = 24 * 60 * 60 * 1_000_000_000

// NormalInterval converts an interval to whole days and a nonnegative remainder in nanoseconds,
// assuming 30-day months and 24-hour days.
func NormalInterval(x arrow.MonthDayNanoInterval) (days, nanos int64) {
	days = int64(x.Months)*30 + int64(x.Days) + x.Nanoseconds/dayNanos
	if nanos = x.Nanoseconds % dayNanos; nanos < 0 {
		days, nanos = days-1, nanos+dayNanos
	}
	return days, nanos
}

func hashText(a arrow.Array, out []uint64) {
	if d, ok := a.(*array.Dictionary); ok && d.Dictionary().Len() <= len(out) {
		hashes := make([]uint64, d.Dictionary().Len())
		hashText(d.Dictionary(), hashes)
		for i, c := range Codes(d) {
			if uint(c) < uint(len(hashes)) {
				out[i] = hashes[c]
			}
		}
		return
	}
	r := Strings(a)
	if r.views != nil && r.None() {
		hashViews(&r, out)
		return
	}
	for i := range out {
		if r.Valid(i) {
			out[i] = xxh3.Hash(r.At(i))
		}
	}
}

// hashViews hashes a column of string views, or a dictionary of them, that has no NULLs.
func hashViews(r *StringReader, out []uint64) {
	if r.codes != nil {
		for i, code := range r.codes[:len(out)] {
			out[i] = xxh3.Hash(r.bytesOf(&r.views[code]))
		}
		return
	}
	words := unsafe.Slice((*[2]uint64)(unsafe.Pointer(&r.views[0])), len(r.views))[:len(out)]
	for i := range words {
		if i > 0 && (words[i][0]^words[i-1][0])|(words[i][1]^words[i-1][1]) == 0 {
			out[i] = out[i-1]
		} else {
			out[i] = xxh3.Hash(r.bytesOf(&r.views[i]))
		}
	}
}

func hashLists(l *array.List, out []uint64) {
	if l.Len() == 0 {
		return
	}
	first, _ := l.ValueOffsets(0)
	_, last := l.ValueOffsets(l.Len() - 1)
	part := array.NewSlice(l.ListValues(), first, last)
	defer part.Release()
	elems := make([]uint64, part.Len())
	Hash(part, elems, false)
	for i := range out {
		from, to := l.ValueOffsets(i)
		h := mixBits(uint64(to - from))
		for _, e := range elems[from-first : to-first] {
			h = combineHashes(h, e)
		}
		out[i] = h
	}
}
