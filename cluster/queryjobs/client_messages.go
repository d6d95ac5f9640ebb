package queryjobs

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/cluster/api"
)

// A client may stop reading indefinitely, and a blocked Send returns only when the stream ends.
// Each Send therefore runs in its own goroutine, so that the caller can stop waiting for it.

// send sends a message to the client after any earlier messages. If ctx is canceled, send returns
// early, but the message may still be delivered.
func (r *gatewayJob) send(ctx context.Context, m *api.RunResponse) error {
	select {
	case r.sendLock <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	sent := make(chan error, 1)
	go r.sendToStream(m, sent)
	select {
	case err := <-sent:
		if err != nil {
			r.cancel(errClientGone)
			return errClientGone
		}
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// trySend sends an optional message to the client without blocking. It drops the message if another
// send is in progress.
func (r *gatewayJob) trySend(m func() *api.RunResponse) {
	select {
	case r.sendLock <- struct{}{}:
		// errors can be ignored, because receiveMessages detects a disconnected client
		go r.sendToStream(m(), make(chan error, 1))
	default:
	}
}

func (r *gatewayJob) sendToStream(m *api.RunResponse, sent chan<- error) {
	defer func() { <-r.sendLock }()
	sent <- r.stream.Send(m)
}

// sendEnd sends the job's final message to the client. It blocks until the client reads the
// message, the client disconnects or reconnects on another stream, or the server stops.
func (r *gatewayJob) sendEnd(m *api.JobOver) error {
	ctx, cancel := context.WithCancelCause(r.stream.Context())
	defer cancel(nil)
	defer context.AfterFunc(r.gateway.ctx, func() { cancel(errStopping) })()
	defer context.AfterFunc(r.ctx, func() {
		if cause := context.Cause(r.ctx); errors.Is(cause, errTakenOver) {
			cancel(cause)
		}
	})()
	return r.send(ctx, &api.RunResponse{What: &api.RunResponse_Over{Over: m}})
}
