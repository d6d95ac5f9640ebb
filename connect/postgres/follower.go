package postgres

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
)

// position is the part of a checkpoint that belongs to a table.
type position struct {
	Slot    string
	Version tableVersion
	LSN     pglogrepl.LSN // all transactions that committed before this position have been read
	// A large transaction is read in several parts. In that case, Partial is the transaction's
	// commit position, and the Changes field is the number of its changes that have been read.
	Partial pglogrepl.LSN `json:",omitempty"`
	Changes int64         `json:",omitempty"`
}

// These constants limit the changes that a follower buffers. The changes of an epoch are sent to
// the workers as part of the epoch's plan.
const (
	maxPartBytes   = 4 << 20 // a larger transaction is divided between epochs
	maxEpochBytes  = 8 << 20
	maxQueuedBytes = 32 << 20
)

// A follower passes the items of a replicator's queue to a stream.
type follower struct {
	*replicator
	header   []byte // see changesHeader
	at, next position
	taken    int // the number of items that the last call to Next covered
}

// Follow implements connector.Followable. Only a job gets a permanent replication slot. If an
// ordinary query had one and was never run again, nothing would drop the slot.
func (c *postgresConnector) Follow(ctx context.Context, r connector.FollowRequest) (connector.Follower, error) {
	s, err := newSettings(r.Path, c.access)
	if err != nil {
		return nil, err
	}
	f := &follower{header: changesHeader(neededColumns(r))}
	if r.From != nil {
		if err := json.Unmarshal(r.From, &f.at); err != nil {
			return nil, s.errorf("", "cannot read the checkpointed position: %v", err)
		}
	}
	f.replicator = &replicator{
		connector: c, settings: s, request: r, slot: slotName(r.Resource), isTemporary: r.Resource == "",
		received: f.at, queue: newQueue(f.at),
	}
	if f.isTemporary {
		f.slot = slotName("temporary_" + strings.ToLower(rand.Text()))
	}
	if err := f.start(ctx); err != nil {
		return nil, s.explain(err)
	}
	return f, nil
}

// Next implements connector.Follower.
func (f *follower) Next(context.Context) ([]connect.TableSplit, error) {
	items, notices, err := f.queue.peek()
	for _, text := range notices {
		f.request.Notice(text)
	}
	if f.taken = 0; len(items) == 0 {
		return nil, f.settings.explain(err)
	}
	if first := items[0]; first.snapshot != nil {
		f.taken, f.next = 1, first.after
		return first.snapshot, nil
	}
	split := connect.TableSplit{
		Partition: items[0].table, Data: slices.Clone(f.header), ReplacesTable: items[0].replaces,
	}
	for _, it := range items {
		if f.taken > 0 && (split.ReplacesTable || it.replaces || len(split.Data)+len(it.rows) > maxEpochBytes) {
			break
		}
		split.Data, f.taken, f.next = append(split.Data, it.rows...), f.taken+1, it.after
	}
	split.Bytes = int64(len(split.Data))
	return []connect.TableSplit{split}, nil
}

// Advance implements connector.Follower.
func (f *follower) Advance() {
	f.queue.remove(f.taken)
	f.at, f.taken = f.next, 0
}

// Position implements connector.Follower.
func (f *follower) Position() (connector.Position, error) {
	if f.at == (position{}) {
		return nil, nil
	}
	return json.Marshal(f.at)
}

// Acknowledge implements connector.Acknowledger.
func (f *follower) Acknowledge() { f.queue.acknowledge(f.at) }

// Wait implements connector.Follower.
func (f *follower) Wait(ctx context.Context) error {
	return f.queue.waitUntil(ctx, nil, func() bool { return len(f.queue.items) > 0 || f.queue.failure != nil })
}

// Drain implements connector.Drainer. It makes the follower stop at the current end of the
// write-ahead log.
func (f *follower) Drain() (more bool) {
	f.queue.update(func() {
		f.queue.isDraining = true
		more = !f.queue.isDrained || len(f.queue.items) > 0
	})
	return more
}

// Lag implements connector.Follower.
func (f *follower) Lag() (bytes int64, partitions int) {
	f.queue.mu.Lock()
	defer f.queue.mu.Unlock()
	return f.queue.bytes + f.queue.unreceived, 1
}

// Warnings implements connector.Warner.
func (f *follower) Warnings() []connector.Warning {
	f.queue.mu.Lock()
	defer f.queue.mu.Unlock()
	return f.queue.warnings
}

// Close implements connector.Follower.
func (f *follower) Close() error {
	f.cancel()
	<-f.stopped
	return nil
}
