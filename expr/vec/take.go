package vec

import (
	"fmt"
	"math"
	"math/bits"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// Take gathers rows of array a. Row i of the result is row idx[i] of a, or NULL if idx[i] is -1.
// All other indexes must be in range. The layout is preserved, and views and dictionaries share the
// memory of a, so only headers and codes are copied.
//
// Take fails if the layout is not supported, if plain strings would exceed 2 GiB, or if a memory
// request is rejected.
func Take(mem memory.Allocator, a arrow.Array, idx []int32) (arrow.Array, error) {
	if err := RequestMemory(mem, 0); err != nil {
		return nil, err
	}
	dt := a.DataType()
	if dt.ID() == arrow.NULL {
		return array.NewNull(len(idx)), nil
	}
	if d, ok := a.(*array.Dictionary); ok {
		return takeDictionary(mem, d, idx), nil
	}
	switch dt.ID() {
	case arrow.STRING, arrow.BINARY:
		return takePlain(mem, a, idx)
	case arrow.LIST:
		return takeList(mem, a.(*array.List), idx)
	case arrow.STRUCT:
		return takeStruct(mem, a.(*array.Struct), idx)
	}
	valid, nulls := takeValidity(mem, a, idx)
	switch dt.ID() {
	case arrow.BOOL:
		return finish(dt, len(idx), nulls, []*memory.Buffer{valid, takeBits(mem, a, idx)}, nil), nil
	case arrow.STRING_VIEW, arrow.BINARY_VIEW:
		// The data buffers are shared, so each needs another reference.
		views := takeWidth[[16]byte](mem, a, idx)
		taken := cast[view](views.Bytes())[:len(idx)]
		bufs := appendUsedBuffers([]*memory.Buffer{valid, views}, taken, a.Data().Buffers()[2:])
		for _, b := range bufs[2:] {
			if b != nil {
				b.Retain()
			}
		}
		return finish(dt, len(idx), nulls, bufs, nil), nil
	}
	var buf *memory.Buffer
	switch Width(dt) {
	case 1:
		buf = takeWidth[uint8](mem, a, idx)
	case 2:
		buf = takeWidth[uint16](mem, a, idx)
	case 4:
		buf = takeWidth[uint32](mem, a, idx)
	case 8:
		buf = takeWidth[uint64](mem, a, idx)
	case 16:
		buf = takeWidth[[16]byte](mem, a, idx)
	default:
		if valid != nil {
			valid.Release()
		}
		return nil, fmt.Errorf("cannot gather rows of Arrow type %s", dt)
	}
	return finish(dt, len(idx), nulls, []*memory.Buffer{valid, buf}, nil), nil
}

// appendUsedBuffers appends the data buffers of the views to dst. If there are many, as in a merged
// column, it omits those that no view uses and renumbers the others. Otherwise every batch that is
// taken from the column would carry them all.
func appendUsedBuffers(dst []*memory.Buffer, views []view, data []*memory.Buffer) []*memory.Buffer {
	const few = 32
	if len(data) <= few {
		return append(dst, data...)
	}
	first, numbers := len(dst), make([]int32, len(data)) // the new number plus 1, or 0 if unused
	for i := range views {
		switch v := &views[i]; {
		case v.size <= inlineMax:
		case uint(v.buf) >= uint(len(data)): // only a NULL can have such a view
			*v = view{}
		default:
			if numbers[v.buf] == 0 {
				dst = append(dst, data[v.buf])
				numbers[v.buf] = int32(len(dst) - first)
			}
			v.buf = numbers[v.buf] - 1
		}
	}
	return dst
}

func takeWidth[T FixedWidth](mem memory.Allocator, a arrow.Array, idx []int32) *memory.Buffer {
	var t T
	buf := unclearedBuffer(mem, len(idx)*sizeOf(t))
	dst := cast[T](buf.Bytes())[:len(idx)]
	src := Values[T](a)
	if len(src) == 0 {
		clear(dst)
		return buf
	}
	for i, j := range idx {
		if j >= 0 {
			dst[i] = src[j]
		} else {
			dst[i] = t // zero the entry so that a NULL view does not point to data
		}
	}
	return buf
}

func takeBits(mem memory.Allocator, a arrow.Array, idx []int32) *memory.Buffer {
	buf := newBitmap(mem, len(idx), false)
	dst, src := buf.Bytes(), BoolsOf(a)
	for i, j := range idx {
		if j >= 0 && src.At(int(j)) {
			dst[i>>3] |= 1 << (i & 7)
		}
	}
	return buf
}

// takeValidity returns the validity bitmap and NULL count for Take. The bitmap is nil if there are
// no NULLs.
func takeValidity(mem memory.Allocator, a arrow.Array, idx []int32) (*memory.Buffer, int) {
	v := ValidityOf(a)
	if len(idx) == 0 || v.None() && !hasNegative(idx) {
		return nil, 0
	}
	buf, valid := newBitmap(mem, len(idx), false), 0
	if v.off != allNull {
		valid = gatherBits(buf.Bytes(), v.bits, v.off, idx)
	}
	if valid == len(idx) {
		buf.Release()
		return nil, 0
	}
	return buf, len(idx) - valid
}

// gatherBits sets bit i of dst to bit off+idx[i] of src, or to 0 if idx[i] is -1. A nil src stands
// for all ones. It returns the number of ones, and does not branch on the bits or the indexes.
func gatherBits(dst, src []byte, off int, idx []int32) (ones int) {
	at := 0
	if src != nil && !hasNegative(idx) {
		bit := func(j int32) uint32 {
			from := uint(off + int(j))
			return uint32(src[from>>3]) >> (from & 7) & 1
		}
		for ; at+8 <= len(idx); at += 8 {
			j := (*[8]int32)(idx[at:])
			b := bit(j[0]) | bit(j[1])<<1 | bit(j[2])<<2 | bit(j[3])<<3 |
				bit(j[4])<<4 | bit(j[5])<<5 | bit(j[6])<<6 | bit(j[7])<<7
			dst[at>>3] = byte(b)
			ones += bits.OnesCount32(b)
		}
	}
	for ; at < len(idx); at += 8 {
		some, b := idx[at:min(at+8, len(idx))], uint32(0)
		if src == nil {
			for i, j := range some {
				b |= uint32(^j) >> 31 << (i & 7)
			}
		} else {
			for i, j := range some {
				from := off + int(j&^(j>>31))
				b |= uint32(src[from>>3]) >> (from & 7) & (uint32(^j) >> 31) << (i & 7)
			}
		}
		dst[at>>3] = byte(b)
		ones += bits.OnesCount32(b)
	}
	return ones
}

func hasNegative(idx []int32) bool {
	var all int32
	for ; len(idx) >= 8; idx = idx[8:] {
		all |= idx[0] | idx[1] | idx[2] | idx[3] | idx[4] | idx[5] | idx[6] | idx[7]
	}
	for _, j := range idx {
		all |= j
	}
	return all < 0
}

func takeDictionary(mem memory.Allocator, d *array.Dictionary, idx []int32) arrow.Array {
	valid, nulls := takeValidity(mem, d, idx)
	src := Codes(d)
	buf := unclearedBuffer(mem, len(idx)*4)
	dst := cast[int32](buf.Bytes())
	for i, j := range idx {
		if j >= 0 {
			dst[i] = src[j]
		} else {
			dst[i] = 0
		}
	}
	return finishDict(d.Dictionary(), len(idx), nulls, valid, buf)
}

func takePlain(mem memory.Allocator, a arrow.Array, idx []int32) (arrow.Array, error) {
	r := Strings(a)
	total := 0
	for _, j := range idx {
		if j >= 0 {
			total += r.Len(int(j))
		}
	}
	if total > math.MaxInt32 {
		return nil, fmt.Errorf("%d bytes of string data do not fit in one Arrow string column", total)
	}
	release, err := reserveGrowth(mem, int64(total)-Bytes(a)) // a string may be taken more than once
	if err != nil {
		return nil, err
	}
	defer release()
	valid, nulls := takeValidity(mem, a, idx)
	offs, data := memory.NewResizableBuffer(mem), memory.NewResizableBuffer(mem)
	offs.Resize((len(idx) + 1) * 4)
	data.Resize(total)
	o, at := cast[int32](offs.Bytes()), int32(0)
	o[0] = 0
	for i, j := range idx {
		if j >= 0 {
			at += int32(copy(data.Bytes()[at:], r.At(int(j))))
		}
		o[i+1] = at
	}
	return finish(a.DataType(), len(idx), nulls, []*memory.Buffer{valid, offs, data}, nil), nil
}

func takeList(mem memory.Allocator, a *array.List, idx []int32) (arrow.Array, error) {
	v := ValidityOf(a)
	nulls := NewNulls(mem, len(idx))
	offs, total := make([]int32, 1, len(idx)+1), int64(0)
	for i, j := range idx {
		if j < 0 || v.Null(int(j)) {
			nulls.Set(i)
		} else {
			from, to := a.ValueOffsets(int(j))
			total += to - from
		}
		offs = append(offs, int32(min(total, math.MaxInt32)))
	}
	repeated := total - int64(a.ListValues().Len()) // a list may be taken more than once
	release, err := reserveGrowth(mem, repeated*int64(4+ElementBytes(a.ListValues().DataType())))
	defer release()
	if err == nil && total > math.MaxInt32 {
		err = fmt.Errorf("lists with more than %d elements in total do not fit in one column", math.MaxInt32)
	}
	if err != nil {
		nulls.Release()
		return nil, err
	}
	child := make([]int32, 0, total)
	for i, j := range idx {
		if offs[i] < offs[i+1] {
			from, to := a.ValueOffsets(int(j))
			for k := from; k < to; k++ {
				child = append(child, int32(k))
			}
		}
	}
	elems, err := Take(mem, a.ListValues(), child)
	if err != nil {
		nulls.Release()
		return nil, err
	}
	defer elems.Release()
	return NewList(mem, elems, offs, &nulls), nil
}

// ElementBytes returns the approximate size of one row of type dt, excluding string data and list
// elements.
func ElementBytes(dt arrow.DataType) int {
	switch dt.ID() {
	case arrow.NULL:
		return 0
	case arrow.BOOL:
		return 1
	case arrow.LIST, arrow.DICTIONARY:
		return 4
	case arrow.STRUCT:
		n := 0
		for _, f := range dt.(*arrow.StructType).Fields() {
			n += ElementBytes(f.Type)
		}
		return n
	}
	if w := Width(dt); w > 0 {
		return w
	}
	return sizeOf(view{})
}

func takeStruct(mem memory.Allocator, a *array.Struct, idx []int32) (arrow.Array, error) {
	fields := make([]arrow.Array, 0, a.NumField())
	defer func() { ReleaseAll(fields) }()
	for i := range a.NumField() {
		f, err := Take(mem, a.Field(i), idx)
		if err != nil {
			return nil, err
		}
		fields = append(fields, f)
	}
	valid, n := takeValidity(mem, a, idx)
	nulls := Nulls{mem: mem, n: len(idx), buf: valid, num: n}
	return NewStruct(structOf(a.DataType().(*arrow.StructType), fields), len(idx), fields, &nulls), nil
}

// structOf returns a struct type with the field names of dt and the actual layouts of the given
// fields.
func structOf(dt *arrow.StructType, fields []arrow.Array) *arrow.StructType {
	fs := make([]arrow.Field, len(fields))
	for i, f := range fields {
		fs[i] = arrow.Field{Name: dt.Field(i).Name, Type: f.DataType(), Nullable: true}
	}
	return arrow.StructOf(fs...)
}

// ReleaseAll releases every array that is not nil.
func ReleaseAll(arrays []arrow.Array) {
	for _, a := range arrays {
		if a != nil {
			a.Release()
		}
	}
}

// TakeCopy is like Take, but the result shares no buffers with the input.
func TakeCopy(mem memory.Allocator, a arrow.Array, rows []int32) (arrow.Array, error) {
	taken, err := Take(mem, a, rows)
	if err != nil {
		return nil, err
	}
	if Width(a.DataType()) > 0 { // Take has already copied the values
		return taken, nil
	}
	defer taken.Release()
	return Compact(mem, taken)
}

// RowIndexes returns the row indexes 0 to n-1.
func RowIndexes(n int) []int32 {
	out := make([]int32, n)
	SetRowIndexes(out)
	return out
}

// firstIndexes holds the row indexes of a full batch.
var firstIndexes = sync.OnceValue(func() []int32 { return sequence(MaxBatchRows) })

// SetRowIndexes sets each element of dst to its index.
func SetRowIndexes(dst []int32) {
	for i := copy(dst, firstIndexes()); i < len(dst); i++ {
		dst[i] = int32(i)
	}
}
