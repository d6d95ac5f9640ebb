package column

import (
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// staggerBytes is the amount by which the start of each column's buffer is shifted relative to the
// previous column's. Large buffers are page-aligned. Without the shift, columns that are filled row
// by row would all compete for the same CPU cache set.
const (
	staggerBytes = 3 * 64
	staggerSteps = 21 // keeps the total offset below one page
)

// fixedVector holds the values and the validity bitmap of a fixed-width column.
type fixedVector[T any] struct {
	alloc  memory.Allocator
	shift  int
	vals   []T
	valid  []byte // one bit per row; set unless the row is NULL
	buf    *memory.Buffer
	bitmap *memory.Buffer
	nulls  int
	top    int // rows from this index onward are known not to be NULL
}

func newVector[T any](alloc memory.Allocator, ordinal int) fixedVector[T] {
	return fixedVector[T]{alloc: alloc, shift: ordinal % staggerSteps * staggerBytes}
}

// allocate returns a buffer of n bytes. The shift argument specifies where the buffer starts within
// the underlying allocation.
func allocate(alloc memory.Allocator, n, shift int) *memory.Buffer {
	whole := memory.NewResizableBuffer(alloc)
	whole.Resize(n + shift)
	if shift == 0 {
		return whole
	}
	part := memory.SliceBuffer(whole, shift, n)
	whole.Release()
	return part
}

// Reserve grows the vector to hold the given total number of rows, preserving its contents.
func (v *fixedVector[T]) Reserve(rows int) {
	if rows <= len(v.vals) {
		return
	}
	var t T
	size, shift := rows*int(unsafe.Sizeof(t)), v.shift
	if size < staggerBytes*staggerSteps { // for a small buffer, the shift could take more memory than the values do
		shift = 0
	}
	buf := allocate(v.alloc, size, shift)
	vals := unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(buf.Bytes()))), rows)
	copy(vals, v.vals)
	bitmap := allocate(v.alloc, (rows+63)/64*8, 0)
	n := copy(bitmap.Bytes(), v.valid)
	for i := range bitmap.Bytes()[n:] {
		bitmap.Bytes()[n+i] = 0xff
	}
	v.free()
	v.buf, v.vals, v.bitmap, v.valid = buf, vals, bitmap, bitmap.Bytes()
}

func (v *fixedVector[T]) setNull(row int) {
	var zero T
	v.vals[row] = zero
	v.valid[row>>3] &^= 1 << (row & 7)
	v.nulls++
	v.top = row + 1
}

// Rewind discards all rows from the given index onward.
func (v *fixedVector[T]) Rewind(at int) {
	for row := at; row < v.top; row++ {
		if bit := byte(1) << (row & 7); v.valid[row>>3]&bit == 0 {
			v.valid[row>>3] |= bit
			v.nulls--
		}
	}
	v.top = min(v.top, at)
}

// finish builds the array. The argument named more holds the buffers that follow the values buffer.
func (v *fixedVector[T]) finish(dt arrow.DataType, rows int, more ...*memory.Buffer) arrow.Array {
	if v.buf == nil {
		v.Reserve(1)
	}
	bitmap := v.bitmap
	if v.nulls == 0 {
		bitmap = nil
	}
	data := array.NewData(dt, rows, append([]*memory.Buffer{bitmap, v.buf}, more...), nil, v.nulls, 0)
	defer data.Release()
	v.Release()
	return array.MakeFromData(data)
}

func (v *fixedVector[T]) free() {
	if v.buf != nil {
		v.buf.Release()
		v.bitmap.Release()
	}
}

// Release frees the vector's buffers.
func (v *fixedVector[T]) Release() {
	v.free()
	v.buf, v.vals, v.bitmap, v.valid, v.nulls, v.top = nil, nil, nil, nil, 0, 0
}
