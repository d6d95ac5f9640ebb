// Package client talks to a cluster from outside. It sends a request to any node and repeats it until
// a node answers or the caller's deadline passes; a repeated request takes effect once.
package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Errors that errors.Is finds in those of a client.
var (
	// ErrUnreachable means that no node answered.
	ErrUnreachable = errkind.Unreachable.New("the cluster cannot be reached")
	// ErrUnavailable means that nodes answered, but none could do it; nothing was changed.
	ErrUnavailable = errkind.Unavailable.New("the cluster cannot do it now")
	// ErrTooLarge means that the log does not take an entry of that size, now or later; nothing was changed.
	ErrTooLarge = errkind.InvalidArgument.New("the change is too large")
	// ErrUnknown means that a change was sent and its result is not known: it may or may not take effect.
	ErrUnknown = errkind.OutcomeUnknown.New("the change may or may not have taken effect")
	// ErrClock is found beside ErrUnavailable if the leader refuses the time of the nodes that the client knows: by way of others it may work.
	ErrClock = errors.New("by another node it may be done")
	// ErrDenied means that the client may not do it.
	ErrDenied = errkind.Denied.New("not allowed")
)

// Config names the nodes of a cluster, and identifies the client.
type Config struct {
	Addrs       []string // host:port of some nodes
	Dialer      wire.Dialer
	Token       string        // sent along, if there is a certificate to send it by
	NodeTimeout time.Duration // bounds the wait for one node; default 5 s
	// RetryTimeout is how long a call is tried while every node fails; 0: as long as its context lasts. For a long call the time counts from
	// the last progress.
	RetryTimeout time.Duration
	// Headers are sent with every call.
	Headers map[string]string
	// StreamWindow is how many bytes of one answer may be buffered unread; 0: wire's default, which
	// suits a network with latency.
	StreamWindow int32
}

// Client is one client of a cluster; the cluster tells it from others by a random number. All methods may be
// called concurrently. Close must follow.
type Client struct {
	cfg  Config
	id   uint64
	pool *wire.Pool

	pulse *wire.Pinger // of the nodes

	window sequenceWindow

	mu          sync.Mutex
	addrs       []string      // the one that answered last is first
	clockOffset time.Duration // of the cluster's clock before ours
	clockKnown  bool          // ahead is known
}

// New makes a client. It connects when it is first used.
func New(cfg Config) *Client {
	if cfg.NodeTimeout <= 0 {
		cfg.NodeTimeout = 5 * time.Second
	}
	opts := []grpc.DialOption{grpc.WithStatsHandler(progressHandler{})}
	if cfg.Token != "" {
		opts = append(opts, grpc.WithPerRPCCredentials(bearerToken(cfg.Token)))
	}
	if len(cfg.Headers) > 0 {
		opts = append(opts, grpc.WithPerRPCCredentials(fixedHeaders(cfg.Headers)))
	}
	if cfg.StreamWindow > 0 {
		opts = append(opts, grpc.WithInitialWindowSize(cfg.StreamWindow))
	}
	c := &Client{
		cfg: cfg, id: rand.Uint64() | 1, addrs: slices.Clone(cfg.Addrs), pool: wire.NewPool(cfg.Dialer, opts...),
	}
	c.pulse = wire.NewPinger(func(addr string) (grpc.ClientConnInterface, error) { return c.pool.Get(addr) })
	return c
}

// bearerToken sends a token with each call, and only over an encrypted connection.
type bearerToken string

func (b bearerToken) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(b)}, nil
}

func (bearerToken) RequireTransportSecurity() bool { return true }

var _ credentials.PerRPCCredentials = bearerToken("")

// fixedHeaders adds headers without secrets to each call.
type fixedHeaders map[string]string

func (h fixedHeaders) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return h, nil
}

func (fixedHeaders) RequireTransportSecurity() bool { return false }

// Close ends all connections.
func (c *Client) Close() { c.pool.Close() }

// clusterMicros returns the cluster's time, in µs, by which it judges the age of a request. A node is asked for it once.
func (c *Client) clusterMicros(ctx context.Context) (int64, error) {
	c.mu.Lock()
	ahead, timed := c.clockOffset, c.clockKnown
	c.mu.Unlock()
	if !timed {
		resp, err := c.Status(ctx)
		if err != nil {
			return 0, err
		}
		ahead = time.Until(time.UnixMicro(resp.GetNowMicros()))
		c.mu.Lock()
		c.clockOffset, c.clockKnown = ahead, true
		c.mu.Unlock()
	}
	return time.Now().Add(ahead).UnixMicro(), nil
}

// forgetTime has the time asked for anew, and of another node: the clock of the last one may be wrong.
func (c *Client) forgetTime() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clockKnown = false
	c.addrs = slices.Concat(c.addrs[1:], c.addrs[:1])
}

// Now returns the cluster's time, as far as the client knows it.
func (c *Client) Now(ctx context.Context) (time.Time, error) {
	at, err := c.clusterMicros(ctx)
	return time.UnixMicro(at), err
}

// Call calls one node after the other until one answers. It is for calls that change nothing in the log. An unbounded call may take longer than the
// usual wait for a node: it ends by itself.
func (c *Client) Call(ctx context.Context, unbounded bool, call func(context.Context, grpc.ClientConnInterface) error) error {
	_, err := c.callUntilAnswered(ctx, false, unbounded, call)
	return err
}

// Read asks for something of the state; see api.ReadRequest.
func (c *Client) Read(ctx context.Context, req *api.ReadRequest) (resp *api.ReadResponse, err error) {
	_, err = c.callUntilAnswered(ctx, false, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewCoordinatorClient(conn).Read(ctx, req)
		return err
	})
	return resp, err
}

// Status asks for the status of one node, the first that answers.
func (c *Client) Status(ctx context.Context) (resp *api.StatusResponse, err error) {
	_, err = c.callUntilAnswered(ctx, false, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewNodeClient(conn).Status(ctx, &api.StatusRequest{})
		return err
	})
	return resp, err
}

func (c *Client) addresses() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.addrs)
}

// addressOrder returns the order in which nodes are asked: those that do not answer come last.
func (c *Client) addressOrder() []string {
	var silent []string
	list := slices.DeleteFunc(c.addresses(), func(addr string) bool {
		lost := c.pulse.SilentFor(addr) >= answerTimeout
		if lost {
			silent = append(silent, addr)
		}
		return lost
	})
	return append(list, silent...)
}

// moveToFront puts the node that answered first.
func (c *Client) moveToFront(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.Index(c.addrs, addr)
	if i <= 0 {
		return
	}
	c.addrs = append([]string{addr}, slices.Delete(slices.Clone(c.addrs), i, i+1)...)
}
