package task

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
)

// A SplitCoordinator assigns the splits of a scan to tasks in several processes, and sums the
// counts that their readers publish. It implements Splits and connect.Counts. It is safe for
// concurrent use.
type SplitCoordinator struct {
	splitsInOrder

	counting sync.Mutex
	splits   []splitState
	changed  chan struct{} // closed when a split is counted, withdrawn or taken
	hurry    bool          // if set, the Before method does not wait for unclaimed splits
}

type splitState struct {
	first  int                 // index of the first split of the same file
	taken  bool                // a reader is about to count the split
	left   bool                // the reader withdrew without counting the split
	done   bool                // the split has been counted
	summed bool                // the "before" field has been computed
	tally  connect.SplitCounts // counts of this split
	before connect.SplitCounts // total counts of the file's earlier splits
}

// NewSplitCoordinator returns a coordinator that assigns splits in order.
func NewSplitCoordinator(splits []connect.Split) *SplitCoordinator {
	s := &SplitCoordinator{
		splitsInOrder: splitsInOrder{ended: make([]bool, len(splits))}, splits: make([]splitState, len(splits)),
		changed: make(chan struct{}),
	}
	for i, split := range splits {
		s.splits[i].first, s.splits[i].summed = split.First, split.First == i
		// No later split depends on the counts of a file's last split, so treat it as already
		// counted.
		s.splits[i].done = i+1 == len(splits) || splits[i+1].First == i+1
	}
	return s
}

// Take implements Splits.
func (s *SplitCoordinator) Take(ctx context.Context, maxSplits int) (TakenSplits, error) {
	got, err := s.splitsInOrder.Take(ctx, maxSplits)
	s.MarkTaken(got.Splits...)
	return got, err
}

// MarkTaken records that the splits have a reader, which is about to count them. Take calls it
// automatically. It is exported for callers that assign splits in a different order.
func (s *SplitCoordinator) MarkTaken(splits ...int) {
	s.counting.Lock()
	defer s.counting.Unlock()
	for _, at := range splits {
		s.splits[at].taken, s.splits[at].left = true, false
	}
	s.wakeWaiters()
}

// Publish implements connect.Counts.
func (s *SplitCoordinator) Publish(split int, t connect.SplitCounts) {
	s.counting.Lock()
	defer s.counting.Unlock()
	if split < 0 || split >= len(s.splits) || s.splits[split].done {
		return
	}
	s.splits[split].tally, s.splits[split].done = t, true
	for i := split; i+1 < len(s.splits); i++ {
		one, next := &s.splits[i], &s.splits[i+1]
		if !one.done || !one.summed || next.summed {
			break
		}
		next.before, next.summed = one.before.Add(one.tally), true
	}
	s.wakeWaiters()
}

// Counted implements connect.Counts.
func (s *SplitCoordinator) Counted(split int) bool {
	s.counting.Lock()
	defer s.counting.Unlock()
	return split >= 0 && split < len(s.splits) && s.splits[split].done
}

// CountsBefore returns the total counts of the earlier splits of the same file. It reports whether
// both that total and the split's own counts are known.
func (s *SplitCoordinator) CountsBefore(split int) (connect.SplitCounts, bool) {
	s.counting.Lock()
	defer s.counting.Unlock()
	one := &s.splits[split]
	return one.before, one.summed && one.done
}

// Counts returns the counts of splits [first, last), stopping at the first split that has not been
// counted.
func (s *SplitCoordinator) Counts(first, last int) []connect.SplitCounts {
	s.counting.Lock()
	defer s.counting.Unlock()
	list := make([]connect.SplitCounts, 0, last-first)
	for _, one := range s.splits[first:last] {
		if !one.done {
			break
		}
		list = append(list, one.tally)
	}
	return list
}

// Withdraw implements connect.Counts.
func (s *SplitCoordinator) Withdraw(split int) {
	s.counting.Lock()
	defer s.counting.Unlock()
	if split >= 0 && split < len(s.splits) {
		s.splits[split].taken, s.splits[split].left = false, true
		s.wakeWaiters()
	}
}

// wakeWaiters wakes the callers of the Before method. s.counting must be held.
func (s *SplitCoordinator) wakeWaiters() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// maxCountWait is how long the Before method waits for a skipped split to be claimed by a reader.
const maxCountWait = 3 * time.Second

// Before implements connect.Counts.
func (s *SplitCoordinator) Before(ctx context.Context, split int) (connect.SplitCounts, int, error) {
	var late <-chan time.Time
	for last := -1; ; {
		t, upto, changed, free := s.countsOrChange(split)
		switch {
		case changed == nil:
			return t, upto, nil
		case !free:
			late = nil
		case late == nil || upto != last:
			late = time.After(maxCountWait)
		}
		last = upto
		select {
		case <-changed:
		case <-late:
			s.counting.Lock()
			s.hurry = true
			s.counting.Unlock()
		case <-ctx.Done():
			return connect.SplitCounts{}, 0, context.Cause(ctx)
		}
	}
}

// countsOrChange returns the result of the Before method if it is available, or else a channel to
// wait on. The "free" result reports whether the awaited split is unclaimed.
func (s *SplitCoordinator) countsOrChange(
	split int,
) (t connect.SplitCounts, upto int, changed <-chan struct{}, free bool) {
	s.counting.Lock()
	defer s.counting.Unlock()
	at := min(max(split, 0), len(s.splits)-1)
	for !s.splits[at].summed { // the loop stops at the file's first split at the latest
		at--
	}
	one := &s.splits[at]
	if at < split && !one.done && (one.taken || !one.left && !s.hurry) {
		changed = s.changed
	}
	return one.before, at, changed, !one.taken
}
