package blocks

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// ReplicatedWriter writes one large block to as many servers as it should be on. A server that fails, or keeps it waiting, is given up;
// when the block is complete, others get it in its stead from those that have it. It is used by one goroutine.
type ReplicatedWriter struct {
	store    *ReplicatedStore
	ctx      context.Context // of the whole block: Write is an io.Writer's
	head     WriteHeader
	blk      namespace.Block
	buf      *sharedPiece
	replicas []*replicaWriter
	done     chan *replicaWriter // lanes that have ended
}

// sharedPiece is a part of a block on its way to several servers.
type sharedPiece struct {
	data  []byte
	users atomic.Int32
}

var piecePool = sync.Pool{New: func() any { return &sharedPiece{data: make([]byte, 0, messageBytes)} }}

func (c *sharedPiece) release() {
	if c.users.Add(-1) == 0 {
		c.data = c.data[:0]
		piecePool.Put(c)
	}
}

// replicaWriter sends a block to one server. Its goroutine sends what is in the queue, and then, told how the block ends, finishes.
type replicaWriter struct {
	node   state.ID
	queue  chan *sharedPiece
	end    chan namespace.Block // has room for one; closed without: the block is given up
	done   chan struct{}
	cancel context.CancelFunc
	gaveUp bool // given up: it kept the writer waiting

	holder state.Holder // once done
	err    error
}

// queueLength is how many pieces may wait for one server: 4 MB.
const queueLength = 8

// NewBlock begins a block under a lease.
func (p *ReplicatedStore) NewBlock(ctx context.Context, h WriteHeader) (*ReplicatedWriter, error) {
	v := p.Placement()
	h.Epoch = v.Epoch()
	w := &ReplicatedWriter{store: p, ctx: ctx, head: h, blk: namespace.Block{ID: block.NewID()}, done: make(chan *replicaWriter, v.RequiredCopies())}
	for id := range p.writeCandidates(v, position(w.blk)) {
		if len(w.replicas) == v.RequiredCopies() {
			break
		}
		w.replicas = append(w.replicas, p.newReplicaWriter(ctx, v, id, h, w.blk.ID, w.done))
	}
	if len(w.replicas) == 0 {
		return nil, fmt.Errorf("%w: none is active", ErrTooFewCopies)
	}
	return w, nil
}

func (p *ReplicatedStore) newReplicaWriter(ctx context.Context, v *Placement, id state.ID, h WriteHeader, blk namespace.BlockID, done chan<- *replicaWriter) *replicaWriter {
	l := &replicaWriter{node: id, queue: make(chan *sharedPiece, queueLength), end: make(chan namespace.Block, 1), done: make(chan struct{})}
	ctx, l.cancel = context.WithCancel(ctx)
	go func() {
		l.run(ctx, p, v, h, blk)
		close(l.done)
		done <- l // has room for all
	}()
	return l
}

func (l *replicaWriter) run(ctx context.Context, p *ReplicatedStore, v *Placement, h WriteHeader, blk namespace.BlockID) {
	defer l.cancel()
	t, err := p.openReplica(ctx, v, l.node, h, blk)
	for c := range l.queue {
		if err == nil {
			if err = t.send(c.data); err != nil {
				t.abort()
			}
		}
		c.release()
	}
	if b, ok := <-l.end; err == nil {
		if !ok {
			t.abort()
			err = context.Canceled
		} else {
			l.holder, err = t.finish(b)
		}
	}
	if errors.Is(err, ErrFull) {
		p.fullServers.add(l.node)
	}
	l.err = err
}

// Remaining is how many bytes the block still takes.
func (w *ReplicatedWriter) Remaining() int64 {
	n := int64(namespace.MaxBlock) - int64(w.blk.Length)
	if w.buf != nil {
		n -= int64(len(w.buf.data))
	}
	return n
}

// Write adds bytes, at most Remaining of them.
func (w *ReplicatedWriter) Write(p []byte) (int, error) {
	if int64(len(p)) > w.Remaining() {
		return 0, fmt.Errorf("%d bytes more than the block takes", int64(len(p))-w.Remaining())
	}
	for n := len(p); ; {
		if len(p) == 0 {
			return n, nil
		}
		if w.buf == nil {
			w.buf = piecePool.Get().(*sharedPiece)
		}
		m := min(len(p), cap(w.buf.data)-len(w.buf.data))
		w.buf.data = append(w.buf.data, p[:m]...)
		p = p[m:]
		if len(w.buf.data) == cap(w.buf.data) {
			if err := w.flush(); err != nil {
				return n - len(p), err
			}
		}
	}
}

// flush sends what was gathered to all servers that are still in.
func (w *ReplicatedWriter) flush() error {
	c := w.buf
	w.buf = nil
	if c == nil || len(c.data) == 0 {
		return w.checkReplicasLeft()
	}
	w.blk.CRC = crc32.Update(w.blk.CRC, castagnoli, c.data)
	w.blk.Length += uint32(len(c.data))
	c.users.Store(1)
	defer c.release()
	var slow *time.Timer
	for _, l := range w.replicas {
		if l.gaveUp {
			continue
		}
		c.users.Add(1)
		select {
		case l.queue <- c:
			continue
		default:
		}
		if slow == nil {
			slow = time.NewTimer(w.store.slowAfter)
			defer slow.Stop()
		}
		select {
		case l.queue <- c:
		case <-slow.C:
			slow.Reset(time.Millisecond) // the time is over for the others, too
			l.gaveUp = true
			l.cancel()
			c.release()
		case <-w.ctx.Done():
			c.release()
			return w.ctx.Err()
		}
	}
	return w.checkReplicasLeft()
}

// checkReplicasLeft returns an error if no server is left that takes the block.
func (w *ReplicatedWriter) checkReplicasLeft() error {
	for _, l := range w.replicas {
		select {
		case <-l.done:
		default:
			if !l.gaveUp {
				return nil
			}
		}
	}
	return fmt.Errorf("%w: %s", ErrTooFewCopies, w.errorSummary())
}

func (w *ReplicatedWriter) errorSummary() string {
	v := w.store.Placement()
	var said []string
	for _, l := range w.replicas {
		select {
		case <-l.done:
			if l.err != nil {
				said = append(said, fmt.Sprintf("%s: %v", v.Name(l.node), l.err))
			}
		default:
			said = append(said, fmt.Sprintf("%s: it has not answered for %v", v.Name(l.node), w.store.slowAfter))
		}
	}
	return strings.Join(said, "; ")
}

// Finish completes the block and returns the servers that have it: as many as are needed, or the error matches ErrTooFewCopies.
func (w *ReplicatedWriter) Finish() (namespace.Block, []state.Holder, error) {
	err := w.flush()
	w.endReplicas(err == nil)
	if err != nil {
		return namespace.Block{}, nil, err
	}
	holders, err := w.collectHolders()
	if err != nil {
		return namespace.Block{}, nil, err
	}
	if len(holders) == 0 {
		return namespace.Block{}, nil, fmt.Errorf("%w: %s", ErrTooFewCopies, w.errorSummary())
	}
	before := w.store.log.State()
	holders, err = w.store.addReplicas(w.ctx, w.head, w.blk, holders, w.triedServers())
	if wait := w.store.membershipWait(err, len(holders)); wait > 0 {
		holders, err = w.store.ensureWithRetry(w.ctx, w.head, w.blk, holders, before, err, wait)
	}
	return w.blk, holders, err
}

// collectHolders waits for the servers; once one has the block, no longer than slow in all, since others can get it from there.
func (w *ReplicatedWriter) collectHolders() ([]state.Holder, error) {
	var holders []state.Holder
	patience := time.NewTimer(w.store.slowAfter)
	defer patience.Stop()
	over := false
	for ended := 0; ended < len(w.replicas) && !(over && len(holders) > 0); {
		select {
		case l := <-w.done:
			ended++
			if l.err == nil {
				holders = append(holders, l.holder)
			}
		case <-patience.C:
			over = true
		case <-w.ctx.Done():
			return nil, w.ctx.Err()
		}
	}
	for _, l := range w.replicas {
		select {
		case <-l.done:
		default:
			l.gaveUp = true
			l.cancel()
		}
	}
	return holders, nil
}

func (w *ReplicatedWriter) triedServers() map[state.ID]bool {
	tried := map[state.ID]bool{}
	for _, l := range w.replicas {
		tried[l.node] = true
	}
	return tried
}

// endReplicas ends the writing to all servers, which then finish the block or give it up.
func (w *ReplicatedWriter) endReplicas(finish bool) {
	for _, l := range w.replicas {
		close(l.queue)
		if finish && !l.gaveUp {
			l.end <- w.blk
		} else {
			l.cancel()
			close(l.end)
		}
	}
}

// Abort gives the block up.
func (w *ReplicatedWriter) Abort() {
	if w.buf != nil {
		w.buf.users.Store(1)
		w.buf.release()
		w.buf = nil
	}
	w.endReplicas(false)
}

// addReplicas has further servers get a block from those that have it, until enough active ones do.
func (p *ReplicatedStore) addReplicas(ctx context.Context, h WriteHeader, b namespace.Block, holders []state.Holder, tried map[state.ID]bool) ([]state.Holder, error) {
	v := p.Placement()
	var from []state.ID
	good := 0
	for _, n := range holders {
		from = append(from, n.Node)
		tried[n.Node] = true
		if v.isActive(n) {
			good++
		}
	}
	var errs []error
	for id := range p.writeCandidates(v, position(b)) {
		if good >= v.RequiredCopies() {
			return holders, nil
		}
		if tried[id] {
			continue
		}
		tried[id] = true
		n, err := p.fetchWithTimeout(ctx, v, id, h, b, from)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", v.Name(id), err))
			continue
		}
		holders = append(holders, n)
		if v.isActive(n) {
			good++
		}
	}
	if good >= v.RequiredCopies() {
		return holders, nil
	}
	err := fmt.Errorf("%w: %d of %d have it", ErrTooFewCopies, good, v.RequiredCopies())
	if len(errs) > 0 { // else the others were too slow
		err = fmt.Errorf("%w: %w", err, errors.Join(errs...))
	}
	if errors.Is(err, ErrFull) {
		err = errkind.DiskFull.Wrap(err)
	}
	return holders, err
}

// memberChangeWait is how long a writer waits for further copies if only some servers have its block. By then dead servers are down in the log, so that
// fewer copies are asked for, and servers that only stalled are awake.
const memberChangeWait = 20 * time.Second

// ensureWithRetry repeats EnsureCopies: if the writer gave up, it would have to write the whole block again.
func (p *ReplicatedStore) ensureWithRetry(ctx context.Context, h WriteHeader, b namespace.Block, holders []state.Holder, previous *state.State, cause error, wait time.Duration) ([]state.Holder, error) {
	err := cause
	for end := time.Now().Add(wait); errors.Is(err, ErrTooFewCopies) && p.waitForChange(ctx, previous, end); {
		previous = p.log.State()
		holders, err = p.EnsureCopies(ctx, h, b, holders)
	}
	return holders, err
}

// waitForChange waits until the members have changed, or slow servers have had as much time again. It returns false if there was no time for that.
func (p *ReplicatedStore) waitForChange(ctx context.Context, previous *state.State, end time.Time) bool {
	again := time.Now().Add(p.slowAfter)
	for time.Now().Before(end) {
		if !p.log.State().SameMembers(previous) || !time.Now().Before(again) {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-p.connectedContext().Done(): // a server that is cut off hears of no change
			return false
		case <-time.After(100 * time.Millisecond):
		}
	}
	return false
}

// fetchWithTimeout is fetch, for a writer that waits: a server that is slow is passed over.
func (p *ReplicatedStore) fetchWithTimeout(ctx context.Context, v *Placement, id state.ID, h WriteHeader, b namespace.Block, from []state.ID) (state.Holder, error) {
	const rate = 4 << 20 // bytes a second that it must do
	ctx, cancel := context.WithTimeout(ctx, p.slowAfter+time.Duration(b.Length)*time.Second/rate)
	defer cancel()
	return p.callUnlessSilent(ctx, v, id, func(ctx context.Context) (state.Holder, error) { return p.requestFetch(ctx, v, id, h, b, from) })
}

// EnsureCopies makes sure that enough active servers have a block that some had, after servers have gone or joined, and returns
// them. Servers of earlier starts do not count.
func (p *ReplicatedStore) EnsureCopies(ctx context.Context, h WriteHeader, b namespace.Block, holders []state.Holder) ([]state.Holder, error) {
	v := p.Placement()
	active := slices.DeleteFunc(slices.Clone(holders), func(n state.Holder) bool { return !v.isActive(n) })
	return p.addReplicas(ctx, h, b, active, map[state.ID]bool{})
}

// EnsureAllCopies is EnsureCopies for blocks that the same servers have.
func (p *ReplicatedStore) EnsureAllCopies(ctx context.Context, h WriteHeader, list []namespace.Block, holders []state.Holder) ([]state.Holder, error) {
	var common []state.Holder
	for i, b := range list {
		n, err := p.EnsureCopies(ctx, h, b, holders)
		if err != nil {
			return nil, err
		}
		if i == 0 {
			common = n
		}
		common = slices.DeleteFunc(common, func(c state.Holder) bool { return !slices.Contains(n, c) })
	}
	return common, nil
}
