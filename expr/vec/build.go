package vec

import (
	"math"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/bitutil"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// Nulls tracks the NULL rows of a column under construction. Its bitmap is allocated when the first
// NULL is set.
type Nulls struct {
	mem memory.Allocator
	n   int
	buf *memory.Buffer
	num int
}

// NewNulls returns a Nulls for n rows, none of which are NULL.
func NewNulls(mem memory.Allocator, n int) Nulls { return Nulls{mem: mem, n: n} }

// Set marks row i as NULL.
func (b *Nulls) Set(i int) {
	if b.buf == nil {
		b.buf = newBitmap(b.mem, b.n, true)
	}
	p := &b.buf.Bytes()[i>>3]
	if *p>>(i&7)&1 == 1 {
		*p &^= 1 << (i & 7)
		b.num++
	}
}

// Null reports whether row i is marked as NULL.
func (b *Nulls) Null(i int) bool {
	return b.buf != nil && b.buf.Bytes()[i>>3]>>(i&7)&1 == 0
}

// Merge marks as NULL every row that is NULL in v. v must cover all n rows.
func (b *Nulls) Merge(v Validity) {
	if v.None() {
		return
	}
	if b.buf == nil && v.off != allNull && v.off&7 == 0 {
		b.buf = newBitmap(b.mem, b.n, true)
		bits := b.buf.Bytes()
		copy(bits, v.bits[v.off>>3:])
		b.num = b.n - bitutil.CountSetBits(bits, 0, b.n)
		return
	}
	for i := range b.n {
		if v.Null(i) {
			b.Set(i)
		}
	}
}

// Validity returns the validity so far, for a second pass over the rows.
func (b *Nulls) Validity() Validity {
	if b.buf == nil {
		return Validity{}
	}
	return Validity{bits: b.buf.Bytes()}
}

// take transfers ownership of the bitmap to the caller, and also returns the number of NULLs.
func (b *Nulls) take() (*memory.Buffer, int) {
	buf, num := b.buf, b.num
	b.buf, b.num = nil, 0
	return buf, num
}

// Release frees the bitmap unless a column has taken ownership of it.
func (b *Nulls) Release() {
	if b.buf != nil {
		b.buf.Release()
		b.buf = nil
	}
}

// A FixedBuilder builds a fixed-width column with a known number of rows. The caller fills in
// Values and marks NULLs, and then calls Finish, or Release on error.
type FixedBuilder[T FixedWidth] struct {
	Values []T
	Nulls
	dt  arrow.DataType
	buf *memory.Buffer
}

// NewFixedBuilder allocates n rows of dt, whose values have the layout of T.
func NewFixedBuilder[T FixedWidth](mem memory.Allocator, dt arrow.DataType, n int) *FixedBuilder[T] {
	var t T
	buf := memory.NewResizableBuffer(mem)
	buf.Resize(n * int(unsafe.Sizeof(t)))
	return &FixedBuilder[T]{Values: cast[T](buf.Bytes()), Nulls: NewNulls(mem, n), dt: dt, buf: buf}
}

// NewUnclearedBuilder is like NewFixedBuilder, but the caller must set every value, including those
// of NULL rows.
func NewUnclearedBuilder[T FixedWidth](mem memory.Allocator, dt arrow.DataType, n int) *FixedBuilder[T] {
	var t T
	buf := unclearedBuffer(mem, n*sizeOf(t))
	return &FixedBuilder[T]{Values: cast[T](buf.Bytes()), Nulls: NewNulls(mem, n), dt: dt, buf: buf}
}

// unclearedBuffer returns a buffer with arbitrary contents, which the caller must overwrite.
func unclearedBuffer(mem memory.Allocator, size int) *memory.Buffer {
	under := mem
	switch m := mem.(type) {
	case *Limited:
		under = m.Allocator
	case *MeteredAllocator:
		under = m.Allocator
	}
	if pool, ok := under.(interface{ Uncleared() memory.Allocator }); ok {
		mem = pool.Uncleared()
	}
	buf := memory.NewResizableBuffer(mem)
	buf.Resize(size)
	return buf
}

// Finish returns the column, which the caller must release. The builder cannot be reused.
func (b *FixedBuilder[T]) Finish() arrow.Array {
	valid, nulls := b.take()
	buf := b.buf
	b.buf, b.Values = nil, nil
	return finish(b.dt, b.n, nulls, []*memory.Buffer{valid, buf}, nil)
}

// Release frees the memory of a column that will not be finished. It does
// nothing after Finish.
func (b *FixedBuilder[T]) Release() {
	b.Nulls.Release()
	if b.buf != nil {
		b.buf.Release()
		b.buf = nil
	}
}

// BoolBuilder builds a BOOL column of a known number of rows.
type BoolBuilder struct {
	Nulls
	bits *memory.Buffer
}

// NewBools allocates n rows, all false.
func NewBools(mem memory.Allocator, n int) *BoolBuilder {
	return &BoolBuilder{Nulls: NewNulls(mem, n), bits: newBitmap(mem, n, false)}
}

// SetTrue sets row i to true.
func (b *BoolBuilder) SetTrue(i int) { b.bits.Bytes()[i>>3] |= 1 << (i & 7) }

// Bits returns the values as a bitmap, for kernels that write whole bytes.
func (b *BoolBuilder) Bits() []byte { return b.bits.Bytes() }

// Finish returns the column, which the caller must release. The builder cannot be reused.
func (b *BoolBuilder) Finish() arrow.Array {
	valid, nulls := b.take()
	bits := b.bits
	b.bits = nil
	return finish(arrow.FixedWidthTypes.Boolean, b.n, nulls, []*memory.Buffer{valid, bits}, nil)
}

// Release frees the memory of a column that will not be finished.
func (b *BoolBuilder) Release() {
	b.Nulls.Release()
	if b.bits != nil {
		b.bits.Release()
		b.bits = nil
	}
}

// A ViewBuilder builds a STRING or BYTES column of views one row at a time. If its allocator is a
// MeteredAllocator and a request fails, the builder silently drops data. The owner of the allocator
// must check its Err method.
type ViewBuilder struct {
	mem    memory.Allocator
	meter  *MeteredAllocator // nil unless mem is a MeteredAllocator
	dt     arrow.DataType
	heads  *memory.Buffer
	views  []view
	n      int
	valid  *memory.Buffer
	nulls  int
	blocks []*memory.Buffer
	block  []byte // the block being filled
	used   int
}

const (
	firstBlock = 4 << 10
	maxBlock   = 1 << 20
)

// NewViewBuilder returns a builder for dt (StringView or BinaryView) with capacity for n rows.
func NewViewBuilder(mem memory.Allocator, dt arrow.DataType, n int) *ViewBuilder {
	b := &ViewBuilder{mem: mem, dt: dt, heads: memory.NewResizableBuffer(mem)}
	b.meter, _ = mem.(*MeteredAllocator)
	b.resize(n)
	return b
}

// grow doubles the row capacity. It reports false if the memory is not available.
func (b *ViewBuilder) grow() bool {
	n := 2 * b.n
	if b.meter != nil && b.meter.Request(int64(n*sizeOf(view{}))) != nil {
		return false
	}
	b.resize(n)
	return true
}

func (b *ViewBuilder) resize(n int) {
	b.heads.ResizeNoShrink(max(n, 1) * int(unsafe.Sizeof(view{})))
	b.views = cast[view](b.heads.Bytes())
}

// Len returns the number of rows appended so far.
func (b *ViewBuilder) Len() int { return b.n }

// Append appends a copy of v. A value of 2 GiB or more does not fit in a view and is truncated.
func (b *ViewBuilder) Append(v []byte) {
	if len(v) > math.MaxInt32 {
		v = v[:math.MaxInt32]
	}
	copy(b.next(len(v)), v)
	b.finishView()
}

// AppendBoth appends the concatenation of x and y, which must be less than 2 GiB.
func (b *ViewBuilder) AppendBoth(x, y []byte) {
	dst := b.next(len(x) + len(y))
	copy(dst[copy(dst, x):], y)
	b.finishView()
}

// AppendWith appends a value of the given size and calls the write function to fill it in. The size
// must be less than 2 GiB.
func (b *ViewBuilder) AppendWith(size int, write func(dst []byte)) {
	if dst := b.next(size); len(dst) == size {
		write(dst)
	}
	b.finishView()
}

// Repeat appends n more copies of the last row, which must not be NULL. The copies share its data.
func (b *ViewBuilder) Repeat(n int) {
	if len(b.views) < b.n+n {
		if b.meter != nil && b.meter.Request(int64(n*sizeOf(view{}))) != nil {
			return
		}
		b.resize(b.n + n)
	}
	Fill(b.views[b.n:b.n+n], b.views[b.n-1])
	if b.n += n; b.valid != nil {
		b.setValidity(true)
	}
}

// AppendString is like Append but takes a string.
func (b *ViewBuilder) AppendString(v string) { b.Append(unsafe.Slice(unsafe.StringData(v), len(v))) }

// next adds a row of the given size and returns the space for its value, or nil if the memory is
// not available. The caller must then call finishView.
func (b *ViewBuilder) next(size int) []byte {
	if b.n == len(b.views) && !b.grow() {
		return nil
	}
	v := &b.views[b.n]
	*v = view{size: int32(size)}
	b.n++
	if size <= inlineMax {
		return v.inline()
	}
	if b.used+size > len(b.block) {
		n := max(min(firstBlock<<min(len(b.blocks), 8), maxBlock), size)
		if b.meter != nil && b.meter.Request(int64(n)) != nil {
			v.size = 0
			return nil
		}
		buf := memory.NewResizableBuffer(b.mem)
		buf.Resize(n)
		b.blocks = append(b.blocks, buf)
		b.block, b.used = buf.Bytes(), 0
	}
	v.buf, v.off = int32(len(b.blocks)-1), int32(b.used)
	b.used += size
	return b.block[v.off:b.used]
}

func (b *ViewBuilder) finishView() {
	if v := &b.views[b.n-1]; v.size > inlineMax {
		copy(v.prefix[:], b.block[v.off:])
	}
	if b.valid != nil {
		b.setValidity(true)
	}
}

// AppendNull adds a NULL.
func (b *ViewBuilder) AppendNull() {
	if b.n == len(b.views) && !b.grow() {
		return
	}
	b.views[b.n] = view{}
	b.n++
	b.nulls++
	if b.valid == nil {
		b.valid = newBitmap(b.mem, max(len(b.views), b.n), true)
	}
	b.setValidity(false)
}

func (b *ViewBuilder) setValidity(valid bool) {
	i := b.n - 1
	if need := i>>3 + 1; need > b.valid.Len() {
		old := b.valid.Len()
		b.valid.ResizeNoShrink(2 * need)
		memory.Set(b.valid.Bytes()[old:], 0xff)
	}
	if !valid {
		b.valid.Bytes()[i>>3] &^= 1 << (i & 7)
	}
}

// Finish returns the column, which the caller must release. The builder cannot be reused.
func (b *ViewBuilder) Finish() arrow.Array {
	b.heads.ResizeNoShrink(b.n * int(unsafe.Sizeof(view{})))
	bufs := append([]*memory.Buffer{b.valid, b.heads}, b.blocks...)
	a := finish(b.dt, b.n, b.nulls, bufs, nil)
	b.heads, b.valid, b.blocks, b.block, b.views = nil, nil, nil, nil, nil
	return a
}

// Release frees the memory of a column that will not be finished.
func (b *ViewBuilder) Release() {
	if b.heads == nil {
		return
	}
	b.heads.Release()
	if b.valid != nil {
		b.valid.Release()
	}
	for _, blk := range b.blocks {
		blk.Release()
	}
	b.heads, b.valid, b.blocks = nil, nil, nil
}

// NewList returns a LIST column in which row i is elems[offsets[i]:offsets[i+1]]. The caller keeps
// its reference to elems. The nulls argument may be nil.
func NewList(mem memory.Allocator, elems arrow.Array, offsets []int32, nulls *Nulls) arrow.Array {
	buf := memory.NewResizableBuffer(mem)
	buf.Resize(len(offsets) * 4)
	copy(cast[int32](buf.Bytes()), offsets)
	var valid *memory.Buffer
	num := 0
	if nulls != nil {
		valid, num = nulls.take()
	}
	dt := arrow.ListOf(elems.DataType())
	return finish(dt, len(offsets)-1, num, []*memory.Buffer{valid, buf}, []arrow.ArrayData{elems.Data()})
}

// NewStruct returns a STRUCT column of type dt with the given fields. The caller keeps its
// references to the fields. The nulls argument may be nil.
func NewStruct(dt *arrow.StructType, n int, fields []arrow.Array, nulls *Nulls) arrow.Array {
	var valid *memory.Buffer
	num := 0
	if nulls != nil {
		valid, num = nulls.take()
	}
	children := make([]arrow.ArrayData, len(fields))
	for i, f := range fields {
		children[i] = f.Data()
	}
	return finish(dt, n, num, []*memory.Buffer{valid}, children)
}

// NewDictionary returns a dictionary column with the given codes, sharing the memory of dict. The
// caller keeps its reference to dict. The nulls argument may be nil.
func NewDictionary(mem memory.Allocator, codes []int32, dict arrow.Array, nulls *Nulls) arrow.Array {
	buf := memory.NewResizableBuffer(mem)
	buf.Resize(len(codes) * 4)
	copy(cast[int32](buf.Bytes()), codes)
	var valid *memory.Buffer
	num := 0
	if nulls != nil {
		valid, num = nulls.take()
	}
	return finishDict(dict, len(codes), num, valid, buf)
}

func finishDict(dict arrow.Array, n, nulls int, valid, codes *memory.Buffer) arrow.Array {
	dt := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: dict.DataType()}
	d := array.NewDataWithDictionary(dt, n, []*memory.Buffer{valid, codes}, nulls, 0, dict.Data().(*array.Data))
	defer d.Release()
	if valid != nil {
		valid.Release()
	}
	codes.Release()
	return array.NewDictionaryData(d)
}

// Sequence returns an INT column of n consecutive numbers, starting at the given value.
func Sequence(mem memory.Allocator, first int64, n int) arrow.Array {
	f := NewFixedBuilder[int64](mem, types.INT.Arrow(), n)
	for i := range f.Values {
		f.Values[i] = first + int64(i)
	}
	return f.Finish()
}
