// Package turns schedules a server's CPUs among the tasks of its queries, so that small queries,
// requests and the log do not have to wait for long queries.
//
// A task runs unrestricted for a short time. After that it needs a CPU slot, which it gives up
// periodically if other tasks are waiting. A free slot goes to the user whose tasks have used the
// least CPU time.
//
// There is one slot per CPU for short tasks and another for long tasks, so neither kind waits for
// the other. The threads of long tasks have lower priority, so the OS gives them the remaining CPU
// time.
//
// Tasks call Yield between batches, Release before they block, and Resume afterward. A task that
// does not yield loses its slot anyway, so scheduling can delay work but never deadlock it.
package turns

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// freeTime is how long a task runs without a CPU slot. Most small queries finish within this
	// time.
	freeTime = 10 * time.Millisecond
	// longTime is the run time after which a task counts as long and its thread's priority is
	// lowered.
	longTime = 200 * time.Millisecond
	// checkTime is how often a task with a slot checks for waiting tasks.
	checkTime = time.Millisecond
	// turnTime is how long a task keeps its slot while other tasks are waiting.
	turnTime = 10 * time.Millisecond
	// maxTurnTime is how long a task that does not yield may keep its slot before the slot is
	// revoked.
	maxTurnTime = 10 * turnTime
	// lowWeight multiplies the CPU time charged for a low-priority query.
	lowWeight = 10
)

// A Pool holds the CPU slots of a server. It is safe for concurrent use.
type Pool struct {
	mu      sync.Mutex
	short   turnClass
	long    turnClass
	holders map[*Turn]struct{}
	users   map[string]*user
	oldest  time.Duration // CPU time of the least-served waiting user when a slot was last granted
}

// A turnClass holds the slots for either short or long tasks.
type turnClass struct {
	free    int
	waiting []*Turn
}

type user struct {
	worked time.Duration // weighted time spent holding slots
	shares int
}

// NewPool returns a pool with the given number of slots for short tasks, and the same number for
// long tasks.
func NewPool(count int) *Pool {
	return &Pool{
		short: turnClass{free: count}, long: turnClass{free: count}, holders: map[*Turn]struct{}{},
		users: map[string]*user{},
	}
}

// A Share is a query's membership in a Pool. A nil *Share means that the query is not scheduled.
type Share struct {
	pool *Pool
	name string
	user *user
	low  bool
}

// NewShare returns a share for a query of the named user. The caller must call Close.
func (p *Pool) NewShare(name string, low bool) *Share {
	p.mu.Lock()
	defer p.mu.Unlock()
	u := p.users[name]
	if u == nil {
		u = &user{worked: p.oldest} // a new user gets no credit for earlier idle time
		p.users[name] = u
	}
	u.shares++
	return &Share{pool: p, name: name, user: u, low: low}
}

// Close removes the query from the pool. A user's CPU history is dropped when the user's last share
// is closed.
func (s *Share) Close() {
	if s == nil {
		return
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.user.shares--; s.user.shares == 0 {
		delete(s.pool.users, s.name)
	}
}

// A Turn is the scheduling state of one goroutine, and must be used only by that goroutine. A nil
// *Turn means that the goroutine is not scheduled.
type Turn struct {
	share  *Share
	worked time.Duration // accumulated run time before the current run, excluding waits
	from   time.Time     // start of the current run; zero while waiting
	check  time.Time     // time of the next check with the pool
	asked  bool          // the goroutine has requested a slot since the last Release
	long   bool          // the goroutine has run for longTime, or has low priority

	// The remaining fields are guarded by the pool's mutex.
	class *turnClass // class of the slot that is held or awaited
	held  bool
	since time.Time     // when the slot was granted
	given chan struct{} // closed when the awaited slot is granted
}

type turnKey struct{}

// With returns a context for a goroutine that works for the query. The goroutine must call Release
// on its Turn before it exits.
func (s *Share) With(ctx context.Context) context.Context {
	if s == nil {
		return ctx
	}
	return context.WithValue(ctx, turnKey{}, &Turn{share: s, from: time.Now()})
}

// Without returns a context that has no Turn. It is meant for goroutines that only wait.
func Without(ctx context.Context) context.Context {
	return context.WithValue(ctx, turnKey{}, (*Turn)(nil))
}

// Of returns the context's Turn, or nil if the goroutine is not scheduled.
func Of(ctx context.Context) *Turn {
	t, _ := ctx.Value(turnKey{}).(*Turn)
	return t
}

// Yield lets other tasks run if it is their turn. It blocks until the goroutine may continue or ctx
// is canceled.
func (t *Turn) Yield(ctx context.Context) {
	if t == nil {
		return
	}
	now := time.Now()
	t.countWork(now)
	t.from = now
	if t.worked < freeTime || now.Before(t.check) {
		return
	}
	if !t.long && (t.worked >= longTime || t.share.low) {
		t.long = true
		lowerPriority()
	}
	t.asked, t.check = true, now.Add(checkTime)
	given := t.share.pool.next(t, now)
	if given == nil {
		return
	}
	defer func() { t.from = time.Now() }()
	for given != nil {
		late := time.NewTimer(maxTurnTime)
		select {
		case <-given:
			given = nil
		case <-ctx.Done():
			t.share.pool.leave(t)
			given = nil
		case <-late.C:
			t.share.pool.endLateTurns()
		}
		late.Stop()
	}
}

// countWork adds the time since the goroutine last resumed. The increment is capped, because a long
// gap most likely means that the thread was not scheduled.
func (t *Turn) countWork(now time.Time) {
	if !t.from.IsZero() {
		t.worked += min(now.Sub(t.from), turnTime)
	}
}

// Release gives up the CPU slot before the goroutine blocks or exits.
func (t *Turn) Release() {
	if t == nil || t.from.IsZero() {
		return
	}
	t.countWork(time.Now())
	t.from = time.Time{}
	if t.asked {
		t.asked, t.check = false, time.Time{}
		t.share.pool.leave(t)
	}
}

// Resume records that the goroutine has stopped waiting.
func (t *Turn) Resume() {
	if t != nil {
		t.from = time.Now()
	}
}

// next returns nil if the goroutine may continue now. Otherwise it returns a channel that is closed
// once the goroutine may continue.
func (p *Pool) next(t *Turn, now time.Time) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	c := &p.short
	if t.long {
		c = &p.long
	}
	if t.held && t.class == c && (len(c.waiting) == 0 || now.Sub(t.since) < turnTime) {
		return nil
	}
	p.end(t, now)
	defer p.grantFree(now)
	t.class = c
	if c.free > 0 && len(c.waiting) == 0 {
		p.grant(t, now)
		return nil
	}
	t.given = make(chan struct{})
	c.waiting = append(c.waiting, t)
	return t.given
}

// leave releases t's slot or removes t from the wait queue.
func (p *Pool) leave(t *Turn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(t.class.waiting, t); i >= 0 {
		t.class.waiting = slices.Delete(t.class.waiting, i, i+1)
	}
	now := time.Now()
	p.end(t, now)
	p.grantFree(now)
}

// endLateTurns revokes the slots of goroutines that have not yielded within maxTurnTime.
func (p *Pool) endLateTurns() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for t := range p.holders {
		if now.Sub(t.since) >= maxTurnTime {
			p.end(t, now)
		}
	}
	p.grantFree(now)
}

// end releases t's slot and charges its user. p.mu must be held.
func (p *Pool) end(t *Turn, now time.Time) {
	if !t.held {
		return
	}
	t.held = false
	delete(p.holders, t)
	t.class.free++
	worked := now.Sub(t.since)
	if t.share.low {
		worked *= lowWeight
	}
	t.share.user.worked += worked
}

// grant assigns a slot to t. p.mu must be held.
func (p *Pool) grant(t *Turn, now time.Time) {
	t.held, t.since = true, now
	p.holders[t] = struct{}{}
	t.class.free--
}

// grantFree assigns the free slots to waiting tasks. p.mu must be held.
func (p *Pool) grantFree(now time.Time) {
	for _, c := range []*turnClass{&p.short, &p.long} {
		for c.free > 0 && len(c.waiting) > 0 {
			t := slices.MinFunc(c.waiting, func(a, b *Turn) int {
				order := cmp.Compare(a.share.user.worked, b.share.user.worked)
				if order == 0 && c == &p.short {
					// Prefer the task with the least run time, because older tasks may belong to a
					// long query.
					order = cmp.Compare(a.worked, b.worked)
				}
				return order
			})
			first := slices.Index(c.waiting, t)
			c.waiting = slices.Delete(c.waiting, first, first+1)
			p.oldest = max(p.oldest, t.share.user.worked)
			p.grant(t, now)
			close(t.given)
		}
	}
}
