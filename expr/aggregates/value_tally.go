package aggregates

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

// valueTally tracks which groups have a value. If the "counted" field is set, it also tracks how
// many values each group has. Without counts it needs only one bit per group, which matters because
// summing many groups is memory-bound.
type valueTally struct {
	mem     memory.Allocator
	counted bool
	counts  vec.ZeroedSlice[int64]  // used only if values are counted
	had     vec.ZeroedSlice[uint64] // one bit per group; used only if values are not counted
	groups  int
	empty   int // number of groups without a value; used only if values are not counted
}

func (t *valueTally) resize(n int) {
	if n <= t.groups {
		return
	}
	t.empty += n - t.groups
	t.groups = n
	if t.counted {
		t.counts.Resize(t.mem, n)
	} else {
		t.had.Resize(t.mem, (n+63)/64)
	}
}

// add records the non-NULL rows of a batch.
func (t *valueTally) add(groups []uint32, valid vec.Validity) {
	if t.counted {
		countRows(t.counts.V, groups, valid)
		return
	}
	if t.empty == 0 {
		return
	}
	had, added := t.had.V, uint64(0)
	for i, g := range groups {
		word, bit := had[g>>6], valid.Bit(i)
		had[g>>6], added = word|bit<<(g&63), added+^word>>(g&63)&bit
	}
	t.empty -= int(added)
}

// countRows adds the number of non-NULL rows in each group to the given counts.
func countRows(counts []int64, groups []uint32, valid vec.Validity) {
	none := valid.None()
	if none && len(groups) > 0 && (len(counts) == 1 || vec.AllSame(groups)) {
		counts[groups[0]] += int64(len(groups))
		return
	}
	if none {
		for _, g := range groups {
			counts[g]++
		}
		return
	}
	for i, g := range groups {
		counts[g] += int64(valid.Bit(i))
	}
}

// merge adds the counts from the non-NULL rows of a state.
func (t *valueTally) merge(groups []uint32, valid vec.Validity, counts arrow.Array) {
	if !t.counted {
		t.add(groups, valid)
		return
	}
	total, none := t.counts.V, valid.None()
	for i, n := range vec.Values[int64](counts) {
		if none || valid.Valid(i) {
			total[groups[i]] += n
		}
	}
}

// has reports whether group g has a value.
func (t *valueTally) has(g int) bool {
	if t.counted {
		return t.counts.V[g] > 0
	}
	return t.empty == 0 || t.had.V[g>>6]>>(g&63)&1 == 1
}

// markEmptyGroups sets the groups without a value to NULL.
func (t *valueTally) markEmptyGroups(nulls *vec.Nulls) {
	if !t.counted && t.empty == 0 {
		return
	}
	for g := range t.groups {
		if !t.has(g) {
			nulls.Set(g)
		}
	}
}

// state returns the column of counts, or nil if values are not counted.
func (t *valueTally) state() []arrow.Array {
	if !t.counted {
		return nil
	}
	return []arrow.Array{integerColumn(t.mem, t.counts.V)}
}

// checkSums returns an error unless the state consists of sum columns of the given types, followed
// by the counts if there are any.
func (t *valueTally) checkSums(state []arrow.Array, sums ...arrow.Type) error {
	if t.counted {
		sums = append(sums, arrow.INT64)
	}
	return checkStates(state, sums...)
}

func (t *valueTally) bytes() int64 { return t.counts.Bytes() + t.had.Bytes() }

func (t *valueTally) release() {
	t.counts.Release(t.mem)
	t.had.Release(t.mem)
}
