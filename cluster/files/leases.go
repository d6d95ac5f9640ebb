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

// Times of a lease.
const (
	leaseTime  = 30 * time.Minute // for which it is opened and renewed
	leaseRenew = 10 * time.Minute // how often
	leaseTurn  = time.Minute      // how long new blocks are written under the same, or a little longer; and how long an unused one is kept
	leaseWait  = 10 * time.Second // how long a writer waits for one
)

// leaseManager give a store the right to commit blocks: a block is not garbage while the lease is open under which it was written.
// The store takes a lease when it first writes and a new one now and then, and ends each that it does not use: so blocks that were never named do
// not wait for the end of the store. It is safe for concurrent use.
type leaseManager struct {
	cl     *client.Client
	owner  state.Holder        // the server that has them; zero: none
	state  func() *state.State // as the server knows it; nil where there is none
	ctx    context.Context     // of the renewals
	cancel context.CancelFunc
	work   sync.WaitGroup

	opening chan struct{} // has a value while a lease is being opened

	mu      sync.Mutex
	current uint64 // under which the next block is written; 0: none
	open    map[uint64]*lease
	renews  bool // renew runs

	expiredSignal chan struct{} // has a value while there is a lease to be ended
}

// lease is an open lease.
type lease struct {
	index   uint64 // of the log, where it was opened
	since   time.Time
	used    time.Time // when it was last taken
	renewed time.Time
	users   int  // blocks, or groups of them, that may yet be named
	expired bool // it is to be ended once it has no users: it is old, or a write under it failed
}

func newLeases(cl *client.Client) *leaseManager {
	l := &leaseManager{cl: cl, opening: make(chan struct{}, 1), open: map[uint64]*lease{}, expiredSignal: make(chan struct{}, 1)}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// acquire returns a lease to write under, and opens one if need be. give must follow once the blocks are named, or never will be.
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
	if h, ok := l.acquireCurrent(); ok { // another goroutine has opened it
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

// openNew opens a lease, which is in use and becomes the current one.
func (l *leaseManager) openNew(ctx context.Context) (blocks.WriteHeader, error) {
	id := rand.Uint64() | 1 // not 0
	index, err := l.propose(ctx, namespace.LeaseOpen, id)
	if err != nil {
		return blocks.WriteHeader{}, err
	}
	return l.addLease(id, index), nil
}

// addLease notes a lease that was opened. It is in use from the start, as renew closes idle ones.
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
	if time.Since(one.since) >= leaseTurn {
		l.wake()
	}
	one.used = time.Now()
	one.users++
	return blocks.WriteHeader{Lease: l.current, Index: one.index}, true
}

// hasEndedInLog reports whether the log has ended a lease, as after its server was down, or was suspended for long.
func (l *leaseManager) hasEndedInLog(id uint64, one *lease) bool {
	if l.state == nil {
		return false
	}
	s := l.state()
	return s.Index() >= one.index && !s.Files().IsLeaseOpen(id)
}

// release ends a use of a lease.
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

// releaseUnnamed ends a use whose blocks will not be named. They are garbage once the lease has ended, which is soon.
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

// addUse adds a use of a lease that is in use.
func (l *leaseManager) addUse(id uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if one, ok := l.open[id]; ok {
		one.users++
	}
}

// removeLease notes that a lease has ended: the next writer takes another.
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
	o, err := l.cl.Propose(ctx, state.Entry{Kind: state.Files, Files: e, Node: l.owner.Node, Incarnation: l.owner.Incarnation})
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

// expiredWait is the wait for further spent leases before they are ended: so there is a new lease at most that often.
const expiredWait = time.Second

// renewAll keeps the leases open that are in use, and closes the others.
func (l *leaseManager) renewAll() {
	every := time.NewTicker(leaseTurn)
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

// isRenewalDue tells whether it is time to renew a lease.
func (l *leaseManager) isRenewalDue(id uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[id]
	return ok && time.Since(one.renewed) >= leaseRenew
}

// renewLease renews a lease. If it cannot, the next round tries again.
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

// closeLease ends an unused lease. If it cannot, renewAll does later.
func (l *leaseManager) closeLease(id uint64) {
	if _, err := l.propose(l.ctx, namespace.LeaseClose, id); err == nil || errors.Is(err, namespace.ErrLeaseEnded) {
		l.removeLease(id)
	}
}

// replaceCurrent replaces the current lease by a new one, if it is to be ended.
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
	} // else the current one stays, until the next turn
}

// expireCurrent marks the current lease as expired if it is old or was lost, and reports whether it did.
func (l *leaseManager) expireCurrent() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[l.current]
	if !ok {
		return false
	}
	one.expired = one.expired || time.Since(one.since) >= leaseTurn
	return one.expired
}

// idleExpiredLeases returns the expired leases without users, and makes sure that they get none.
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

// retireIfIdle reports whether a lease has no users, and makes sure that it gets none.
func (l *leaseManager) retireIfIdle(id uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	one, ok := l.open[id]
	if !ok || one.users > 0 || id == l.current && time.Since(one.used) < leaseTurn {
		return false
	}
	if l.current == id {
		l.current = 0
	}
	return true
}

// closeTimeout bounds the wait for the end of the leases. With a leader it takes milliseconds. Without one a program that has
// waited in vain should end: the leases end by themselves.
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
