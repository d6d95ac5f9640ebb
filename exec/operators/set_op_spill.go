package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
)

// spillIfShort is called after each batch, of which the table may have grown. Where memory is short, it takes no more keys: equal rows are all in memory, or all on disk.
func (s *SetOp) spillIfShort(grown bool, columns int) (err error) {
	if !grown {
		return nil
	}
	bytes := s.table.Bytes() + int64(cap(s.counts))*8
	if columns == 0 || s.level > rowstore.MaxLevel { // there is nothing left to divide the rows by
		if err := s.account.Set(bytes); bytes > rowstore.MinBytesBeforeSpill(s.env) {
			return err
		}
		return nil // others have taken the memory
	}
	if rowstore.AccountAndCheckSpill(s.env, s.account, bytes) {
		s.aside, err = rowstore.NewSides(s.env, s.account, s.level)
	}
	return err
}

// spillUnknownKeys writes the rows of an input to disk whose key is not in the table.
func (s *SetOp) spillUnknownKeys(input int, b *op.Batch, keys []arrow.Array) error {
	to := s.aside.Probe
	if input == 1 {
		to = s.aside.Build
	}
	return to.Add(b, keys, func(i int) bool { return s.groups[i] == hashtable.NotFound })
}

// finishSpilled goes through the rows on disk, part by part.
func (s *SetOp) finishSpilled(ctx context.Context, out op.Output) error {
	s.releaseTable()
	_ = s.account.Set(0) // less than before never fails
	to := &op.FlowTracker{Output: out}
	for i := range rowstore.PartitionCount {
		if s.aside.Probe.IsEmpty(i) || !s.except && s.aside.Build.IsEmpty(i) {
			continue
		}
		part := NewSetOp(s.except, s.all)
		part.level = s.level + 1
		if err := s.aside.Replay(ctx, i, part, to); err != nil || to.Enough {
			return err
		}
	}
	return nil
}
