package vec

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// Elements returns the elements of the lists in l and the offset of each list among them. The
// caller must release elems.
func Elements(l *array.List) (elems arrow.Array, offsets []int32) {
	offsets = make([]int32, l.Len()+1)
	var first, last int64
	for i := range l.Len() {
		begin, end := l.ValueOffsets(i)
		if i == 0 {
			first = begin
		}
		last = end
		offsets[i+1] = int32(end - first)
	}
	return array.NewSlice(l.ListValues(), first, last), offsets
}

// WithElements returns a list column like l but with different elements. The offsets must come from
// the Elements function.
func WithElements(mem memory.Allocator, l *array.List, elems arrow.Array, offsets []int32) arrow.Array {
	nulls := NewNulls(mem, l.Len())
	nulls.Merge(ValidityOf(l))
	defer nulls.Release()
	return NewList(mem, elems, offsets, &nulls)
}

// WithFields returns a struct column like s but with different fields. The caller keeps its
// references to the fields.
func WithFields(mem memory.Allocator, s *array.Struct, fields []arrow.Array, names []string) arrow.Array {
	shape := make([]arrow.Field, len(fields))
	for i, x := range fields {
		shape[i] = arrow.Field{Name: names[i], Type: x.DataType(), Nullable: true}
	}
	nulls := NewNulls(mem, s.Len())
	nulls.Merge(ValidityOf(s))
	return NewStruct(arrow.StructOf(shape...), s.Len(), fields, &nulls)
}
