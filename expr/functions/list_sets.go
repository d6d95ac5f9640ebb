package functions

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// listSetFunctions returns the functions that treat lists as sets, ignoring NULL elements, along
// with list_zip.
func listSetFunctions() []*Entry {
	return []*Entry{
		newEntry("list_distinct", "removes duplicates and NULLs, keeping the order of first occurrence",
			"list_distinct([2, 1, 2, NULL])", "[2,1]").alias("array_distinct").
			addOverload("LIST<T> -> LIST<T>", distinctElements),
		newEntry("list_unique", "number of distinct non-NULL elements", "list_unique([2, 1, 2, NULL])", "2").
			alias("array_unique").
			addOverload("LIST<T> -> INT", countDistinct),
		newEntry("list_has_any", "true if the two lists have an element in common (overlap)",
			"list_has_any([1, 2], [2, 3])", "true").alias("array_has_any").
			addOverload("LIST<T>, LIST<T> -> BOOL", hasElements(false)),
		newEntry("list_has_all", "true if the first list contains every element of the second",
			"list_has_all([1, 2], [2, 3])", "false").alias("array_has_all").
			addOverload("LIST<T>, LIST<T> -> BOOL", hasElements(true)),
		newEntry("list_intersect", "intersection: the distinct elements that are in both lists, "+
			"in the order of the first", "list_intersect([3, 1, 2], [2, 3])", "[3,2]").alias("array_intersect").
			addOverload("LIST<T>, LIST<T> -> LIST<T>", intersectLists),
		newEntry("list_zip", "zips lists into a list of structs, padding shorter lists with NULL; "+
			"a final argument of true truncates to the shortest list instead", "list_zip([1, 2], ['a'])",
			`[{"list_1":1,"list_2":"a"},{"list_1":2,"list_2":null}]`).alias("array_zip").
			addNullOverload("any… -> any", zipLists).setResultType(zipType),
	}
}

// An elementSet is a hash set of the elements of one column. It is cleared for each row.
type elementSet struct {
	c     *kernelCall
	asked int
	hash  []uint64
	same  func(i, j int) int
	first map[uint64]int32 // most recently added element for each hash
	next  map[int32]int32  // chain of earlier elements with the same hash
}

func newElemSet(c *kernelCall, elems arrow.Array) (*elementSet, error) {
	if err := c.requestMemory(8 * elems.Len()); err != nil {
		return nil, err
	}
	s := &elementSet{
		c: c, hash: make([]uint64, elems.Len()), same: vec.Comparer(elems, elems), first: map[uint64]int32{},
		next: map[int32]int32{},
	}
	vec.Hash(elems, s.hash, false)
	return s, nil
}

// setBytes is the approximate memory per element of an elementSet.
const setBytes = 48

func (s *elementSet) clear() {
	clear(s.first)
	clear(s.next)
}

func (s *elementSet) has(i int) bool {
	at, ok := s.first[s.hash[i]]
	for ok {
		if s.same(int(at), i) == 0 {
			return true
		}
		at, ok = s.next[at]
	}
	return false
}

// add adds element i and reports whether it was new. If the memory request fails, the element is
// dropped and the allocator records the error.
func (s *elementSet) add(i int) bool {
	if s.has(i) {
		return false
	}
	if n := len(s.first); n >= s.asked {
		if s.c.requestMemory(elementsPerRequest*setBytes) != nil {
			return false
		}
		s.asked = n + elementsPerRequest
	}
	if at, ok := s.first[s.hash[i]]; ok {
		s.next[int32(i)] = at
	}
	s.first[s.hash[i]] = int32(i)
	return true
}

func distinctElements(c *kernelCall) (arrow.Array, error) {
	l := NewListReader(c.args[0])
	defer l.Release()
	set, err := newElemSet(c, l.Elems)
	if err != nil {
		return nil, err
	}
	valid := vec.ValidityOf(l.Elems)
	return makeLists(c, l.Elems, func(m *listMaker, i int) error {
		if l.IsNull(i) {
			return errNull
		}
		set.clear()
		for k, to := l.At(i); k < to; k++ {
			if valid.Valid(k) && set.add(k) {
				m.add(k)
			}
		}
		return nil
	})
}

func countDistinct(c *kernelCall) (arrow.Array, error) {
	l := NewListReader(c.args[0])
	defer l.Release()
	set, err := newElemSet(c, l.Elems)
	if err != nil {
		return nil, err
	}
	valid := vec.ValidityOf(l.Elems)
	return mapRows(c, intOut(c), func(i int) (int64, error) {
		set.clear()
		n := int64(0)
		for k, to := l.At(i); k < to; k++ {
			if valid.Valid(k) && set.add(k) {
				n++
			}
		}
		return n, nil
	})
}

// A listPair holds two list operands with their elements concatenated in one column. The shift
// field is the index at which the second operand's elements start.
type listPair struct {
	x, y  *ListReader
	all   arrow.Array
	shift int
	set   *elementSet
	valid vec.Validity
}

func (c *kernelCall) listPairArgument() (*listPair, error) {
	x, y := NewListReader(c.args[0]), NewListReader(c.args[1])
	all, base, err := c.concatArrays(x.Elems, y.Elems)
	if err != nil {
		x.Release()
		y.Release()
		return nil, err
	}
	t := &listPair{x: x, y: y, all: all, shift: base[1], valid: vec.ValidityOf(all)}
	if t.set, err = newElemSet(c, all); err != nil {
		t.release()
		return nil, err
	}
	return t, nil
}

func (t *listPair) release() {
	t.x.Release()
	t.y.Release()
	t.all.Release()
}

// collectElements fills the set with the non-NULL elements of row i of l.
func (t *listPair) collectElements(l *ListReader, shift, i int) {
	t.set.clear()
	for k, to := l.At(i); k < to; k++ {
		if t.valid.Valid(k + shift) {
			t.set.add(k + shift)
		}
	}
}

func hasElements(all bool) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		t, err := c.listPairArgument()
		if err != nil {
			return nil, err
		}
		defer t.release()
		return mapRows(c, boolOut(c), func(i int) (bool, error) {
			t.collectElements(t.x, 0, i)
			for k, to := t.y.At(i); k < to; k++ {
				if at := k + t.shift; t.valid.Valid(at) && t.set.has(at) != all {
					return !all, nil
				}
			}
			return all, nil
		})
	}
}

func intersectLists(c *kernelCall) (arrow.Array, error) {
	t, err := c.listPairArgument()
	if err != nil {
		return nil, err
	}
	defer t.release()
	twice := &elementSet{c: c, hash: t.set.hash, same: t.set.same, first: map[uint64]int32{}, next: map[int32]int32{}}
	return makeLists(c, t.all, func(m *listMaker, i int) error {
		if t.x.IsNull(i) || t.y.IsNull(i) {
			return errNull
		}
		t.collectElements(t.y, t.shift, i)
		twice.clear()
		for k, to := t.x.At(i); k < to; k++ {
			if t.valid.Valid(k) && t.set.has(k) && twice.add(k) {
				m.add(k)
			}
		}
		return nil
	})
}

// zipType returns the result type of list_zip, a list of structs. A trailing BOOL argument is the
// truncate flag.
func zipType(args []Arg) (types.Type, error) {
	lists := args
	if n := len(args); n > 1 && args[n-1].T.Kind == types.Bool {
		lists = args[:n-1]
	}
	fields := make([]types.Field, len(lists))
	for i, a := range lists {
		fields[i].Name = fmt.Sprintf("list_%d", i+1)
		switch t := a.T; t.Kind {
		case types.List:
			fields[i].Type = *t.Elem
		case types.Null:
		default:
			return t, fmt.Errorf("list_zip requires lists, not %s", t)
		}
	}
	return types.ListOf(types.StructOf(fields...)), nil
}

// zippedBytes is the approximate memory per element of a zipped list.
const zippedBytes = 8

func zipLists(c *kernelCall) (arrow.Array, error) {
	args, cut := c.args, func(int) bool { return false }
	if n := len(args); n > 1 && args[n-1].Arr.DataType().ID() == arrow.BOOL {
		flag, valid, mask := boolIn(args[n-1]), vec.ValidityOf(args[n-1].Arr), args[n-1].Mask()
		args, cut = args[:n-1], func(i int) bool { return valid.Valid(i&mask) && flag(i) }
	}
	lists := make([]*ListReader, len(args)) // nil for an untyped NULL argument
	for k, a := range args {
		if _, ok := a.Arr.(*array.List); ok {
			lists[k] = NewListReader(a)
			defer lists[k].Release()
		}
	}
	idx := make([][]int32, len(lists))
	offs, size := make([]int32, 1, c.n+1), 0
	for i := range c.n {
		most, least := 0, -1
		for _, l := range lists {
			n := 0
			if l != nil {
				from, to := l.At(i)
				n = to - from
			}
			if most = max(most, n); least < 0 || n < least {
				least = n
			}
		}
		if cut(i) {
			most = least
		}
		if size += most; size > MaxBatchElements {
			return nil, &RowError{
				Row: i, Err: fmt.Errorf("the lists would contain more than %d elements in total", MaxBatchElements),
			}
		}
		if err := c.requestMemory(most * len(lists) * (4 + zippedBytes)); err != nil {
			return nil, err
		}
		for k, l := range lists {
			from, to := 0, 0
			if l != nil {
				from, to = l.At(i)
			}
			for p := range most {
				if from+p < to {
					idx[k] = append(idx[k], int32(from+p))
				} else {
					idx[k] = append(idx[k], -1)
				}
			}
		}
		offs = append(offs, int32(size))
	}
	cols := make([]arrow.Array, 0, len(lists))
	defer func() { vec.ReleaseAll(cols) }()
	fields := make([]arrow.Field, len(lists))
	for k, l := range lists {
		col := arrow.Array(array.NewNull(size))
		if l != nil {
			var err error
			if col, err = vec.Take(c.mem, l.Elems, idx[k]); err != nil {
				return nil, err
			}
		}
		cols = append(cols, col)
		fields[k] = arrow.Field{Name: c.t.Elem.Fields[k].Name, Type: col.DataType(), Nullable: true}
	}
	elems := vec.NewStruct(arrow.StructOf(fields...), size, cols, nil)
	defer elems.Release()
	return vec.NewList(c.mem, elems, offs, nil), nil
}
