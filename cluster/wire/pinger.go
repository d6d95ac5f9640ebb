package wire

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
)

// ErrSilent is the cause with which a call to an unresponsive server is canceled.
var ErrSilent = errors.New("it is not responding")

// A Pinger detects unresponsive servers. When a machine or its network path fails silently, gRPC
// takes 15 seconds to notice, and gossip takes several seconds. Only servers that a caller is
// waiting for are pinged. It is safe for concurrent use. A nil Pinger never reports a server as
// silent.
type Pinger struct {
	conn func(addr string) (grpc.ClientConnInterface, error)

	mu    sync.Mutex
	peers map[string]*peerState
}

// peerState is the ping state of one server.
type peerState struct {
	pinging    bool          // a ping is in progress
	pingSeq    int           // sequence number of the last ping
	silent     time.Duration // time without a response; 0 if the server responded
	gaveUpAt   time.Time     // when the last ping ended
	answeredAt time.Time     // time of the last response
}

// Ping timings.
const (
	pingInterval   = 500 * time.Millisecond // minimum interval between pings of a responsive server
	pingTimeout    = 5 * time.Second        // timeout for one ping
	answerValidity = 3 * time.Second        // how long the result of a ping remains valid
	// Silence is measured in short steps, so that a process that was paused does not mistake the
	// pause for silence from its peers.
	silenceStep   = 100 * time.Millisecond
	guardInterval = 250 * time.Millisecond // how often a long call is checked
)

// NewPinger returns a Pinger that gets its connections from the conn function. The Pinger does not
// close them.
func NewPinger(conn func(addr string) (grpc.ClientConnInterface, error)) *Pinger {
	return &Pinger{conn: conn, peers: map[string]*peerState{}}
}

// Ping pings a server in the background.
func (p *Pinger) Ping(addr string) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	one := p.peers[addr]
	if one == nil {
		one = &peerState{}
		p.peers[addr] = one
	}
	now := time.Now()
	if one.pinging || now.Sub(one.answeredAt) < pingInterval {
		return
	}
	if one.silent == 0 || now.Sub(one.gaveUpAt) > answerValidity {
		one.silent = 1
	}
	one.pinging = true
	one.pingSeq++
	nth := one.pingSeq
	time.AfterFunc(silenceStep, func() { p.countSilence(one, nth) })
	go func() {
		there := p.isAnswering(addr)
		p.mu.Lock()
		defer p.mu.Unlock()
		one.pinging, one.gaveUpAt = false, time.Now()
		if there {
			one.silent, one.answeredAt = 0, one.gaveUpAt
		}
	}()
}

// countSilence accumulates a server's silence while the given ping is in progress.
func (p *Pinger) countSilence(server *peerState, question int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if server.pinging && server.pingSeq == question {
		server.silent += silenceStep
		time.AfterFunc(silenceStep, func() { p.countSilence(server, question) })
	}
}

// isAnswering reports whether a server responds. An error response counts as a response.
func (p *Pinger) isAnswering(addr string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), pingTimeout)
	defer cancel()
	conn, err := p.conn(addr)
	if err != nil {
		return false
	}
	_, err = api.NewCoordinatorClient(conn).Read(ctx, &api.ReadRequest{Local: true}, grpc.WaitForReady(true))
	code := status.Code(err)
	// The Unavailable code means that the connection broke.
	return code != codes.DeadlineExceeded && code != codes.Canceled && code != codes.Unavailable
}

// SilentFor returns how long a server has failed to respond to pings. It returns 0 if the server
// has responded or was not pinged recently.
func (p *Pinger) SilentFor(addr string) time.Duration {
	if p == nil {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	one := p.peers[addr]
	if one == nil || !one.pinging && time.Since(one.gaveUpAt) > answerValidity {
		return 0
	}
	return one.silent
}

// HasAnswered reports whether a server has responded to a recent ping.
func (p *Pinger) HasAnswered(addr string) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	one := p.peers[addr]
	return one != nil && time.Since(one.answeredAt) < answerValidity
}

// WithSilenceGuard returns a context for a call to a server. Once maxSilence has passed, the isLost
// callback is polled. If the callback returns true, the context is canceled with ErrSilent. The
// caller must call the returned stop function.
func WithSilenceGuard(
	ctx context.Context, maxSilence time.Duration, isLost func() bool,
) (guarded context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(maxSilence, func() {
		for ctx.Err() == nil {
			if isLost() {
				cancel(ErrSilent)
				return
			}
			select {
			case <-ctx.Done():
			case <-time.After(guardInterval):
			}
		}
	})
	return ctx, func() {
		timer.Stop()
		cancel(nil)
	}
}

// Guard is like WithSilenceGuard, but considers the server lost once it has not responded to pings
// for the given duration.
func (p *Pinger) Guard(
	ctx context.Context, addr string, quiet, patience time.Duration,
) (guarded context.Context, stop func()) {
	if p == nil {
		return ctx, func() {}
	}
	return WithSilenceGuard(ctx, quiet, func() bool {
		p.Ping(addr)
		return p.SilentFor(addr) >= patience
	})
}

// IsSilenced reports whether ctx was canceled because a server stopped responding.
func IsSilenced(ctx context.Context) bool { return errors.Is(context.Cause(ctx), ErrSilent) }
