package join

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// memoryNeeded returns the memory needed to finish the build side: up to two copies of the rows,
// plus the range index.
func (j *Join) memoryNeeded() int64 {
	n := 2*j.build.bytes() + j.in.table.Bytes()
	if j.ranges != nil {
		n += indexBytesPerRow * int64(j.build.buffer.Len())
	}
	return n
}

// canPartition reports whether the join can spill. That requires keys to partition by, and the
// order of the probe rows must not matter. An IN join cannot spill, because its result depends on
// the rows of all partitions.
func (j *Join) canPartition() bool {
	return j.scattered && len(j.spec.Build) > 0 && !j.spec.In && j.level <= rowstore.MaxLevel
}

// recordMemory sets the join's memory usage. It ignores an exceeded budget if the join is able to
// spill but has not done so. Such a join holds little memory, so other operators are responsible
// for the excess.
func (j *Join) recordMemory(bytes int64) error {
	if err := j.account.Set(bytes); !j.canPartition() {
		return err
	}
	return nil
}

// spillIfShort is called after each build batch, and spills the build rows if memory is short. If
// the join stores only keys, the keys already in memory stay there.
func (j *Join) spillIfShort() (err error) {
	if !j.canPartition() {
		held := j.build.bytes() + j.in.table.Bytes()
		if keys := j.recordedKeyBytes(); keys > 0 && j.account.Set(held+keys) == nil {
			return nil
		}
		j.dropRecordedKeys() // the keys are only an optimization, so they must not cause an error
		return j.recordMemory(held)
	}
	if !rowstore.AccountAndCheckSpill(j.env, j.account, j.memoryNeeded()) {
		return nil
	}
	if j.spilled, err = rowstore.NewSides(j.env, j.account, j.level); err != nil {
		return err
	}
	if !j.keepsBuildRows() {
		j.build.table.Freeze()
		return nil
	}
	for _, cols := range j.build.buffer.Chunks() {
		b := &op.Batch{Cols: cols, Rows: cols[0].Len()}
		if err := j.spillBuildRows(b); err != nil {
			return err
		}
	}
	j.build.close()
	j.build = buildSide{}
	j.build.open(j.env)
	return j.account.Set(0)
}

// spillBuildRows spills build rows, except those whose key is already in memory.
func (j *Join) spillBuildRows(b *op.Batch) error {
	keys, err := b.DenseColumns(j.env.Alloc, j.spec.Build)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(keys)
	return j.spilled.Build.Add(b, keys, j.rowsToSpill(keys, b.Len()))
}

// rowsToSpill returns a function that reports whether a row must be spilled.
func (j *Join) rowsToSpill(keys []arrow.Array, n int) func(i int) bool {
	if j.keepsBuildRows() {
		return func(int) bool { return true }
	}
	j.groups = vec.Scratch(j.groups, n)
	j.build.findGroups(keys, n, j.spec.NullSafe, j.groups)
	return func(i int) bool { return j.groups[i] == hashtable.NotFound }
}

// spillProbeRows spills the probe rows whose matches may be on disk, and returns the remaining
// rows.
func (j *Join) spillProbeRows(b *op.Batch) (*op.Batch, error) {
	keys, err := b.DenseColumns(j.env.Alloc, j.spec.Probe)
	if err != nil {
		return nil, err
	}
	defer vec.ReleaseAll(keys)
	unmet := j.rowsToSpill(keys, b.Len())
	known := *b
	known.Sel = make([]int32, 0, b.Len())
	for i := range b.Len() {
		if !unmet(i) {
			known.Sel = append(known.Sel, b.Row(i))
		}
	}
	return &known, j.spilled.Probe.Add(b, keys, unmet)
}

// joinSpilled joins the spilled rows, one partition at a time.
func (j *Join) joinSpilled(ctx context.Context, out op.Output) error {
	j.build.close()
	j.build = buildSide{}
	j.build.open(j.env)
	_ = j.account.Set(0) // shrinking cannot fail
	to := &op.FlowTracker{Output: out}
	for i := range rowstore.PartitionCount {
		if j.spilled.Probe.IsEmpty(i) && !j.spec.Kind.KeepsBuild() {
			continue
		}
		part := New(j.spec, true)
		part.level = j.level + 1
		if err := j.spilled.Replay(ctx, i, part, to); err != nil || to.Enough {
			return err
		}
	}
	return nil
}
