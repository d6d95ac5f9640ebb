package task

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// splitQueue is a scan's source, with the Splits that hands out its splits.
type splitQueue struct {
	kept   bool // its rows do not count as read
	source connect.Source
	scan   connect.Scan
	splits []connect.Split
	hand   Splits

	ctx      context.Context // of the queue: the counts are not for one task alone
	cancel   context.CancelFunc
	counter  connect.CountingSource // nil: the splits need not be counted ahead
	counting sync.WaitGroup

	topK     *topKBound                // of the top-k behind the scan; nil: there is none
	findTopK func(ctx context.Context) // runs before the first split is opened
	begin    sync.Once

	turn chan struct{} // has a value while splits are taken, so that this process opens them in order; another server may be asked meanwhile
	have []claimedSplit
}

// claimedSplit is a claimed split that no reader has picked up yet.
type claimedSplit struct {
	split   int
	counted chan struct{} // closed once the split was counted; nil: it is not counted ahead
}

// newSplitQueue opens a source. Its readers may leave out rows that do not fulfil the conditions, beside the scan's filter.
func newSplitQueue(ctx context.Context, s *dag.Scan, conditions []connect.Condition, assign func(splits []connect.Split, counted bool) Splits, open Opener, splitBytes int64, mem memory.Allocator) (*splitQueue, error) {
	options := s.Options
	options.KnownColumns = s.Stored // planning has looked at the rows
	src, err := open.OpenSource(ctx, s.Path, options)
	if err != nil {
		return nil, err
	}
	switch have := src.Schema(); {
	case have.Equal(s.Stored):
	case have.WithTimestamps().Equal(s.Stored.WithTimestamps()):
		src = clockTypeSource{src, s.Stored}
	default:
		return nil, errors.Join(fmt.Errorf("%s: its columns changed between planning and reading; run the query again", s.Path), src.Close())
	}
	src = withPartColumns(src, s.Columns)
	splits, err := src.Splits(splitBytes)
	if err != nil {
		return nil, errors.Join(err, src.Close())
	}
	q := &splitQueue{turn: make(chan struct{}, 1), source: src, kept: s.Kept, splits: splits, scan: connect.Scan{Columns: s.Columns, All: s.All, Where: append(readerConditions(s), conditions...), OneOf: readerAlternatives(s), Alloc: mem}}
	q.scan.BatchRows = scanBatchRows(s)
	c, counting := src.(connect.CountingSource)
	counting = counting && c.NeedsCounts(q.scan)
	q.hand = assign(splits, counting)
	if counts, ok := q.hand.(connect.Counts); ok && counting {
		q.scan.Counts, q.counter = counts, c
	}
	q.ctx, q.cancel = context.WithCancel(ctx)
	return q, nil
}

// maxTakenSplits is how many splits are taken at once, if that takes a call. The bytes of splits that are counted ahead are kept: half
// a megabyte each.
const maxTakenSplits = 32

// openNextSplit opens the next split, in order; nil when all have been handed out.
func (q *splitQueue) openNextSplit(ctx context.Context) (connect.Reader, int, error) {
	select {
	case q.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, 0, context.Cause(ctx)
	}
	if q.topK != nil {
		q.begin.Do(func() { q.findTopK(ctx) })
	}
	next, err := q.claimNextSplit(ctx)
	for err == nil && next.split >= 0 && q.isBeyondTopK(next.split) {
		q.hand.End(next.split)
		next, err = q.claimNextSplit(ctx)
	}
	if q.counter == nil {
		defer func() { <-q.turn }()
	} else {
		<-q.turn // a reader needs nothing from the opening of earlier splits
	}
	if err != nil || next.split < 0 {
		return nil, 0, err
	}
	if next.counted != nil {
		select {
		case <-next.counted:
		case <-ctx.Done():
			return nil, 0, context.Cause(ctx)
		}
	}
	r, err := q.source.Open(ctx, q.splits[next.split], q.scan)
	if err != nil && q.counter != nil {
		q.scan.Counts.Withdraw(next.split) // there is no reader to count it, and readers on other servers may wait for the count
	}
	return r, next.split, err
}

// claimNextSplit returns the next split, -1 if there is none. The caller holds turn.
func (q *splitQueue) claimNextSplit(ctx context.Context) (claimedSplit, error) {
	if len(q.have) == 0 {
		got, err := q.hand.Take(ctx, maxTakenSplits)
		if err != nil {
			return claimedSplit{}, err
		}
		for _, at := range append(got.Splits, got.Count...) {
			if at < 0 || at >= len(q.splits) {
				return claimedSplit{}, fmt.Errorf("split %d of a source of %d: it changed while it was read; run the query again", at, len(q.splits))
			}
		}
		q.have = newClaimedSplits(got.Splits)
		if q.counter != nil {
			q.countAhead(q.have[min(1, len(q.have)):], true) // the first is read at once
			q.countAhead(newClaimedSplits(got.Count), false)
		}
	}
	if len(q.have) == 0 {
		return claimedSplit{split: -1}, nil
	}
	one := q.have[0]
	q.have = q.have[1:]
	return one, nil
}

func newClaimedSplits(splits []int) []claimedSplit {
	list := make([]claimedSplit, len(splits))
	for i, at := range splits {
		list[i].split = at
	}
	return list
}

// countAhead counts splits, one after the other, that may not be read for long, but whose counts other readers wait for.
func (q *splitQueue) countAhead(list []claimedSplit, keepBytes bool) {
	for i := range list {
		list[i].counted = make(chan struct{})
	}
	q.counting.Go(func() {
		for _, one := range list {
			q.countSplit(one.split, keepBytes)
			close(one.counted)
		}
	})
}

func (q *splitQueue) countSplit(at int, keepBytes bool) {
	if q.scan.Counts.Counted(at) {
		return
	}
	defer func() { _ = recover() }() // its reader will find the same fault, and report it
	q.counter.CountSplit(q.ctx, q.splits[at], q.scan, keepBytes)
}

func (q *splitQueue) close() error {
	q.cancel()
	q.counting.Wait()
	return q.source.Close()
}

// scanBatchRows returns the number of rows in a full batch of a scan.
func scanBatchRows(s *dag.Scan) int {
	values := 0
	for _, c := range s.Columns {
		t, _ := c.TypeIn(s.Stored) // a pseudo-column counts as one value
		values += t.ValuesPerRow()
	}
	return vec.RowsPerBatch(values)
}
