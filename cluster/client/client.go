// Package client is a client for a cluster. It sends a request to any node and retries until a node
// responds or the caller's deadline passes. A retried request takes effect at most once.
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

// Errors returned by a Client. Test for them with errors.Is.
var (
	// ErrUnreachable means that no node responded.
	ErrUnreachable = errkind.Unreachable.New("the cluster cannot be reached")
	// ErrUnavailable means that nodes responded but none could serve the request. Nothing was
	// changed.
	ErrUnavailable = errkind.Unavailable.New("the cluster is currently unavailable")
	// ErrTooLarge means that the entry exceeds the log's size limit, so retrying will not help.
	// Nothing was changed.
	ErrTooLarge = errkind.InvalidArgument.New("the change is too large")
	// ErrUnknown means that a change was sent but its outcome is unknown. It may or may not take
	// effect.
	ErrUnknown = errkind.OutcomeUnknown.New("the change may or may not have taken effect")
	// ErrClock is returned together with ErrUnavailable if the leader rejects the request's
	// timestamp. The client obtains the time from its nodes, so the request may succeed through
	// other nodes.
	ErrClock = errors.New("try connecting to another node")
	// ErrDenied means that the client is not authorized to make the request.
	ErrDenied = errkind.Denied.New("not allowed")
)

// Config specifies the nodes of a cluster and the client's credentials.
type Config struct {
	Addrs       []string // host:port of one or more nodes
	Dialer      wire.Dialer
	Token       string        // sent only over TLS
	NodeTimeout time.Duration // timeout for one node; default 5s
	// RetryTimeout is how long a call is retried while all nodes fail. If it is 0, the call is
	// retried until its context is canceled. For an unbounded call, the timeout restarts whenever
	// the call makes progress.
	RetryTimeout time.Duration
	// Headers are sent with every call.
	Headers map[string]string
	// StreamWindow is the number of unread bytes that may be buffered per response. If it is 0, the
	// default of package wire is used, which suits high-latency networks.
	StreamWindow int32
}

// Client is a client of a cluster, identified by a random ID. It is safe for concurrent use. The
// caller must call Close.
type Client struct {
	cfg  Config
	id   uint64
	pool *wire.Pool

	pinger *wire.Pinger

	window sequenceWindow

	mu          sync.Mutex
	addrs       []string      // the node that responded most recently comes first
	clockOffset time.Duration // how far the cluster's clock is ahead of the local clock
	clockKnown  bool          // whether clockOffset is valid
}

// New returns a client. The client connects on first use.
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
	c.pinger = wire.NewPinger(func(addr string) (grpc.ClientConnInterface, error) { return c.pool.Get(addr) })
	return c
}

// bearerToken sends a token with each call. It requires an encrypted connection.
type bearerToken string

func (b bearerToken) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(b)}, nil
}

func (bearerToken) RequireTransportSecurity() bool { return true }

var _ credentials.PerRPCCredentials = bearerToken("")

// fixedHeaders adds non-secret headers to each call.
type fixedHeaders map[string]string

func (h fixedHeaders) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return h, nil
}

func (fixedHeaders) RequireTransportSecurity() bool { return false }

// Close closes all connections.
func (c *Client) Close() { c.pool.Close() }

// clusterMicros returns the cluster's time in microseconds, which the cluster uses to determine the
// age of a request. The first call fetches the clock offset from a node.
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

// forgetTime discards the clock offset and rotates the addresses, so that the time is next fetched
// from a different node. The previous node's clock may be wrong.
func (c *Client) forgetTime() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clockKnown = false
	c.addrs = slices.Concat(c.addrs[1:], c.addrs[:1])
}

// Now returns the client's estimate of the cluster's time.
func (c *Client) Now(ctx context.Context) (time.Time, error) {
	at, err := c.clusterMicros(ctx)
	return time.UnixMicro(at), err
}

// Call tries each node in turn until one responds. Use it only for calls that do not write to the
// log. An unbounded call is not subject to Config.NodeTimeout.
func (c *Client) Call(
	ctx context.Context, unbounded bool, call func(context.Context, grpc.ClientConnInterface) error,
) error {
	_, err := c.callUntilAnswered(ctx, false, unbounded, call)
	return err
}

// Read queries the replicated state; see api.ReadRequest.
func (c *Client) Read(ctx context.Context, req *api.ReadRequest) (resp *api.ReadResponse, err error) {
	_, err = c.callUntilAnswered(ctx, false, false,
		func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
			resp, err = api.NewCoordinatorClient(conn).Read(ctx, req)
			return err
		})
	return resp, err
}

// Status returns the status of the first node that responds.
func (c *Client) Status(ctx context.Context) (resp *api.StatusResponse, err error) {
	_, err = c.callUntilAnswered(ctx, false, false,
		func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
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

// addressOrder returns the order in which to try the nodes. Unresponsive nodes come last.
func (c *Client) addressOrder() []string {
	var silent []string
	list := slices.DeleteFunc(c.addresses(), func(addr string) bool {
		lost := c.pinger.SilentFor(addr) >= answerTimeout
		if lost {
			silent = append(silent, addr)
		}
		return lost
	})
	return append(list, silent...)
}

// moveToFront makes addr the first address to try.
func (c *Client) moveToFront(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.Index(c.addrs, addr)
	if i <= 0 {
		return
	}
	c.addrs = append([]string{addr}, slices.Delete(slices.Clone(c.addrs), i, i+1)...)
}
