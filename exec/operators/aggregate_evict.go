package operators

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/aggregates"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// evictedGroups holds the groups of a hash table on disk, partitioned in the same way as the rows
// that arrive later. A partition's groups are restored before its rows are read, so every aggregate
// still sees the rows of a group in input order.
type evictedGroups struct {
	keys  *rowstore.Partitions // one row per group; its position in the partition is the group's new number
	calls []evictedAggregate
}

// evictedAggregate holds the spilled contents of one accumulator. The first column is the group's
// new number.
type evictedAggregate struct {
	data     *rowstore.Partitions
	isStates bool // the remaining columns hold aggregate states rather than input rows
}

// A groupPlacement maps each group of the table to its position on disk.
type groupPlacement struct {
	hashes  []uint64
	numbers []uint32 // group numbers within the partition
}

// evictionStepBytes is the approximate number of bytes copied at a time. Eviction works in small
// steps because memory is short.
const evictionStepBytes = 1 << 20

func everyRow(int) bool { return true }

// evictGroups moves all groups to disk. The table stays empty afterwards.
func (a *Aggregate) evictGroups() (err error) {
	e := &evictedGroups{calls: make([]evictedAggregate, len(a.calls))}
	var placement groupPlacement
	e.keys, err = a.rest.WriteSibling(func(to *rowstore.Partitions) error { return a.evictKeys(to, &placement) })
	if err != nil {
		return err
	}
	a.table.Release()
	for i, c := range a.calls {
		if e.calls[i], err = a.evictAccumulator(c.acc, &placement); err != nil {
			return err
		}
		c.acc.Release()
		if c.acc, err = expr.NewAccumulator(c.call, a.env.Alloc); err != nil {
			return err
		}
	}
	a.evicted = e
	return a.account.Set(0)
}

func (a *Aggregate) evictKeys(to *rowstore.Partitions, placement *groupPlacement) error {
	if err := a.table.PrepareKeys(); err != nil {
		return err
	}
	n := a.table.Len()
	placement.hashes, placement.numbers = make([]uint64, 0, n), make([]uint32, 0, n)
	var counts [rowstore.PartitionCount]uint32
	for from, step := 0, evictionStep(n, a.table.Bytes()); from < n; from += step {
		end := min(from+step, n)
		keys := &op.Batch{Cols: a.table.Keys(from, end), Rows: end - from, Split: -1}
		err := to.Add(keys, keys.Cols, everyRow)
		keys.Release()
		if err != nil {
			return err
		}
		for _, hash := range to.Hashes() {
			count := &counts[to.PartitionOf(hash)]
			placement.hashes, placement.numbers = append(placement.hashes, hash), append(placement.numbers, *count)
			*count++
		}
	}
	return nil
}

func (a *Aggregate) evictAccumulator(acc expr.Accumulator, placement *groupPlacement) (e evictedAggregate, err error) {
	runs, holdsRows := aggregates.HeldRows(acc)
	if e.isStates = !holdsRows; e.isStates {
		states, err := acc.State()
		if err != nil {
			return e, err
		}
		defer vec.ReleaseAll(states)
		groups := make([]uint32, len(placement.hashes))
		for g := range groups {
			groups[g] = uint32(g)
		}
		runs = []aggregates.Rows{{Groups: groups, Args: states}}
	}
	e.data, err = a.rest.WriteSibling(func(to *rowstore.Partitions) error {
		for _, run := range runs {
			if err := placement.write(a.env.Alloc, to, run); err != nil {
				return err
			}
		}
		return nil
	})
	return e, err
}

// write adds each row to the partition of its group.
func (p *groupPlacement) write(mem memory.Allocator, to *rowstore.Partitions, run aggregates.Rows) error {
	var bytes int64
	for _, c := range run.Args {
		bytes += vec.Bytes(c)
	}
	var hashes []uint64
	n := len(run.Groups)
	for from, step := 0, evictionStep(n, bytes); from < n; from += step {
		groups := run.Groups[from:min(from+step, n)]
		numbers := vec.NewFixedBuilder[int64](mem, types.INT.Arrow(), len(groups))
		hashes = vec.Scratch(hashes, len(groups))
		for i, g := range groups {
			numbers.Values[i], hashes[i] = int64(p.numbers[g]), p.hashes[g]
		}
		cols := append([]arrow.Array{numbers.Finish()}, slicesOf(run.Args, from, from+len(groups))...)
		b := &op.Batch{Cols: cols, Rows: len(groups), Split: -1}
		err := to.AddHashed(b, hashes, everyRow)
		b.Release()
		if err != nil {
			return err
		}
	}
	return nil
}

// evictionStep returns the average number of rows that fit in evictionStepBytes.
func evictionStep(rows int, bytes int64) int {
	return int(max(1, min(vec.MaxBatchRows, int64(rows)*evictionStepBytes/max(1, bytes))))
}

// restoreGroups loads one partition into an empty table. It never needs to spill, because the
// partition's groups were all in memory at the same time before they were evicted.
func (a *Aggregate) restoreGroups(e *evictedGroups, partition int) error {
	err := e.keys.EachBatch(partition, func(b *op.Batch) (op.Flow, error) {
		a.groups = vec.Scratch(a.groups, b.Rows)
		return op.More, a.table.Insert(b.Cols, b.Rows, a.groups)
	})
	if err != nil {
		return err
	}
	for i, c := range a.calls {
		c.acc.Resize(a.table.Len())
		add := c.acc.Update
		if e.calls[i].isStates {
			add = c.acc.Merge
		}
		err := e.calls[i].data.EachBatch(partition, func(b *op.Batch) (op.Flow, error) {
			a.groups = vec.Scratch(a.groups, b.Rows)
			for row, g := range vec.Values[int64](b.Cols[0]) {
				a.groups[row] = uint32(g)
			}
			return op.More, add(a.groups, b.Cols[1:])
		})
		if err != nil {
			return err
		}
	}
	_ = a.account.Set(a.groupBytes()) // the limit is checked with the next batch
	return nil
}
