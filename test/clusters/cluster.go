// Package clusters is whole clusters for tests: servers in one process, on a network in memory and in
// the time of a testing/synctest bubble, and faults for them: killed and frozen servers, cut and lossy
// links, disks that hang or fail. A minute of a cluster takes a fraction of a second.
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

// port is where every server listens; gossip and HTTP are behind it.
const port = 7400

// Cluster is some servers and the network between them. It is for one bubble; Close must follow.
type Cluster struct {
	Net     *memnet.Network
	Servers []*Server

	t       testing.TB
	outside *memnet.Host // where clients are

	mu      sync.Mutex // guards the list of servers while it grows, and what follows
	clients []*client.Client
	loops   func(*Server) continuousjobs.LoopFunc // nil: there are none
}

// Server is one machine: its disk outlives its process.
type Server struct {
	Name string
	Host *memnet.Host

	c             *Cluster
	join          []string
	recovers      bool        // it is started with --recover
	zone          string      // as --zone says
	cutsDeletions atomic.Bool // a removal from the coordinator's log stops halfway
	disk          *disks.Disk
	alloc         *memory.CheckedAllocator // of batches
	syncDelay     atomic.Int64             // how long an fsync of small blocks takes
	listDelay     atomic.Int64             // and a list of the large ones
	scanDelay     atomic.Int64             // and a batch of rows that a query reads
	openDelay     atomic.Int64             // and the opening of a source
	logOnDisk     atomic.Bool              // the coordinator's log needs room on the disk
	logRate       atomic.Int64             // bytes a second that it is written at; 0: at once
	clockAhead    atomic.Int64             // how far the machine's clock is ahead
	log           *raft.InmemStore
	snaps         *raft.InmemSnapshotStore

	mu      sync.Mutex
	node    *node.Node // nil while there is no process
	gate    *gate
	exitErr error          // the error with which the process ended itself
	killed  sync.WaitGroup // processes that are being killed: the next waits for their locks
}

// New starts n servers and waits until all are ready and as many vote as should.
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

// Add is one more machine, with an empty disk and nothing running.
func (c *Cluster) Add(name string) *Server {
	s := &Server{Name: name, Host: c.Net.Host(name), c: c, disk: disks.New(), alloc: memory.NewCheckedAllocator(memory.DefaultAllocator), log: raft.NewInmemStore(), snaps: raft.NewInmemSnapshotStore()}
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

// queryTime is the longest that a query runs.
const queryTime = 30 * time.Minute

// TryStart tells why the server does not start, if so.
func (s *Server) TryStart() error {
	s.killed.Wait()
	g := &gate{open: make(chan struct{})}
	cfg := server.Config{AllowPrograms: true, External: places.NewExternalClients(external.Access{}), Node: node.Config{
		Dir: "/" + s.Name, Name: s.Name, Listen: s.addr(), Join: s.join, Recover: s.recovers, Zone: s.zone, Insecure: true, Drain: time.Second, ReserveBytes: 1 << 12, MinFreeBytes: 1 << 15,
		Alloc: s.alloc, Slots: 4, QueryTime: queryTime,
		Now: func() time.Time { return time.Now().Add(time.Duration(s.clockAhead.Load())) },
		FS:  slowFS{s.disk, &s.syncDelay, &s.listDelay}, Net: network{s.Host.Process()}, OnFatal: s.fatal,
		PrivateFiles: true, // folders of tests are private
		Stores: func() (coordinator.Stores, error) {
			return coordinator.Stores{Log: gatedLog{s.log, g, s.logDisk, &s.cutsDeletions}, Stable: gatedStable{s.log, g}, Snapshots: s.snaps, Close: func() error { return nil }}, nil
		},
	}}.NodeConfig()
	open := cfg.Opener
	cfg.Opener = func(f *sdfs.Store, g *dag.Graph) queryjobs.Opener {
		return slowOpener{open(f, g), &s.scanDelay, &s.openDelay}
	}
	cfg.Streams, cfg.StreamFiles = s.loop, nil // the tests' jobs are functions, and their texts mean nothing
	n, err := node.Start(cfg)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.node, s.gate, s.exitErr = n, g, nil
	return nil
}

// SetLoops has the servers run continuous jobs by a function that is made for each of them. It comes before the first job.
func (c *Cluster) SetLoops(of func(*Server) continuousjobs.LoopFunc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.loops = of
}

// loop is how the server runs continuous jobs.
func (s *Server) loop(ctx context.Context, job continuousjobs.Job, tell func(continuousjobs.Status)) error {
	s.c.mu.Lock()
	of := s.c.loops
	s.c.mu.Unlock()
	if of == nil {
		return errors.New("the test has no loops")
	}
	return of(s)(ctx, job, tell)
}

// fatal is the end of the process by its own hand.
func (s *Server) fatal(err error) {
	s.mu.Lock()
	s.exitErr = err
	s.killed.Add(1) // before its death can be seen
	s.mu.Unlock()
	go func() {
		defer s.killed.Done()
		s.Kill()
	}()
}

// Kill ends the server as kill -9 does.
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

// Stop ends the server as SIGTERM does.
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

// PowerOff ends the server by a loss of power: seed decides which unsynced data is lost. The coordinator's log counts as synced.
func (s *Server) PowerOff(seed uint64) {
	s.disk.Stop()
	s.Kill()
	s.killed.Wait()
	s.disk = s.disk.Restart(false, seed|1)
}

// Wipe gives the machine, whose server does not run, an empty disk.
func (s *Server) Wipe() {
	s.killed.Wait()
	s.disk, s.log, s.snaps = disks.New(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	for _, other := range s.c.Servers {
		if other != s {
			s.join = []string{other.addr()}
		}
	}
}

// Disk is the machine's disk as it is now, but for the coordinator's log.
func (s *Server) Disk() *disks.Disk { return s.disk }

// Node is the running server, or nil.
func (s *Server) Node() *node.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.node
}

// ExitError is why the server ended itself, if it did.
func (s *Server) ExitError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.exitErr
}

// SetClock sets how far the machine's clock is ahead of the right time.
func (s *Server) SetClock(ahead time.Duration) { s.clockAhead.Store(int64(ahead)) }

// HangDisk has every write of the coordinator's log wait until the server is killed.
func (s *Server) HangDisk() { s.gate.hang() }

// LogOnDisk has the coordinator's log find no room from now on where the disk has none.
func (s *Server) LogOnDisk() { s.logOnDisk.Store(true) }

// SlowLog has the coordinator's log be written at so many bytes a second from now on.
func (s *Server) SlowLog(rate int64) { s.logRate.Store(rate) }

// logDisk is the effect of the disk on writes of the log.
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

// FailDisk has every write of the coordinator's log fail.
func (s *Server) FailDisk(err error) { s.gate.fail(err) }

// Hosts are the machines of some servers, by their place.
func (c *Cluster) Hosts(which ...int) []*memnet.Host {
	var list []*memnet.Host
	for _, i := range which {
		list = append(list, c.Servers[i].Host)
	}
	return list
}

// Leader is the server that leads and is ready to, or nil.
func (c *Cluster) Leader() *Server {
	for _, s := range c.Servers {
		if n := s.Node(); n != nil && n.Coordinator().IsLeader() {
			return s
		}
	}
	return nil
}

// WaitReady waits until every running server is ready and the votes are where they should be.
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
		return c.Leader() != nil && voters == map[bool]int{true: 5, false: map[bool]int{true: 3, false: 1}[running >= 3]}[running >= 5]
	})
}

// WaitUntil waits, in the bubble's time, for something that must come.
func (c *Cluster) WaitUntil(what string, timeout time.Duration, ok func() bool) time.Duration {
	c.t.Helper()
	began := time.Now()
	for !ok() {
		if time.Since(began) > timeout {
			c.t.Fatalf("after %v: not yet: %s", timeout, what)
		}
		time.Sleep(max(20*time.Millisecond, timeout/2000)) // hours in a bubble cost only the work done in them
	}
	return time.Since(began)
}

// Client is a client that knows the addresses of some servers, by their place; none: of all.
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

// separateClient is a client on a machine of its own, which may be killed.
type separateClient struct {
	client *client.Client
	host   *memnet.Host
}

var lostClients atomic.Int64

// lostClient is a client of one server, on a machine of its own.
func (c *Cluster) lostClient(server int) separateClient {
	h := c.Net.Host(fmt.Sprintf("client %d of %s", lostClients.Add(1), c.Servers[server].Name))
	return separateClient{host: h, client: client.New(client.Config{
		Addrs: []string{c.Servers[server].addr()}, NodeTimeout: 2 * time.Second, RetryTimeout: 5 * time.Second, Dialer: wire.Dialer{Net: network{h.Process()}.Dial},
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

// Close ends everything.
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
	time.Sleep(time.Minute) // of the bubble: timers of the libraries end the goroutines that they wake
}

// compareStates fails if servers of a cluster have other states after the same entry.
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
		for _, own := range append(n.Coordinator().StateChecksums(), coordinator.StateChecksum{Index: now.Index(), Sum: sum}) {
			at := entry{now.Cluster().String(), own.Index}
			if other, known := sums[at]; known && other != own.Sum {
				c.t.Errorf("%s and %s have other states after entry %d", s.Name, of[at], own.Index)
			}
			sums[at], of[at] = own.Sum, s.Name
		}
	}
}

// network is a process's, as a node wants it: goroutines of one that was killed cannot dial as its successor.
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
