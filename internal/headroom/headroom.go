// Package headroom lets code that has no query budget at hand, such as the sampling of a file during
// planning, ask whether the process can afford a large allocation. Memory belongs to the process, so
// the answer comes from one process-wide Monitor. Without one, everything is affordable.
package headroom

import "sync/atomic"

// Monitor knows the memory usage and limit of the process. It is safe for concurrent use.
type Monitor interface {
	// Claim returns an error if there is no room for bytes more. It may block briefly.
	Claim(purpose string, bytes int64) error
	// Hold sets bytes aside until release is called, or returns an error if there is no room.
	Hold(purpose string, bytes int64) (release func(), err error)
	// IsUnderPressure reports whether buffers should be flushed early.
	IsUnderPressure() bool
}

var monitor atomic.Pointer[Monitor]

// SetMonitor installs the monitor of the process; nil removes it.
func SetMonitor(m Monitor) {
	if m == nil {
		monitor.Store(nil)
		return
	}
	monitor.Store(&m)
}

// minClaim is the size below which an allocation is not worth asking about.
const minClaim = 4 << 20

// Claim is called before allocating about that many bytes on the Go heap. purpose names them in the
// error. A claim is not released: the monitor measures the heap and so notices when they are freed.
func Claim(purpose string, bytes int64) error {
	if m := monitor.Load(); m != nil && bytes >= minClaim {
		return (*m).Claim(purpose, bytes)
	}
	return nil
}

// Hold is Claim for work that allocates gradually, such as parsing: the room stays reserved until
// release is called. Unless Hold fails, release must follow.
func Hold(purpose string, bytes int64) (release func(), err error) {
	if m := monitor.Load(); m != nil && bytes >= minClaim {
		return (*m).Hold(purpose, bytes)
	}
	return func() {}, nil
}

// IsLow reports whether the process is short of memory.
func IsLow() bool {
	m := monitor.Load()
	return m != nil && (*m).IsUnderPressure()
}
