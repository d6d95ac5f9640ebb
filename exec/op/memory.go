package op

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"golang.org/x/sync/semaphore"

	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
)

// Memory is a query's budget on a node, shared by all of its tasks. It is safe
// for concurrent use.
type Memory struct {
	limit int64
	most  bool      // the limit is the server's, which no setting raises
	all   *Memory   // of all queries together; nil: they have no limit
	here  memoryUse // by the accounts
	away  memoryUse // on other nodes, as Report has it

	reloadsOnce sync.Once
	reloads     *semaphore.Weighted // see BeginReload

	// Only the budget of a whole process has these.
	processLimit int64               // 0: the process is not measured
	overhead     atomic.Int64        // bytes that the process uses and no account covers
	smallHeld    atomic.Int64        // by the shares for which IsSmall is true
	queue        *semaphore.Weighted // the bytes that ReserveQueued may hold
}

type memoryUse struct{ used, peak, spill atomic.Int64 }

func (m *memoryUse) updatePeak(used int64) {
	for peak := m.peak.Load(); used > peak && !m.peak.CompareAndSwap(peak, used); {
		peak = m.peak.Load()
	}
}

// NewMemory returns a budget of limit bytes; 0 is without limit.
func NewMemory(limit int64) *Memory { return &Memory{limit: limit} }

// NewProcessMemory returns the budget that all work of a process shares. Accounts may hold limit
// bytes together. They also fail when, with the overhead, the process would exceed processLimit.
func NewProcessMemory(limit, processLimit int64) *Memory {
	return &Memory{limit: limit, processLimit: processLimit, queue: semaphore.NewWeighted(limit / 2)}
}

// SetProcessUsage records how many bytes the process was measured to use. What the accounts do not
// explain counts as overhead until the next call.
func (m *Memory) SetProcessUsage(bytes int64) { m.overhead.Store(max(0, bytes-m.here.used.Load())) }

// ProcessUsage estimates the current usage of the process: the accounts plus the last overhead.
func (m *Memory) ProcessUsage() int64 { return m.here.used.Load() + m.overhead.Load() }

// IsUnderPressure reports whether the process has used three quarters of its memory, so that
// whatever can move data to disk should. It is false for a nil budget.
func (m *Memory) IsUnderPressure() bool {
	if m != nil && m.all != nil {
		m = m.all
	}
	return m != nil && m.processLimit > 0 && m.ProcessUsage() > m.processLimit-m.processLimit/4
}

// Share returns the budget of one query of many: what it holds counts towards m, too. A query may request less than maxBytes; 0 is without limit. Close
// must follow.
func (m *Memory) Share(maxBytes, requested int64) *Memory {
	if requested > 0 && (maxBytes <= 0 || requested < maxBytes) {
		return &Memory{limit: requested, all: m}
	}
	return &Memory{limit: maxBytes, most: true, all: m}
}

// Close gives back what the accounts of a share have not.
func (m *Memory) Close() {
	if m.all != nil {
		held := m.here.used.Swap(0) // its accounts are not used any more
		m.all.here.used.Add(-held)
		m.all.trackSmall(held, 0)
	}
}

// adjustHeld adds to the bytes that are held, or takes from them. The error names the limit that they exceed; they count all the same.
func (m *Memory) adjustHeld(bytes int64, operator string, holds int64) error {
	used := m.here.used.Add(bytes)
	m.here.updatePeak(used)
	var together int64
	if m.all != nil {
		together = m.all.here.used.Add(bytes)
		m.all.here.updatePeak(together)
		m.all.trackSmall(used-bytes, used)
	}
	switch {
	case bytes <= 0:
	case m.limit > 0 && used > m.limit:
		return &ExhaustedError{Operator: operator, Holds: holds, Limit: m.limit, Most: m.most}
	case m.all != nil && m.all.isExceeded(together, used):
		return &ExhaustedError{Operator: operator, Holds: holds, Limit: m.all.limit, All: true}
	}
	return nil
}

// Large queries can take all memory and keep it while a client is slow. So that they do not stop all
// others, a query that holds at most 1/maxLittleShare of the limit may exceed it by 1/spareMemoryShare,
// and one that holds at most tinyBytes by as much again.
const (
	maxLittleShare   = 64
	spareMemoryShare = 16
	tinyBytes        = 128 << 10
)

// IsSmall reports whether a query that holds so many bytes is exempt from the strict limit.
func (m *Memory) IsSmall(bytes int64) bool { return bytes <= m.limit/maxLittleShare }

// trackSmall updates smallHeld for a share that held before bytes and now holds after.
func (m *Memory) trackSmall(before, after int64) {
	var change int64
	if m.IsSmall(before) {
		change -= before
	}
	if m.IsSmall(after) {
		change += after
	}
	if change != 0 {
		m.smallHeld.Add(change)
	}
}

// isExceeded reports whether a query that holds used bytes must not grow while all hold together.
func (m *Memory) isExceeded(together, used int64) bool {
	if m.limit <= 0 {
		return false
	}
	limit, processLimit, overhead := m.limit, m.processLimit, m.overhead.Load()
	if m.IsSmall(used) {
		// Large queries may be far past the limit until they have failed. That must not use up the spare memory.
		if m.smallHeld.Load() <= limit/spareMemoryShare {
			return false
		}
		// Small queries must work even if the overhead alone, such as a large namespace, fills the process.
		overhead = min(overhead, processLimit/2)
		limit += limit / spareMemoryShare
		processLimit += processLimit / spareMemoryShare
		if used <= tinyBytes && processLimit > 0 {
			limit, overhead = limit+m.limit/spareMemoryShare, 0
			processLimit += m.processLimit / spareMemoryShare
		}
	}
	return together > limit || processLimit > 0 && together+overhead > processLimit
}

// Limit is the budget in bytes; 0 is without limit.
func (m *Memory) Limit() int64 { return m.limit }

// Used is how many bytes accounts hold now, with those of Report.
func (m *Memory) Used() int64 { return m.here.used.Load() + m.away.used.Load() }

// Peak is the most that they have held, with the peak of Report.
func (m *Memory) Peak() int64 { return m.here.peak.Load() + m.away.peak.Load() }

// Spilled is how many bytes were written to disk for want of memory, with those of Report.
func (m *Memory) Spilled() int64 { return m.here.spill.Load() + m.away.spill.Load() }

// SetRemoteUsage replaces the sums measured on other nodes. They do not count towards the budget, which is of this node.
func (m *Memory) SetRemoteUsage(used, peak, spilled int64) {
	m.away.used.Store(used)
	m.away.peak.Store(peak)
	m.away.spill.Store(spilled)
}

// ExhaustedError means that a query needs more than its memory_limit.
type ExhaustedError struct {
	Operator string // or function
	Holds    int64  // what the operator holds, in bytes
	Limit    int64
	Most     bool // the limit is that of the server for one query
	All      bool // or that for all of them together
}

// Error has advice for the user.
func (e *ExhaustedError) Error() string {
	limit, holds, reduce := human.Bytes(e.Limit), human.Bytes(e.Holds), "filter earlier"
	if e.Operator == "parsing" || e.Operator == "planning" {
		reduce = "split the statement"
	}
	switch {
	case e.All && e.Holds > e.Limit:
		return fmt.Sprintf("the server is out of memory (--memory = %s), and this query's %s alone needs %s; %s, or start the server with more --memory",
			limit, e.Operator, holds, reduce)
	case e.All:
		return fmt.Sprintf("the server is out of memory (--memory = %s), and this query's %s needs %s; retry when other queries have finished",
			limit, e.Operator, holds)
	case e.Most:
		return fmt.Sprintf("the query needs more than memory_limit = %s, the most that a server gives one: its %s holds %s; "+
			"%s, or have the server started with more --query-memory", limit, e.Operator, holds, reduce)
	}
	return fmt.Sprintf("the query needs more than memory_limit = %s: its %s holds %s; raise it with SET memory_limit, or %s",
		limit, e.Operator, holds, reduce)
}

// ErrorKind implements errkind.Classified.
func (e *ExhaustedError) ErrorKind() errkind.Kind {
	if e.All {
		return errkind.OutOfMemory
	}
	return errkind.MemoryLimit
}

// Hold implements vec.Budget.
func (m *Memory) Hold(function string, more, all int64) error {
	err := m.adjustHeld(more, function, all)
	if err != nil {
		_ = m.adjustHeld(-more, function, 0)
	}
	return err
}

// Recycled is how many bytes of freed memory a query keeps for its next batches.
const Recycled = 32 << 20

// Allocator returns mem for the query's operators and expressions: those that make a row larger than their input ask the budget first.
func (m *Memory) Allocator(mem memory.Allocator) memory.Allocator {
	return &vec.Limited{Allocator: mem, Budget: m, Function: "batch"}
}

// Account is the part of the budget that one operator holds. It is used by its task's
// goroutine only.
type Account struct {
	memory   *Memory
	operator string
	held     int64
}

// Account opens an account for an operator, named in errors.
func (m *Memory) Account(operator string) *Account { return &Account{memory: m, operator: operator} }

// Set sets how many bytes the operator now holds. It fails with an
// *ExhaustedError when the query's budget does not allow it.
func (a *Account) Set(bytes int64) error {
	if a == nil || a.memory == nil {
		return nil
	}
	delta := bytes - a.held
	a.held = bytes
	return a.memory.adjustHeld(delta, a.operator, bytes)
}

// Add adds so many bytes (or takes them, if negative).
func (a *Account) Add(bytes int64) error {
	if a == nil {
		return nil
	}
	return a.Set(a.held + bytes)
}

// Spill notes that the operator has written so many bytes to disk.
func (a *Account) Spill(bytes int64) {
	if a != nil && a.memory != nil {
		a.memory.here.spill.Add(bytes)
	}
}

// Close gives everything back. It is idempotent, and safe on nil.
func (a *Account) Close() {
	if a != nil {
		_ = a.Set(0)
	}
}
