package queryjobs

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/cluster/api"
)

// A client may stop reading for as long as it likes, and only the end of its stream ends a Send that waits for it. So each Send has a goroutine of its own, and
// its caller waits no longer than it wants to.

// send sends a message to the client, after the earlier ones. The end of ctx ends the wait, and a message on its way may still arrive.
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

// trySend sends the client a message that it can do without, unless another is on its way. It does not wait.
func (r *gatewayJob) trySend(m func() *api.RunResponse) {
	select {
	case r.sendLock <- struct{}{}:
		go r.sendToStream(m(), make(chan error, 1)) // a client that is gone is noticed by receiveMessages
	default:
	}
}

func (r *gatewayJob) sendToStream(m *api.RunResponse, sent chan<- error) {
	defer func() { <-r.sendLock }()
	sent <- r.stream.Send(m)
}

// sendEnd sends the end of the job to the client. It waits until the client reads, or is gone, or has come again by another stream, or the server stops.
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
