// Package clusters runs complete clusters for tests. The servers run in one process, on an
// in-memory network, and use the fake clock of a testing/synctest bubble, so a simulated minute
// takes a fraction of a second. Tests can kill and freeze servers, cut links or make them lossy,
// and make disks hang or fail.
package clusters

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server"
	"github.com/rainsql/rainsql/test/clusters/memnet"
	"github.com/rainsql/rainsql/test/disks"
)

// port is the cluster port of every server. Gossip and HTTP use the ports that follow it.
const port = 7400

// A Cluster is a set of servers and the network that connects them. It must be used within a single
// synctest bubble, and the caller must call Close.
type Cluster struct {
	Net     *memnet.Network
	Servers []*Server

	t       testing.TB
	outside *memnet.Host // host that clients run on

	mu      sync.Mutex // guards appends to Servers and the fields below
	clients []*client.Client
	loops   func(*Server) continuousjobs.LoopFunc // nil until SetLoops is called
}

// A Server is a simulated machine. Its disk persists across restarts of the server process.
type Server struct {
	Name string
	Host *memnet.Host

	c             *Cluster
	join          []string
	recovers      bool        // start with --recover
	zone          string      // value of --zone
	cutsDeletions atomic.Bool // makes Raft log deletions stop halfway
	disk          *disks.Disk
	alloc         *memory.CheckedAllocator // allocator for batches
	syncDelay     atomic.Int64             // latency of an fsync of small blocks
	listDelay     atomic.Int64             // latency of listing the large blocks
	scanDelay     atomic.Int64             // latency of reading one batch in a query
	openDelay     atomic.Int64             // latency of opening a source
	logOnDisk     atomic.Bool              // Raft log writes fail when the disk is full
	logRate       atomic.Int64             // Raft log bytes per second; 0 means unlimited
	clockAhead    atomic.Int64             // offset of the machine's clock
	log           *raft.InmemStore
	snaps         *raft.InmemSnapshotStore

	mu      sync.Mutex
	node    *node.Node // nil while the server is not running
	gate    *gate
	exitErr error          // fatal error that made the server exit
	killed  sync.WaitGroup // kills in progress; a restart waits until they release their locks
}

// New starts n servers and waits until all of them are ready and the cluster has the expected
// number of voters.
func New(t testing.TB, n int) *Cluster {
	t.Helper()
	c := &Cluster{t: t, Net: memnet.New(1)}
	c.outside = c.Net.Host("client")
	for i := range n {
		s := c.Add(fmt.Sprint("n", i+1))
		s.Start()
	}
	c.WaitReady()
	return c
}

// Add adds a machine with an empty disk. It does not start the server.
func (c *Cluster) Add(name string) *Server {
	s := &Server{
		Name: name, Host: c.Net.Host(name), c: c, disk: disks.New(),
		alloc: memory.NewCheckedAllocator(memory.DefaultAllocator), log: raft.NewInmemStore(),
		snaps: raft.NewInmemSnapshotStore(),
	}
	if len(c.Servers) > 0 {
		s.join = []string{c.Servers[0].addr()}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Servers = append(c.Servers, s)
	return s
}

func (s *Server) addr() string { return net.JoinHostPort(s.Host.IP(), strconv.Itoa(port)) }

// Start starts the machine's server.
func (s *Server) Start() {
	s.c.t.Helper()
	if err := s.TryStart(); err != nil {
		s.c.t.Fatal(s.Name, err)
	}
}

// queryTime is the maximum duration of a query.
const queryTime = 30 * time.Minute

// TryStart is like Start but returns an error if the server fails to start.
func (s *Server) TryStart() error {
	s.killed.Wait()
	g := &gate{open: make(chan struct{})}
	cfg := server.Config{AllowPrograms: true, External: places.NewExternalClients(external.Access{}), Node: node.Config{
		Dir: "/" + s.Name, Name: s.Name, Listen: s.addr(), Join: s.join, Recover: s.recovers, Zone: s.zone,
		Insecure: true, Drain: time.Second, ReserveBytes: 1 << 12, MinFreeBytes: 1 << 15,
		Alloc: s.alloc, Slots: 4, QueryTime: queryTime,
		Now: func() time.Time { return time.Now().Add(time.Duration(s.clockAhead.Load())) },
		FS:  slowFS{s.disk, &s.syncDelay, &s.listDelay}, Net: network{s.Host.Process()}, OnFatal: s.fatal,
		PrivateFiles: true, // test directories are private
		Stores: func() (coordinator.Stores, error) {
			return coordinator.Stores{
				Log: gatedLog{s.log, g, s.logDisk, &s.cutsDeletions}, Stable: gatedStable{s.log, g}, Snapshots: s.snaps,
				Close: func() error { return nil },
			}, nil
		},
	}}.NodeConfig()
	open := cfg.Opener
	cfg.Opener = func(f *sdfs.Store, g *dag.Graph) queryjobs.Opener {
		return slowOpener{open(f, g), &s.scanDelay, &s.openDelay}
	}
	cfg.Streams, cfg.StreamFiles = s.loop, nil // test jobs are Go functions; their query text is ignored
	n, err := node.Start(cfg)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.node, s.gate, s.exitErr = n, g, nil
	return nil
}

// SetLoops sets the factory for each server's continuous job loop. It must be called before the
// first job is created.
func (c *Cluster) SetLoops(of func(*Server) continuousjobs.LoopFunc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.loops = of
}

// loop runs a continuous job with the loop function configured by SetLoops.
func (s *Server) loop(ctx context.Context, job continuousjobs.Job, tell func(continuousjobs.Status)) error {
	s.c.mu.Lock()
	of := s.c.loops
	s.c.mu.Unlock()
	if of == nil {
		return errors.New("the test has no loops")
	}
	return of(s)(ctx, job, tell)
}

// fatal simulates the server process exiting after a fatal error.
func (s *Server) fatal(err error) {
	s.mu.Lock()
	s.exitErr = err
	s.killed.Add(1) // register the kill before the exit becomes observable
	s.mu.Unlock()
	go func() {
		defer s.killed.Done()
		s.Kill()
	}()
}

// Kill terminates the server abruptly, like kill -9.
func (s *Server) Kill() {
	s.mu.Lock()
	n, g := s.node, s.gate
	s.node = nil
	if n != nil {
		s.killed.Add(1)
	}
	s.mu.Unlock()
	if n == nil {
		return
	}
	defer s.killed.Done()
	s.Host.Kill()
	g.release()
	n.Kill()
}

// Stop shuts the server down gracefully, like SIGTERM.
func (s *Server) Stop() {
	s.mu.Lock()
	n, g := s.node, s.gate
	s.mu.Unlock()
	if err := n.Stop(context.Background()); err != nil {
		s.c.t.Errorf("%s: %v", s.Name, err)
	}
	s.mu.Lock()
	s.node = nil
	s.mu.Unlock()
	s.Host.Kill()
	g.release()
}

// PowerOff simulates a power failure. The seed determines which unsynced data is lost. The Raft log
// is treated as synced.
func (s *Server) PowerOff(seed uint64) {
	s.disk.Stop()
	s.Kill()
	s.killed.Wait()
	s.disk = s.disk.Restart(false, seed|1)
}

// Wipe replaces the machine's disk with an empty one. The server must not be running.
func (s *Server) Wipe() {
	s.killed.Wait()
	s.disk, s.log, s.snaps = disks.New(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	for _, other := range s.c.Servers {
		if other != s {
			s.join = []string{other.addr()}
		}
	}
}

// Disk returns the machine's current disk. The Raft log is not stored on it.
func (s *Server) Disk() *disks.Disk { return s.disk }

// Node returns the running node, or nil if the server is stopped.
func (s *Server) Node() *node.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.node
}

// ExitError returns the fatal error that made the server exit, if any.
func (s *Server) ExitError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.exitErr
}

// SetClock sets how far the machine's clock runs ahead of the true time.
func (s *Server) SetClock(ahead time.Duration) { s.clockAhead.Store(int64(ahead)) }

// HangDisk makes every Raft log write block until the server is killed.
func (s *Server) HangDisk() { s.gate.hang() }

// LogOnDisk makes subsequent Raft log writes fail with ENOSPC whenever the disk is full.
func (s *Server) LogOnDisk() { s.logOnDisk.Store(true) }

// SlowLog limits subsequent Raft log writes to the given rate in bytes per second.
func (s *Server) SlowLog(rate int64) { s.logRate.Store(rate) }

// logDisk applies the simulated disk's rate limit and capacity to a Raft log write.
func (s *Server) logDisk(logs []*raft.Log) error {
	if rate := s.logRate.Load(); rate > 0 {
		size := int64(0)
		for _, l := range logs {
			size += int64(len(l.Data))
		}
		time.Sleep(time.Duration(size) * time.Second / time.Duration(rate))
	}
	if s.logOnDisk.Load() && vfs.Free(s.disk) == 0 {
		return &fs.PathError{Op: "write", Path: "log.db", Err: syscall.ENOSPC}
	}
	return nil
}

// FailDisk makes every Raft log write fail with err.
func (s *Server) FailDisk(err error) { s.gate.fail(err) }

// Hosts returns the network hosts of the servers with the given indexes.
func (c *Cluster) Hosts(which ...int) []*memnet.Host {
	var list []*memnet.Host
	for _, i := range which {
		list = append(list, c.Servers[i].Host)
	}
	return list
}

// Leader returns the current leader, or nil if no server is ready to act as leader.
func (c *Cluster) Leader() *Server {
	for _, s := range c.Servers {
		if n := s.Node(); n != nil && n.Coordinator().IsLeader() {
			return s
		}
	}
	return nil
}

// WaitReady waits until every running server is ready and the cluster has a leader and the expected
// number of voters.
func (c *Cluster) WaitReady() {
	c.t.Helper()
	c.WaitUntil("the cluster has settled", 2*time.Minute, func() bool {
		running, voters := 0, 0
		for _, s := range c.Servers {
			n := s.Node()
			if n == nil {
				continue
			}
			running++
			if ready, _ := n.Ready(); !ready {
				return false
			}
			voters = len(n.Coordinator().Info().Voters)
		}
		return c.Leader() != nil &&
			voters == map[bool]int{true: 5, false: map[bool]int{true: 3, false: 1}[running >= 3]}[running >= 5]
	})
}

// WaitUntil polls the condition until it is true, and returns the simulated time that elapsed. It
// fails the test after the timeout.
func (c *Cluster) WaitUntil(what string, timeout time.Duration, ok func() bool) time.Duration {
	c.t.Helper()
	began := time.Now()
	for !ok() {
		if time.Since(began) > timeout {
			c.t.Fatalf("after %v: not yet: %s", timeout, what)
		}
		time.Sleep(max(20*time.Millisecond, timeout/2000)) // poll less often in long waits to save CPU
	}
	return time.Since(began)
}

// Client returns a client for the servers with the given indexes, or for all servers if no index is
// given.
func (c *Cluster) Client(which ...int) *client.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	cfg := client.Config{NodeTimeout: 2 * time.Second, Dialer: wire.Dialer{Net: network{c.outside.Process()}.Dial}}
	for i, s := range c.Servers {
		if len(which) == 0 || contains(which, i) {
			cfg.Addrs = append(cfg.Addrs, s.addr())
		}
	}
	cl := client.New(cfg)
	c.clients = append(c.clients, cl)
	return cl
}

// A separateClient is a client that runs on its own host, so that a test can kill it.
type separateClient struct {
	client *client.Client
	host   *memnet.Host
}

var lostClients atomic.Int64

// lostClient returns a client that runs on its own host and connects to a single server.
func (c *Cluster) lostClient(server int) separateClient {
	h := c.Net.Host(fmt.Sprintf("client %d of %s", lostClients.Add(1), c.Servers[server].Name))
	return separateClient{host: h, client: client.New(client.Config{
		Addrs: []string{c.Servers[server].addr()}, NodeTimeout: 2 * time.Second, RetryTimeout: 5 * time.Second,
		Dialer: wire.Dialer{Net: network{h.Process()}.Dial},
	})}
}

func contains(list []int, n int) bool {
	for _, k := range list {
		if k == n {
			return true
		}
	}
	return false
}

// Close shuts down all clients, servers and the network, and checks for diverged state and leaked
// memory.
func (c *Cluster) Close() {
	c.compareStates()
	for _, cl := range c.clients {
		cl.Close()
	}
	for _, s := range c.Servers {
		s.Kill()
	}
	c.Net.Close()
	for _, s := range c.Servers {
		s.alloc.AssertSize(c.t, 0)
	}
	time.Sleep(time.Minute) // let library timers fire so that their goroutines exit
}

// compareStates fails the test if two servers of a cluster have different states at the same log
// index.
func (c *Cluster) compareStates() {
	type entry struct {
		cluster string
		index   uint64
	}
	sums, of := map[entry]uint64{}, map[entry]string{}
	for _, s := range c.Servers {
		n := s.Node()
		if n == nil {
			continue
		}
		now := n.Coordinator().State()
		sum, err := now.Checksum()
		if err != nil {
			c.t.Error(s.Name, err)
		}
		for _, own := range append(n.Coordinator().StateChecksums(),
			coordinator.StateChecksum{Index: now.Index(), Sum: sum}) {
			at := entry{now.Cluster().String(), own.Index}
			if other, known := sums[at]; known && other != own.Sum {
				c.t.Errorf("%s and %s have other states after entry %d", s.Name, of[at], own.Index)
			}
			sums[at], of[at] = own.Sum, s.Name
		}
	}
}

// network adapts a memnet.Process for use by a node. It is tied to one process so that the
// goroutines of a killed server cannot dial on behalf of the restarted server.
type network struct{ process *memnet.Process }

func (n network) Listen(addr string) (net.Listener, error) {
	p, err := portOf(addr)
	if err != nil {
		return nil, err
	}
	return n.process.Listen(p)
}

func (n network) Dial(ctx context.Context, _, addr string) (net.Conn, error) {
	return n.process.Dial(ctx, addr)
}

func (n network) Gossip(addr string) (memberlist.NodeAwareTransport, string, error) {
	p, err := portOf(addr)
	if err != nil {
		return nil, "", err
	}
	t, err := n.process.Gossip(p)
	return t, addr, err
}

func portOf(addr string) (int, error) {
	_, text, err := net.SplitHostPort(addr)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(text)
}
