// Package vec gathers, concatenates, hashes, compares and builds Arrow arrays. It supports the
// layouts that the engine uses: those returned by types.Type.Arrow, dictionaries of strings, and
// plain strings for input and output. It operates on values and knows nothing about expressions.
//
// Unless documented otherwise, a function borrows the arrays passed to it, returns arrays that the
// caller must release, and may be called concurrently on shared arrays. Dictionary values must not
// be NULL. A NULL row is represented in the validity bitmap of the codes.
package vec

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/bitutil"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// FixedWidth is the set of Go types that have the same memory layout as Arrow values. It excludes
// bool, which Arrow packs into bits.
type FixedWidth interface {
	~int8 | ~int16 | ~int32 | ~int64 | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64 |
		decimal128.Num | arrow.MonthDayNanoInterval | [16]byte
}

// Values returns an array's rows as a []T without copying. T must have the same width as the
// array's values, so int64 works for both INT and TIMESTAMP. The slice must not be modified and is
// valid only until the array is released. The values of NULL rows are undefined.
func Values[T FixedWidth](a arrow.Array) []T {
	d := a.Data()
	if d.Len() == 0 {
		return nil
	}
	return cast[T](d.Buffers()[1].Bytes())[d.Offset() : d.Offset()+d.Len()]
}

func cast[T any](b []byte) []T {
	if len(b) == 0 {
		return nil
	}
	var t T
	return unsafe.Slice((*T)(unsafe.Pointer(&b[0])), len(b)/int(unsafe.Sizeof(t)))
}

// Codes returns the codes of a dictionary array. They are copied if their type is not INT32.
func Codes(d *array.Dictionary) []int32 {
	if d.Len() == 0 {
		return nil
	}
	if d.Indices().DataType().ID() == arrow.INT32 {
		return Values[int32](d)
	}
	codes := make([]int32, d.Len())
	for i := range codes {
		if d.IsValid(i) {
			codes[i] = int32(d.GetValueIndex(i))
		}
	}
	return codes
}

// Validity indicates which rows of an array are NULL. The zero value has no NULLs.
type Validity struct {
	bits []byte
	// off is the bit position of the first row, or allNull. The struct must not gain another field,
	// or the compiler would copy it through memory on each call to Null.
	off int
}

const allNull = -1 // all rows are NULL, as in an array of type NULL

// ValidityOf returns the validity of an array. It borrows the array's bitmap.
func ValidityOf(a arrow.Array) Validity {
	if a.DataType().ID() == arrow.NULL {
		return Validity{off: allNull}
	}
	d := a.Data()
	if d.NullN() == 0 || d.Len() == 0 || d.Buffers()[0] == nil || d.Buffers()[0].Len() == 0 {
		return Validity{}
	}
	return Validity{bits: d.Buffers()[0].Bytes(), off: d.Offset()}
}

// None reports whether the array is known to have no NULLs. A false result does not imply that it
// has any.
func (v Validity) None() bool { return v.bits == nil && v.off != allNull }

// Null reports whether row i is NULL.
func (v Validity) Null(i int) bool {
	if v.bits == nil {
		return v.off == allNull
	}
	i += v.off
	return v.bits[i>>3]>>(i&7)&1 == 0
}

// Valid reports whether row i is not NULL.
func (v Validity) Valid(i int) bool { return !v.Null(i) }

// From returns the validity of the rows from the given one onward.
func (v Validity) From(row int) Validity {
	if v.bits != nil {
		v.off += row
	}
	return v
}

// NullRows yields the NULL rows among the first n, in ascending order. It is much faster than
// testing each row if there are few.
func (v Validity) NullRows(n int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for from := 0; from < n && !v.None(); from += nullWordRows {
			for word := v.nullWord(from, n); word != 0; word &= word - 1 {
				if !yield(from + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}

// nullWordRows is the number of bits that eight bytes hold at any bit offset.
const nullWordRows = 56

// nullWord returns a bit for each NULL among up to nullWordRows rows in [from, n).
func (v Validity) nullWord(from, n int) uint64 {
	rows := uint64(1)<<min(n-from, nullWordRows) - 1
	if v.bits == nil {
		return rows
	}
	at := from + v.off
	var word [8]byte
	if rest := v.bits[at>>3:]; len(rest) >= len(word) {
		word = [8]byte(rest)
	} else {
		copy(word[:], rest)
	}
	return ^binary.LittleEndian.Uint64(word[:]) >> (at & 7) & rows
}

// ClearNulls sets keep[i] to false for each NULL row.
func (v Validity) ClearNulls(keep []bool) {
	if v.None() {
		return
	}
	done := 0
	if v.off >= 0 && v.off&7 == 0 {
		const lowBits = 0x0101010101010101
		mask := unsafe.Slice((*uint8)(unsafe.Pointer(unsafe.SliceData(keep))), len(keep))
		for i, b := range v.bits[v.off>>3:][:len(keep)/8] {
			// The mask isolates bit j of b in byte j, and the addition carries that bit to the top
			// of the byte.
			valid := (uint64(b)*lowBits&0x8040201008040201 + 0x7f*lowBits) >> 7 & lowBits
			binary.LittleEndian.PutUint64(mask[8*i:], binary.LittleEndian.Uint64(mask[8*i:])&valid)
		}
		done = len(keep) &^ 7
	}
	for i := done; i < len(keep); i++ {
		keep[i] = keep[i] && v.Valid(i)
	}
}

// Bit returns 1 if row i is not NULL and 0 otherwise. It lets a loop handle NULLs with arithmetic
// instead of a branch, which the CPU cannot predict.
func (v *Validity) Bit(i int) uint64 {
	if v.bits == nil {
		if v.off == allNull {
			return 0
		}
		return 1
	}
	i += v.off
	return uint64(v.bits[i>>3]) >> (i & 7) & 1
}

// Bools reads the values of a BOOL column. It borrows the array.
type Bools struct {
	bits []byte
	off  int
}

// BoolsOf returns a reader for a BOOL array.
func BoolsOf(a arrow.Array) Bools {
	d := a.Data()
	if d.Len() == 0 {
		return Bools{}
	}
	return Bools{bits: d.Buffers()[1].Bytes(), off: d.Offset()}
}

// At returns the value of row i. The result for a NULL row is undefined.
func (b Bools) At(i int) bool {
	i += b.off
	return b.bits[i>>3]>>(i&7)&1 == 1
}

// Bits returns the values as a bitmap that starts at row 0. ok is false if the rows do not start at
// a byte boundary. Bits beyond the last row are undefined.
func (b Bools) Bits() (bits []byte, ok bool) { return b.bits[b.off>>3:], b.off&7 == 0 }

// Bytes estimates the memory that an array keeps alive. It counts entire buffers, children and
// dictionaries, even if the array is a slice that uses only part of them.
func Bytes(a arrow.Array) int64 { return dataBytes(a.Data()) }

func dataBytes(d arrow.ArrayData) int64 {
	var n int64
	for _, b := range d.Buffers() {
		if b != nil {
			n += int64(b.Cap())
		}
	}
	for _, c := range d.Children() {
		n += dataBytes(c)
	}
	if dict := d.Dictionary(); dict != nil && dict.(*array.Data) != nil {
		n += dataBytes(dict)
	}
	return n
}

// newBitmap allocates n bits, all set or all clear.
func newBitmap(mem memory.Allocator, n int, set bool) *memory.Buffer {
	b := memory.NewResizableBuffer(mem)
	b.Resize(int(bitutil.BytesForBits(int64(n))))
	fill := byte(0)
	if set {
		fill = 0xff
	}
	memory.Set(b.Bytes(), fill)
	return b
}

// finish builds an array and takes ownership of bufs, which may contain nil buffers.
func finish(dt arrow.DataType, n, nulls int, bufs []*memory.Buffer, children []arrow.ArrayData) arrow.Array {
	d := array.NewData(dt, n, bufs, children, nulls, 0)
	defer d.Release()
	for _, b := range bufs {
		if b != nil {
			b.Release()
		}
	}
	return array.MakeFromData(d)
}

// copyValidity copies an array's validity to a bitmap with offset 0 and returns it with the number
// of NULLs. The bitmap is nil if there are no NULLs.
func copyValidity(mem memory.Allocator, a arrow.Array) (*memory.Buffer, int) {
	v := ValidityOf(a)
	if v.None() {
		return nil, 0
	}
	n := a.Len()
	b := newBitmap(mem, n, false)
	if v.off == allNull {
		return b, n
	}
	bitutil.CopyBitmap(v.bits, v.off, n, b.Bytes(), 0)
	nulls := n - bitutil.CountSetBits(b.Bytes(), 0, n)
	if nulls == 0 {
		b.Release()
		return nil, 0
	}
	return b, nulls
}

// Width returns the size in bytes of one value of a fixed-width layout. It returns 0 for other
// layouts, such as booleans, strings and nested types.
func Width(dt arrow.DataType) int {
	if dt.ID() == arrow.BOOL || dt.ID() == arrow.DICTIONARY || dt.ID() == arrow.EXTENSION {
		return 0
	}
	if f, ok := dt.(arrow.FixedWidthDataType); ok {
		return f.BitWidth() / 8
	}
	return 0
}
