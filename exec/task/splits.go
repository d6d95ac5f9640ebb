package task

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
)

// Splits assigns the splits of a scan to the tasks of its stage on demand. Splits are identified by
// their index in the source. It is safe for concurrent use.
type Splits interface {
	// Take claims up to maxSplits splits and returns them in order. It returns no splits when none
	// remain for this process. Each process receives its splits in ascending order.
	Take(ctx context.Context, maxSplits int) (TakenSplits, error)
	// End records that a task has processed all rows of a split. It ignores an invalid index.
	End(split int)
	// UnclaimedBefore returns the unfinished splits before the given index, in order.
	UnclaimedBefore(ctx context.Context, before int) ([]int, error)
}

// TakenSplits holds the splits assigned to a process.
type TakenSplits struct {
	Splits []int // splits to read
	Count  []int // splits to count immediately, regardless of which process reads them
}

// NewSplits returns a Splits that assigns the given number of splits in order.
func NewSplits(count int) Splits { return &splitsInOrder{ended: make([]bool, count)} }

type splitsInOrder struct {
	mu    sync.Mutex
	next  int
	ended []bool
}

// Take returns one split at a time, because batching has no benefit within a process.
func (s *splitsInOrder) Take(context.Context, int) (TakenSplits, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == len(s.ended) {
		return TakenSplits{}, nil
	}
	s.next++
	return TakenSplits{Splits: []int{s.next - 1}}, nil
}

func (s *splitsInOrder) End(split int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if split >= 0 {
		s.ended[split] = true
	}
}

func (s *splitsInOrder) UnclaimedBefore(_ context.Context, before int) ([]int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var list []int
	for i := range min(before, len(s.ended)) {
		if !s.ended[i] {
			list = append(list, i)
		}
	}
	return list, nil
}

// A scanLeaf reads splits. It runs in a separate goroutine, so that the task never blocks on I/O.
type scanLeaf struct {
	queue *splitQueue
	stats *Stats
	count *taskCounter // the task's counters

	reader  connect.Reader
	split   int
	seen    connect.Stats
	covered int64         // bytes of the current split already added to stats
	learner *rangeLearner // nil if ranges are not recorded
}

// next returns the next batch, or a marker for the start or end of a split.
func (l *scanLeaf) next(ctx context.Context) (exchange.Message, error) {
	if err := ctx.Err(); err != nil {
		return exchange.Message{}, context.Cause(ctx)
	}
	if l.reader == nil {
		r, split, err := l.queue.openNextSplit(ctx)
		if err != nil {
			return exchange.Message{}, err
		}
		if r == nil {
			return exchange.Message{}, io.EOF
		}
		l.reader, l.split, l.seen, l.covered = r, split, connect.Stats{}, 0
		l.learner = l.queue.newRangeLearner()
		return exchange.Message{Split: split, Begins: true}, nil
	}
	b, err := l.reader.Next()
	l.countRows()
	if errors.Is(err, io.EOF) {
		err := l.reader.Close()
		l.reader = nil
		n, _ := splitLength(l.queue.splits[l.split])
		l.countCoveredBytes(n)
		if l.learner != nil && err == nil {
			l.learner.end(l.queue.splits[l.split])
		}
		return exchange.Message{Split: l.split}, err
	}
	if err != nil {
		return exchange.Message{}, &rowError{split: l.split, err: err}
	}
	if l.learner != nil {
		l.learner.add(b)
	}
	return exchange.Message{
		Batch: &op.Batch{Cols: b.Columns, Rows: b.Rows, Split: l.split, Origin: b.Origin},
		Split: l.split,
	}, nil
}

func (l *scanLeaf) countRows() {
	now := l.reader.Stats()
	l.count.bytes.Add(now.Bytes - l.seen.Bytes)
	l.stats.Bytes.Add(now.Bytes - l.seen.Bytes)
	if !l.queue.kept {
		l.stats.Rows.Add(now.Rows - l.seen.Rows)
	}
	l.stats.Skipped.Add(now.Skipped - l.seen.Skipped)
	l.stats.Nulled.Add(now.Nulled - l.seen.Nulled)
	l.stats.Pruned.Add(now.Pruned - l.seen.Pruned)
	l.seen = now
	sp := l.queue.splits[l.split]
	n, _ := splitLength(sp)
	if sp.Length < 0 {
		l.countCoveredBytes(min(now.Packed, n))
	} else {
		l.countCoveredBytes(min(now.Bytes, n))
	}
}

// countCoveredBytes records how much of the current split has been processed.
func (l *scanLeaf) countCoveredBytes(bytes int64) {
	l.stats.covered.Add(bytes - l.covered)
	l.covered = bytes
}

func (l *scanLeaf) close() error {
	if l.reader == nil {
		return nil
	}
	err := l.reader.Close()
	l.reader = nil
	return err
}
