package coordinator

import (
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/internal/vfs"
)

// diskWatchdog monitors each write of the log and the term. In Raft 1.8, a leader with a hung disk
// stays the leader, and failed writes are retried. Both behaviors have caused data loss in other
// systems. A write that fails or takes too long therefore terminates the process: the watchdog
// calls the fatal callback and blocks all writers until releaseWriters is called.
type diskWatchdog struct {
	limit     time.Duration
	fatal     func(error)
	freeSpace func() bool

	once     sync.Once
	failed   chan struct{} // closed when the fatal callback is called
	released chan struct{} // closed by releaseWriters
}

func newWatchdog(limit time.Duration, makeRoom func() bool, fatal func(error)) *diskWatchdog {
	return &diskWatchdog{
		limit: limit, fatal: fatal, freeSpace: makeRoom, failed: make(chan struct{}), released: make(chan struct{}),
	}
}

// releaseWriters unblocks waiting writers. Call it only when they can no longer acknowledge
// anything.
func (w *diskWatchdog) releaseWriters() { close(w.released) }

func (w *diskWatchdog) fail(err error) {
	w.once.Do(func() {
		close(w.failed)
		w.fatal(err)
	})
}

func (w *diskWatchdog) hasFailed() bool {
	select {
	case <-w.failed:
		return true
	default:
		return false
	}
}

// limitSteps is the number of intervals into which the time limit is divided.
const limitSteps = 8

// startTimer calls the given callback once the time limit has passed, unless the returned stop
// function is called first. When a paused process resumes, all its timers fire at once, which would
// look like a hung disk. The limit is therefore divided into short intervals, so that a pause
// consumes only one of them.
func (w *diskWatchdog) startTimer(expired func()) (stop func()) {
	var mu sync.Mutex
	var timer *time.Timer
	left := limitSteps
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(w.limit/limitSteps, func() {
		mu.Lock()
		defer mu.Unlock()
		if left--; left > 0 {
			timer.Reset(w.limit / limitSteps)
		} else if left == 0 {
			go expired()
		}
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		left = 0
		timer.Stop()
	}
}

// write performs one monitored write.
func (w *diskWatchdog) write(operation string, do func() error) error {
	began := time.Now()
	err := w.writeWithinLimit(operation, do)
	if isDiskFull(err) && w.freeSpace != nil && w.freeSpace() {
		err = w.writeWithinLimit(operation, do)
	}
	if err != nil && !w.hasFailed() {
		w.fail(fmt.Errorf("writing the coordinator's %s failed after %v: %w",
			operation, time.Since(began).Round(time.Millisecond), err))
	}
	if w.hasFailed() {
		<-w.released
		return errDiskFailed
	}
	return nil
}

var errDiskFailed = errors.New("the coordinator's disk has failed")

func (w *diskWatchdog) writeWithinLimit(operation string, do func() error) error {
	stop := w.startTimer(func() {
		w.fail(fmt.Errorf("writing the coordinator's %s took longer than %v: the disk is not responding",
			operation, w.limit))
	})
	defer stop()
	return do()
}

// isDiskFull reports whether a write ran out of space and may be retried. A failed fsync is never
// retried.
func isDiskFull(err error) bool {
	var path *fs.PathError
	return errors.As(err, &path) && path.Op == "write" && vfs.IsNoSpace(err)
}

// watchedStable stores the term and the vote, with writes monitored by the watchdog.
type watchedStable struct {
	raft.StableStore
	watchdog *diskWatchdog
}

func (s watchedStable) Set(key, val []byte) error {
	return s.watchdog.write("vote", func() error { return s.StableStore.Set(key, val) })
}

func (s watchedStable) SetUint64(key []byte, val uint64) error {
	err := s.watchdog.write("term", func() error { return s.StableStore.SetUint64(key, val) })
	if errors.Is(err, errDiskFailed) && string(key) == currentTerm {
		// Raft would panic on an error. It is safe to hide this error, because later writes of
		// votes and entries still fail.
		return nil
	}
	return err
}
