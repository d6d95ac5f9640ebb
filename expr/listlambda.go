package expr

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// lambdaElements holds the concatenated elements of all lists in a batch. Each element is one row
// for the lambda body.
type lambdaElements struct {
	values arrow.Array
	places arrow.Array // 1-based index of each element in its list; nil if unused
	at     []int32     // element index for each frame row; nil means identity
}

// of returns the elements for the rows at the given positions.
func (e lambdaElements) of(at []int32) lambdaElements {
	if e.at != nil {
		own := make([]int32, len(at))
		for i, p := range at {
			own[i] = e.at[p]
		}
		at = own
	}
	e.at = at
	return e
}

// An elementNode reads a lambda parameter.
type elementNode struct {
	depth int
	place bool
}

func (e *elementNode) eval(f *frame) (vector, error) {
	of := f.elements[len(f.elements)-1-e.depth]
	a := of.values
	if e.place {
		a = of.places
	}
	if of.at == nil {
		a.Retain()
		return vector{Arr: a}, nil
	}
	a, err := vec.Take(f.ev.mem, a, of.at)
	return vector{Arr: a}, err
}

func (*elementNode) close() {}

// A lambdaNode evaluates a lambda body over the elements of all lists in a batch together.
type lambdaNode struct {
	fn         string
	list, body node
	t          types.Type
	places     bool // the lambda has an index parameter
	alone      bool // the body depends only on the element, so equal lists have equal results
}

func (l *lambdaNode) close() {
	l.list.close()
	l.body.close()
}

func (l *lambdaNode) eval(f *frame) (vector, error) {
	v, err := l.list.eval(f)
	if err != nil {
		return v, err
	}
	defer v.Release()
	n, konst := f.n, v.IsConstant && l.alone
	if konst {
		if n == 0 {
			return emptyVector(f, l.t)
		}
		n = 1
	}
	lists := functions.NewListReader(v)
	defer lists.Release()
	f.ev.mem.Function = l.fn
	inner, offs, err := l.elementFrame(f, lists, n)
	if err != nil {
		return vector{}, err
	}
	defer inner.release()
	defer inner.elements[len(inner.elements)-1].release()
	values, err := l.values(inner, offs)
	if err != nil {
		return vector{}, err
	}
	defer values.Release()
	nulls := vec.NewNulls(f.ev.mem, n)
	defer nulls.Release()
	for i := range n {
		if lists.IsNull(i) {
			nulls.Set(i)
		}
	}
	a, err := f.ev.checkMemory(vec.NewList(f.ev.mem, values, offs, &nulls), nil)
	return vector{Arr: a, IsConstant: konst}, err
}

// elementFrame returns a frame whose rows are the elements of the first n lists, along with the
// offsets of each list in that frame.
func (l *lambdaNode) elementFrame(f *frame, lists *functions.ListReader, n int) (*frame, []int32, error) {
	offs, total := make([]int32, 1, n+1), 0
	for i := range n {
		from, to := lists.At(i)
		if total += to - from; total > functions.MaxBatchElements {
			return nil, nil, f.fail(&RowError{
				Row: i, Err: fmt.Errorf("the lists would contain more than %d elements in total",
					functions.MaxBatchElements),
			}, false)
		}
		offs = append(offs, int32(total))
	}
	if err := vec.RequestMemory(f.ev.mem, int64(total)*12); err != nil {
		return nil, nil, err
	}
	inner := &frame{ev: f.ev, in: f.in, sel: make([]int32, 0, total), n: total}
	rows, own := make([]int32, 0, total), make([]int32, 0, total)
	inPlace := total == lists.Elems.Len()
	for i := range n {
		from, to := lists.At(i)
		inPlace = inPlace && (from == to || from == len(own))
		for k := from; k < to; k++ {
			inner.sel, rows, own = append(inner.sel, int32(f.row(i))), append(rows, int32(i)), append(own, int32(k))
		}
	}
	for _, e := range f.elements {
		inner.elements = append(inner.elements, e.of(rows))
	}
	e := lambdaElements{values: lists.Elems}
	if inPlace {
		e.values.Retain()
	} else {
		var err error
		if e.values, err = vec.Take(f.ev.mem, lists.Elems, own); err != nil {
			return nil, nil, err
		}
	}
	if l.places {
		places := vec.NewFixedBuilder[int64](f.ev.mem, arrow.PrimitiveTypes.Int64, total)
		for i := range n {
			for k := offs[i]; k < offs[i+1]; k++ {
				places.Values[k] = int64(k-offs[i]) + 1
			}
		}
		e.places = places.Finish()
	}
	inner.elements = append(inner.elements, e)
	return inner, offs, nil
}

// release frees the elements. The code that creates a frame owns the frame's elements.
func (e lambdaElements) release() {
	e.values.Release()
	if e.places != nil {
		e.places.Release()
	}
}

// maxElementsAtOnce is the number of elements for which a lambda body is evaluated at a time. It
// bounds the memory for intermediate results, such as a list per element, regardless of the total
// length of the lists.
const maxElementsAtOnce = 8 << 10

// values returns the elements of the result lists and updates offs to match.
func (l *lambdaNode) values(f *frame, offs []int32) (arrow.Array, error) {
	if f.n == 0 {
		return vec.FromLiteral(f.ev.mem, nil, *l.t.Elem, 0)
	}
	if l.fn == "list_transform" {
		var parts []arrow.Array
		defer func() { vec.ReleaseAll(parts) }()
		err := f.eachPart(func(part *frame, _ int) error {
			v, err := l.body.eval(part)
			if err != nil {
				return err
			}
			a, err := part.expand(v)
			if err == nil {
				parts = append(parts, a)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		return vec.Concat(f.ev.mem, parts)
	}
	kept := f.ev.positions(f.n)
	defer func() { f.ev.reusePositions(kept) }()
	err := f.eachPart(func(part *frame, from int) (err error) {
		before := len(kept)
		kept, err = filter(l.body, part, kept)
		for i := range kept[before:] {
			kept[before+i] += int32(from)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	own := f.elements[len(f.elements)-1].values
	if len(kept) == f.n {
		own.Retain()
		return own, nil
	}
	n := 0
	for i := range offs[1:] {
		for n < len(kept) && kept[n] < offs[i+1] {
			n++
		}
		offs[i+1] = int32(n)
	}
	return vec.Take(f.ev.mem, own, kept)
}

// eachPart splits a lambda's frame into chunks of at most maxElementsAtOnce rows and calls the
// given function for each chunk.
func (f *frame) eachPart(do func(part *frame, from int) error) error {
	if f.n <= maxElementsAtOnce {
		return do(f, 0)
	}
	for from := 0; from < f.n; from += maxElementsAtOnce {
		if f.ev.env.IsStopped() {
			return functions.ErrStopped
		}
		made := f.ev.mem.Requested()
		part := f.slice(from, min(from+maxElementsAtOnce, f.n))
		err := do(part, from)
		part.release()
		for _, e := range part.elements {
			e.release()
		}
		if err != nil {
			return err
		}
		f.ev.mem.KeepOnly(made + int64(part.n*vec.ElementBytes(f.elements[len(f.elements)-1].values.DataType())))
	}
	return nil
}

// slice returns a frame for the rows in [from, to). The caller must release its elements.
func (f *frame) slice(from, to int) *frame {
	part := &frame{ev: f.ev, in: f.in, sel: f.sel[from:to], n: to - from}
	for _, e := range f.elements {
		if e.at != nil {
			e.at = e.at[from:to]
			e.values.Retain()
			if e.places != nil {
				e.places.Retain()
			}
		} else {
			e.values = array.NewSlice(e.values, int64(from), int64(to))
			if e.places != nil {
				e.places = array.NewSlice(e.places, int64(from), int64(to))
			}
		}
		part.elements = append(part.elements, e)
	}
	return part
}
