package exchange

import (
	"context"
	"errors"
	"sync"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// RemoteEdges specifies which tasks of an edge run in this process and how to reach the others. The
// zero value means that all tasks are local. On a forward edge, each producer always runs in the
// same process as its consumer.
type RemoteEdges struct {
	Producers, Consumers []bool // whether each task is local; nil means that all are local

	// Output returns the connection from a local producer to a remote consumer. It is called once
	// for each pair.
	Output func(producer, consumer int) RemoteOutput
}

func (a RemoteEdges) isLocalProducer(task int) bool { return a.Producers == nil || a.Producers[task] }
func (a RemoteEdges) isLocalConsumer(task int) bool { return a.Consumers == nil || a.Consumers[task] }

// A RemoteOutput connects one producer to one consumer in another process. It must be used only by
// the producer's goroutine.
type RemoteOutput interface {
	// Send sends a message and takes ownership of its batch. It blocks while the producer has no
	// credit (see [Credit]), and returns Enough once the consumer wants no more rows. If the
	// message carries an error that cannot be transmitted, Send returns that error.
	Send(ctx context.Context, m Message) (op.Flow, error)
	// Stopped reports whether the consumer wants no more rows.
	Stopped() bool
	// Done signals the end of the stream. It is called once and does not block.
	Done()
}

type remoteOutlet struct{ RemoteOutput }

func (a remoteOutlet) send(ctx context.Context, m Message) (op.Flow, error) { return a.Send(ctx, m) }
func (a remoteOutlet) isStopped() bool                                      { return a.Stopped() }
func (a remoteOutlet) done()                                                { a.Done() }

// sharedCredit is the number of messages that a remote producer may have in flight to a consumer
// with a shared queue.
const sharedCredit = 4

// An Inlet receives the messages of a remote producer for a local consumer. Except for Stopped, its
// methods must be called from a single goroutine.
type Inlet struct {
	to    *pipe
	taken func()
	ended bool
}

// Inlet returns the Inlet for a remote producer and a local consumer. It returns nil if the edge
// has no such pair or the Inlet was already returned. The consumer's goroutine calls the callback
// named taken for each message that it dequeues. After that call, the producer may send another
// message. The callback must not block.
func (e *Edge) Inlet(producer, consumer int, taken func()) *Inlet {
	switch {
	case producer < 0 || producer >= e.producers || consumer < 0 || consumer >= e.consumers,
		e.remote.isLocalProducer(producer) || !e.remote.isLocalConsumer(consumer), e.spec.Kind == dag.Forward,
		!e.inlets.markReturned(producer, consumer):
		return nil
	case e.separate != nil:
		return &Inlet{to: e.separate[consumer][producer], taken: taken}
	}
	return &Inlet{to: e.common[consumer], taken: taken}
}

// returnedInlets records which inlets have been returned. An inlet must be returned only once,
// because two inlets for the same producer and consumer would end their queue twice.
type returnedInlets struct {
	mu   sync.Mutex
	ways map[[2]int]bool
}

func (g *returnedInlets) markReturned(producer, consumer int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	key := [2]int{producer, consumer}
	if g.ways[key] {
		return false
	}
	if g.ways == nil {
		g.ways = map[[2]int]bool{}
	}
	g.ways[key] = true
	return true
}

// Credit returns the maximum number of messages that each remote producer may have in flight to a
// consumer.
func (e *Edge) Credit() int { return Credit(e.spec.Kind) }

// Credit returns the credit for edges of the given kind. It is for code that sets up connections
// before the Edge exists.
func Credit(kind dag.Kind) int {
	if separatesProducers(kind) {
		return producerQueueBatches
	}
	return sharedCredit
}

// errCreditExceeded indicates a protocol violation by a peer.
var errCreditExceeded = errors.New("producer exceeded its flow control credit")

// Put delivers a message and takes ownership of its batch. It never blocks. It returns an error if
// the producer has exceeded its credit.
func (i *Inlet) Put(m Message) error {
	if i.ended {
		m.Release()
		return errors.New("producer sent a message after the end of its stream")
	}
	if i.to.isStopped() {
		m.Release()
		return nil
	}
	m.taken = i.taken
	select {
	case i.to.remote <- m:
		return nil
	default:
		m.Release()
		return errCreditExceeded
	}
}

// End records that the producer has finished.
func (i *Inlet) End() {
	if !i.ended {
		i.ended = true
		i.to.done()
	}
}

// Stopped returns a channel that is closed once the consumer wants no more rows.
func (i *Inlet) Stopped() <-chan struct{} { return i.to.stopped }
