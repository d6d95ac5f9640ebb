package postgres

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
)

// An item is a snapshot, a transaction or part of one, or only a later position.
type item struct {
	table    string
	snapshot []connect.TableSplit
	rows     []byte   // see appendChange
	replaces bool     // the item replaces the table, so its rows are all insertions
	after    position // the position after the item
}

// A queue holds everything that a replicator shares with its follower.
type queue struct {
	mu      sync.Mutex
	changed chan struct{} // closed and replaced by the update method

	// The replicator sets these fields.
	items      []item
	bytes      int64
	failure    error // the error that has stopped the replicator; it follows the items
	notices    []string
	warnings   []connector.Warning
	unreceived int64 // bytes of WAL that the server has not sent yet, as of the last check
	isDrained  bool

	// The follower sets these fields.
	acknowledged position
	isCommitting bool // an epoch has removed items, but has not committed yet
	isDraining   bool
}

func newQueue(start position) *queue {
	return &queue{changed: make(chan struct{}), acknowledged: start}
}

// update runs a function with the mutex held, and wakes the other side.
func (q *queue) update(change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	change()
	close(q.changed)
	q.changed = make(chan struct{})
}

// waitUntil blocks until a condition holds or the timeout channel, which may be nil, receives. The
// condition is evaluated with the mutex held.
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

// itemBytes approximates the memory of an item without its rows.
const itemBytes = 200

func (q *queue) add(it item) {
	q.update(func() { q.items, q.bytes = append(q.items, it), q.bytes+int64(len(it.rows))+itemBytes })
}

// peek returns the items, which must not be modified, and removes and returns the notices.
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

// isFull requires the mutex.
func (q *queue) isFull() bool { return q.bytes >= maxQueuedBytes }
