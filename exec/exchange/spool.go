package exchange

import (
	"context"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
)

// maxSpoolMemory is the number of bytes that a spool buffers in memory before it spills to disk.
const maxSpoolMemory = 32 << 20

// A spool is a FIFO queue that never blocks its writer. Unread messages are buffered in memory, and
// spill to a temporary file beyond maxSpoolMemory or when the query's budget is short. It has one
// writer and one reader.
type spool struct {
	mem     memory.Allocator
	budget  *op.Memory
	account *op.Account // this spool's account in the budget

	mu      sync.Mutex
	queue   []queuedMessage // the oldest messages, in memory
	bytes   int64
	file    *spoolFile // the newer messages that were spilled, or nil
	ended   bool
	stopped bool
	changed chan struct{} // wakes the reader; has capacity 1
	limit   int64
}

type queuedMessage struct {
	Message
	bytes int64
}

func newSpool(mem memory.Allocator, budget *op.Memory) *spool {
	return &spool{
		mem: mem, budget: budget, account: budget.Account("shared table"), changed: make(chan struct{}, 1),
		limit: maxSpoolMemory,
	}
}

func (s *spool) send(ctx context.Context, m Message) (op.Flow, error) {
	if ctx.Err() != nil {
		m.Release()
		return op.Enough, context.Cause(ctx)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.wakeWaiters()
	if s.stopped {
		m.Release()
		return op.Enough, nil
	}
	h := queuedMessage{Message: m}
	if m.Batch != nil {
		h.bytes = batchMemory(m.Batch)
	}
	if s.file == nil && s.reserveMemory(h.bytes) {
		s.queue = append(s.queue, h)
		return op.More, nil
	}
	defer m.Release()
	if s.file == nil {
		f, err := newSpoolFile()
		if err != nil {
			return op.Enough, err
		}
		s.file = f
	}
	before := s.file.Size()
	err := s.file.append(s.mem, m)
	s.account.Spill(s.file.Size() - before)
	return op.More, err
}

// reserveMemory tries to reserve more bytes for the queue. It leaves three quarters of the query's
// budget to the operators, because some operators cannot spill.
func (s *spool) reserveMemory(bytes int64) bool {
	if all := s.budget.Limit(); all > 0 && s.budget.Used()+bytes > all/4 || s.budget.IsUnderPressure() {
		return false
	}
	if s.bytes+bytes > s.limit || s.account.Set(s.bytes+bytes) != nil {
		_ = s.account.Set(s.bytes) // shrinking cannot fail
		return false
	}
	s.bytes += bytes
	return true
}

func (s *spool) wakeWaiters() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *spool) isStopped() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stopped
}

func (s *spool) done() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	s.wakeWaiters()
}

func (s *spool) receive(ctx context.Context) (Message, bool, error) {
	for {
		m, ok, ended, err := s.takeNext()
		if err != nil || ok || ended {
			return m, ok, err
		}
		if err := s.wait(ctx); err != nil {
			return Message{}, false, err
		}
	}
}

// wait blocks until the spool changes.
func (s *spool) wait(ctx context.Context) error {
	defer StartWaitTimer(ctx)()
	select {
	case <-s.changed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// takeNext returns the next message, if one is available.
func (s *spool) takeNext() (m Message, ok, ended bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) > 0 {
		h := s.queue[0]
		s.queue[0] = queuedMessage{}
		s.queue = s.queue[1:]
		s.bytes -= h.bytes
		_ = s.account.Set(s.bytes)
		return h.Message, true, false, nil
	}
	if s.file != nil {
		m, err := s.file.next(s.mem)
		if err == nil && s.file.empty() { // the file is drained, so buffer new messages in memory again
			err = s.file.Close()
			s.file = nil
		}
		return m, err == nil, false, err
	}
	return Message{}, false, s.ended || s.stopped, nil
}

func (s *spool) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	s.wakeWaiters()
}

func (s *spool) drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.queue {
		h.Release()
	}
	s.queue, s.bytes = nil, 0
	if s.file != nil {
		_ = s.file.Close() // an error can affect only messages that are being discarded
		s.file = nil
	}
	s.account.Close()
}
