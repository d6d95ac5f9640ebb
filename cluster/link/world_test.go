package link

import (
	"context"
	"encoding/binary"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

const theEdge = 7

func node(k int) state.ID {
	var id state.ID
	binary.BigEndian.PutUint64(id[:], uint64(k)+1)
	return id
}

// world is a set of simulated processes with one edge between their tasks. Task i runs in process i
// % n.
type world struct {
	t         *testing.T
	mem       *memory.CheckedAllocator
	types     []types.Type
	producers int
	consumers int
	processes []*process
	ready     chan struct{} // closed once all edges exist
}

// process is a simulated process with its own server and connections.
type process struct {
	w        *world
	k        int
	ctx      context.Context
	cancel   context.CancelCauseFunc
	edge     *exchange.Edge
	listener *bufconn.Listener
	server   *grpc.Server
	conns    map[int]*grpc.ClientConn
	wires    wires // the network connections underneath the conns field
	outs     map[int]*Sender
	sent     Stats
	received Stats

	mu       sync.Mutex
	failures []error // errors passed to the fail callback
	served   []error // errors returned by Serve
}

// serverOptions returns the same options that a node uses, including its message size limit.
func serverOptions() []grpc.ServerOption {
	return append(frame.ServerOptions(), grpc.MaxRecvMsgSize(wire.MaxRequest), grpc.WaitForHandlers(true))
}

func newListener() *bufconn.Listener { return bufconn.Listen(1 << 20) }

// wires is a set of connections that a test can cut.
type wires struct {
	mu   sync.Mutex
	list []net.Conn
}

func (w *wires) cut() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.list {
		_ = c.Close()
	}
}

// connect connects to a server that listens on l.
func connect(t testing.TB, l *bufconn.Listener, w *wires) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///node", append(frame.DialOptions(),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			c, err := l.DialContext(ctx)
			if err == nil {
				w.mu.Lock()
				w.list = append(w.list, c)
				w.mu.Unlock()
			}
			return c, err
		}),
		grpc.WithTransportCredentials(insecure.NewCredentials()))...)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

func newWorld(t *testing.T, spec dag.Edge, producers, consumers, n int, ts ...types.Type) *world {
	t.Helper()
	w := &world{
		t: t, mem: memory.NewCheckedAllocator(memory.DefaultAllocator), types: ts, producers: producers,
		consumers: consumers, ready: make(chan struct{}),
	}
	for k := range n {
		p := &process{
			w: w, k: k, listener: newListener(), conns: map[int]*grpc.ClientConn{}, outs: map[int]*Sender{},
		}
		p.ctx, p.cancel = context.WithCancelCause(t.Context())
		p.server = grpc.NewServer(serverOptions()...)
		Register(p.server, p.handle)
		go func() { _ = p.server.Serve(p.listener) }()
		w.processes = append(w.processes, p)
	}
	for _, p := range w.processes {
		apart := exchange.RemoteEdges{Output: p.away}
		for i := range producers {
			apart.Producers = append(apart.Producers, w.at(i) == p.k)
		}
		for i := range consumers {
			apart.Consumers = append(apart.Consumers, w.at(i) == p.k)
		}
		p.edge = exchange.New(spec, producers, consumers, apart, w.mem, op.NewMemory(0))
	}
	close(w.ready)
	t.Cleanup(w.close)
	return w
}

// senders returns the senders of all producers.
func (w *world) senders() []exchange.Sender {
	var list []exchange.Sender
	for i := range w.producers {
		list = append(list, w.processes[w.at(i)].edge.Sender(i))
	}
	return list
}

func (w *world) at(task int) int { return task % len(w.processes) }

// pairs returns the producer-consumer pairs that connect one process to another.
func (w *world) pairs(from state.ID, to int) (list []Pair) {
	for i := range w.producers {
		for k := range w.consumers {
			if node(w.at(i)) == from && w.at(k) == to {
				list = append(list, Pair{i, k})
			}
		}
	}
	return list
}

func (p *process) memory() Edge {
	return Edge{Types: p.w.types, Credit: p.edge.Credit(), Allocator: p.w.mem}
}

func (p *process) away(producer, consumer int) exchange.RemoteOutput {
	to := p.w.at(consumer)
	if p.outs[to] == nil {
		p.conns[to] = connect(p.w.t, p.w.processes[to].listener, &p.wires)
		e := p.memory()
		e.Stats, e.Pairs = &p.sent, p.w.pairs(node(p.k), to)
		o, err := OpenSender(p.ctx, p.conns[to], node(to),
			Header{Job: 1, Attempt: 2, Edge: theEdge, From: node(p.k)}, e, p.fail)
		if err != nil {
			p.w.t.Error(err)
		}
		p.outs[to] = o
	}
	return p.outs[to].PairSender(producer, consumer)
}

func (p *process) fail(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failures = append(p.failures, err)
}

// Inlet implements Part.
func (p *process) Inlet(edge, producer, consumer int, taken func()) *exchange.Inlet {
	if edge != theEdge {
		return nil
	}
	return p.edge.Inlet(producer, consumer, taken)
}

func (p *process) handle(h Header, stream grpc.ServerStream) error {
	<-p.w.ready
	e := p.memory()
	pairs := p.w.pairs(h.From, p.k)
	e.Stats = &p.received
	err := Serve(p.ctx, stream, h, e, p, pairs)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.served = append(p.served, err)
	return err
}

// errors waits until the expected numbers of errors have been passed to the fail callback and
// returned by Serve. It returns both lists of errors.
func (p *process) errors(told, served int) ([]error, []error) {
	p.w.t.Helper()
	for range 1000 {
		p.mu.Lock()
		a, b := slices.Clone(p.failures), slices.Clone(p.served)
		p.mu.Unlock()
		if len(a) >= told && len(b) >= served {
			return a, b
		}
		time.Sleep(5 * time.Millisecond)
	}
	p.w.t.Fatalf("process %d: not %d told and %d served errors, but %v and %v", p.k, told, served, p.failures, p.served)
	return nil, nil
}

// closeOuts closes all outgoing links and returns the first error.
func (p *process) closeOuts() (first error) {
	for _, o := range p.outs {
		if err := o.Close(); err != nil && first == nil {
			first = err
		}
	}
	return first
}

// close shuts everything down and checks for leaked memory.
func (w *world) close() {
	for _, p := range w.processes {
		p.cancel(context.Canceled)
	}
	for _, p := range w.processes {
		_ = p.closeOuts()
	}
	for _, p := range w.processes {
		for _, c := range p.conns {
			_ = c.Close()
		}
		p.server.Stop()
	}
	for _, p := range w.processes {
		p.edge.ReleaseUntaken()
	}
	freed(w.t, w.mem)
}

// freed checks that all memory has been released. Some goroutines may still hold a frame, so it
// first waits for them to notice that their stream has ended.
func freed(t testing.TB, mem *memory.CheckedAllocator) {
	t.Helper()
	for wait := 0; mem.CurrentAlloc() > 0 && wait < 200; wait++ {
		time.Sleep(5 * time.Millisecond)
	}
	mem.AssertSize(t, 0)
}
