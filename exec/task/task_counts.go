package task

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/exec/exchange"
)

// A taskCounter holds the running statistics of one task, and may be read while the task runs. It
// is always enabled, because it costs only a few additions per batch.
type taskCounter struct {
	in, out, bytes atomic.Int64
	began, ended   atomic.Int64 // Unix time in µs; 0 until set
	failed         atomic.Bool
	waited         exchange.TaskWaitTime
}

// TaskCount is a snapshot of a task's statistics.
type TaskCount struct {
	Stage, Task int
	In          int64         // rows read, generated or received
	Out         int64         // rows sent, written or returned; broadcast rows count once
	Bytes       int64         // bytes read from files
	Began       time.Time     // zero if the task has not started
	Spent       time.Duration // time from Began until now or the task's end
	Waited      time.Duration // the part of Spent during which the task was blocked on other tasks
	Over        bool
	Failed      bool // ended early because this or another task failed
}

// Counts returns the statistics of each local task. It may be called while the tasks run.
func (p *Running) Counts() []TaskCount {
	now := time.Now()
	list := make([]TaskCount, 0, len(p.r.tasks))
	for _, t := range p.r.tasks {
		c := t.count
		n := TaskCount{
			Stage: t.stage.ID, Task: t.index, In: c.in.Load(), Out: c.out.Load(), Bytes: c.bytes.Load(),
			Waited: c.waited.Total(now),
		}
		end := c.ended.Load()
		if began := c.began.Load(); began != 0 {
			n.Began, n.Over, n.Failed = time.UnixMicro(began), end != 0, c.failed.Load()
			until := now
			if n.Over {
				until = time.UnixMicro(end)
			}
			n.Spent = max(0, until.Sub(n.Began))
		}
		list = append(list, n)
	}
	return list
}

// begin records the start of the task, and returns a context whose waits are counted.
func (c *taskCounter) begin(ctx context.Context) context.Context {
	c.began.Store(time.Now().UnixMicro())
	return exchange.CountWaits(ctx, &c.waited)
}

// end records the end of the task and whether it failed.
func (c *taskCounter) end(err error) {
	c.failed.Store(err != nil)
	c.ended.Store(time.Now().UnixMicro())
}
