package link

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/exchange/frame"
)

// Sender is the producers' end of a link.
type Sender struct {
	peer       state.ID
	edge       Edge
	fail       func(error)
	outer      context.Context // the context of the local part of the graph
	ctx        context.Context // the link's context, derived from the outer field
	cancelLink context.CancelCauseFunc

	opened      chan struct{} // closed once the stream is open
	stream      grpc.ClientStream
	err         error // result of the run method; nil if everything was delivered
	endedByPeer bool  // set if the peer or the connection ended the stream

	sending chan struct{} // semaphore that keeps frames in encoding order
	enc     *frame.Encoder
	flight  frame.SentFrames

	mu           sync.Mutex
	senders      map[Pair]*pairSender
	stoppedEarly map[Pair]bool // pairs whose consumers stopped before PairSender was called
	openPairs    int           // number of pairs that are not done
	done         []Pair        // finished pairs not yet reported to the peer
	reporting    bool          // whether reportDone is running
	ended        bool          // all pairs have been or are being reported as done
	muted        bool

	work  sync.WaitGroup
	close sync.Once
}

// OpenSender opens a link to a node over conn, without waiting for the stream to be established.
// The caller must call Close.
//
// The ctx argument is the context of the local part of the graph. Canceling it aborts the link,
// which the peer sees as a broken connection. A failing part must therefore call MuteDone first.
// The fail function is called at most once, when the link breaks, and must not block. Send returns
// the same *Error.
func OpenSender(
	ctx context.Context, conn grpc.ClientConnInterface, to state.ID, h Header, e Edge, fail func(error),
) (*Sender, error) {
	enc, err := frame.NewEncoder(e.Allocator, e.Types)
	if err != nil {
		return nil, err
	}
	o := &Sender{
		peer: to, edge: e, fail: fail, outer: ctx, enc: enc, sending: make(chan struct{}, 1),
		opened: make(chan struct{}), senders: map[Pair]*pairSender{}, stoppedEarly: map[Pair]bool{},
	}
	o.ctx, o.cancelLink = context.WithCancelCause(ctx)
	stream, cancel := context.WithCancel(metadata.AppendToOutgoingContext(context.WithoutCancel(ctx), h.metadata()...))
	o.work.Go(func() { o.run(stream, conn) })
	o.work.Go(func() { o.cancelStream(cancel) })
	return o, nil
}

// cancelStream cancels the stream when the link ends. It first waits briefly for any send in
// progress, because gRPC leaks a buffer when its internal loopyWriter receives data for a closed
// stream. The timeout keeps a stalled peer from delaying the cancellation.
func (o *Sender) cancelStream(cancel func()) {
	<-o.ctx.Done()
	defer cancel()
	t := time.NewTimer(patience)
	defer t.Stop()
	select {
	case o.sending <- struct{}{}: // the semaphore is never released, so nothing more is sent
	case <-t.C:
	}
}

// PairSender returns the output through which a local producer sends to a remote consumer. It must
// be called for every pair before any pair finishes.
func (o *Sender) PairSender(producer, consumer int) exchange.RemoteOutput {
	w := &pairSender{
		out: o, pair: Pair{producer, consumer}, credit: make(chan struct{}, o.edge.Credit), enough: make(chan struct{}),
	}
	for range o.edge.Credit {
		w.credit <- struct{}{}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.stoppedEarly[w.pair] {
		w.once.Do(func() { close(w.enough) })
	}
	o.senders[w.pair] = w
	o.openPairs++
	return w
}

// run opens the stream and handles the peer's messages until the stream ends.
func (o *Sender) run(ctx context.Context, conn grpc.ClientConnInterface) {
	err := o.receiveMessages(ctx, conn)
	if o.err = o.endReason(err); o.err != nil {
		o.cancelLink(o.err)
	} else {
		o.cancelLink(errEnded)
	}
	if e := (*Error)(nil); errors.As(o.err, &e) && o.fail != nil && o.outer.Err() == nil {
		o.fail(o.err)
	}
}

var (
	errEnded = errors.New("the link is closed")
	errLeft  = errors.New("the link was closed before its producers had sent everything")
)

// endReason returns the reason why the stream ended, given the stream's own error.
func (o *Sender) endReason(err error) error {
	if o.ctx.Err() != nil { // the link was canceled locally, or the local part of the graph has ended
		return context.Cause(o.ctx)
	}
	if !errors.Is(err, io.EOF) {
		if e := (*Error)(nil); errors.As(err, &e) {
			return err
		}
		return connectionError(o.peer, err)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.ended {
		return protocolError(o.peer, codes.InvalidArgument, "the receiver closed the link before everything was sent")
	}
	return nil
}

// maxCreditMessage is the maximum size in bytes of a message from the consumers' end.
const maxCreditMessage = 1 << 10

func (o *Sender) receiveMessages(ctx context.Context, conn grpc.ClientConnInterface) error {
	opts := append(frame.CallOptions(), grpc.MaxCallRecvMsgSize(maxCreditMessage))
	st, err := conn.NewStream(ctx, &carry, Carry, opts...)
	if err != nil {
		return err
	}
	o.stream = st
	close(o.opened)
	dec, err := frame.NewDecoder(o.edge.Allocator, nil)
	if err != nil {
		return err
	}
	defer dec.Release()
	f := frame.New(o.edge.Allocator)
	defer f.Release()
	for {
		if err := st.RecvMsg(f); err != nil {
			o.endedByPeer = isEndedByPeer(ctx, err)
			return err
		}
		m, err := dec.Decode(f)
		if err != nil {
			return protocolError(o.peer, codes.DataLoss, "%w", err)
		}
		if err := o.handleMessage(m); err != nil {
			return err
		}
	}
}

// isEndedByPeer reports whether the peer or the connection, rather than this end, terminated a
// stream. The err argument is the error from RecvMsg, which reflects whichever side ended the
// stream first. The state of the stream's context alone is inconclusive, because it may have been
// canceled later.
func isEndedByPeer(ctx context.Context, err error) bool {
	switch status.Code(err) {
	case codes.Canceled:
		return ctx.Err() == nil
	case codes.Internal, codes.ResourceExhausted: // gRPC rejected a message locally
		return false
	default:
		return true
	}
}

func (o *Sender) handleMessage(m frame.Message) error {
	pair := Pair{m.Producer, m.Consumer}
	o.mu.Lock()
	w := o.senders[pair]
	early := w == nil && m.Kind == frame.Enough && slices.Contains(o.edge.Pairs, pair)
	if early {
		o.stoppedEarly[pair] = true
	}
	o.mu.Unlock()
	switch {
	case m.Kind != frame.Credit && m.Kind != frame.Enough:
		exchange.Message{Batch: m.Batch}.Release()
		return protocolError(o.peer, codes.InvalidArgument, "unexpected message from the receiver: %s", m.Kind)
	case early:
		return nil
	case w == nil:
		return protocolError(o.peer, codes.InvalidArgument,
			"received %s for %s, which is not part of this link", m.Kind, pair)
	case m.Kind == frame.Enough:
		w.once.Do(func() { close(w.enough) })
		return nil
	}
	for range m.Split {
		select {
		case w.credit <- struct{}{}:
		default:
			return protocolError(o.peer, codes.InvalidArgument, "received more credit for %s than was used", pair)
		}
	}
	return nil
}

// send encodes and sends a frame. It returns either the link's error or an error from encoding the
// batch.
func (o *Sender) send(m frame.Message) error {
	select {
	case o.sending <- struct{}{}:
	case <-o.ctx.Done():
		return context.Cause(o.ctx)
	}
	defer func() { <-o.sending }()
	if o.ctx.Err() != nil { // gRPC must not receive any more frames; see cancelStream
		return context.Cause(o.ctx)
	}
	f, err := o.enc.Encode(m)
	if err != nil {
		return err
	}
	o.flight.Add(f)
	size := f.Len()
	err = frame.Send(o.stream, f)
	f.Release()
	if err == nil {
		o.edge.Stats.addFrame(size)
		return nil
	}
	if !errors.Is(err, io.EOF) {
		o.cancelLink(connectionError(o.peer, err))
	}
	<-o.ctx.Done() // wait for the run method to observe the end of the stream
	return context.Cause(o.ctx)
}

// markDone records that a pair is done and notifies the peer asynchronously.
func (o *Sender) markDone(pair Pair) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.openPairs--
	o.done = append(o.done, pair)
	if !o.reporting {
		o.reporting = true
		o.work.Go(o.reportDone)
	}
}

// MuteDone stops the sender from reporting producers as finished. Otherwise, the peer could not
// distinguish finished producers from failed ones. A failing part of the graph must call MuteDone
// before any of its tasks close their outputs. The link stays open, so that the cause of the
// failure is reported before the part's links break.
func (o *Sender) MuteDone() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.muted = true
}

// reportDone notifies the peer of finished pairs. It runs in its own goroutine, because sending may
// block on the network.
func (o *Sender) reportDone() {
	select {
	case <-o.opened:
	case <-o.ctx.Done():
	}
	for {
		o.mu.Lock()
		pairs := o.done
		o.done = nil
		if o.muted {
			pairs = nil
		}
		o.reporting = len(pairs) > 0
		o.ended = o.reporting && o.openPairs == 0
		last := o.ended
		o.mu.Unlock()
		if len(pairs) == 0 {
			return
		}
		for _, p := range pairs {
			if o.ctx.Err() != nil || o.send(frame.Message{
				Kind: frame.Close, Producer: p.Producer, Consumer: p.Consumer,
			}) != nil {
				return
			}
		}
		if last {
			if err := o.stream.CloseSend(); err != nil {
				o.cancelLink(connectionError(o.peer, err))
			}
			return
		}
	}
}

// Timeouts for gRPC to write or release in-flight frames after a stream ends.
const (
	patience             = 200 * time.Millisecond
	patienceAfterPeerEnd = 100 * time.Millisecond
)

// Close waits until the peer has received everything that was sent, or until the part's context is
// canceled. It aborts the link if MuteDone was called or if any pair is unfinished. It returns the
// link's error or the reason for the abort. The pair senders must not be used afterward. Close is
// idempotent.
func (o *Sender) Close() error {
	o.close.Do(func() {
		o.mu.Lock()
		left := o.openPairs > 0 || o.muted || len(o.senders) == 0
		o.mu.Unlock()
		if left {
			o.cancelLink(errLeft)
		}
		o.work.Wait()
		o.waitForFrames()
		o.enc.Release()
	})
	return o.err
}

// waitForFrames waits for gRPC to release in-flight frames. If the peer or the connection ended the
// stream, gRPC will neither release nor read the frames, so they can be freed here. If the stream
// was canceled locally, the frames may still be queued for the socket. After a timeout, such frames
// are left to the garbage collector, because reusing their memory could send unrelated data to the
// peer.
func (o *Sender) waitForFrames() {
	if !o.endedByPeer {
		o.flight.Wait(patience)
	} else if !o.flight.Wait(patienceAfterPeerEnd) {
		o.flight.Free()
	}
}
