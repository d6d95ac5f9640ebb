package postgres

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
)

// An item is an entry in the queue. It holds a snapshot, all or part of a transaction, or just a
// new position.
type item struct {
	table    string
	snapshot []connect.TableSplit
	rows     []byte   // the encoded rows; see appendChange
	replaces bool     // set if the item replaces the whole table; its rows are then all insertions
	after    position // the position after the item
}

// A queue holds everything that a replicator shares with its follower.
type queue struct {
	mu      sync.Mutex
	changed chan struct{} // closed and replaced by the update method

	// The replicator sets these fields.
	items      []item
	bytes      int64
	failure    error // the error that stopped the replicator; it is reported after the queued items
	notices    []string
	warnings   []connector.Warning
	unreceived int64 // bytes of WAL that the server has not sent yet, as of the last check
	isDrained  bool

	// The follower sets these fields.
	acknowledged position
	isCommitting bool // set while an epoch has taken items but has not committed yet
	isDraining   bool
}

func newQueue(start position) *queue {
	return &queue{changed: make(chan struct{}), acknowledged: start}
}

// update calls the given function with the mutex held, and then wakes any waiting goroutine.
func (q *queue) update(change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	change()
	close(q.changed)
	q.changed = make(chan struct{})
}

// waitUntil blocks until a condition holds or a value arrives on the timeout channel, which may be
// nil. The condition is evaluated with the mutex held.
func (q *queue) waitUntil(ctx context.Context, timeout <-chan time.Time, holds func() bool) error {
	for {
		q.mu.Lock()
		ok, changed := holds(), q.changed
		q.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-timeout:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// itemBytes is the approximate memory use of an item, excluding its rows.
const itemBytes = 200

func (q *queue) add(it item) {
	q.update(func() { q.items, q.bytes = append(q.items, it), q.bytes+int64(len(it.rows))+itemBytes })
}

// peek returns the queued items without removing them. The caller must not modify the items. It
// also returns and clears the pending notices.
func (q *queue) peek() (items []item, notices []string, _ error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	notices, q.notices = q.notices, nil
	return slices.Clip(q.items), notices, q.failure
}

func (q *queue) remove(count int) {
	q.update(func() {
		for _, it := range q.items[:count] {
			q.bytes -= int64(len(it.rows)) + itemBytes
		}
		clear(q.items[:count])
		q.items, q.isCommitting = q.items[count:], true
	})
}

func (q *queue) acknowledge(at position) {
	q.update(func() { q.acknowledged, q.isCommitting = at, false })
}

// waitForCommit blocks until the query has committed all items.
func (q *queue) waitForCommit(ctx context.Context) error {
	return q.waitUntil(ctx, nil, func() bool { return len(q.items) == 0 && !q.isCommitting })
}

// followerState returns the fields that the follower sets, and whether the queue is full.
func (q *queue) followerState() (acknowledged position, isDraining, isFull bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.acknowledged, q.isDraining, q.isFull()
}

// isFull reports whether the queue is full. The caller must hold the mutex.
func (q *queue) isFull() bool { return q.bytes >= maxQueuedBytes }
