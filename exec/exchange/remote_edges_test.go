package exchange

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/exchange/exchangetest"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// wire simulates a connection between two processes, with credit-based flow control.
type wire struct {
	credit chan struct{}
	way    chan Message // closed at the end of the stream
	in     *Inlet
}

func (w *wire) Send(ctx context.Context, m Message) (op.Flow, error) {
	select {
	case <-w.credit:
	case <-w.in.Stopped():
		m.Release()
		return op.Enough, nil
	case <-ctx.Done():
		m.Release()
		return op.Enough, context.Cause(ctx)
	}
	w.way <- m // this never blocks, because the channel has room for the entire credit
	return op.More, nil
}

func (w *wire) Stopped() bool { return w.in.to.isStopped() }
func (w *wire) Done()         { close(w.way) }

// carry delivers the wire's messages to the inlet.
func (w *wire) carry(t *testing.T) {
	for m := range w.way {
		if err := w.in.Put(m); err != nil {
			t.Error(err)
		}
	}
	w.in.End()
}

// cut creates an edge whose tasks are spread over several simulated processes. Task i runs in
// process at(i).
func cut(
	t *testing.T, spec dag.Edge, producers, consumers, processes int, mem memory.Allocator,
) (edges []*Edge, carriers *sync.WaitGroup) {
	at := func(task int) int { return task % processes }
	carriers = &sync.WaitGroup{}
	edges = make([]*Edge, processes)
	for k := range edges {
		apart := RemoteEdges{Output: func(producer, consumer int) RemoteOutput {
			to := edges[at(consumer)]
			w := &wire{credit: make(chan struct{}, 100), way: make(chan Message, to.Credit())}
			w.in = to.Inlet(producer, consumer, func() { w.credit <- struct{}{} })
			for range to.Credit() {
				w.credit <- struct{}{}
			}
			carriers.Go(func() { w.carry(t) })
			return w
		}}
		for p := range producers {
			apart.Producers = append(apart.Producers, at(p) == k)
		}
		for c := range consumers {
			apart.Consumers = append(apart.Consumers, at(c) == k)
		}
		edges[k] = New(spec, producers, consumers, apart, mem, op.NewMemory(0))
	}
	return edges, carriers
}

// An edge across three processes delivers the same rows as a local edge, and in the same order if
// the edge is ordered.
func TestApart(t *testing.T) {
	exchangetest.CheckSameAcrossProcesses(t, []int{3},
		func(t *testing.T, k exchangetest.Kind, processes, wants int) [][]string {
			mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
			edges, carriers := cut(t, k.Edge, exchangetest.Producers, k.Consumers, processes, mem)
			var senders []exchangetest.Sender
			for p := range exchangetest.Producers {
				senders = append(senders, edges[p%processes].Sender(p))
			}
			var receivers []exchangetest.Receiver
			for c := range k.Consumers {
				r := edges[c%processes].Receiver(c)
				receivers = append(receivers, exchangetest.Receiver{
					Stop: r.Stop, Next: func(ctx context.Context) (*op.Batch, func(), error) {
						m, err := r.Next(ctx)
						return m.Batch, m.Release, err
					},
				})
			}
			got := exchangetest.SendAndReceive(t, mem, senders, receivers, wants)
			carriers.Wait()
			for _, e := range edges {
				e.ReleaseUntaken()
			}
			mem.AssertSize(t, 0)
			return got
		})
}

// A remote producer that exceeds its credit or sends after finishing gets an error, and no memory
// is leaked.
func TestCredit(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	for _, spec := range []dag.Edge{{Kind: dag.Gather}, {Kind: dag.BySplit}} {
		e := New(spec, 2, 1, RemoteEdges{Producers: []bool{true, false}}, mem, op.NewMemory(0))
		if e.Inlet(0, 0, nil) != nil || e.Inlet(2, 0, nil) != nil || e.Inlet(1, 1, nil) != nil ||
			e.Inlet(-1, 0, nil) != nil {
			t.Error("a way in for a task that is here, or that there is none of")
		}
		in := e.Inlet(1, 0, func() {})
		if e.Inlet(1, 0, func() {}) != nil {
			t.Error("a way in twice")
		}
		for i := range 100 {
			err := in.Put(Message{Batch: exchangetest.NumberBatch(mem, i, 1, 2, 3), Split: i})
			if i < e.Credit() && err != nil || i == 99 && !errors.Is(err, errCreditExceeded) {
				t.Errorf("message %d: %v", i, err)
			}
		}
		in.End()
		if err := in.Put(Message{Batch: exchangetest.NumberBatch(mem, 1, 1), Split: 1}); err == nil {
			t.Error("after the end")
		}
		e.ReleaseUntaken()
	}
	mem.AssertSize(t, 0)
}
