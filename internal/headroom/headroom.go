// Package headroom checks whether the process has enough memory for a large allocation. It is for
// code that has no query budget, such as file sampling during planning. The checks use a single
// process-wide Monitor, and always succeed if no Monitor is installed.
package headroom

import "sync/atomic"

// A Monitor tracks the memory usage and limit of the process. It is safe for concurrent use.
type Monitor interface {
	// Claim returns an error if the given number of additional bytes is not available. It may block
	// briefly.
	Claim(purpose string, bytes int64) error
	// Hold reserves memory until the returned function is called, or returns an error if the memory
	// is not available.
	Hold(purpose string, bytes int64) (release func(), err error)
	// IsUnderPressure reports whether buffers should be flushed early.
	IsUnderPressure() bool
}

var monitor atomic.Pointer[Monitor]

// SetMonitor installs the process-wide monitor. Passing nil removes it.
func SetMonitor(m Monitor) {
	if m == nil {
		monitor.Store(nil)
		return
	}
	monitor.Store(&m)
}

// minClaim is the size below which allocations are not checked.
const minClaim = 4 << 20

// Claim checks that about the given number of bytes can be allocated on the Go heap. The purpose
// argument describes the allocation in the error message. A claim does not need to be released,
// because the monitor measures the heap and notices when the memory is freed.
func Claim(purpose string, bytes int64) error {
	if m := monitor.Load(); m != nil && bytes >= minClaim {
		return (*m).Claim(purpose, bytes)
	}
	return nil
}

// Hold is like Claim for work that allocates gradually, such as parsing. The memory stays reserved
// until the returned function is called, which the caller must do if Hold succeeds.
func Hold(purpose string, bytes int64) (release func(), err error) {
	if m := monitor.Load(); m != nil && bytes >= minClaim {
		return (*m).Hold(purpose, bytes)
	}
	return func() {}, nil
}

// IsLow reports whether the process is low on memory.
func IsLow() bool {
	m := monitor.Load()
	return m != nil && (*m).IsUnderPressure()
}
