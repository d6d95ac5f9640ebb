package flightsql

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/server/flightsql/messages"
	"github.com/rainsql/rainsql/server/session"
)

// inboundMeter charges the bytes of incomplete messages on one connection to the memory budget. gRPC
// reveals the size of a message only after it has buffered all of it, so the bytes are counted as
// they are read from the connection. While no call is receiving, flow control bounds them.
type inboundMeter struct {
	memory *op.Reservation

	mu        sync.Mutex
	receivers int
	overflow  context.Context // ends, with the error as its cause, when the budget refuses more
	fail      context.CancelCauseFunc
}

func newInboundMeter(budget *op.Memory) *inboundMeter {
	return &inboundMeter{memory: budget.Reserve("request")}
}

// add counts bytes that were read from the connection.
func (m *inboundMeter) add(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.receivers == 0 {
		return
	}
	if err := m.memory.Grow(session.RequestMemory(n)); err != nil {
		m.fail(err)
	}
}

// begin notes that a call waits for a message, and returns the context that ends if it must give up.
// end must follow.
func (m *inboundMeter) begin() context.Context {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.receivers++; m.overflow == nil || m.overflow.Err() != nil {
		m.overflow, m.fail = context.WithCancelCause(context.Background())
	}
	return m.overflow
}

// end notes that a call has received a message of n bytes, or has given up.
func (m *inboundMeter) end(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.memory.Shrink(session.RequestMemory(n))
	if m.receivers--; m.receivers == 0 {
		m.memory.Release()
	}
}

// callStream is the stream of an authenticated call.
type callStream struct {
	grpc.ServerStream
	inbound *inboundMeter
	message *op.Reservation // for the last message received
}

// RecvMsg implements grpc.ServerStream. It fails if the client takes more than a minute, or if there
// is no memory for the message. The call must end then.
func (s *callStream) RecvMsg(m any) error {
	s.message.Release()
	overflow := s.inbound.begin()
	received, sized := make(chan error, 1), &messages.Sized{Message: m}
	go func() { received <- s.ServerStream.RecvMsg(sized) }()
	late := time.NewTimer(maxPause)
	defer late.Stop()
	var err error
	select {
	case err = <-received:
		s.inbound.end(sized.Bytes)
		if err != nil {
			return err
		}
		return s.message.Grow(int64(sized.Bytes))
	case <-overflow.Done():
		err = context.Cause(overflow)
	case <-late.C:
		err = errSilent
	}
	s.inbound.end(0)
	return err
}
