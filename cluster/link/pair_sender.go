package link

import (
	"context"
	"sync"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/exec/op"
)

// targetFrameBytes is the approximate size of a frame. A larger row is sent in a single frame.
const targetFrameBytes = 1 << 20

// pairSender sends the messages of one producer-consumer pair. The producer's goroutine calls its
// methods, while the Sender concurrently adds credit and closes the channel named enough.
type pairSender struct {
	out    *Sender
	pair   Pair
	credit chan struct{} // one token per message that the consumer can accept
	enough chan struct{} // closed when the consumer stops
	once   sync.Once
}

// Send implements exchange.RemoteOutput.
func (w *pairSender) Send(ctx context.Context, m exchange.Message) (op.Flow, error) {
	if m.Err != nil {
		if passes := w.out.edge.SendsError; passes == nil || !passes(m.Err) {
			return op.Enough, m.Err
		}
		return w.send(ctx, frame.Message{Kind: frame.Error, Split: m.Split, Text: m.Err.Error()})
	}
	if m.Batch == nil { // a message without a batch marks a split boundary, which is needed to gather rows by split
		return w.send(ctx, frame.Message{Kind: frame.EndSplit, Split: m.Split})
	}
	defer m.Batch.Release()
	flow, err := op.More, error(nil)
	for b := range frame.SplitBatch(m.Batch, targetFrameBytes) {
		if flow, err = w.send(ctx, frame.Message{Kind: frame.Batch, Split: m.Split, Batch: b}); flow == op.Enough {
			break
		}
	}
	return flow, err
}

func (w *pairSender) send(ctx context.Context, m frame.Message) (op.Flow, error) {
	if flow, err := w.takeCredit(ctx); flow == op.Enough {
		return flow, err
	}
	m.Producer, m.Consumer = w.pair.Producer, w.pair.Consumer
	if err := w.out.send(m); err != nil {
		return op.Enough, err
	}
	return op.More, nil
}

// takeCredit waits for one credit. If the result is Enough, the caller must not send anything,
// whether or not there is also an error.
func (w *pairSender) takeCredit(ctx context.Context) (op.Flow, error) {
	if w.Stopped() {
		return op.Enough, nil
	}
	select {
	case <-w.out.opened:
		select {
		case <-w.credit:
			return op.More, nil
		default:
		}
	default:
	}
	defer exchange.StartWaitTimer(ctx)()
	defer w.out.edge.Stats.startWait()()
	opened := w.out.opened
	var credit chan struct{} // nil until the stream is open
	for {
		select {
		case <-opened:
			opened, credit = nil, w.credit
		case <-credit:
			return op.More, nil
		case <-w.enough:
			return op.Enough, nil
		case <-ctx.Done():
			return op.Enough, context.Cause(ctx)
		case <-w.out.ctx.Done():
			return op.Enough, context.Cause(w.out.ctx)
		}
	}
}

// Stopped implements exchange.RemoteOutput.
func (w *pairSender) Stopped() bool {
	select {
	case <-w.enough:
		return true
	default:
		return false
	}
}

// Done implements exchange.RemoteOutput.
func (w *pairSender) Done() { w.out.markDone(w.pair) }
