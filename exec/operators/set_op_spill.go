package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
)

// spillIfShort is called after each batch. The "grown" flag indicates whether the table may have
// grown. If memory is short, it stops adding keys to the table, so equal rows are either all in
// memory or all on disk.
func (s *SetOp) spillIfShort(grown bool, columns int) (err error) {
	if !grown {
		return nil
	}
	bytes := s.table.Bytes() + int64(cap(s.counts))*8
	if columns == 0 || s.level > rowstore.MaxLevel { // the rows cannot be partitioned further
		if err := s.account.Set(bytes); bytes > rowstore.MinBytesBeforeSpill(s.env) {
			return err
		}
		return nil // spilling would not help, because other operators are using the memory
	}
	if rowstore.AccountAndCheckSpill(s.env, s.account, bytes) {
		s.spilled, err = rowstore.NewSides(s.env, s.account, s.level)
	}
	return err
}

// spillUnknownKeys spills the input rows whose keys are not in the table.
func (s *SetOp) spillUnknownKeys(input int, b *op.Batch, keys []arrow.Array) error {
	to := s.spilled.Probe
	if input == 1 {
		to = s.spilled.Build
	}
	return to.Add(b, keys, func(i int) bool { return s.groups[i] == hashtable.NotFound })
}

// finishSpilled processes the spilled rows, one partition at a time.
func (s *SetOp) finishSpilled(ctx context.Context, out op.Output) error {
	s.releaseTable()
	_ = s.account.Set(0) // shrinking cannot fail
	to := &op.FlowTracker{Output: out}
	for i := range rowstore.PartitionCount {
		if s.spilled.Probe.IsEmpty(i) || !s.except && s.spilled.Build.IsEmpty(i) {
			continue
		}
		part := NewSetOp(s.except, s.all)
		part.level = s.level + 1
		if err := s.spilled.Replay(ctx, i, part, to); err != nil || to.Enough {
			return err
		}
	}
	return nil
}
