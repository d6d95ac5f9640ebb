// Package governor keeps a server process within its memory limit.
//
// Operators, planning and the protocols charge their memory to one shared budget (op.Memory). Some
// memory is not accounted for, such as batches between tasks, network buffers, caches and the
// runtime itself. The governor therefore also measures the process and reports the difference to
// the budget as overhead. Its response escalates as usage rises:
//
//   - Above 3/4 of the limit, operators spill and idle results move to disk
//     (op.Memory.IsUnderPressure).
//   - Above 7/8 of the limit, new queries wait (Admit).
//   - At the limit, any account that tries to grow gets an *op.ExhaustedError.
//   - Above 17/16 of the limit, the largest queries are aborted (Track) if a garbage collection
//     confirms the usage. Above 19/16, they are aborted without waiting for a collection.
//
// Code that has no memory account requests permission before a large allocation (Claim, through
// package headroom).
//
// The Go runtime's soft limit is adjusted for the memory mapped outside its heap, so garbage cannot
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

// MinProcessBytes is the smallest limit that is enforced for the whole process. A lower limit
// applies only to the memory accounts, since an idle server already uses about a third of
// MinProcessBytes.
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
	wantsCollection bool                          // a claim is waiting for a garbage collection
	warmingUp       map[*op.Reservation]time.Time // admission times of recent queries
	changed         chan struct{}                 // closed and replaced after each measurement, and when a query ends

	stop func()
}

// Start starts enforcing a limit in bytes. It changes process-wide settings, so a process can have
// at most one governor. It returns nil for a limit of 0. The caller must call Close.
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

// Memory returns the budget of the process, or nil for a nil Governor.
func (g *Governor) Memory() *op.Memory {
	if g == nil {
		return nil
	}
	return g.memory
}

// CacheBytes returns the size to use for a cache, given its preferred size. A server has a handful
// of caches, and each gets at most 1/64 of the limit.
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

	// The size of the live heap was measured at the last garbage collection, so it may include the
	// memory of finished queries and omit claimed memory. This matters only when memory is tight.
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

// notifyWaiters wakes the callers of Admit and Claim. g.mu must be held.
func (g *Governor) notifyWaiters() {
	close(g.changed)
	g.changed = make(chan struct{})
}
