// Package governor keeps a server process within its memory limit.
//
// Operators, planning and the protocols charge what they hold to one shared budget (op.Memory).
// Accounts cannot see everything: batches between tasks, network buffers, caches and the runtime
// itself. So the governor also measures the process, and reports the difference to the budget as
// overhead. As usage rises, the responses escalate:
//
//   - Above 3/4 of the limit, operators spill and idle results move to disk (op.Memory.IsUnderPressure).
//   - Above 7/8, new queries wait (Admit).
//   - At the limit, accounts that grow get an *op.ExhaustedError.
//   - Above 17/16, confirmed by a garbage collection, the largest queries are aborted (Track).
//     Above 19/16 the governor does not wait until the next collection is due.
//
// Code without an account asks before a large allocation (Claim, through package headroom).
//
// The Go runtime's soft limit follows the memory that is mapped outside its heap, so garbage cannot
// take the process past the limit either.
package governor

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/internal/headroom"
)

// MinProcessBytes is the smallest limit for a whole process. A lower limit applies to the accounts
// only, since an idle server already uses about a third of this.
const MinProcessBytes = 192 << 20

// sampleInterval is how often the process is measured.
const sampleInterval = 25 * time.Millisecond

// Governor watches the memory of this process. It is safe for concurrent use. All methods accept a
// nil Governor, which imposes no limit.
type Governor struct {
	memory       *op.Memory
	processLimit int64
	process      process

	mu              sync.Mutex
	admitted        int
	queries         map[*query]struct{}
	claims          []claim                       // oldest first
	wantsCollection bool                          // a claim is waiting
	warmingUp       map[*op.Reservation]time.Time // when the recent queries were admitted
	changed         chan struct{}                 // closed and replaced after each measurement, and when a query ends

	stop func()
}

// Start begins to enforce a limit in bytes. It changes process-wide settings, so a process has at
// most one governor. It returns nil for a limit of 0. Close must follow.
func Start(limit int64) *Governor {
	if limit <= 0 {
		return nil
	}
	processLimit := max(limit, MinProcessBytes)
	runtime := newGoProcess(processLimit)
	g := newGovernor(limit, processLimit, runtime)
	recycle.LimitTotalIdle(processLimit / 16)
	headroom.SetMonitor(g)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { g.run(ctx) })
	g.stop = func() {
		cancel()
		running.Wait()
		headroom.SetMonitor(nil)
		recycle.LimitTotalIdle(0)
		runtime.restore()
	}
	return g
}

func newGovernor(limit, processLimit int64, p process) *Governor {
	return &Governor{
		memory: op.NewProcessMemory(limit, processLimit), processLimit: processLimit, process: p,
		queries: map[*query]struct{}{}, warmingUp: map[*op.Reservation]time.Time{}, changed: make(chan struct{}),
	}
}

// Close stops the governor and restores the settings that Start changed.
func (g *Governor) Close() {
	if g != nil {
		g.stop()
	}
}

// Memory returns the budget of the process; nil for a nil Governor.
func (g *Governor) Memory() *op.Memory {
	if g == nil {
		return nil
	}
	return g.memory
}

// CacheBytes returns the size for a cache that would like to have wanted bytes. A server has a
// handful of caches, and each gets at most 1/64 of the limit.
func (g *Governor) CacheBytes(wanted int) int {
	if g == nil {
		return wanted
	}
	return int(min(int64(wanted), g.processLimit/64))
}

func (g *Governor) run(ctx context.Context) {
	tick := time.NewTicker(sampleInterval)
	defer tick.Stop()
	for {
		g.sample()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// sample measures the process and reacts to the result.
func (g *Governor) sample() {
	usage, began := g.process.measure(), time.Now()
	g.mu.Lock()
	isTight := usage+g.claimedBytes(time.Time{}) > g.processLimit/2
	isUrgent := g.wantsCollection || isTight && len(g.claims) > 0
	g.wantsCollection = false
	g.mu.Unlock()

	// The live heap is known only as of the last collection: it may include finished queries and lack
	// claimed memory. With plenty of room, that does not matter.
	var accurateAt time.Time
	if !isTight {
		accurateAt = began
	}
	if (isUrgent || isTight) && g.process.collect(g.memory.Used(), isUrgent) {
		usage, accurateAt = g.process.measure(), began
		g.abortAbove(usage, g.processLimit+g.processLimit/16)
	} else {
		g.abortAbove(usage, g.processLimit+3*(g.processLimit/16))
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	g.memory.SetProcessUsage(usage + g.claimedBytes(accurateAt))
	g.notifyWaiters()
}

func (g *Governor) abortAbove(usage, threshold int64) {
	if usage > threshold {
		g.abortLargest(usage - threshold)
	}
}

// notifyWaiters wakes the callers of Admit and Claim. The caller holds the mutex.
func (g *Governor) notifyWaiters() {
	close(g.changed)
	g.changed = make(chan struct{})
}
