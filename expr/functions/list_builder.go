package functions

import (
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/vec"
)

// maxElements is the maximum length of a list that a function creates, so that a single input value
// cannot exhaust memory.
const maxElements = 16 << 20

// elementsPerRequest is the number of list elements covered by one memory request.
const elementsPerRequest = 1 << 10

// MaxBatchElements is the maximum total number of list elements in a batch.
const MaxBatchElements = 128 << 20

// ListReader reads a LIST operand.
type ListReader struct {
	Elems arrow.Array // exactly the elements that the rows span
	list  *array.List
	base  int64 // offset of Elems in the list's child array
	mask  int
	valid vec.Validity
}

// NewListReader returns a reader of v, which the caller must release.
func NewListReader(v Vector) *ListReader {
	l := v.Arr.(*array.List)
	a := &ListReader{list: l, mask: v.Mask(), valid: vec.ValidityOf(l)}
	last := int64(0)
	if n := l.Len(); n > 0 {
		a.base, _ = l.ValueOffsets(0)
		_, last = l.ValueOffsets(n - 1)
	}
	a.Elems = array.NewSlice(l.ListValues(), a.base, last)
	return a
}

// Release releases Elems.
func (a *ListReader) Release() { a.Elems.Release() }

// IsNull reports whether row i is NULL.
func (a *ListReader) IsNull(i int) bool { return a.valid.Null(i & a.mask) }

// At returns the range of row i in Elems. It is empty for NULL.
func (a *ListReader) At(i int) (from, to int) {
	i &= a.mask
	if a.valid.Null(i) {
		return 0, 0
	}
	f, t := a.list.ValueOffsets(i)
	return int(f - a.base), int(t - a.base)
}

// A listMaker builds a list column from indexes into an array of elements.
type listMaker struct {
	idx   []int32 // element indexes; -1 for NULL
	offs  []int32
	nulls vec.Nulls
}

func (m *listMaker) add(i int) { m.idx = append(m.idx, int32(i)) }

func (m *listMaker) addAll(from, to, shift int) {
	for i := from; i < to; i++ {
		m.idx = append(m.idx, int32(i+shift))
	}
}

// row returns the elements added to the current row so far.
func (m *listMaker) row() []int32 { return m.idx[m.offs[len(m.offs)-1]:] }

// makeLists builds a list column whose elements are taken from the given array. f adds the elements
// of row i, or returns errNull for a NULL list.
func makeLists(c *kernelCall, all arrow.Array, f func(m *listMaker, i int) error) (arrow.Array, error) {
	m := &listMaker{offs: make([]int32, 1, c.n+1), nulls: vec.NewNulls(c.mem, c.n)}
	defer m.nulls.Release()
	each, asked := 4+vec.ElementBytes(all.DataType()), 0 // each element costs its own size plus 4 bytes for its index
	for i := range c.n {
		if c.env.IsStopped() {
			return nil, ErrStopped
		}
		switch err := f(m, i); {
		case errors.Is(err, errNull):
			m.idx = m.idx[:m.offs[i]]
			m.nulls.Set(i)
		case err != nil:
			return nil, &RowError{Row: i, Err: err}
		case len(m.idx) > MaxBatchElements:
			return nil, &RowError{
				Row: i, Err: fmt.Errorf("the lists would contain more than %d elements in total", MaxBatchElements),
			}
		}
		if n := len(m.idx) - asked; n > elementsPerRequest {
			if err := c.requestMemory(n * each); err != nil {
				return nil, err
			}
			asked += n
		}
		m.offs = append(m.offs, int32(len(m.idx)))
	}
	elems, err := vec.Take(c.mem, all, m.idx)
	if err != nil {
		return nil, err
	}
	defer elems.Release()
	return vec.NewList(c.mem, elems, m.offs, &m.nulls), nil
}

// concatArrays concatenates the arrays and returns the start offset of each one.
func (c *kernelCall) concatArrays(parts ...arrow.Array) (all arrow.Array, base []int, err error) {
	total := 0
	for _, p := range parts {
		base = append(base, total)
		total += p.Len()
	}
	if len(parts) > 1 {
		if err := c.requestMemory(total * vec.ElementBytes(parts[0].DataType())); err != nil {
			return nil, nil, err
		}
	}
	all, err = vec.Concat(c.mem, parts)
	return all, base, err
}

func checkLength(n int64) error {
	if n > maxElements {
		return fmt.Errorf("a list of %d elements exceeds the limit of %d", n, maxElements)
	}
	return nil
}
