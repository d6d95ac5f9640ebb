package frame

import (
	"iter"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// SplitBatch splits a batch into smaller batches. Each of them has at most roughly the given size
// in bytes, unless it has only a single row. The input must not have a selection vector. No data is
// copied. Each batch is valid only until the next iteration.
func SplitBatch(b *op.Batch, size int) iter.Seq[*op.Batch] {
	return func(yield func(*op.Batch) bool) { splitBatch(b, size, yield) }
}

func splitBatch(b *op.Batch, size int, yield func(*op.Batch) bool) bool {
	n := 0
	for _, c := range b.Cols {
		n += estimateBytes(c.Data(), c.Data().Offset(), b.Rows)
	}
	if n <= size+size/4 || b.Rows <= 1 {
		return yield(b)
	}
	parts := min((n+size-1)/size, b.Rows)
	for i := range parts {
		from, to := b.Rows*i/parts, b.Rows*(i+1)/parts
		part := &op.Batch{Rows: to - from, Split: b.Split, Cols: make([]arrow.Array, len(b.Cols))}
		for k, c := range b.Cols {
			part.Cols[k] = array.NewSlice(c, int64(from), int64(to))
		}
		more := splitBatch(part, size, yield) // split again, because row sizes vary
		part.Release()
		if !more {
			return false
		}
	}
	return true
}

// estimateBytes estimates the encoded size of n rows of an array, starting at the given position in
// its buffers. It may count string data shared by several columns twice, and it ignores
// dictionaries.
func estimateBytes(d arrow.ArrayData, from, n int) int {
	if n == 0 {
		return 0
	}
	size := n / 8
	switch dt := d.DataType(); dt.ID() {
	case arrow.NULL:
		return 0
	case arrow.DICTIONARY:
		return size + 4*n
	case arrow.BOOL:
		return size + n/8
	case arrow.STRING, arrow.BINARY:
		offs := recast.Slice[int32](d.Buffers()[1].Bytes())[from : from+n+1]
		return size + recast.ViewSize*n + int(offs[n]-offs[0])
	case arrow.STRING_VIEW, arrow.BINARY_VIEW:
		return size + recast.ViewSize*n + viewedBytes(d, from, n)
	case arrow.LIST:
		offs := recast.Slice[int32](d.Buffers()[1].Bytes())[from : from+n+1]
		child := d.Children()[0]
		return size + 4*n + estimateBytes(child, child.Offset()+int(offs[0]), int(offs[n]-offs[0]))
	case arrow.STRUCT:
		for _, child := range d.Children() {
			size += estimateBytes(child, child.Offset()+from, n)
		}
		return size
	default:
		return size + vec.Width(dt)*n
	}
}

// viewedBytes returns the number of bytes that the views refer to.
func viewedBytes(d arrow.ArrayData, from, n int) int {
	most := 0
	for _, b := range d.Buffers()[2:] {
		if b != nil { // the buffer may be nil in an all-NULL column
			most += b.Len()
		}
	}
	if most <= n { // the size is negligible
		return most
	}
	need := 0
	var before viewHeader
	for _, h := range recast.Slice[viewHeader](d.Buffers()[1].Bytes())[from : from+n] {
		if size := int(h.size()); size > recast.InlineMax && h != before {
			need += size
			before = h
		}
	}
	return need
}
