package link

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/exchange/frame"
)

// Part is the local part of a graph, whose consumers receive from a link. It is implemented by
// task.Running.
type Part interface {
	// Inlet returns the inlet from a remote producer to a local consumer. It returns nil if the
	// inlet does not exist or was already returned.
	Inlet(edge, producer, consumer int, taken func()) *exchange.Inlet
}

// receiver is the consumers' end of a link.
type receiver struct {
	head   Header
	edge   Edge
	inlets map[Pair]*inlet
	open   int // number of inlets whose producers are not done
	credit *creditSender
}

type inlet struct {
	*exchange.Inlet
	ended bool
}

// Serve runs the consumers' end of a link. It passes messages to the inlets of the given part until
// all producers are done. The pairs argument lists the edge's producer-consumer pairs that connect
// the sending node to this node. Serve returns early if ctx, the part's context, is canceled. It
// returns an *Error if the stream breaks or the peer violates the protocol.
//
// The stream's handler must return the result of Serve. Until the handler returns, a goroutine may
// stay blocked on the stream. That goroutine does not access the part or any earlier message.
func Serve(ctx context.Context, stream grpc.ServerStream, h Header, e Edge, part Part, pairs []Pair) error {
	dec, err := frame.NewDecoder(e.Allocator, e.Types)
	if err != nil {
		return err
	}
	defer dec.Release()
	s := &receiver{head: h, edge: e, inlets: map[Pair]*inlet{}, open: len(pairs), credit: newCreditSender(pairs)}
	stopped := map[<-chan struct{}][]int{}
	for i, p := range pairs {
		in := part.Inlet(h.Edge, p.Producer, p.Consumer, func() { s.credit.addCredit(i) })
		if in == nil || s.inlets[p] != nil {
			return protocolError(h.From, codes.InvalidArgument,
				"edge %d has no channel from %s, or another link already serves it", h.Edge, p)
		}
		s.inlets[p] = &inlet{Inlet: in}
		stopped[in.Stopped()] = append(stopped[in.Stopped()], i)
	}
	done := make(chan struct{})
	defer close(done)
	for stop, list := range stopped {
		go func() {
			select {
			case <-stop:
				s.credit.addEnough(list)
			case <-done:
			}
		}()
	}
	go s.credit.sendOwed(stream, done)
	return s.serve(ctx, dec, receive(stream, done))
}

// receivedFrame is a message, or the error that ended the stream.
type receivedFrame struct {
	frame.ReceivedMessage
	err error
}

// receive delivers the messages of a stream on a channel until the stream ends or the done channel
// is closed. A pending RecvMsg is interrupted only when the stream's handler returns, so the
// waiting goroutine must not hold any memory except gRPC's own buffers.
func receive(stream grpc.ServerStream, done chan struct{}) <-chan receivedFrame {
	arrivals := make(chan receivedFrame)
	go func() {
		for {
			var a receivedFrame
			a.err = stream.RecvMsg(&a.ReceivedMessage)
			select {
			case arrivals <- a:
			case <-done:
				a.Release()
				return
			}
			if a.err != nil {
				return
			}
		}
	}()
	return arrivals
}

func (s *receiver) serve(ctx context.Context, dec *frame.Decoder, arrivals <-chan receivedFrame) error {
	frames := frame.NewFrameAssembler(s.edge.Allocator)
	defer frames.Release()
	for {
		select {
		case a := <-arrivals:
			if errors.Is(a.err, io.EOF) && frames.Pending() {
				return protocolError(s.head.From, codes.DataLoss, "the stream ended in the middle of a frame")
			}
			if a.err != nil {
				return s.endError(ctx, a.err)
			}
			f, err := frames.Add(a.ReceivedMessage)
			if f != nil {
				err = s.handleFrame(dec, f)
			} else if err != nil {
				err = protocolError(s.head.From, codes.DataLoss, "%w", err)
			}
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return s.endError(ctx, nil)
		}
	}
}

// handleFrame decodes and handles a frame, taking ownership of it.
func (s *receiver) handleFrame(dec *frame.Decoder, f *frame.Frame) error {
	defer f.Release()
	s.edge.Stats.addFrame(f.Len())
	m, err := dec.Decode(f)
	if err != nil {
		return protocolError(s.head.From, codes.DataLoss, "%w", err)
	}
	return s.handleMessage(m)
}

// endError returns the error to report when the stream or the local part of the graph ends. It
// returns nil if all producers are done.
func (s *receiver) endError(ctx context.Context, err error) error {
	if s.open == 0 {
		return nil
	}
	if ctx.Err() != nil {
		return partEndedError{context.Cause(ctx)}
	}
	if !errors.Is(err, io.EOF) {
		if status.Code(err) == codes.Canceled { // gRPC provides no further detail
			return &Error{Peer: s.head.From, Err: errors.New("the sender disconnected"), code: codes.Canceled}
		}
		return connectionError(s.head.From, err)
	}
	return protocolError(s.head.From, codes.InvalidArgument, "the stream ended with %d of %d producers unfinished",
		s.open, len(s.inlets))
}

// handleMessage validates a message and passes it to its inlet.
func (s *receiver) handleMessage(m frame.Message) error {
	pair := Pair{m.Producer, m.Consumer}
	in := s.inlets[pair]
	switch {
	case m.Kind != frame.Batch && m.Kind != frame.EndSplit && m.Kind != frame.Error && m.Kind != frame.Close:
		return protocolError(s.head.From, codes.InvalidArgument, "unexpected message from the sender: %s", m.Kind)
	case in == nil:
		exchange.Message{Batch: m.Batch}.Release()
		return protocolError(s.head.From, codes.InvalidArgument,
			"received %s from %s, which is not part of edge %d on this node", m.Kind, pair, s.head.Edge)
	case in.ended:
		exchange.Message{Batch: m.Batch}.Release()
		return protocolError(s.head.From, codes.InvalidArgument,
			"received %s from %s after the producer finished", m.Kind, pair)
	case m.Kind == frame.Close:
		in.ended = true
		s.open--
		in.End()
		return nil
	}
	msg := exchange.Message{Batch: m.Batch, Split: m.Split}
	if m.Kind == frame.Error {
		msg.Err = errors.New(m.Text)
	}
	if err := in.Put(msg); err != nil {
		return protocolError(s.head.From, codes.InvalidArgument, "%s: %w", pair, err)
	}
	return nil
}

// partEndedError wraps the error that ended the local part of the graph.
type partEndedError struct{ error }

func (e partEndedError) Unwrap() error { return e.error }

// GRPCStatus returns Aborted, to indicate that the link itself did not fail.
func (e partEndedError) GRPCStatus() *status.Status { return status.New(codes.Aborted, e.Error()) }
