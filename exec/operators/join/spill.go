package join

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// memoryNeeded is the memory that it takes to find partners: the build rows twice, one column at a time, and the index of their ranges.
func (j *Join) memoryNeeded() int64 {
	n := 2*j.build.bytes() + j.in.table.Bytes()
	if j.ranges != nil {
		n += indexBytesPerRow * int64(j.build.buffer.Len())
	}
	return n
}

// canPartition tells whether rows of the join may go to disk: there are keys to divide them by, and the order of the probe rows does not matter.
// What x IN (…) gives depends on the rows of all parts.
func (j *Join) canPartition() bool {
	return j.scattered && len(j.spec.Build) > 0 && !j.spec.In && j.level <= rowstore.MaxLevel
}

// recordMemory returns no error if the join could have spilled: it then holds little, and others have taken the memory.
func (j *Join) recordMemory(bytes int64) error {
	if err := j.account.Set(bytes); !j.canPartition() {
		return err
	}
	return nil
}

// spillIfShort is called after each batch of build rows. Where memory is short, they go to disk. If only their keys are held, those in memory stay there.
func (j *Join) spillIfShort() (err error) {
	if !j.canPartition() {
		return j.recordMemory(j.build.bytes() + j.in.table.Bytes())
	}
	if !rowstore.AccountAndCheckSpill(j.env, j.account, j.memoryNeeded()) {
		return nil
	}
	if j.aside, err = rowstore.NewSides(j.env, j.account, j.level); err != nil {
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

// spillBuildRows writes build rows to disk, but those whose key is in memory.
func (j *Join) spillBuildRows(b *op.Batch) error {
	keys, err := b.DenseColumns(j.env.Alloc, j.spec.Build)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(keys)
	return j.aside.Build.Add(b, keys, j.rowsToSpill(keys, b.Len()))
}

// rowsToSpill tells which rows have to go to disk.
func (j *Join) rowsToSpill(keys []arrow.Array, n int) func(i int) bool {
	if j.keepsBuildRows() {
		return func(int) bool { return true }
	}
	j.groups = vec.Scratch(j.groups, n)
	j.build.findGroups(keys, n, j.spec.NullSafe, j.groups)
	return func(i int) bool { return j.groups[i] == hashtable.NotFound }
}

// spillProbeRows writes probe rows to disk whose partners may be there, and returns the others.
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
	return &known, j.aside.Probe.Add(b, keys, unmet)
}

// joinSpilled joins the rows on disk, part by part.
func (j *Join) joinSpilled(ctx context.Context, out op.Output) error {
	j.build.close()
	j.build = buildSide{}
	j.build.open(j.env)
	_ = j.account.Set(0) // less than before never fails
	to := &op.FlowTracker{Output: out}
	for i := range rowstore.PartitionCount {
		if j.aside.Probe.IsEmpty(i) && !j.spec.Kind.KeepsBuild() {
			continue
		}
		part := New(j.spec, true)
		part.level = j.level + 1
		if err := j.aside.Replay(ctx, i, part, to); err != nil || to.Enough {
			return err
		}
	}
	return nil
}
