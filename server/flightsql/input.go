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

// inboundMeter charges the bytes of a connection's partially received messages to the memory
// budget. gRPC reveals a message's size only after buffering all of it, so bytes are counted as
// they are read from the connection. While no call is receiving a message, flow control limits the
// incoming bytes instead.
type inboundMeter struct {
	memory *op.Reservation

	mu        sync.Mutex
	receivers int
	overflow  context.Context // canceled with the error when the budget is exceeded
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

// begin records that a call is waiting for a message. The returned context is canceled if the
// memory budget is exceeded. The caller must call end() afterward.
func (m *inboundMeter) begin() context.Context {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.receivers++; m.overflow == nil || m.overflow.Err() != nil {
		m.overflow, m.fail = context.WithCancelCause(context.Background())
	}
	return m.overflow
}

// end records that a call has received a message of n bytes or has stopped waiting.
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
	message *op.Reservation // memory for the last message received
}

// RecvMsg implements grpc.ServerStream. It fails if the client takes more than a minute or if there
// is not enough memory for the message. After such an error, the call must end.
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
