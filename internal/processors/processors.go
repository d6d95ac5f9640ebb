// Package processors reports how many CPUs this process may use for long-running work.
package processors

import (
	"os"
	"runtime"
	"sync"
)

// count caches the original value of GOMAXPROCS, before AddThreads changes it.
var count = sync.OnceValue(func() int { return runtime.GOMAXPROCS(0) })

// Count returns the number of CPUs available to this process, taking container limits into account.
func Count() int { return count() }

// AddThreads raises GOMAXPROCS to three times the number of CPUs, unless the user has set
// GOMAXPROCS. Package turns allows one long task and one short task per CPU, so the remaining
// threads are free for incoming requests. The operating system rather than the Go scheduler then
// divides the CPU time, and it favors short tasks.
func AddThreads() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(3 * Count())
	}
}
