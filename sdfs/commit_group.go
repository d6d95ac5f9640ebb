package sdfs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/wal"
)

// A proposal is an entry waiting to be committed.
type proposal struct {
	entry      namespace.Entry
	staged     []namespace.BlockID // freed if the entry is rejected
	freesSpace bool                // the entry frees space, so it is allowed on a full disk
	done       chan proposalResult // buffered, so sending never blocks
}

type proposalResult struct {
	res namespace.Result
	err error
}

// Propose implements Backend. If ctx is done first, the entry may or may not be applied.
func (l *diskBackend) Propose(ctx context.Context, e namespace.Entry) error {
	if l.backup {
		return ErrBackup
	}
	if l.failure() != nil {
		return l.ExplainError(l.failure())
	}
	if e.Kind == namespace.Remove || e.Kind == namespace.Rename { // fail early without writing a log entry
		if _, ok := l.currentState().Get(e.Name); !ok {
			return notFound(e.Name)
		}
	}
	p := &proposal{entry: e, done: make(chan proposalResult, 1), freesSpace: onlyRemoves(e)}
	for _, part := range append([]namespace.Entry{e}, e.List...) {
		for _, b := range part.Blocks {
			p.staged = append(p.staged, b.ID)
		}
	}
	if p.sizeInLog() > wal.MaxPayload || len(e.List) > namespace.MaxList {
		l.Free(p.staged)
		return fmt.Errorf("a commit that changes %d files with %d blocks is too large (the limit is %d files)",
			max(1, len(e.List)), len(p.staged), namespace.MaxList)
	}
	if !l.queue.Put(p) {
		return fmt.Errorf("the file store is %w", ErrClosed)
	}
	select {
	case a := <-p.done:
		return cmp.Or(a.err, a.res.Err)
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUnknown, ctx.Err())
	}
}

// onlyRemoves reports whether an entry does nothing but remove files.
func onlyRemoves(e namespace.Entry) bool {
	if e.Kind != namespace.Commit {
		return e.Kind == namespace.Remove
	}
	for _, part := range e.List {
		if part.Kind != namespace.Remove {
			return false
		}
	}
	return true
}

// maxGroupBytes limits the total size of the entries covered by one fsync.
const maxGroupBytes = 8 << 20

// sizeInLog returns an upper bound on the entry's encoded size.
func (p *proposal) sizeInLog() int {
	sum := 100 + len(p.entry.Name) + len(p.entry.To) + 24*len(p.staged)
	for _, part := range p.entry.List {
		sum += 100 + len(part.Name) + len(part.To)
	}
	return sum
}

// runCommitter makes proposals durable using group commit. It is the only goroutine that modifies
// the state.
func (l *diskBackend) runCommitter() {
	for {
		batch := l.queue.Take(maxGroupBytes, (*proposal).sizeInLog)
		if batch == nil {
			return
		}
		l.commitGroup(batch)
	}
}

func (l *diskBackend) commitGroup(batch []*proposal) {
	if l.isReserveSpent() && !l.ensureReserve() {
		l.freeUnusedBlocks()
		if !l.ensureReserve() {
			batch = l.refuseGrowing(batch, ErrNoSpace)
		}
	}
	err := l.tryCommit(batch)
	if l.isOutOfSpace(err) {
		l.compactOnFullDisk()
		err = l.tryCommit(batch)
	}
	if l.isOutOfSpace(err) {
		batch = l.refuseGrowing(batch, l.ExplainError(err))
		if err = nil; len(batch) > 0 { // retry with the remaining entries, which all free space
			err = l.withoutReserve(func() error { return l.tryCommit(batch) })
		}
	}
	if err != nil {
		if failed := l.failure(); failed != nil {
			l.cfg.OnEvent(Event{What: "read-only", Err: failed})
		}
		for _, p := range batch {
			// Keep the blocks, because the entry may be found in the log when the store is
			// reopened.
			p.done <- proposalResult{err: l.ExplainError(err)}
		}
	}
}

// isOutOfSpace reports whether nothing was committed because the disk is full. It returns false if
// an fsync failed, because the group may then be found in the log when the store is reopened, so it
// must not be reported as rejected.
func (l *diskBackend) isOutOfSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) && l.log.Err() == nil
}

// refuseGrowing rejects the proposals that need space and returns the others.
func (l *diskBackend) refuseGrowing(batch []*proposal, err error) []*proposal {
	var rest []*proposal
	for _, p := range batch {
		if p.freesSpace {
			rest = append(rest, p)
			continue
		}
		l.Free(p.staged)
		p.done <- proposalResult{err: err}
	}
	return rest
}

// tryCommit makes a group durable, applies it, and sends the results. On error, it sends no
// results.
func (l *diskBackend) tryCommit(batch []*proposal) error {
	if len(batch) == 0 {
		return nil
	}
	l.mu.Lock()
	now := max(l.now(), l.state.Time()) // log time never goes backward
	l.mu.Unlock()
	entries := l.lease.neededEntries(batch, now)
	own := len(entries)
	for _, p := range batch {
		p.entry.Lease = 0
		if len(p.staged) > 0 {
			p.entry.Lease = l.lease.id
		}
		entries = append(entries, p.entry)
	}
	payloads := make([][]byte, len(entries))
	for i := range entries {
		entries[i].Time = now
		var err error
		if payloads[i], err = namespace.Encode(entries[i]); err != nil {
			return err
		}
	}
	first := l.log.Last() + 1
	if err := l.log.Append(payloads...); err != nil {
		return err
	}
	l.lease.recordApplied(entries[:own])

	l.mu.Lock()
	state := l.state
	answers := make([]proposalResult, len(entries))
	for i, e := range entries {
		index := first + uint64(i)
		state, answers[i].res = namespace.Apply(state, index, e)
		for _, f := range answers[i].res.Freed {
			l.unusedBlocks = append(l.unusedBlocks, freedBlocks{index: index, Freed: f})
		}
		if answers[i].res.Err == nil {
			l.recordMergeable(state, e)
		}
	}
	l.state = state
	work := len(l.unusedBlocks)+len(l.mergeable) > 0 || l.logIsLong()
	l.mu.Unlock()

	for i, p := range batch {
		a := answers[own+i]
		if a.res.Err != nil {
			l.Free(p.staged)
		}
		p.done <- a
	}
	if work {
		l.wakeBackground()
	}
	return nil
}

// recordMergeable marks a file as a merge candidate whenever an entry raises the file's block count
// past a multiple of MergeBlocks. l.mu must be held.
func (l *diskBackend) recordMergeable(state *namespace.State, e namespace.Entry) {
	n := l.cfg.MergeBlocks
	parts := e.List
	if e.Kind != namespace.Commit {
		parts = []namespace.Entry{e}
	}
	for _, part := range parts {
		adds := part.Kind == namespace.Append || part.Kind == namespace.Create || part.Kind == namespace.Replace
		if !adds || n < 0 {
			continue
		}
		if f, ok := state.Get(part.Name); ok && f.Blocks.Len()/n > (f.Blocks.Len()-len(part.Blocks))/n {
			l.mergeable[part.Name] = struct{}{}
		}
	}
}

// A lease is the session's right to commit blocks. Only the committer goroutine uses it.
type lease struct {
	id       uint64
	end      int64    // expiry in log time, in µs; 0 if not open
	previous []uint64 // leases of earlier processes, which must be closed
}

// leaseDuration is the length of a lease in µs. A lease is renewed halfway through.
const leaseDuration = 30 * 60 * 1e6

// neededEntries returns the lease entries that must precede a group so that its blocks are covered
// by a lease.
func (l *lease) neededEntries(batch []*proposal, now int64) []namespace.Entry {
	needed := false
	for _, p := range batch {
		needed = needed || len(p.staged) > 0
	}
	if !needed || now < l.end-leaseDuration/2 {
		return nil
	}
	var list []namespace.Entry
	for _, id := range l.previous {
		list = append(list, namespace.Entry{Kind: namespace.LeaseClose, Lease: id})
	}
	kind := namespace.LeaseRenew
	if now >= l.end {
		l.id = rand.Uint64() | 1 // the ID is never 0
		kind = namespace.LeaseOpen
	}
	return append(list, namespace.Entry{Kind: kind, Lease: l.id, Until: now + leaseDuration})
}

func (l *lease) recordApplied(entries []namespace.Entry) {
	if n := len(entries); n > 0 {
		l.end = entries[n-1].Until
		l.previous = nil
	}
}

// closeLease closes any open leases, unless the store has failed.
func (l *diskBackend) closeLease() {
	l.mu.Lock()
	leases := l.state.Leases()
	l.mu.Unlock()
	if l.failure() != nil {
		return
	}
	for _, id := range leases {
		p := &proposal{
			entry: namespace.Entry{Kind: namespace.LeaseClose, Lease: id}, done: make(chan proposalResult, 1),
		}
		_ = l.queue.Put(p) // on failure, the next Open closes the lease
	}
}
