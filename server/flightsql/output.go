package flightsql

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
)

// output sends messages to a client, one behind the other. A client that takes none of them for a minute is given up: the end of its call ends the sending.
type output struct {
	stream  grpc.ServerStream
	sending chan error // yields the end of the message on its way; nil: there is none
}

// send begins to send a message when the one before has left.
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

// wait waits until all messages have left.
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
