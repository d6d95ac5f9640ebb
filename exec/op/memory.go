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

// Memory is a query's memory budget on one node, shared by all of its tasks. It is safe for
// concurrent use.
type Memory struct {
	limit       int64
	isServerCap bool      // the limit is a server-wide cap that settings cannot raise
	all         *Memory   // the budget shared by all queries, or nil
	local       memoryUse // usage of the local accounts
	remote      memoryUse // usage on other nodes, from SetRemoteUsage

	reloadsOnce sync.Once
	reloads     *semaphore.Weighted // see BeginReload

	// The remaining fields are used only if this is the process-wide budget.
	processLimit int64               // 0 if the process's memory usage is not measured
	overhead     atomic.Int64        // bytes used by the process outside of any account
	smallHeld    atomic.Int64        // bytes held by small queries; see IsSmall
	queue        *semaphore.Weighted // limits the bytes held through ReserveQueued
}

type memoryUse struct{ used, peak, spill atomic.Int64 }

func (m *memoryUse) updatePeak(used int64) {
	for peak := m.peak.Load(); used > peak && !m.peak.CompareAndSwap(peak, used); {
		peak = m.peak.Load()
	}
}

// NewMemory returns a budget of limit bytes. A limit of 0 means no limit.
func NewMemory(limit int64) *Memory { return &Memory{limit: limit} }

// NewProcessMemory returns the budget shared by all work in a process. The accounts may hold up to
// limit bytes in total. In addition, an account cannot grow if that total plus the overhead would
// exceed processLimit.
func NewProcessMemory(limit, processLimit int64) *Memory {
	return &Memory{limit: limit, processLimit: processLimit, queue: semaphore.NewWeighted(limit / 2)}
}

// SetProcessUsage records the measured memory usage of the process. Any usage that is not charged
// to an account counts as overhead until the next call.
func (m *Memory) SetProcessUsage(bytes int64) { m.overhead.Store(max(0, bytes-m.local.used.Load())) }

// ProcessUsage estimates the current memory usage of the process as the sum of all accounts plus
// the most recently measured overhead.
func (m *Memory) ProcessUsage() int64 { return m.local.used.Load() + m.overhead.Load() }

// IsUnderPressure reports whether the process has used three quarters of its memory, in which case
// anything that can spill to disk should do so. It returns false for a nil budget.
func (m *Memory) IsUnderPressure() bool {
	if m != nil && m.all != nil {
		m = m.all
	}
	return m != nil && m.processLimit > 0 && m.ProcessUsage() > m.processLimit-m.processLimit/4
}

// Share returns a budget for one query. Its usage also counts against m. Its limit is the lower of
// maxBytes and the requested limit, where 0 means no limit. The caller must call Close.
func (m *Memory) Share(maxBytes, requested int64) *Memory {
	if requested > 0 && (maxBytes <= 0 || requested < maxBytes) {
		return &Memory{limit: requested, all: m}
	}
	return &Memory{limit: maxBytes, isServerCap: true, all: m}
}

// Close releases any bytes that are still held by the accounts of a budget returned by Share.
func (m *Memory) Close() {
	if m.all != nil {
		held := m.local.used.Swap(0) // the accounts are no longer in use
		m.all.local.used.Add(-held)
		m.all.trackSmall(held, 0)
	}
}

// adjustHeld adds bytes, which may be negative, to the usage. It returns an error if a limit is
// exceeded, but the bytes are counted either way.
func (m *Memory) adjustHeld(bytes int64, operator string, holds int64) error {
	used := m.local.used.Add(bytes)
	m.local.updatePeak(used)
	var together int64
	if m.all != nil {
		together = m.all.local.used.Add(bytes)
		m.all.local.updatePeak(together)
		m.all.trackSmall(used-bytes, used)
	}
	switch {
	case bytes <= 0:
	case m.limit > 0 && used > m.limit:
		return &ExhaustedError{Operator: operator, Holds: holds, Limit: m.limit, Most: m.isServerCap}
	case m.all != nil && m.all.isExceeded(together, used):
		return &ExhaustedError{Operator: operator, Holds: holds, Limit: m.all.limit, All: true}
	}
	return nil
}

// Large queries can take all memory and hold it while a client is slow. To keep them from blocking
// all other queries, small queries get some spare memory. A query that holds at most
// limit/maxLittleShare bytes may exceed the limit by limit/spareMemoryShare bytes. A query that
// holds at most tinyBytes may exceed the limit by twice that amount.
const (
	maxLittleShare   = 64
	spareMemoryShare = 16
	tinyBytes        = 128 << 10
)

// IsSmall reports whether a query that holds the given number of bytes is exempt from the strict
// limit.
func (m *Memory) IsSmall(bytes int64) bool { return bytes <= m.limit/maxLittleShare }

// trackSmall updates smallHeld when a query's usage changes, given its old and new usage.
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

// isExceeded reports whether a query must stop growing, given its own usage (used) and the total
// usage of all queries (together).
func (m *Memory) isExceeded(together, used int64) bool {
	if m.limit <= 0 {
		return false
	}
	limit, processLimit, overhead := m.limit, m.processLimit, m.overhead.Load()
	if m.IsSmall(used) {
		// Large queries may go far over the limit before they fail. Their excess usage must not
		// consume the spare memory that is reserved for small queries.
		if m.smallHeld.Load() <= limit/spareMemoryShare {
			return false
		}
		// Small queries must work even if the overhead alone fills the process, for example because
		// of a large namespace.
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

// Limit returns the budget in bytes, or 0 if there is no limit.
func (m *Memory) Limit() int64 { return m.limit }

// Used returns the current usage in bytes, including remote usage.
func (m *Memory) Used() int64 { return m.local.used.Load() + m.remote.used.Load() }

// Peak returns the peak usage in bytes, including the remote peak.
func (m *Memory) Peak() int64 { return m.local.peak.Load() + m.remote.peak.Load() }

// Spilled returns the number of bytes spilled to disk, including on other nodes.
func (m *Memory) Spilled() int64 { return m.local.spill.Load() + m.remote.spill.Load() }

// SetRemoteUsage sets the totals measured on other nodes. They do not count against the budget,
// which is per node.
func (m *Memory) SetRemoteUsage(used, peak, spilled int64) {
	m.remote.used.Store(used)
	m.remote.peak.Store(peak)
	m.remote.spill.Store(spilled)
}

// ExhaustedError means that a query needs more than its memory_limit.
type ExhaustedError struct {
	Operator string // name of the operator or function
	Holds    int64  // bytes held by the operator
	Limit    int64
	Most     bool // Limit is the server's per-query cap
	All      bool // Limit is the server's limit for all queries
}

// Error returns a message that suggests a fix.
func (e *ExhaustedError) Error() string {
	limit, holds, reduce := human.Bytes(e.Limit), human.Bytes(e.Holds), "filter earlier"
	if e.Operator == "parsing" || e.Operator == "planning" {
		reduce = "split the statement"
	}
	switch {
	case e.All && e.Holds > e.Limit:
		return fmt.Sprintf("the server is out of memory (--memory = %s), and this query's %s alone needs %s; %s, "+
			"or start the server with more --memory",
			limit, e.Operator, holds, reduce)
	case e.All:
		return fmt.Sprintf("the server is out of memory (--memory = %s), and this query's %s needs %s; "+
			"retry when other queries have finished",
			limit, e.Operator, holds)
	case e.Most:
		return fmt.Sprintf("the query needs more than memory_limit = %s, the server's maximum per query: "+
			"its %s holds %s; %s, or start the server with more --query-memory", limit, e.Operator, holds, reduce)
	}
	return fmt.Sprintf("the query needs more than memory_limit = %s: its %s holds %s; "+
		"raise it with SET memory_limit, or %s",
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

// Recycled is the number of bytes of freed memory that a query keeps for reuse by later batches.
const Recycled = 32 << 20

// Allocator wraps mem for use by the query's operators and expressions. If their output can be
// larger than their input, they check the budget before allocating.
func (m *Memory) Allocator(mem memory.Allocator) memory.Allocator {
	return &vec.Limited{Allocator: mem, Budget: m, Function: "batch"}
}

// An Account is the part of the budget that one operator holds. It must be used only by its task's
// goroutine.
type Account struct {
	memory   *Memory
	operator string
	held     int64
}

// Account opens an account. The operator name is used in error messages.
func (m *Memory) Account(operator string) *Account { return &Account{memory: m, operator: operator} }

// Set sets the number of bytes that the operator holds. It returns an *ExhaustedError if the
// query's budget is exceeded.
func (a *Account) Set(bytes int64) error {
	if a == nil || a.memory == nil {
		return nil
	}
	delta := bytes - a.held
	a.held = bytes
	return a.memory.adjustHeld(delta, a.operator, bytes)
}

// Add adjusts the bytes held by the given amount, which may be negative.
func (a *Account) Add(bytes int64) error {
	if a == nil {
		return nil
	}
	return a.Set(a.held + bytes)
}

// Spill records that the operator has written the given number of bytes to disk.
func (a *Account) Spill(bytes int64) {
	if a != nil && a.memory != nil {
		a.memory.local.spill.Add(bytes)
	}
}

// Close releases all bytes held. It is idempotent and safe to call on a nil Account.
func (a *Account) Close() {
	if a != nil {
		_ = a.Set(0)
	}
}
