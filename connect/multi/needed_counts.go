package multi

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/connect"
)

// neededCounts records which kinds of counts, such as quote or line counts, the readers of the
// files need from earlier splits.
type neededCounts struct{ always, lines bool }

func (c *neededCounts) add(src connect.Source) {
	if one, ok := src.(connect.CountingSource); ok {
		c.always = c.always || one.NeedsCounts(connect.Scan{})
		c.lines = c.lines || one.NeedsCounts(connect.Scan{
			Columns: []connect.Column{{Index: -1, Pseudo: connect.PseudoLine}},
		})
	}
}

// NeedsCounts implements connect.CountingSource.
func (s *Source) NeedsCounts(scan connect.Scan) bool {
	return s.counts.always || s.counts.lines &&
		slices.ContainsFunc(scan.Columns, func(c connect.Column) bool { return c.Pseudo == connect.PseudoLine })
}

// CountSplit implements connect.CountingSource.
func (s *Source) CountSplit(ctx context.Context, split connect.Split, scan connect.Scan, keepBytes bool) {
	at, ok := s.byName[split.File]
	if !ok || scan.Counts == nil {
		return
	}
	src, err := s.open.acquire(ctx, at)
	if err != nil {
		scan.Counts.Withdraw(split.Ordinal)
		return
	}
	if one, ok := src.(connect.CountingSource); ok {
		one.CountSplit(ctx, split, s.members[at].scanOfFile(scan), keepBytes)
	}
	_ = s.open.release(at) // any error comes from closing a different, idle file
}
