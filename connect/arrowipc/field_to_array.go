package arrowipc

import (
	"errors"
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/bitutil"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// maxElements is the maximum number of elements in one column of a batch.
const maxElements = 16 << 20

// fieldRows is a range of rows of a field.
type fieldRows struct {
	*fieldData
	from, to int
}

func (r fieldRows) len() int { return r.to - r.from }

// markNulls returns the NULL mask for the range.
func (r fieldRows) markNulls(mem memory.Allocator) vec.Nulls {
	n := vec.NewNulls(mem, r.len())
	if r.valid != nil {
		for i := range r.len() {
			if r.isNull(r.from + i) {
				n.Set(i)
			}
		}
	}
	return n
}

// shared returns the validity bitmap and the NULL count for an array that shares the field's
// buffers and starts at row r.from.
func (r fieldRows) shared() (*memory.Buffer, int) {
	if r.valid == nil {
		return nil, 0
	}
	return r.valid, r.len() - bitutil.CountSetBits(r.valid.Bytes(), r.from, r.len())
}

// array returns the rows as an array in the engine's layout. Only top-level columns may remain
// dictionary-encoded. The caller owns the array.
func (r fieldRows) array(mem memory.Allocator, mayCode bool) (arrow.Array, error) {
	a, err := r.uncheckedArray(mem, mayCode)
	if err != nil || r.f.typ.Kind != types.Json {
		return a, err
	}
	defer a.Release()
	return recast.ToJSON(mem, a)
}

// uncheckedArray is like the array method, but does not validate JSON values.
func (r fieldRows) uncheckedArray(mem memory.Allocator, mayCode bool) (arrow.Array, error) {
	if r.f.dict != nil {
		return r.decodeDictionary(mem, mayCode)
	}
	switch r.f.layout {
	case noValues:
		return vec.FromLiteral(mem, nil, r.f.typ, r.len())
	case bits:
		return r.sharedArray(r.b[0]), nil
	case fixed:
		if r.f.convert != nil {
			return r.f.convert(mem, r)
		}
		return r.sharedArray(r.b[0]), nil
	case views:
		return r.sharedArray(r.b...), nil
	case offsets32:
		return textViews(mem, r, recast.Slice[int32](r.b[0].Bytes()))
	case offsets64:
		return textViews(mem, r, recast.Slice[int64](r.b[0].Bytes()))
	case structure:
		return r.group(mem)
	case runEnds:
		return r.expandRuns(mem)
	}
	return r.list(mem)
}

// sharedArray returns an array that shares the field's buffers.
func (r fieldRows) sharedArray(bufs ...*memory.Buffer) arrow.Array {
	valid, nulls := r.shared()
	d := array.NewData(r.f.typ.Arrow(), r.len(), append([]*memory.Buffer{valid}, bufs...), nil, nulls, r.from)
	defer d.Release()
	return array.MakeFromData(d)
}

// newArray returns an array with the same NULLs as the field. The array takes ownership of buf.
func (r fieldRows) newArray(
	mem memory.Allocator, t types.Type, buf *memory.Buffer, more ...*memory.Buffer,
) arrow.Array {
	defer buf.Release()
	var valid *memory.Buffer
	nulls := 0
	if r.valid != nil {
		valid = memory.NewResizableBuffer(mem)
		defer valid.Release()
		valid.Resize(int(bitutil.BytesForBits(int64(r.len()))))
		bitutil.CopyBitmap(r.valid.Bytes(), r.from, r.len(), valid.Bytes(), 0)
		_, nulls = r.shared()
	}
	d := array.NewData(t.Arrow(), r.len(), append([]*memory.Buffer{valid, buf}, more...), nil, nulls, 0)
	defer d.Release()
	return array.MakeFromData(d)
}

// textViews converts offset-based strings to views without copying their bytes.
func textViews[T int32 | int64](mem memory.Allocator, r fieldRows, offs []T) (arrow.Array, error) {
	heads := memory.NewResizableBuffer(mem)
	heads.Resize(r.len() * 16)
	vals := recast.Slice[recast.View](heads.Bytes())
	if r.len() == 0 {
		return r.newArray(mem, r.f.typ, heads), nil
	}
	base, end := int(offs[r.from]), int(offs[r.to])
	if end-base > math.MaxInt32 {
		heads.Release()
		return nil, fmt.Errorf("column %q has more than 2 GB of text in %d rows", r.f.name, r.len())
	}
	data := memory.SliceBuffer(r.b[1], base, end-base)
	defer data.Release()
	text := data.Bytes()
	for i := range vals {
		if r.isNull(r.from + i) {
			vals[i] = recast.View{}
			continue
		}
		from, to := int(offs[r.from+i])-base, int(offs[r.from+i+1])-base
		vals[i] = recast.ViewOf(text[from:to], 0, int32(from))
	}
	return r.newArray(mem, r.f.typ, heads, data), nil
}

func (r fieldRows) group(mem memory.Allocator) (arrow.Array, error) {
	fields := make([]arrow.Array, 0, len(r.children))
	defer func() { vec.ReleaseAll(fields) }()
	for _, c := range r.children {
		a, err := fieldRows{c, r.from, r.to}.array(mem, false)
		if err != nil {
			return nil, err
		}
		fields = append(fields, a)
	}
	nulls := r.markNulls(mem)
	return vec.NewStruct(r.f.typ.Arrow().(*arrow.StructType), r.len(), fields, &nulls), nil
}

// element returns the start offset and the element count of list i.
func (r fieldRows) element(i int) (from, n int) {
	if r.isNull(i) {
		return 0, 0
	}
	switch r.f.layout {
	case list32:
		o := recast.Slice[int32](r.b[0].Bytes())
		return int(o[i]), int(o[i+1] - o[i])
	case list64:
		o := recast.Slice[int64](r.b[0].Bytes())
		return int(o[i]), int(o[i+1] - o[i])
	case listView32:
		return int(recast.Slice[int32](r.b[0].Bytes())[i]), int(recast.Slice[int32](r.b[1].Bytes())[i])
	case listView64:
		return int(recast.Slice[int64](r.b[0].Bytes())[i]), int(recast.Slice[int64](r.b[1].Bytes())[i])
	}
	return i * r.f.width, r.f.width
}

// list builds a list array whose elements are contiguous and in order. The source elements are
// usually in that form already.
func (r fieldRows) list(mem memory.Allocator) (arrow.Array, error) {
	offs := make([]int32, 1, r.len()+1)
	least, most, total, inOrder := math.MaxInt, 0, 0, true
	for i := r.from; i < r.to; i++ {
		from, n := r.element(i)
		if total += n; total > maxElements {
			return nil, fmt.Errorf("column %q has more than %d elements in a batch of rows", r.f.name, maxElements)
		}
		if n > 0 {
			inOrder = inOrder && (most == 0 || from == most)
			least, most = min(least, from), max(most, from+n)
		}
		offs = append(offs, int32(total))
	}
	least = min(least, most)
	if most-least > maxElements {
		return nil, fmt.Errorf("column %q has lists whose elements are too far apart", r.f.name)
	}
	elems, err := fieldRows{r.children[0], least, most}.array(mem, false)
	if err != nil {
		return nil, err
	}
	defer func() { elems.Release() }()
	if !inOrder {
		idx := make([]int32, 0, total)
		for i := r.from; i < r.to; i++ {
			from, n := r.element(i)
			for k := range n {
				idx = append(idx, int32(from+k-least))
			}
		}
		moved, err := vec.Take(mem, elems, idx)
		if err != nil {
			return nil, err
		}
		elems.Release()
		elems = moved
	}
	nulls := r.markNulls(mem)
	return vec.NewList(mem, elems, offs, &nulls), nil
}

// expandRuns decodes run-end encoded values.
func (r fieldRows) expandRuns(mem memory.Allocator) (arrow.Array, error) {
	ends, values := r.children[0], r.children[1]
	first := 0
	for first < ends.n && r.runEnd(first) <= int64(r.from) {
		first++
	}
	idx, run := make([]int32, r.len()), first
	for i := range idx {
		for r.runEnd(run) <= int64(r.from+i) {
			run++
		}
		idx[i] = int32(run - first)
	}
	part, err := fieldRows{values, first, min(run+1, values.n)}.array(mem, false)
	if err != nil {
		return nil, err
	}
	defer part.Release()
	return vec.Take(mem, part, idx)
}

// decodeDictionary replaces dictionary indexes with their values, unless the engine would benefit
// from keeping the dictionary encoding.
func (r fieldRows) decodeDictionary(mem memory.Allocator, mayCode bool) (arrow.Array, error) {
	coded := mayCode && r.f.typ.Kind == types.String && r.dict.Len()*recast.DictShare <= r.len()
	codes := make([]int32, r.len())
	absent := vec.ValidityOf(r.dict)
	nulls := r.markNulls(mem)
	for i := range codes {
		if nulls.Null(i) {
			if !coded {
				codes[i] = -1
			}
			continue
		}
		codes[i] = int32(r.code(r.from + i))
		if absent.Null(int(codes[i])) { // a NULL dictionary value makes the row NULL
			codes[i] = 0
			nulls.Set(i)
			if !coded {
				codes[i] = -1
			}
		}
	}
	if coded {
		return vec.NewDictionary(mem, codes, r.dict, &nulls), nil
	}
	nulls.Release()
	return vec.Take(mem, r.dict, codes)
}

// asBadRow converts a recast.Error to a valueError, to which the reader adds the row's location.
func asBadRow(err error) error {
	if e, ok := errors.AsType[*recast.Error](err); ok {
		return &valueError{row: e.Row, msg: e.Msg}
	}
	return err
}
