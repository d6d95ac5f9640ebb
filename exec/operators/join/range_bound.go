package join

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/exec/internal/sorter"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A rangeBound holds the sorted build-side values for one bound of a range, and searches them for
// probe-side values.
type rangeBound struct {
	env      *op.Env
	after    bool        // search returns the position after equal values, not before them
	values   arrow.Array // value of each build row
	computed int64       // size of the values array in bytes; not counted if the array is a build side column
	null     vec.Validity
	rows     []int32  // row indexes, sorted by group and then by value
	prefixes []uint64 // prefix of each row (sorter.ValuePrefixes), without common-prefix stripping

	probe       *expr.Evaluator
	probeValues arrow.Array // value of each row of the current probe batch
	missing     vec.Validity
	prefix      func(int) uint64 // nil if prefixes cannot be used
	compare     func(probe, build int) int
}

func (b *rangeBound) open(spec *dag.JoinBound, probeColumns int, t *buildSide) (err error) {
	build, err := expr.NewEvaluator(spec.Build, b.env.Alloc, b.env.Eval)
	if err != nil {
		return err
	}
	defer build.Close()
	cols := append(make([]arrow.Array, probeColumns), t.columns...)
	if b.values, err = b.decodeDictionary(build.Eval(expr.Input{Cols: cols, Rows: t.buffer.Len()}, nil)); err != nil {
		return err
	}
	if _, ok := spec.Build.(*expr.Column); !ok {
		b.computed = vec.Bytes(b.values)
	}
	b.null = vec.ValidityOf(b.values)
	b.probe, err = expr.NewEvaluator(spec.Probe, b.env.Alloc, b.env.Eval)
	return err
}

// decodeDictionary decodes a dictionary-encoded column, because dictionary codes are not ordered.
func (b *rangeBound) decodeDictionary(a arrow.Array, err error) (arrow.Array, error) {
	if _, ok := a.(*array.Dictionary); !ok || err != nil {
		return a, err
	}
	defer a.Release()
	return vec.WithoutDictionaries(b.env.Alloc, a)
}

// sort sorts the rows of each group by value. The row indexes must initially be ascending.
func (b *rangeBound) sort(ctx context.Context, rows, from []int32) error {
	b.rows, b.prefixes = append([]int32(nil), rows...), make([]uint64, len(rows))
	s := sorter.New(ctx, nil, []arrow.Array{b.values}, []dag.SortKey{{}})
	prefix := sorter.ValuePrefixes(b.values)
	for g := range len(from) - 1 {
		if g%vec.MaxBatchRows == 0 && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		s.Sort(b.rows[from[g]:from[g+1]])
		for i := from[g]; prefix != nil && i < from[g+1]; i++ {
			b.prefixes[i] = prefix(int(b.rows[i]))
		}
	}
	return context.Cause(ctx)
}

// computeProbeValues evaluates the bound for the selected rows of a probe batch.
func (b *rangeBound) computeProbeValues(batch *op.Batch) error {
	asked, err := b.decodeDictionary(b.probe.Eval(batch.Input(), batch.Sel))
	if err != nil {
		return err
	}
	b.probeValues, b.missing, b.prefix, b.compare = asked, vec.ValidityOf(asked), sorter.ValuePrefixes(asked),
		vec.Comparer(asked, b.values)
	if !sorter.HaveComparablePrefixes(asked.DataType(), b.values.DataType()) {
		b.prefix = nil
	}
	return nil
}

// search returns the first position in [from, to) whose value is greater than the probe row's
// value. If the field named "after" is false, an equal value also qualifies.
func (b *rangeBound) search(from, to, probe int) int {
	var prefix uint64
	if b.prefix != nil {
		prefix = b.prefix(probe)
	}
	for from < to {
		mid := int(uint(from+to) / 2)
		if b.prefix != nil && prefix != b.prefixes[mid] {
			if prefix > b.prefixes[mid] {
				from = mid + 1
			} else {
				to = mid
			}
			continue
		}
		c := b.compare(probe, int(b.rows[mid]))
		if c > 0 || c == 0 && b.after {
			from = mid + 1
		} else {
			to = mid
		}
	}
	return from
}

func (b *rangeBound) bytes() int64 {
	return b.computed + 4*int64(cap(b.rows)) + 8*int64(cap(b.prefixes))
}

func (b *rangeBound) releaseProbeValues() {
	if b.probeValues != nil {
		b.probeValues.Release()
		b.probeValues = nil
	}
}

func (b *rangeBound) close() {
	b.releaseProbeValues()
	if b.values != nil {
		b.values.Release()
		b.values = nil
	}
	if b.probe != nil {
		b.probe.Close()
		b.probe = nil
	}
}
