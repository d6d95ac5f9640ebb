package vec

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
)

// WithType reinterprets an array as type dt, which must have the same memory layout. For example,
// STRING and JSON are interchangeable, including within lists and structs. The caller must release
// the result.
func WithType(a arrow.Array, dt arrow.DataType) arrow.Array {
	d := withTypeData(a.Data(), dt)
	defer d.Release()
	return array.MakeFromData(d)
}

func withTypeData(d arrow.ArrayData, dt arrow.DataType) arrow.ArrayData {
	children := make([]arrow.ArrayData, len(d.Children()))
	for i, c := range d.Children() {
		switch dt := dt.(type) {
		case *arrow.ListType:
			children[i] = withTypeData(c, dt.Elem())
		case *arrow.StructType:
			children[i] = withTypeData(c, dt.Field(i).Type)
		}
		defer children[i].Release()
	}
	return array.NewData(dt, d.Len(), d.Buffers(), children, d.NullN(), d.Offset())
}
