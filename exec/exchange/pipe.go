package exchange

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/rainsql/rainsql/exec/op"
)

// A Message is either a batch, which the receiver owns, or a marker for the start or end of a
// split. Batch is nil in a marker.
type Message struct {
	Batch  *op.Batch
	Split  int   // split of the batch or marker; -1 if there is no split
	Begins bool  // marks the start of the split
	Err    error // error that ends the stream at this split, if the receiver reaches the split

	taken func() // called when a receiver dequeues the message; may be nil
}

// A Sender is a producer task's end of an edge. It must be used only by the task's goroutine.
type Sender interface {
	// Send sends a batch, which it borrows. It blocks while the receivers' queues are full, and
	// returns Enough when no receiver wants more rows.
	Send(ctx context.Context, b *op.Batch) (op.Flow, error)
	// BeginSplit announces that any following rows belong to the given split. This lets a receiver
	// that orders splits proceed without waiting for those rows.
	BeginSplit(ctx context.Context, split int) error
	// EndSplit announces that all rows of a split have been sent.
	EndSplit(ctx context.Context, split int) error
	// Fail sends the error that ended a split. A receiver that orders splits reports the error only
	// if it reaches that split. Fail returns false if no receiver would see the error.
	Fail(ctx context.Context, split int, cause error) bool
	// Close signals the end of the stream. It is idempotent.
	Close()
}

// A Receiver is a consumer task's end of an edge. It is not safe for concurrent use.
type Receiver interface {
	// Next waits for the next message. It returns io.EOF after the last one.
	Next(ctx context.Context) (Message, error)
	// Stop signals the senders that no more rows are wanted, and discards the messages in flight.
	// It is idempotent.
	Stop()
}

// An outlet is a sender's connection to one receiver.
type outlet interface {
	send(ctx context.Context, m Message) (op.Flow, error) // takes ownership of the batch
	isStopped() bool
	done() // each writer calls this method once, when it has finished
}

// A messageQueue carries messages from senders to one receiver.
type messageQueue interface {
	outlet
	receive(ctx context.Context) (m Message, ok bool, err error)
	stop()
	drain() // releases the unreceived messages
}

// A pipe is a bounded channel with one or more writers. The reader can stop it early.
type pipe struct {
	ch      chan Message
	remote  chan Message // messages from remote writers, sized for their total credit; may be nil
	writers atomic.Int32
	stopped chan struct{}
	once    sync.Once
}

func newPipe(writers, capacity int) *pipe {
	p := &pipe{ch: make(chan Message, capacity), stopped: make(chan struct{})}
	p.writers.Store(int32(writers))
	return p
}

// send enqueues a message and takes ownership of its batch.
func (p *pipe) send(ctx context.Context, m Message) (op.Flow, error) {
	select {
	case <-p.stopped:
		m.Release()
		return op.Enough, nil
	default:
	}
	select {
	case p.ch <- m:
		return op.More, nil
	default:
	}
	defer StartWaitTimer(ctx)()
	select {
	case p.ch <- m:
		return op.More, nil
	case <-p.stopped:
		m.Release()
		return op.Enough, nil
	case <-ctx.Done():
		m.Release()
		return op.Enough, context.Cause(ctx)
	}
}

// Release releases the message's batch, if any.
func (m Message) Release() {
	if m.Batch != nil {
		m.Batch.Release()
	}
}

func (p *pipe) isStopped() bool {
	select {
	case <-p.stopped:
		return true
	default:
		return false
	}
}

// done marks one writer as finished. Each writer calls it once.
func (p *pipe) done() {
	if p.writers.Add(-1) == 0 {
		close(p.ch)
	}
}

func (p *pipe) receive(ctx context.Context) (m Message, ok bool, err error) {
	select {
	case m, ok = <-p.ch:
		m, ok = p.orRemote(m, ok)
		return m.markTaken(), ok, nil
	case m = <-p.remote:
		return m.markTaken(), true, nil
	default:
	}
	defer StartWaitTimer(ctx)()
	select {
	case m, ok = <-p.ch:
		m, ok = p.orRemote(m, ok)
		return m.markTaken(), ok, nil
	case m = <-p.remote:
		return m.markTaken(), true, nil
	case <-ctx.Done():
		return Message{}, false, context.Cause(ctx)
	}
}

// orRemote returns message m if the ok argument is true. A false value means that all writers are
// done. In that case, orRemote returns the next remaining remote message, if any.
func (p *pipe) orRemote(m Message, ok bool) (Message, bool) {
	if ok {
		return m, true
	}
	select {
	case m = <-p.remote:
		return m, true
	default:
		return Message{}, false
	}
}

// markTaken runs the message's dequeue callback and returns the message.
func (m Message) markTaken() Message {
	if m.taken != nil {
		m.taken()
		m.taken = nil
	}
	return m
}

func (p *pipe) stop() { p.once.Do(func() { close(p.stopped) }) }

// drain releases the unreceived messages. All writers must be done, or the pipe must be stopped.
func (p *pipe) drain() {
	for {
		select {
		case m, ok := <-p.ch:
			if m, ok = p.orRemote(m, ok); !ok {
				return
			}
			m.Release()
		case m := <-p.remote:
			m.Release()
		default:
			return
		}
	}
}
