package client

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/errkind"
)

// callUntilAnswered tries each node in turn until one responds.
func (c *Client) callUntilAnswered(
	ctx context.Context, changes, unbounded bool, call func(context.Context, grpc.ClientConnInterface) error,
) (mayHaveTakenEffect bool, err error) {
	end := func(kind, cause error) (bool, error) {
		if changes && mayHaveTakenEffect {
			kind = ErrUnknown // an earlier call may still have taken effect
		}
		return mayHaveTakenEffect, fmt.Errorf("%w: %w", kind, cause)
	}
	if c.cfg.RetryTimeout > 0 && !unbounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.RetryTimeout)
		defer cancel()
	}
	var failing time.Time // when an unbounded call last made progress
	reached := false
	losses := 0 // calls abandoned because the node was silent
	last := wire.ErrSilent
	for round := 0; ; round++ {
		var denied error
		accepted := false
		for _, addr := range c.addressOrder() {
			if accepted && c.pinger.SilentFor(addr) > 0 || c.isLost(addr, answerTimeout) {
				continue // skip this node, which may be down, since other nodes respond
			}
			conn, err := c.pool.Get(addr)
			if err != nil {
				return end(ErrUnreachable, err)
			}
			began := time.Now()
			seen, err := c.callNode(ctx, addr, conn, unbounded, losses, call)
			if err == nil {
				c.moveToFront(addr)
				return mayHaveTakenEffect, nil
			}
			if seen.silent {
				losses++
			}
			if failing.IsZero() && !seen.got.Load() && time.Since(began) <= c.cfg.NodeTimeout {
				failing = began // the call made no progress at all
			} else if failing.IsZero() || seen.got.Load() || seen.sent.Load() &&
				!seen.answered.Load() && time.Since(began) > c.cfg.NodeTimeout {
				failing = time.Now() // the call made progress until the connection broke
			}
			why := errors.New(status.Convert(err).Message())
			if !reached { // prefer an error that a node returned to an error for a missing response
				last = fmt.Errorf("%s: %w", addr, why)
			}
			switch status.Code(err) {
			case codes.Aborted:
				reached, accepted = true, true
				c.pingAll()
				last = fmt.Errorf("%s: %w", addr, why)
			case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown, codes.Internal:
				mayHaveTakenEffect = mayHaveTakenEffect || seen.sent.Load() && !isLeaderUnreachable(err)
				// ping the nodes, because an immediate failure does not show how long a node has
				// been silent
				c.pingAll()
			case codes.PermissionDenied, codes.Unauthenticated:
				denied = why // a lagging node may not know a new token yet
			default:
				if status.Code(err) == codes.InvalidArgument && !(changes && mayHaveTakenEffect) && !isClockAhead(err) {
					return false, &rejectedError{why}
				}
				return end(ErrUnavailable, why)
			}
			if unbounded && c.isCutOff() {
				return end(ErrUnreachable, last)
			}
			if ctx.Err() != nil {
				break
			}
		}
		if denied != nil && !accepted {
			return end(ErrDenied, denied)
		}
		if !unbounded || c.cfg.RetryTimeout <= 0 || time.Since(failing) < c.cfg.RetryTimeout {
			if backoff.Sleep(ctx, retryPause(round)) == nil {
				continue
			}
		}
		if reached {
			return end(ErrUnavailable, last)
		}
		return end(ErrUnreachable, last)
	}
}

// rejectedError is the error for an invalid request. It matches ErrUnavailable, which guarantees
// that nothing was changed.
type rejectedError struct{ error }

func (*rejectedError) Unwrap() error           { return ErrUnavailable }
func (*rejectedError) ErrorKind() errkind.Kind { return errkind.InvalidArgument }

// retryPause returns the delay before the next round of calls. The delay is short for the first few
// seconds, during which a new leader should be elected.
func retryPause(round int) time.Duration {
	if round < 20 {
		return backoff.Exponential(round, 50*time.Millisecond, 250*time.Millisecond)
	}
	return time.Second
}

// callNode calls one node and returns the progress that the call made.
func (c *Client) callNode(
	ctx context.Context, addr string, conn grpc.ClientConnInterface, unbounded bool, silentCalls int,
	call func(context.Context, grpc.ClientConnInterface) error,
) (*callProgress, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if !unbounded {
		ctx, cancel = context.WithTimeout(ctx, c.cfg.NodeTimeout)
		defer cancel()
	}
	t := new(callProgress)
	ctx, stop := c.withSilenceGuard(context.WithValue(ctx, progressKey{}, t), addr, t, unbounded, silentCalls)
	defer stop()
	err := call(ctx, conn)
	if err != nil && IsSilenced(ctx) {
		t.silent = true
		err = status.Error(codes.DeadlineExceeded, wire.ErrSilent.Error())
	}
	return t, err
}

// callProgress records the progress of a call.
type callProgress struct {
	sent     atomic.Bool // the request was sent
	got      atomic.Bool // part of a response was received
	answered atomic.Bool // the node has ended the call or started to respond

	last   atomic.Int64 // time of the last response, in Unix nanoseconds; 0 if none
	stays  atomic.Bool  // see StayWithNode
	silent bool         // set at the end of a call that was abandoned because the node was silent
}

// progressKey is the context key for a call's *callProgress.
type progressKey struct{}

// progressHandler records when requests are sent and responses arrive. gRPC's error messages are
// ambiguous: "connection error" can mean either that a connection broke or that it was never
// established.
type progressHandler struct{}

func (progressHandler) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (progressHandler) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (progressHandler) HandleConn(context.Context, stats.ConnStats)                       {}

func (progressHandler) HandleRPC(ctx context.Context, event stats.RPCStats) {
	t, ok := ctx.Value(progressKey{}).(*callProgress)
	if !ok {
		return
	}
	switch event.(type) {
	case *stats.OutHeader:
		t.sent.Store(true)
	case *stats.InPayload:
		t.got.Store(true)
		t.last.Store(time.Now().UnixNano())
	case *stats.InHeader, *stats.InTrailer:
		t.answered.Store(true)
		t.last.Store(time.Now().UnixNano())
	}
}
