package vec

import (
	"fmt"
	"math"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

func sizeOf[T any](t T) int { return int(unsafe.Sizeof(t)) }

// Compact copies an array into memory that is no larger than its rows need. Afterward, views no
// longer pin the chunk that they were read from, and slices no longer pin the whole array. A
// dictionary column stays encoded unless it has more dictionary values than rows.
func Compact(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
	if d, ok := a.(*array.Dictionary); ok && d.Dictionary().Len() <= d.Len() {
		dict, err := Compact(mem, d.Dictionary())
		if err != nil {
			return nil, err
		}
		defer dict.Release()
		valid, num := copyValidity(mem, a)
		codes := make([]int32, d.Len())
		copy(codes, Codes(d))
		return NewDictionary(mem, codes, dict, &Nulls{mem: mem, n: a.Len(), buf: valid, num: num}), nil
	}
	switch {
	case IsText(a.DataType()):
		r := Strings(a)
		release, err := reserveCopies(mem, a, r)
		if err != nil {
			return nil, err
		}
		defer release()
		b := NewViewBuilder(mem, viewType(a.DataType()), a.Len())
		for i := range a.Len() {
			if r.Null(i) {
				b.AppendNull()
			} else {
				b.Append(r.At(i))
			}
		}
		b.releaseUnusedBytes()
		return b.Finish(), nil
	case a.DataType().ID() == arrow.LIST, a.DataType().ID() == arrow.STRUCT:
		return rebuild(mem, a, Compact)
	}
	if w := Width(a.DataType()); w > 0 && a.Len() > 0 {
		if err := RequestMemory(mem, 0); err != nil {
			return nil, err
		}
		valid, nulls := copyValidity(mem, a)
		values := unclearedBuffer(mem, a.Len()*w)
		copy(values.Bytes(), a.Data().Buffers()[1].Bytes()[a.Data().Offset()*w:])
		return finish(a.DataType(), a.Len(), nulls, []*memory.Buffer{valid, values}, nil), nil
	}
	return Take(mem, a, RowIndexes(a.Len()))
}

// reserveCopies reserves the extra memory needed to copy a shared string separately for each row
// that uses it.
func reserveCopies(mem memory.Allocator, a arrow.Array, r StringReader) (release func(), err error) {
	if _, ok := mem.(*Limited); !ok { // with a MeteredAllocator, the ViewBuilder requests the memory itself
		return releaseNothing, nil
	}
	total := int64(0)
	for i := range a.Len() {
		if r.Valid(i) {
			total += int64(r.Len(i))
		}
	}
	return reserveGrowth(mem, total-Bytes(a))
}

// releaseUnusedBytes shrinks the last block to the bytes in use.
func (b *ViewBuilder) releaseUnusedBytes() {
	if len(b.blocks) > 0 {
		b.blocks[len(b.blocks)-1].Resize(b.used)
		b.block = b.block[:b.used]
	}
}

func sequence(n int) []int32 {
	idx := make([]int32, n)
	for i := range idx {
		idx[i] = int32(i)
	}
	return idx
}

// rebuild applies f to the children of a list or struct.
func rebuild(
	mem memory.Allocator, a arrow.Array, f func(memory.Allocator, arrow.Array) (arrow.Array, error),
) (arrow.Array, error) {
	valid, num := copyValidity(mem, a)
	nulls := &Nulls{mem: mem, n: a.Len(), buf: valid, num: num}
	defer nulls.Release()
	if l, ok := a.(*array.List); ok {
		offs, first, last := make([]int32, 1, l.Len()+1), int64(0), int64(0)
		if l.Len() > 0 {
			first, _ = l.ValueOffsets(0)
			last = first
		}
		for i := range l.Len() {
			_, last = l.ValueOffsets(i)
			offs = append(offs, int32(last-first))
		}
		part := array.NewSlice(l.ListValues(), first, last)
		defer part.Release()
		elems, err := f(mem, part)
		if err != nil {
			return nil, err
		}
		defer elems.Release()
		return NewList(mem, elems, offs, nulls), nil
	}
	s := a.(*array.Struct)
	fields := make([]arrow.Array, 0, s.NumField())
	defer func() { ReleaseAll(fields) }()
	for i := range s.NumField() {
		x, err := f(mem, s.Field(i))
		if err != nil {
			return nil, err
		}
		fields = append(fields, x)
	}
	return NewStruct(structOf(s.DataType().(*arrow.StructType), fields), a.Len(), fields, nulls), nil
}

// ToPlainLayout converts an array's views and dictionaries, at any depth, to plain String and
// Binary columns for consumers outside the engine. It fails if the strings exceed the 2 GiB limit
// of a plain column.
func ToPlainLayout(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
	id := a.DataType().ID()
	switch {
	case id == arrow.LIST, id == arrow.STRUCT:
		return rebuild(mem, a, ToPlainLayout)
	case id == arrow.STRING, id == arrow.BINARY, !IsText(a.DataType()):
		a.Retain()
		return a, nil
	}
	var dt arrow.DataType = arrow.BinaryTypes.String
	if viewType(a.DataType()).ID() == arrow.BINARY_VIEW {
		dt = arrow.BinaryTypes.Binary
	}
	r, n, total := Strings(a), a.Len(), 0
	offs := memory.NewResizableBuffer(mem)
	offs.Resize((n + 1) * 4)
	o, none := cast[int32](offs.Bytes()), r.None()
	o[0] = 0
	for i := range n {
		if none || r.Valid(i) {
			total += r.Len(i)
		}
		o[i+1] = int32(total)
	}
	if total > math.MaxInt32 {
		offs.Release()
		return nil, fmt.Errorf("%d bytes of string data do not fit in one Arrow string column", total)
	}
	release, err := ReserveMemory(mem, int64(total))
	if err != nil {
		offs.Release()
		return nil, err
	}
	defer release()
	data := memory.NewResizableBuffer(mem)
	data.Resize(total + InlineMax) // padding lets short strings use a faster fixed-size copy
	to := data.Bytes()
	for i := range n {
		if o[i] == o[i+1] {
			continue
		}
		if text, _ := r.Inline(i); text != nil {
			*(*[InlineMax]byte)(to[o[i]:]) = *text
		} else {
			copy(to[o[i]:], r.At(i))
		}
	}
	data.ResizeNoShrink(total)
	valid, nulls := copyValidity(mem, a)
	return finish(dt, n, nulls, []*memory.Buffer{valid, offs, data}, nil), nil
}
