package hashtable

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// groupKeys stores the information that is lost when keys are converted to machine words, so that
// the key columns can be reconstructed. It records which values are NULL. In some types, different
// values map to the same words, such as 0.0 and -0.0, or a month and 30 days. For those types, it
// also keeps the first value seen.
type groupKeys struct {
	types []arrow.DataType // nil if the keys need not be reconstructed
	nulls [][]uint32       // for each column, a sorted list of the groups whose value is NULL
	first [][]arrow.Array  // for each column, copies of the values if the words alone cannot restore them
	kept  int64            // size in bytes of the copied values
}

func (k *groupKeys) bytes() int64 {
	n := k.kept
	for _, list := range k.nulls {
		n += 4 * int64(cap(list))
	}
	return n
}

// add records the keys of the rows that created new groups. The argument named next is the number
// of the first new group.
func (k *groupKeys) add(mem memory.Allocator, keys []arrow.Array, newRows []int32, next int) error {
	if len(newRows) == 0 || k.types == nil {
		return nil
	}
	if k.nulls == nil {
		k.nulls, k.first = make([][]uint32, len(keys)), make([][]arrow.Array, len(keys))
	}
	for i, a := range keys {
		if !isRestorable(k.types[i]) {
			c, err := vec.TakeCopy(mem, a, newRows)
			if err != nil {
				return err
			}
			k.first[i] = append(k.first[i], c)
			k.kept += vec.Bytes(c)
			continue
		}
		if null := vec.ValidityOf(a); !null.None() {
			for j, row := range newRows {
				if null.Null(int(row)) {
					k.nulls[i] = append(k.nulls[i], uint32(next+j))
				}
			}
		}
	}
	return nil
}

// isRestorable reports whether a value of this type can be reconstructed from its words.
func isRestorable(dt arrow.DataType) bool {
	switch dt.ID() {
	case arrow.BOOL, arrow.INT8, arrow.INT16, arrow.INT32, arrow.DATE32, arrow.INT64, arrow.TIMESTAMP, arrow.DECIMAL128,
		arrow.STRING_VIEW, arrow.BINARY_VIEW:
		return true
	}
	return false
}

func (k *groupKeys) reset() {
	for _, c := range k.first {
		vec.ReleaseAll(c)
	}
	k.nulls, k.first, k.kept = nil, nil, 0
}

// PrepareKeys prepares the table for calls to Keys. It must be called after the last call to Insert
// and before Keys.
func (t *Table) PrepareKeys() error {
	k := &t.keys
	for i, parts := range k.first {
		if len(parts) < 2 {
			continue
		}
		all, err := vec.Concat(t.mem, parts)
		if err != nil {
			return err
		}
		vec.ReleaseAll(parts)
		k.first[i] = []arrow.Array{all}
	}
	return nil
}

// Keys returns the key columns of the groups in [from, to). The caller releases them.
func (t *Table) Keys(from, to int) []arrow.Array {
	out, at := make([]arrow.Array, len(t.keys.types)), 1
	for i, dt := range t.keys.types {
		if !isRestorable(dt) {
			out[i] = array.NewSlice(t.keys.first[i][0], int64(from), int64(to))
			at += wordsOfType(dt)
			continue
		}
		nulls := vec.NewNulls(t.mem, to-from)
		list := t.keys.nulls[i]
		begin, _ := slices.BinarySearch(list, uint32(from))
		for _, g := range list[begin:] {
			if int(g) >= to {
				break
			}
			nulls.Set(int(g) - from)
		}
		out[i] = t.restoreColumn(i, dt, at, from, to, nulls)
		at += wordsOfType(dt)
	}
	return out
}

// wordsOfType returns the number of machine words that a value occupies in a key.
func wordsOfType(dt arrow.DataType) int {
	switch dt.ID() {
	case arrow.BOOL, arrow.INT8, arrow.INT16, arrow.INT32, arrow.DATE32, arrow.INT64, arrow.TIMESTAMP, arrow.FLOAT32,
		arrow.FLOAT64, arrow.NULL:
		return 1
	}
	return 2
}

// restoreColumn reconstructs a key column from the words at the given offset.
func (t *Table) restoreColumn(i int, dt arrow.DataType, at, from, to int, nulls vec.Nulls) arrow.Array {
	word := func(g int) uint64 { return t.rows.row(uint32(from + g))[at] }
	switch dt.ID() {
	case arrow.BOOL:
		b := vec.NewBools(t.mem, to-from)
		b.Nulls = nulls
		for g := range to - from {
			if word(g) == 1 {
				b.SetTrue(g)
			}
		}
		return b.Finish()
	case arrow.INT8:
		return restoreIntegers[int8](t, dt, at, from, to, nulls)
	case arrow.INT16:
		return restoreIntegers[int16](t, dt, at, from, to, nulls)
	case arrow.INT32, arrow.DATE32:
		return restoreIntegers[int32](t, dt, at, from, to, nulls)
	case arrow.INT64, arrow.TIMESTAMP:
		return restoreIntegers[int64](t, dt, at, from, to, nulls)
	case arrow.DECIMAL128:
		b := vec.NewFixedBuilder[decimal128.Num](t.mem, dt, to-from)
		b.Nulls = nulls
		for g := range b.Values {
			row := t.rows.row(uint32(from + g))
			b.Values[g] = decimal128.New(int64(row[at]), row[at+1])
		}
		return b.Finish()
	}
	heap := vec.TextHeap{Mem: t.mem}
	if t.texts != nil {
		heap = t.texts[i]
		heap.Mem = t.mem
	}
	return heap.Column(dt, to-from, func(g int) (uint64, uint64) {
		row := t.rows.row(uint32(from + g))
		return row[at], row[at+1]
	}, &nulls)
}

func restoreIntegers[T int8 | int16 | int32 | int64](
	t *Table, dt arrow.DataType, at, from, to int, nulls vec.Nulls,
) arrow.Array {
	b := vec.NewFixedBuilder[T](t.mem, dt, to-from)
	b.Nulls = nulls
	for g := range b.Values {
		b.Values[g] = T(t.rows.row(uint32(from + g))[at])
	}
	return b.Finish()
}
