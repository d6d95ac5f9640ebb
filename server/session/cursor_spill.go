package session

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/internal/errkind"
)

// SpillAfter is how long a paused cursor blocks its statement before spilling. Only tests change
// it.
var SpillAfter = time.Minute

// pressureCheckInterval is how often a paused cursor checks for memory pressure. Under pressure,
// the cursor spills early. A client that is actively fetching does not pause for this long.
const pressureCheckInterval = time.Second

// Per-cursor and per-process limits on spilled rows.
const (
	maxSpilledBytes      = 4 << 30
	maxTotalSpilledBytes = 16 << 30
)

var totalSpilledBytes atomic.Int64

// SpilledBytes returns the total disk space used by paused cursors.
func SpilledBytes() int64 { return totalSpilledBytes.Load() }

var errSpillLimit = errkind.SpillLimit.Wrap(&connect.Error{
	Msg:  "unfetched cursor rows exceed the disk limit of 4 GB per cursor or 16 GB in total",
	Hint: "fetch the rows sooner, or select fewer rows",
})

// idleState is the state of a cursor whose client is not fetching.
type idleState struct {
	mu      sync.Mutex  // also guards the cursor's Batch between Pause and Resume
	timer   *time.Timer // runs while the cursor is paused
	since   time.Time
	spilled *spilledRows // nil until the cursor spills
}

// Pause indicates that the client may not fetch for a while. After SpillAfter, or sooner under
// memory pressure, the remaining rows are spilled to disk so that the statement can finish and
// release its memory and slots. The caller must call Resume before calling Next.
func (c *Cursor) Pause() {
	c.idle.mu.Lock()
	defer c.idle.mu.Unlock()
	select {
	case <-c.ended:
		if c.Row >= c.Batch.Rows && len(c.batches) == 0 {
			return
		}
	default:
	}
	if c.idle.spilled == nil && c.idle.timer == nil {
		c.idle.since = time.Now()
		c.idle.timer = time.AfterFunc(min(SpillAfter, pressureCheckInterval), c.spillIfDue)
	}
}

// Resume ends a pause.
func (c *Cursor) Resume() {
	c.idle.mu.Lock()
	defer c.idle.mu.Unlock()
	if c.idle.timer != nil {
		c.idle.timer.Stop()
		c.idle.timer = nil
	}
}

// spillIfDue writes the statement's remaining rows to disk if it is time to spill.
func (c *Cursor) spillIfDue() {
	s := c.beginSpill()
	if s == nil {
		return
	}
	for b := range c.batches {
		if err := s.add(b); err != nil {
			c.cancel(err)
		}
		c.release(b)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isComplete = true
	s.changed.Broadcast()
}

// beginSpill moves the current batch to a new spill file. It returns nil if it is not time to
// spill.
func (c *Cursor) beginSpill() *spilledRows {
	c.idle.mu.Lock()
	defer c.idle.mu.Unlock()
	if c.idle.timer == nil || c.idle.spilled != nil { // the client resumed fetching
		return nil
	}
	if left := SpillAfter - time.Since(c.idle.since); left > 0 && !c.options.Memory.IsUnderPressure() {
		c.idle.timer.Reset(min(left, pressureCheckInterval))
		return nil
	}
	s := &spilledRows{}
	s.changed = sync.NewCond(&s.mu)
	s.file, s.err = spill.New()
	c.idle.spilled = s
	if c.Row < c.Batch.Rows {
		_ = s.add(c.Batch) // read() reports any error; Row now indexes the spilled copy
	} else {
		c.Row = 0
	}
	c.releaseBatch()
	return s
}

func (c *Cursor) nextSpilled(flush func() error) (ok bool, err error) {
	if err := flush(); err != nil {
		return false, err
	}
	if c.Batch, err = c.idle.spilled.read(); err != nil || c.Batch.Rows > 0 {
		return err == nil, err
	}
	return false, c.Wait()
}

// spilledRows is a file of batches that one goroutine reads while another appends to it.
type spilledRows struct {
	mu         sync.Mutex
	changed    *sync.Cond // signaled when the file grows or is complete
	file       *spill.File
	next       int64 // offset of the next batch to read
	isComplete bool
	err        error // the error that stopped the spill
}

func (s *spilledRows) add(b connect.Batch) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.err != nil:
	case s.file.Size()-s.next > maxSpilledBytes, totalSpilledBytes.Load() > maxTotalSpilledBytes:
		s.err = errSpillLimit
	default:
		before := s.file.Size()
		s.err = s.file.Append(memory.DefaultAllocator, spill.BatchTag{}, &op.Batch{Cols: b.Columns, Rows: b.Rows})
		totalSpilledBytes.Add(s.file.Size() - before)
	}
	s.changed.Broadcast()
	return s.err
}

// read waits for the next batch. At the end, it returns an empty batch.
func (s *spilledRows) read() (connect.Batch, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.err == nil && !s.isComplete && s.next == s.file.Size() {
		s.changed.Wait()
	}
	if s.err != nil || s.next == s.file.Size() {
		return connect.Batch{}, s.err
	}
	_, b, next, err := s.file.Read(memory.DefaultAllocator, s.next)
	if s.next = next; err != nil {
		return connect.Batch{}, err
	}
	return connect.Batch{Columns: b.Cols, Rows: b.Rows}, nil
}

// close waits for the statement to finish and then removes the file.
func (s *spilledRows) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.isComplete {
		s.changed.Wait()
	}
	if s.file != nil {
		totalSpilledBytes.Add(-s.file.Size())
		_ = s.file.Close() // the rows are no longer needed
		s.file = nil
	}
}
