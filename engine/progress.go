package engine

import (
	"time"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/task"
)

// A ProgressWatcher is a Handler that observes the progress of queries.
type ProgressWatcher interface {
	// Watch is called when a query starts running. The returned function is called once, after the
	// query ends and before its outcome is reported. In between, another goroutine may deliver
	// rows.
	Watch(p *Progress) (done func())
}

// Progress provides the statistics of a running query. It is safe for concurrent use and remains
// valid after the query ends.
type Progress struct {
	begin time.Time
	stats *task.Stats
	mem   *op.Memory
}

// A Snapshot holds the statistics of a query at one point in time.
type Snapshot struct {
	Elapsed     time.Duration
	Waiting     bool  // waiting for cluster slots
	Rows, Bytes int64 // amounts read so far
	Done, Total int64 // processed and total input bytes; Total is -1 if unknown
	Sorting     int64 // rows to sort
	Sorted      int64 // rows sorted so far
	Memory      int64 // bytes currently held by operators
	Spilled     int64 // bytes written to temporary files
}

// Snapshot returns the current statistics.
func (p *Progress) Snapshot() Snapshot {
	done, total := p.stats.Covered()
	return Snapshot{
		Elapsed: time.Since(p.begin), Waiting: p.stats.Waiting.Load(),
		Rows: p.stats.Rows.Load() + p.stats.Made.Load(), Bytes: p.stats.Bytes.Load(),
		Done: done, Total: total,
		Sorting: p.stats.Sorts.Rows.Load(), Sorted: p.stats.Sorts.Done.Load(),
		Memory: p.mem.Used(), Spilled: p.mem.Spilled(),
	}
}

// startProgress starts progress reporting if the handler is a ProgressWatcher.
func startProgress(h Handler, p *Progress) (done func()) {
	if w, ok := h.(ProgressWatcher); ok {
		return w.Watch(p)
	}
	return func() {}
}
