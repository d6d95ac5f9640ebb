package multi

import (
	"context"

	"github.com/rainsql/rainsql/connect"
)

// Counts is the former name of NeedsCounts.
//
// Deprecated: Use NeedsCounts.
func (s *Source) Counts(scan connect.Scan) bool {
	return s.NeedsCounts(scan)
}

// Count is the former name of CountSplit.
//
// Deprecated: Use CountSplit.
func (s *Source) Count(ctx context.Context, split connect.Split, scan connect.Scan, keep bool) {
	s.CountSplit(ctx, split, scan, keep)
}

// Counts is the former name of NeedsCounts.
//
// Deprecated: Use NeedsCounts.
func (f *PartitionedSource) Counts(scan connect.Scan) bool {
	return f.NeedsCounts(scan)
}

// Count is the former name of CountSplit.
//
// Deprecated: Use CountSplit.
func (f *PartitionedSource) Count(ctx context.Context, split connect.Split, scan connect.Scan, keep bool) {
	f.CountSplit(ctx, split, scan, keep)
}
