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

// A ReplicatedWriter writes one large block to the required number of servers. It abandons any
// server that fails or stalls. Once the block is complete, replacement servers fetch it from the
// servers that succeeded. It is not safe for concurrent use.
type ReplicatedWriter struct {
	store    *ReplicatedStore
	ctx      context.Context // stored because io.Writer takes no context
	head     WriteHeader
	blk      namespace.Block
	buf      *sharedPiece
	replicas []*replicaWriter
	done     chan *replicaWriter // receives each replica writer when it finishes
}

// sharedPiece is a reference-counted part of a block. The same part is sent to several servers.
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

// replicaWriter sends a block to one server. Its goroutine sends the queued parts, waits to receive
// the block's description from the channel named end, and then finishes the write.
type replicaWriter struct {
	node   state.ID
	queue  chan *sharedPiece
	end    chan namespace.Block // has capacity 1; closing it without sending aborts the write
	done   chan struct{}
	cancel context.CancelFunc
	gaveUp bool // set if the server was abandoned for stalling the writer

	holder state.Holder // valid after done is closed
	err    error
}

// queueLength is the number of parts that may be queued for one server, 4 MB in total.
const queueLength = 8

// NewBlock starts writing a block under a lease.
func (p *ReplicatedStore) NewBlock(ctx context.Context, h WriteHeader) (*ReplicatedWriter, error) {
	v := p.Placement()
	h.Epoch = v.Epoch()
	w := &ReplicatedWriter{
		store: p, ctx: ctx, head: h, blk: namespace.Block{ID: block.NewID()},
		done: make(chan *replicaWriter, v.RequiredCopies()),
	}
	for id := range p.writeCandidates(v, position(w.blk)) {
		if len(w.replicas) == v.RequiredCopies() {
			break
		}
		w.replicas = append(w.replicas, p.newReplicaWriter(ctx, v, id, h, w.blk.ID, w.done))
	}
	if len(w.replicas) == 0 {
		return nil, fmt.Errorf("%w: no server is active", ErrTooFewCopies)
	}
	return w, nil
}

func (p *ReplicatedStore) newReplicaWriter(
	ctx context.Context, v *Placement, id state.ID, h WriteHeader, blk namespace.BlockID, done chan<- *replicaWriter,
) *replicaWriter {
	l := &replicaWriter{
		node: id, queue: make(chan *sharedPiece, queueLength), end: make(chan namespace.Block, 1),
		done: make(chan struct{}),
	}
	ctx, l.cancel = context.WithCancel(ctx)
	go func() {
		l.run(ctx, p, v, h, blk)
		close(l.done)
		done <- l // buffered, so this never blocks
	}()
	return l
}

func (l *replicaWriter) run(
	ctx context.Context, p *ReplicatedStore, v *Placement, h WriteHeader, blk namespace.BlockID,
) {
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

// Remaining returns the number of bytes that still fit in the block.
func (w *ReplicatedWriter) Remaining() int64 {
	n := int64(namespace.MaxBlock) - int64(w.blk.Length)
	if w.buf != nil {
		n -= int64(len(w.buf.data))
	}
	return n
}

// Write appends p to the block. len(p) must not exceed Remaining.
func (w *ReplicatedWriter) Write(p []byte) (int, error) {
	if int64(len(p)) > w.Remaining() {
		return 0, fmt.Errorf("write exceeds the block size by %d bytes", int64(len(p))-w.Remaining())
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

// flush sends the buffered data to all remaining servers.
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
			slow.Reset(time.Millisecond) // don't wait the full timeout again for the other servers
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

// checkReplicasLeft returns an error if all servers have failed or been abandoned.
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
			said = append(said, fmt.Sprintf("%s: no response for %v", v.Name(l.node), w.store.slowAfter))
		}
	}
	return strings.Join(said, "; ")
}

// Finish completes the block and returns the servers that store it. If too few servers store it,
// the error matches ErrTooFewCopies.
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

// collectHolders waits for the servers to finish writing. Once one server has the block, the total
// wait is limited to slowAfter, since the other servers can fetch the block from that server.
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

// endReplicas signals all replica writers to finish or abort the block.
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

// Abort discards the block.
func (w *ReplicatedWriter) Abort() {
	if w.buf != nil {
		w.buf.users.Store(1)
		w.buf.release()
		w.buf = nil
	}
	w.endReplicas(false)
}

// addReplicas asks additional servers to fetch a block from its current holders, until enough
// active servers store the block.
func (p *ReplicatedStore) addReplicas(
	ctx context.Context, h WriteHeader, b namespace.Block, holders []state.Holder, tried map[state.ID]bool,
) ([]state.Holder, error) {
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
	err := fmt.Errorf("%w: stored %d of %d replicas", ErrTooFewCopies, good, v.RequiredCopies())
	if len(errs) > 0 { // errs is empty if the other servers were just too slow
		err = fmt.Errorf("%w: %w", err, errors.Join(errs...))
	}
	if errors.Is(err, ErrFull) {
		err = errkind.DiskFull.Wrap(err)
	}
	return holders, err
}

// memberChangeWait is how long a writer keeps trying to replicate an under-replicated block. It
// gives stalled servers time to recover. It also leaves time for dead servers to be marked down,
// which lowers the required number of replicas.
const memberChangeWait = 20 * time.Second

// ensureWithRetry retries EnsureCopies, because giving up would force the writer to write the
// entire block again.
func (p *ReplicatedStore) ensureWithRetry(
	ctx context.Context, h WriteHeader, b namespace.Block, holders []state.Holder, previous *state.State, cause error,
	wait time.Duration,
) ([]state.Holder, error) {
	err := cause
	for end := time.Now().Add(wait); errors.Is(err, ErrTooFewCopies) && p.waitForChange(ctx, previous, end); {
		previous = p.log.State()
		holders, err = p.EnsureCopies(ctx, h, b, holders)
	}
	return holders, err
}

// waitForChange waits until the membership changes or slowAfter elapses. It returns false if the
// deadline passes or the wait is canceled first.
func (p *ReplicatedStore) waitForChange(ctx context.Context, previous *state.State, end time.Time) bool {
	again := time.Now().Add(p.slowAfter)
	for time.Now().Before(end) {
		if !p.log.State().SameMembers(previous) || !time.Now().Before(again) {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-p.connectedContext().Done(): // a partitioned server cannot observe membership changes
			return false
		case <-time.After(100 * time.Millisecond):
		}
	}
	return false
}

// fetchWithTimeout is like requestFetch, but gives up on a slow server because a writer is waiting.
func (p *ReplicatedStore) fetchWithTimeout(
	ctx context.Context, v *Placement, id state.ID, h WriteHeader, b namespace.Block, from []state.ID,
) (state.Holder, error) {
	const rate = 4 << 20 // minimum transfer rate in bytes per second
	ctx, cancel := context.WithTimeout(ctx, p.slowAfter+time.Duration(b.Length)*time.Second/rate)
	defer cancel()
	return p.callUnlessSilent(ctx, v, id, func(ctx context.Context) (state.Holder, error) {
		return p.requestFetch(ctx, v, id, h, b, from)
	})
}

// EnsureCopies replicates an existing block to enough active servers after a membership change, and
// returns those servers. Holders from earlier incarnations do not count.
func (p *ReplicatedStore) EnsureCopies(
	ctx context.Context, h WriteHeader, b namespace.Block, holders []state.Holder,
) ([]state.Holder, error) {
	v := p.Placement()
	active := slices.DeleteFunc(slices.Clone(holders), func(n state.Holder) bool { return !v.isActive(n) })
	return p.addReplicas(ctx, h, b, active, map[state.ID]bool{})
}

// EnsureAllCopies is like EnsureCopies for several blocks that have the same holders.
func (p *ReplicatedStore) EnsureAllCopies(
	ctx context.Context, h WriteHeader, list []namespace.Block, holders []state.Holder,
) ([]state.Holder, error) {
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
