package turns

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// niceness is the nice value for the threads of long tasks.
const niceness = 5

// lowerPriority locks the goroutine to its thread and lowers the thread's priority. The OS then
// prefers the threads of small queries, requests and the log, including those of other processes.
// The thread exits with the goroutine, because its priority cannot be raised again.
func lowerPriority() {
	runtime.LockOSThread()
	_ = unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), niceness) // on failure, the thread keeps its normal priority
}
