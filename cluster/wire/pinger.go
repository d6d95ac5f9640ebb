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

// ErrSilent ends a call to a server that does not answer at all.
var ErrSilent = errors.New("it does not answer")

// Pinger finds servers that do not answer. A machine, or the way to it, may be lost without a sign: gRPC takes a quarter of a minute to find out, and
// gossip some seconds. Only servers that a caller waits for are asked. All methods may be called concurrently; a nil Pinger knows nothing.
type Pinger struct {
	conn func(addr string) (grpc.ClientConnInterface, error)

	mu    sync.Mutex
	peers map[string]*peerState
}

// peerState is the state of a server.
type peerState struct {
	asking     bool          // it is being asked
	question   int           // number of the last question
	silent     time.Duration // for how long it has been without an answer; 0: it has answered
	gaveUpAt   time.Time     // when the last wait for an answer was given up
	answeredAt time.Time     // when it last answered
}

// Times of questions.
const (
	pingInterval   = 500 * time.Millisecond // a server that answers is not asked more often
	pingTimeout    = 5 * time.Second        // bounds the wait for an answer
	answerValidity = 3 * time.Second        // how long an answer counts, or a silence
	silenceStep    = 100 * time.Millisecond // silence is counted in waits so short, so that a process that was paused does not take the others for silent when it resumes
	guardInterval  = 250 * time.Millisecond // how often a long call is checked
)

// NewPinger makes a Pinger that asks over the connections of conn, and does not close them.
func NewPinger(conn func(addr string) (grpc.ClientConnInterface, error)) *Pinger {
	return &Pinger{conn: conn, peers: map[string]*peerState{}}
}

// Ping asks a server for an answer, in the background.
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
	if one.asking || now.Sub(one.answeredAt) < pingInterval {
		return
	}
	if one.silent == 0 || now.Sub(one.gaveUpAt) > answerValidity {
		one.silent = 1
	}
	one.asking = true
	one.question++
	nth := one.question
	time.AfterFunc(silenceStep, func() { p.countSilence(one, nth) })
	go func() {
		there := p.isAnswering(addr)
		p.mu.Lock()
		defer p.mu.Unlock()
		one.asking, one.gaveUpAt = false, time.Now()
		if there {
			one.silent, one.answeredAt = 0, one.gaveUpAt
		}
	}()
}

// countSilence counts the silence of a server while it is asked a question.
func (p *Pinger) countSilence(server *peerState, question int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if server.asking && server.question == question {
		server.silent += silenceStep
		time.AfterFunc(silenceStep, func() { p.countSilence(server, question) })
	}
}

// isAnswering reports whether a server answers. A refusal is an answer, too.
func (p *Pinger) isAnswering(addr string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), pingTimeout)
	defer cancel()
	conn, err := p.conn(addr)
	if err != nil {
		return false
	}
	_, err = api.NewCoordinatorClient(conn).Read(ctx, &api.ReadRequest{Local: true}, grpc.WaitForReady(true))
	code := status.Code(err)
	return code != codes.DeadlineExceeded && code != codes.Canceled && code != codes.Unavailable // the last is a connection that broke
}

// SilentFor returns how long a server has been asked without an answer; 0: it has answered, or was not asked lately.
func (p *Pinger) SilentFor(addr string) time.Duration {
	if p == nil {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	one := p.peers[addr]
	if one == nil || !one.asking && time.Since(one.gaveUpAt) > answerValidity {
		return 0
	}
	return one.silent
}

// HasAnswered reports whether a server has answered lately.
func (p *Pinger) HasAnswered(addr string) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	one := p.peers[addr]
	return one != nil && time.Since(one.answeredAt) < answerValidity
}

// WithSilenceGuard returns a context for a call to a server. Once the call takes longer than maxSilence, isLost is asked now and then: when it returns
// true, the context ends with ErrSilent. stop must follow.
func WithSilenceGuard(ctx context.Context, maxSilence time.Duration, isLost func() bool) (guarded context.Context, stop func()) {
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

// Guard is WithSilenceGuard for a server that counts as lost when it has not answered for patience.
func (p *Pinger) Guard(ctx context.Context, addr string, quiet, patience time.Duration) (guarded context.Context, stop func()) {
	if p == nil {
		return ctx, func() {}
	}
	return WithSilenceGuard(ctx, quiet, func() bool {
		p.Ping(addr)
		return p.SilentFor(addr) >= patience
	})
}

// IsSilenced reports whether a context has ended because of a server's silence.
func IsSilenced(ctx context.Context) bool { return errors.Is(context.Cause(ctx), ErrSilent) }
