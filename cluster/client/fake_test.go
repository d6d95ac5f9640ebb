package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/state"
)

// patience is the caller's timeout, in simulated time.
const patience = 20 * time.Second

// An answer computes a node's response to its nth proposal, counting from 0.
type answer func(ctx context.Context, n int, e state.Entry) (*api.ProposeResponse, error)

// node is a fake server. The zero value does not accept connections.
type node struct {
	api.UnimplementedCoordinatorServer
	api.UnimplementedNodeServer

	propose answer
	read    *api.ReadResponse            // if nil, Read returns an error
	silent  bool                         // connection attempts hang
	clock   func() time.Time             // defaults to the local clock
	wrap    func(conn net.Conn) net.Conn // wraps accepted connections

	listener *bufconn.Listener

	mu       sync.Mutex
	proposed int // number of Propose calls
	timed    int
}

// cluster runs test in simulated time with a client of the given nodes, which are named n0, n1 and
// so on.
func cluster(t *testing.T, test func(*testing.T, *Client), nodes ...*node) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{NodeTimeout: time.Second} // shorter than gRPC's connect timeout
		cfg.Dialer.Net = func(ctx context.Context, _, addr string) (net.Conn, error) { return dial(ctx, nodes, addr) }
		for i, n := range nodes {
			cfg.Addrs = append(cfg.Addrs, fmt.Sprint("n", i))
			n.start(t)
		}
		c := New(cfg)
		defer c.Close()
		test(t, c)
	})
}

func dial(ctx context.Context, nodes []*node, addr string) (net.Conn, error) {
	var i int
	if _, err := fmt.Sscanf(addr, "n%d", &i); err != nil {
		return nil, err
	}
	n := nodes[i]
	if n.silent {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if n.listener == nil {
		return nil, fmt.Errorf("%s: connection refused", addr)
	}
	return n.listener.DialContext(ctx)
}

func (n *node) start(t *testing.T) {
	if n.propose == nil {
		return
	}
	n.listener = bufconn.Listen(1 << 16)
	s := grpc.NewServer()
	api.RegisterCoordinatorServer(s, n)
	api.RegisterNodeServer(s, n)
	go s.Serve(wrapped{n.listener, n.wrap})
	t.Cleanup(s.Stop)
}

// wrapped is a listener that wraps each accepted connection.
type wrapped struct {
	net.Listener
	wrap func(net.Conn) net.Conn
}

func (w wrapped) Accept() (net.Conn, error) {
	conn, err := w.Listener.Accept()
	if err == nil && w.wrap != nil {
		conn = w.wrap(conn)
	}
	return conn, err
}

func (n *node) now() time.Time {
	if n.clock == nil {
		return time.Now()
	}
	return n.clock()
}

func (n *node) Propose(ctx context.Context, req *api.ProposeRequest) (*api.ProposeResponse, error) {
	e, err := state.Decode(req.GetEntry())
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	n.mu.Lock()
	nth := n.proposed
	n.proposed++
	n.mu.Unlock()
	return n.propose(ctx, nth, e)
}

func (n *node) Status(context.Context, *api.StatusRequest) (*api.StatusResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.timed++
	return &api.StatusResponse{NowMicros: n.now().UnixMicro()}, nil
}

func (n *node) Read(context.Context, *api.ReadRequest) (*api.ReadResponse, error) {
	if n.read != nil {
		return n.read, nil
	}
	return nil, status.Error(codes.Unavailable, "it may be anything")
}

// calls returns the number of Propose and Status calls that the node has received.
func (n *node) calls() [2]int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return [2]int{n.proposed, n.timed}
}

// does builds an answer function that always responds with the given status.
func does(code codes.Code, message string) answer {
	return func(context.Context, int, state.Entry) (*api.ProposeResponse, error) {
		return &api.ProposeResponse{}, status.Error(code, message)
	}
}

// first builds an answer function that treats the first proposal differently from all later
// proposals.
func first(one, others answer) answer {
	return func(ctx context.Context, n int, e state.Entry) (*api.ProposeResponse, error) {
		if n == 0 {
			return one(ctx, n, e)
		}
		return others(ctx, n, e)
	}
}

// Canned node responses.
var (
	done     = does(codes.OK, "")
	lost     = does(codes.Unavailable, coordinator.ErrUnknown.Error()) // the entry may be in the log
	leaves   = does(codes.Aborted, "there is no leader")
	full     = does(codes.ResourceExhausted, coordinator.ErrNoSpace.Error())
	stranger = does(codes.Unauthenticated, "no such token")
	early    = does(codes.InvalidArgument, coordinator.ErrClock.Error()+" (5m0s)")
	// the leader is unreachable
	cut   = does(codes.Unavailable, `connection error: desc = "transport: Error while dialing: connection refused"`)
	stale = refuses(state.ErrStale)
)

func refuses(reason error) answer {
	return func(context.Context, int, state.Entry) (*api.ProposeResponse, error) {
		return &api.ProposeResponse{Refusal: EncodeRefusal(reason)}, nil
	}
}

func set(name string) state.Entry { return state.Entry{Kind: state.Set, Name: name, Value: "on"} }

// machine is a fake leader that has a state machine and a clock, but no log.
type machine struct {
	mu    sync.Mutex
	state *state.State
	ahead time.Duration // offset from the local clock
}

func (m *machine) now() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Now().Add(m.ahead)
}

// apply handles a proposal in the same way as package coordinator.
func (m *machine) apply(_ context.Context, _ int, e state.Entry) (*api.ProposeResponse, error) {
	if now := m.now(); e.Time > now.Add(time.Minute).UnixMicro() {
		return nil, status.Error(codes.InvalidArgument, coordinator.ErrClock.Error())
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	next, res := state.Apply(m.state, m.state.Index()+1, e)
	m.state = next
	resp := &api.ProposeResponse{Index: next.Index(), Repeated: res.Repeated}
	var refusal *state.Refusal
	if errors.As(res.Err, &refusal) {
		resp.Refusal = EncodeRefusal(refusal.Reason)
	}
	return resp, nil
}

// set changes the cluster's clock and advances the log's time to match.
func (m *machine) set(ahead time.Duration) {
	m.mu.Lock()
	m.ahead = ahead
	m.mu.Unlock()
	e := set("clock")
	e.Time = m.now().UnixMicro()
	if _, err := m.apply(context.Background(), 0, e); err != nil {
		panic(err)
	}
}
