package operators

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/dag"
)

// spillIfShort is called after each batch. When memory is short, the table first stops taking new
// groups, which is sufficient if the aggregate states have a fixed size. If the existing groups
// keep growing, as lists and sets of distinct values do, they are evicted to disk. The query fails
// only if a single group is too large on its own.
func (a *Aggregate) spillIfShort() (err error) {
	bytes := a.groupBytes()
	divisible := a.canPartition() && a.table.Len() > 1
	reserved := bytes
	if divisible { // reserve memory for the results only if the rows can be partitioned and spilled
		reserved += a.scratchBytes()
	}
	switch {
	case a.rest == nil && a.canPartition():
		if rowstore.AccountAndCheckSpill(a.env, a.account, reserved) {
			a.frozen = bytes
			a.table.Freeze()
			a.rest, err = rowstore.NewPartitions(a.env, a.account, a.level)
		}
		return err
	case divisible:
		if rowstore.AccountAndCheckSpill(a.env, a.account, reserved) && bytes > a.frozen+a.frozen/8 {
			return a.evictGroups()
		}
		return nil
	}
	err = a.account.Set(bytes)
	if bytes <= a.frozen+a.frozen/2+rowstore.MinBytesBeforeSpill(a.env) { // other operators are using the memory
		return nil
	}
	return err
}

// canPartition reports whether rows can be partitioned by key. The keys are recomputed when the
// rows are read back, so they must not be volatile.
func (a *Aggregate) canPartition() bool {
	volatile := func(k dag.Expr) bool { return expr.Volatile(k.Expr) }
	return len(a.spec.Keys) > 0 && a.level <= rowstore.MaxLevel && !slices.ContainsFunc(a.spec.Keys, volatile)
}

// spillNewGroups spills the rows whose group is not in the table. It returns the remaining rows and
// updates a.groups to match.
func (a *Aggregate) spillNewGroups(b *op.Batch, keys []arrow.Array) (*op.Batch, error) {
	known := *b
	known.Sel = make([]int32, 0, b.Len())
	groups := make([]uint32, 0, b.Len())
	for i, g := range a.groups {
		if g == hashtable.Rejected {
			continue
		}
		row := b.Row(i)
		known.Sel, groups = append(known.Sel, row), append(groups, g)
	}
	if len(groups) == len(a.groups) {
		return b, nil
	}
	err := a.rest.Add(b, keys, func(i int) bool { return a.groups[i] == hashtable.Rejected })
	a.groups = groups
	return &known, err
}

// aggregateSpilled aggregates the spilled rows, one partition at a time.
func (a *Aggregate) aggregateSpilled(ctx context.Context, out op.Output) error {
	_ = a.account.Set(0) // the table is empty
	to := &op.FlowTracker{Output: out}
	for i := range rowstore.PartitionCount {
		part := NewAggregate(a.spec)
		part.level = a.level + 1
		err := part.Open(ctx, a.env)
		if err == nil && a.evicted != nil {
			err = part.restoreGroups(a.evicted, i)
		}
		if err == nil {
			err = a.rest.EachBatch(i, func(b *op.Batch) (op.Flow, error) { return part.Push(ctx, 0, b, to) })
		}
		if err == nil && (part.table.Len() > 0 || part.evicted != nil) {
			err = part.Finish(ctx, 0, to)
		}
		if closed := part.Close(); err == nil {
			err = closed
		}
		if err != nil || to.Enough {
			return err
		}
	}
	return nil
}
