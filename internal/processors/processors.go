// Package processors reports how many CPUs this process may use for long-running work.
package processors

import (
	"os"
	"runtime"
	"sync"
)

// count caches the value of GOMAXPROCS from before AddThreads changes it.
var count = sync.OnceValue(func() int { return runtime.GOMAXPROCS(0) })

// Count returns the number of CPUs available to this process, taking container limits into account.
func Count() int { return count() }

// AddThreads raises GOMAXPROCS to three times the number of CPUs, unless the user has set
// GOMAXPROCS. Package turns allows one long task and one short task per CPU, so the remaining
// threads are free for incoming requests. The operating system rather than the Go scheduler then
// shares the CPUs, and it favors short work.
func AddThreads() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(3 * Count())
	}
}
