package files

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Lease durations.
const (
	leaseTime  = 30 * time.Minute // lifetime after opening or renewal
	leaseRenew = 10 * time.Minute // renewal interval
	// leaseRotation is roughly how long one lease is used for new blocks. It is also how long an
	// idle lease is kept.
	leaseRotation = time.Minute
	leaseWait     = 10 * time.Second // timeout for opening a lease
)

// leaseManager manages the leases under which a store writes blocks. A block is not garbage
// collected while its lease is open. The store opens a lease on its first write, rotates it
// periodically, and closes unused leases, so that abandoned blocks are collected before the store
// is closed. It is safe for concurrent use.
type leaseManager struct {
	cl     *client.Client
	owner  state.Holder        // server that owns the leases; zero for a client
	state  func() *state.State // returns the server's state; nil for a client
	ctx    context.Context     // context for renewals
	cancel context.CancelFunc
	work   sync.WaitGroup

	opening chan struct{} // semaphore held while opening a lease

	mu      sync.Mutex
	current uint64 // lease for new blocks; 0 if none
	open    map[uint64]*lease
	renews  bool // whether renewAll is running

	expiredSignal chan struct{} // signaled when a lease should be closed
}

// lease is an open lease.
type lease struct {
	index   uint64 // log index at which the lease was opened
	since   time.Time
	used    time.Time // when the lease was last acquired
	renewed time.Time
	users   int  // number of blocks or groups under this lease that may still be committed
	expired bool // the lease is old or a write failed, so close it once it is unused
}

func newLeases(cl *client.Client) *leaseManager {
	l := &leaseManager{
		cl: cl, opening: make(chan struct{}, 1), open: map[uint64]*lease{}, expiredSignal: make(chan struct{}, 1),
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// acquire returns a lease to write under, opening one if necessary. The caller must call release or
// releaseUnnamed once the blocks are committed or abandoned.
func (l *leaseManager) acquire(ctx context.Context) (blocks.WriteHeader, error) {
	if h, ok := l.acquireCurrent(); ok {
		return h, nil
	}
	select {
	case l.opening <- struct{}{}:
		defer func() { <-l.opening }()
	case <-ctx.Done():
		return blocks.WriteHeader{}, ctx.Err()
	}
	if h, ok := l.acquireCurrent(); ok { // another goroutine opened a lease
		return h, nil
	}
	ctx, cancel := context.WithTimeout(ctx, leaseWait)
	defer cancel()
	h, err := l.openNew(ctx)
	if err != nil {
		return blocks.WriteHeader{}, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.renews {
		l.renews = true
		l.work.Go(l.renewAll)
	}
	return h, nil
}

// openNew opens a lease with one user and makes it the current lease.
func (l *leaseManager) openNew(ctx context.Context) (blocks.WriteHeader, error) {
	id := rand.Uint64() | 1 // must be nonzero
	index, err := l.propose(ctx, namespace.LeaseOpen, id)
	if err != nil {
		return blocks.WriteHeader{}, err
	}
	return l.addLease(id, index), nil
}

// addLease records a newly opened lease. The lease starts with one user, because renewAll closes
// idle leases.
func (l *leaseManager) addLease(id, index uint64) blocks.WriteHeader {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.current, l.open[id] = id, &lease{index: index, since: now, used: now, renewed: now, users: 1}
	return blocks.WriteHeader{Lease: id, Index: index}
}

func (l *leaseManager) acquireCurrent() (blocks.WriteHeader, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[l.current]
	if !ok || l.hasEndedInLog(l.current, one) {
		return blocks.WriteHeader{}, false
	}
	if time.Since(one.since) >= leaseRotation {
		l.wake()
	}
	one.used = time.Now()
	one.users++
	return blocks.WriteHeader{Lease: l.current, Index: one.index}, true
}

// hasEndedInLog reports whether a lease has ended according to the log, for example because its
// server was down or suspended for a long time.
func (l *leaseManager) hasEndedInLog(id uint64, one *lease) bool {
	if l.state == nil {
		return false
	}
	s := l.state()
	return s.Index() >= one.index && !s.Files().IsLeaseOpen(id)
}

// release decrements the user count of a lease.
func (l *leaseManager) release(id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[id]
	if !ok {
		return
	}
	if one.users--; one.expired {
		l.wake()
	}
}

// releaseUnnamed is like the release method, but is used when the caller's blocks will never be
// committed. It marks the lease as expired, so that the blocks are collected soon.
func (l *leaseManager) releaseUnnamed(id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[id]
	if !ok {
		return
	}
	one.users--
	one.expired = true
	l.wake()
}

func (l *leaseManager) wake() {
	select {
	case l.expiredSignal <- struct{}{}:
	default:
	}
}

// addUse adds a user to a lease that is already in use.
func (l *leaseManager) addUse(id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if one, ok := l.open[id]; ok {
		one.users++
	}
}

// removeLease drops a lease that has ended, so that the next writer opens a new one.
func (l *leaseManager) removeLease(id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, id)
}

func (l *leaseManager) propose(ctx context.Context, kind namespace.Kind, id uint64) (uint64, error) {
	now, err := l.cl.Now(ctx)
	if err != nil {
		return 0, err
	}
	e := namespace.Entry{Kind: kind, Lease: id, Until: now.Add(leaseTime).UnixMicro()}
	o, err := l.cl.Propose(ctx, state.Entry{
		Kind: state.Files, Files: e, Node: l.owner.Node, Incarnation: l.owner.Incarnation,
	})
	if err == nil {
		err = o.Err
	}
	if errors.Is(err, client.ErrDenied) {
		return 0, err
	} else if err != nil {
		return 0, fmt.Errorf("lease: %w", err)
	}
	return o.Index, nil
}

// expiredWait is the delay before expired leases are closed. The delay lets them be closed in
// batches and limits the rate at which new leases are opened.
const expiredWait = time.Second

// renewAll renews the leases that are in use and closes the others.
func (l *leaseManager) renewAll() {
	every := time.NewTicker(leaseRotation)
	defer every.Stop()
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-every.C:
			for _, id := range l.openLeases() {
				if l.retireIfIdle(id) {
					l.closeLease(id)
				} else if l.isRenewalDue(id) {
					l.renewLease(id)
				}
			}
		case <-l.expiredSignal:
			select {
			case <-l.ctx.Done():
				return
			case <-time.After(expiredWait):
			}
			l.replaceCurrent()
			for _, id := range l.idleExpiredLeases() {
				l.closeLease(id)
			}
		}
	}
}

// isRenewalDue reports whether a lease needs to be renewed.
func (l *leaseManager) isRenewalDue(id uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[id]
	return ok && time.Since(one.renewed) >= leaseRenew
}

// renewLease renews a lease. A failed renewal is retried in the next round.
func (l *leaseManager) renewLease(id uint64) {
	_, err := l.propose(l.ctx, namespace.LeaseRenew, id)
	l.mu.Lock()
	defer l.mu.Unlock()
	if one, ok := l.open[id]; ok && err == nil {
		one.renewed = time.Now()
	} else if errors.Is(err, namespace.ErrLeaseEnded) {
		delete(l.open, id)
	}
}

// closeLease closes an unused lease. If that fails, renewAll retries later.
func (l *leaseManager) closeLease(id uint64) {
	if _, err := l.propose(l.ctx, namespace.LeaseClose, id); err == nil || errors.Is(err, namespace.ErrLeaseEnded) {
		l.removeLease(id)
	}
}

// replaceCurrent opens a new lease if the current lease has expired.
func (l *leaseManager) replaceCurrent() {
	select {
	case l.opening <- struct{}{}:
		defer func() { <-l.opening }()
	case <-l.ctx.Done():
		return
	}
	if !l.expireCurrent() {
		return
	}
	ctx, cancel := context.WithTimeout(l.ctx, leaseWait)
	defer cancel()
	if h, err := l.openNew(ctx); err == nil {
		l.release(h.Lease)
	} // on failure, keep the current lease until the next round
}

// expireCurrent marks the current lease as expired if it is old or was lost, and reports whether it
// did.
func (l *leaseManager) expireCurrent() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[l.current]
	if !ok {
		return false
	}
	one.expired = one.expired || time.Since(one.since) >= leaseRotation
	return one.expired
}

// idleExpiredLeases returns the expired leases that have no users and can no longer be acquired.
func (l *leaseManager) idleExpiredLeases() []uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	var list []uint64
	for id, one := range l.open {
		if one.expired && one.users == 0 && id != l.current {
			list = append(list, id)
		}
	}
	return list
}

func (l *leaseManager) openLeases() []uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Sorted(maps.Keys(l.open))
}

// retireIfIdle reports whether a lease is idle. An idle lease is retired, so that it cannot be
// acquired again.
func (l *leaseManager) retireIfIdle(id uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[id]
	if !ok || one.users > 0 || id == l.current && time.Since(one.used) < leaseRotation {
		return false
	}
	if l.current == id {
		l.current = 0
	}
	return true
}

// closeTimeout is the timeout for closing the leases. Closing takes milliseconds if there is a
// leader. If there is none, the client should still exit promptly, and the leases expire on their
// own.
const closeTimeout = time.Second

func (l *leaseManager) closeAll() {
	l.cancel()
	l.work.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, id := range l.openLeases() {
		_, _ = l.propose(ctx, namespace.LeaseClose, id) // see closeTimeout
	}
}
