package link

import (
	"context"
	"errors"
	"testing"

	"github.com/rainsql/rainsql/exec/exchange/exchangetest"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestKinds checks that for each kind of edge, consumers receive the same rows over links as within
// one process, and in the same order if the edge is ordered.
func TestKinds(t *testing.T) {
	exchangetest.CheckSameAcrossProcesses(t, []int{2, 3},
		func(t *testing.T, k exchangetest.Kind, processes, wants int) [][]string {
			w := newWorld(t, k.Edge, exchangetest.Producers, k.Consumers, processes, types.INT)
			var senders []exchangetest.Sender
			for _, s := range w.senders() {
				senders = append(senders, s)
			}
			var receivers []exchangetest.Receiver
			for c := range k.Consumers {
				r := w.processes[w.at(c)].edge.Receiver(c)
				receivers = append(receivers, exchangetest.Receiver{
					Stop: r.Stop, Next: func(ctx context.Context) (*op.Batch, func(), error) {
						m, err := r.Next(ctx)
						return m.Batch, m.Release, err
					},
				})
			}
			got := exchangetest.SendAndReceive(t, w.mem, senders, receivers, wants)
			w.end(k.Edge.Kind != dag.Forward && processes > 1)
			return got
		})
}

// end closes all links gracefully and checks that everything sent was received. If the argument
// named some is true, at least one frame must have been sent.
func (w *world) end(some bool) {
	w.t.Helper()
	for _, p := range w.processes {
		if err := p.closeOuts(); err != nil {
			w.t.Errorf("process %d: %v", p.k, err)
		}
		p.server.GracefulStop()
	}
	var sent, received int64
	for _, p := range w.processes {
		sent, received = sent+p.sent.Bytes.Load(), received+p.received.Bytes.Load()
		if err := errors.Join(append(p.failures, p.served...)...); err != nil {
			w.t.Errorf("process %d: %v", p.k, err)
		}
	}
	if sent != received || some && sent == 0 {
		w.t.Errorf("%d bytes sent, %d received", sent, received)
	}
	w.close()
}
