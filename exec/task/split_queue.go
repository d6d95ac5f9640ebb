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

// A splitQueue holds a scan's source and distributes its splits to the local tasks.
type splitQueue struct {
	kept     bool // the source holds stream state, so its rows are not counted as input
	source   connect.Source
	scan     connect.Scan
	columns  []connect.Column // scan.Columns, followed by any columns of REJECTS INTO
	splits   []connect.Split
	assigner Splits

	ctx      context.Context // outlives individual tasks, because they share split counts
	cancel   context.CancelFunc
	counter  connect.CountingSource // counts splits in advance; nil if that is not needed
	counting sync.WaitGroup

	topK     *topKBound                // bound of the downstream top-k, or nil
	findTopK func(ctx context.Context) // runs before the first split is opened
	begin    sync.Once

	turn chan struct{} // lock that ensures splits are opened in order; may be held across an RPC
	have []claimedSplit
}

// claimedSplit is a split that this process has claimed but that no reader has picked up yet.
type claimedSplit struct {
	split   int
	counted chan struct{} // closed once the split is counted; nil if not counted in advance
}

// newSplitQueue opens a source. Its readers may skip rows that fail the given conditions or the
// scan's filter.
func newSplitQueue(
	ctx context.Context, s *dag.Scan, conditions []connect.Condition,
	assign func(splits []connect.Split, counted bool) Splits, open Opener, splitBytes int64, mem memory.Allocator,
) (*splitQueue, error) {
	options := s.Options
	options.KnownColumns = s.Stored // reuse the schema from planning
	src, err := open.OpenSource(ctx, s.Path, options)
	if err != nil {
		return nil, err
	}
	switch have := src.Schema(); {
	case have.Equal(s.Stored):
	case have.WithTimestamps().WithoutDomains().Equal(s.Stored.WithTimestamps().WithoutDomains()):
		src = clockTypeSource{src, s.Stored}
	default:
		return nil, errors.Join(fmt.Errorf("%s: %s; run the query again", s.Path, columnsChangedReason), src.Close())
	}
	src = withPartColumns(src, s.Columns)
	splits, err := src.Splits(splitBytes)
	if err != nil {
		return nil, errors.Join(err, src.Close())
	}
	q := &splitQueue{
		turn: make(chan struct{}, 1), source: src, kept: s.Kept, splits: splits, columns: s.Columns,
		scan: connect.Scan{
			Columns: withoutRejectColumns(s.Columns), All: s.All, Where: append(s.Conditions(), conditions...),
			OneOf: s.Alternatives(), Alloc: mem,
		},
	}
	q.scan.BatchRows = scanBatchRows(s)
	c, counting := src.(connect.CountingSource)
	counting = counting && c.NeedsCounts(q.scan)
	q.assigner = assign(splits, counting)
	if counts, ok := q.assigner.(connect.Counts); ok && counting {
		q.scan.Counts, q.counter = counts, c
	}
	q.ctx, q.cancel = context.WithCancel(ctx)
	return q, nil
}

// maxTakenSplits is the number of splits claimed in one remote call. It is limited because each
// split that is counted in advance keeps half a megabyte buffered.
const maxTakenSplits = 32

// openNextSplit opens the next split in order. It returns a nil reader when no splits remain.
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
		q.assigner.End(next.split)
		next, err = q.claimNextSplit(ctx)
	}
	if q.counter == nil {
		defer func() { <-q.turn }()
	} else {
		<-q.turn // counted splits can be opened in any order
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
	r, err := q.openSplit(ctx, q.splits[next.split])
	if err != nil && q.counter != nil {
		q.scan.Counts.Withdraw(next.split) // remote readers may be waiting for this split's counts
	}
	return r, next.split, err
}

func (q *splitQueue) openSplit(ctx context.Context, split connect.Split) (connect.Reader, error) {
	if len(q.columns) == len(q.scan.Columns) {
		return q.source.Open(ctx, split, q.scan)
	}
	r := &rejectReader{scan: q.scan, columns: q.columns, stored: q.source.Schema()}
	r.scan.Reject = r.add
	var err error
	if r.Reader, err = q.source.Open(ctx, split, r.scan); err != nil {
		return nil, err
	}
	return r, nil
}

// claimNextSplit returns the next split, or one with index -1 if none remain. The caller must hold
// q.turn.
func (q *splitQueue) claimNextSplit(ctx context.Context) (claimedSplit, error) {
	if len(q.have) == 0 {
		got, err := q.assigner.Take(ctx, maxTakenSplits)
		if err != nil {
			return claimedSplit{}, err
		}
		for _, at := range append(got.Splits, got.Count...) {
			if at < 0 || at >= len(q.splits) {
				return claimedSplit{}, fmt.Errorf("split %d is out of range for a source with %d splits: "+
					"the source changed while it was being read; run the query again", at, len(q.splits))
			}
		}
		q.have = newClaimedSplits(got.Splits)
		if q.counter != nil {
			q.countAhead(q.have[min(1, len(q.have)):], true) // the first split is read immediately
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

// countAhead counts splits sequentially in the background. These splits might not be read for a
// while, but other readers are already waiting for their counts.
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
	defer func() { _ = recover() }() // the reader will hit the same panic and report it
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
