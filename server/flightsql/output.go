package flightsql

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
)

// output sends messages to a client in order. It fails if the client reads nothing for a minute. In
// that case, the pending send is aborted when the call ends.
type output struct {
	stream  grpc.ServerStream
	sending chan error // receives the result of the pending send; nil if none
}

// send waits for the previous message to be sent and then sends m in the background.
func (o *output) send(m mem.BufferSlice) error {
	if err := o.wait(); err != nil {
		m.Free()
		return err
	}
	sent := make(chan error, 1)
	o.sending = sent
	go func() { sent <- o.stream.SendMsg(m) }()
	return nil
}

// wait blocks until all messages have been sent.
func (o *output) wait() error {
	if o.sending == nil {
		return nil
	}
	late := time.NewTimer(maxPause)
	defer late.Stop()
	select {
	case err := <-o.sending:
		o.sending = nil
		return err
	case <-late.C:
		return errPause
	}
}
