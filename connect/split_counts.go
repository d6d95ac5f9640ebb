package connect

import "context"

// SplitCounts holds the quote and line counts of one split, which the readers of later splits need.
type SplitCounts struct {
	Quotes int64 // number of opening and closing quote characters
	Lines  int64 // number of newlines
}

// Add returns the sum of the two counts.
func (t SplitCounts) Add(o SplitCounts) SplitCounts {
	return SplitCounts{Quotes: t.Quotes + o.Quotes, Lines: t.Lines + o.Lines}
}

// Counts shares the SplitCounts of one source among readers that run in different processes. It is
// safe for concurrent use.
type Counts interface {
	// Counted reports whether the counts of a split are already known, in which case its reader
	// need not compute and publish them. It does not block.
	Counted(split int) bool
	// Publish shares the counts of a split. It does not block.
	Publish(split int, t SplitCounts)
	// Withdraw signals that the reader of a split will not count it. It does not block.
	Withdraw(split int)
	// Before returns the sum of the counts of the preceding splits of the same file. It waits for
	// splits that a reader is about to count. Normally, the result named upto equals the requested
	// split. If Before reaches a split that no reader will count, it stops there: upto identifies
	// that split, and the sum covers only the splits before it. The caller must then count that
	// split and publish the counts.
	Before(ctx context.Context, split int) (t SplitCounts, upto int, err error)
}

// CountingSource is implemented by a Source whose readers may need the counts of preceding splits.
type CountingSource interface {
	// NeedsCounts reports whether the readers of a scan need the counts of preceding splits.
	NeedsCounts(scan Scan) bool
	// CountSplit reads a split and publishes its counts to scan.Counts. If keepBytes is set and the
	// split is small, its bytes are retained for the reader that Open creates next. On failure,
	// CountSplit withdraws the split and leaves it to the split's reader to report the error.
	CountSplit(ctx context.Context, s Split, scan Scan, keepBytes bool)
}
