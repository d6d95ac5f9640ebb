package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/logs/ship"
	"github.com/rainsql/rainsql/cluster/members"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/internal/connlimit"
)

// A Node is a running server. It is safe for concurrent use.
type Node struct {
	cfg     Config
	log     *zap.Logger
	addr    string // advertised address
	gossip  string
	http    string
	profile members.TimingProfile

	pool    *wire.Pool
	pinger  *wire.Pinger // checks that other nodes are responding
	contact *leaderContact
	coord   *coordinator.Coordinator
	store   fileStore
	queries queryServices
	shipper *ship.Shipper // nil if logs are not shipped
	server  *grpc.Server
	web     *http.Server
	metrics metrics

	mu        sync.Mutex
	self      nodeIdentity
	members   *members.Members              // nil until the cluster is known
	transport memberlist.NodeAwareTransport // owned by the members field once gossip starts
	draining  bool
	endDrain  context.CancelFunc // cuts short a drain that is in progress

	addresses addressBook
	versions  programVersions

	stateDiffers atomic.Bool // set while a damaged local state is being replaced

	ctx     context.Context
	cancel  context.CancelFunc
	work    sync.WaitGroup // membership goroutines
	serving sync.WaitGroup // server goroutines, which exit when their listeners close
	filesMu sync.Mutex
	stop    undoStack
	err     error
	done    chan struct{}
	ended   chan error // signals that the node has left the cluster or failed
}

// An undoStack holds the functions that undo the startup steps. Its unwind method calls them in
// reverse order.
type undoStack []func() error

func (s *undoStack) push(undo func() error) { *s = append(*s, undo) }

func (s *undoStack) unwind() error {
	var errs []error
	for i := len(*s) - 1; i >= 0; i-- {
		errs = append(errs, (*s)[i]())
	}
	*s = nil
	return errors.Join(errs...)
}

// Start starts a node. The node is listening when Start returns; use Ready to find out when it has
// joined a cluster. If a startup step fails, the earlier steps are undone.
func Start(cfg Config) (*Node, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, &ConfigError{err}
	}
	n := &Node{cfg: cfg, log: cfg.Logger, done: make(chan struct{}), ended: make(chan error, 1)}
	n.contact = newLeaderContact(n.hasLeader)
	n.ctx, n.cancel = context.WithCancel(context.Background())
	for _, step := range []struct {
		what string
		do   func() error
	}{
		{"opening the data directory", n.startFiles},
		{"recovering", n.recoverCluster},
		{"opening the data directory", n.startIdentity},
		{"listening", n.startListening},
		{"starting the coordinator", n.startCoordinator},
		{"joining the cluster", n.startMembership},
		{"shipping logs", n.startShipping},
	} {
		if err := step.do(); err != nil {
			n.cancel()
			return nil, fmt.Errorf("%s: %w", step.what, errors.Join(err, n.stop.unwind()))
		}
	}
	n.log.Info("started", zap.String("node", n.self.id.Short()), zap.String("name", cfg.Name),
		zap.Uint64("incarnation", n.self.incarnation),
		zap.String("addr", n.addr), zap.String("gossip", n.gossip), zap.String("http", n.http),
		zap.Bool("tls", cfg.Certs != nil), zap.String("version", cfg.Version))
	return n, nil
}

func (n *Node) startFiles() error {
	disk := n.cfg.FS
	if err := disk.Mkdir(""); err != nil {
		return err
	}
	command := strings.Join(append([]string{filepath.Base(os.Args[0])}, os.Args[1:]...), " ")
	lock, err := disk.Lock(lockName, fmt.Sprintf("process %d (%.200s)", os.Getpid(), command))
	if err != nil {
		return err
	}
	n.stop.push(lock.Close)
	if n.cfg.Name == "" {
		host, err := os.Hostname()
		if err != nil {
			return fmt.Errorf("cannot determine the hostname (%w); specify a node name with --name", err)
		}
		n.cfg.Name, _, _ = strings.Cut(host, ".")
	}
	return nil
}

// startIdentity loads the node's identity and increments its incarnation.
func (n *Node) startIdentity() (err error) {
	disk := n.cfg.FS
	if n.self, err = loadIdentity(disk, len(n.cfg.Join) == 0); err != nil {
		return err
	}
	if n.profile, err = members.FindTimingProfile(n.cfg.Profile); err != nil {
		return err
	}
	if err := ensureReserve(disk, n.cfg.ReserveBytes); err != nil {
		n.log.Warn("cannot reserve disk space for the Raft log; the node will stop if the disk "+
			"fills up", zap.Error(err))
	}
	return nil
}

func (n *Node) startListening() error {
	l, err := n.cfg.Net.Listen(n.cfg.Listen)
	if err != nil {
		return err
	}
	var conf *tls.Config
	dialer := wire.Dialer{Net: n.cfg.Net.Dial}
	if c := n.cfg.Certs; c != nil {
		conf, dialer.TLS = c.ServerTLS(), c.ClientTLS()
		l = connlimit.Wrap(l, connlimit.ForProcess(n.cfg.Memory))
	}
	mux := wire.NewMux(l, n.self.id, conf, requireNodeCertificate)
	n.stop.push(mux.Close)
	if n.addr, err = advertisedAddress(n.cfg.Advertise, l.Addr().String()); err != nil {
		return err
	}
	n.pool = wire.NewPool(dialer)
	n.pinger = wire.NewPinger(n.dial)
	n.stop.push(func() error { n.pool.Close(); return nil })

	var bound string
	if n.transport, bound, err = n.cfg.Net.Gossip(n.cfg.GossipListen); err != nil {
		return fmt.Errorf("gossip: %w", err)
	}
	n.stop.push(n.closeGossip)
	gossipAdvertise := n.cfg.GossipAdvertise
	if host, _, err := net.SplitHostPort(n.addr); gossipAdvertise == "" && n.cfg.Advertise != "" && err == nil {
		gossipAdvertise = host
	}
	if n.gossip, err = advertisedAddress(gossipAdvertise, bound); err != nil {
		return err
	}
	if n.gossip, err = resolveHost(n.gossip); err != nil {
		return err
	}
	web, err := n.cfg.Net.Listen(n.cfg.HTTPListen)
	if err != nil {
		return fmt.Errorf("http: %w", err)
	}
	n.http = web.Addr().String()
	n.stop.push(func() error { // the HTTP server may already have closed the listener
		if err := web.Close(); !errors.Is(err, net.ErrClosed) {
			return err
		}
		return nil
	})

	layer := wire.RaftLayer{Listener: mux.Raft(), Dialer: dialer}
	n.server = wire.NewServer(append(frame.ServerWindowOptions(), grpc.InTapHandle(n.authorize),
		grpc.ChainUnaryInterceptor(n.recoverCall),
		grpc.ChainStreamInterceptor(n.recoverStream, n.endRevokedStreams))...)
	api.RegisterCoordinatorServer(n.server, &coordinatorService{n: n})
	api.RegisterNodeServer(n.server, &nodeService{n: n})
	n.cfg.Stores = n.withReserve(n.cfg.Stores)
	stores, err := n.cfg.Stores()
	if err != nil {
		return err
	}
	if err := n.self.checkLog(n.cfg.FS, stores); err != nil { // must happen before Raft starts and can vote
		return errors.Join(err, stores.Close())
	}
	if err := n.openBlocks(); err != nil { // this can be slow, so do it before the node can become the leader
		return errors.Join(err, stores.Close())
	}
	n.coord, err = coordinator.Open(coordinator.Config{
		ID: n.self.id, Addr: n.addr, Layer: layer, Stores: stores, Timing: n.cfg.Timing,
		Voters: n.cfg.Voters, DownAfter: n.cfg.DownAfter, EvictAfter: n.cfg.EvictAfter,
		MetAddress: n.latestAddress, IsAlive: n.isAlive, IsReachable: n.isReachable, FetchStatus: n.fetchStatus,
		RefusesConnections: n.refusesConnections, OnFatal: n.cfg.OnFatal, Now: n.cfg.Now, Logger: n.log,
	})
	if err != nil {
		return err
	}
	n.stop.push(n.coord.Close)
	n.startStore(dialer)
	n.registerLogs()
	n.startQueries(dialer)
	if err := n.checkNotRecovered(); err != nil {
		return err
	}
	n.startHTTP(web)
	grpcListener := mux.GRPC()
	n.serving.Go(func() {
		if err := n.server.Serve(grpcListener); err != nil && n.ctx.Err() == nil {
			n.reportEnd(fmt.Errorf("serving requests: %w", err))
		}
	})
	n.stop.push(func() error { wire.StopServer(n.server, n.cfg.Drain); return nil })
	return nil
}

// resolveHost replaces the host in addr with its IP address, because gossip does not accept
// hostnames.
func resolveHost(addr string) (string, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return "", err
	}
	ip, err := net.ResolveIPAddr("ip", host)
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(ip.String(), port), nil
}

// withReserve configures the Raft log store to release the disk reserve when the disk is full.
func (n *Node) withReserve(open func() (coordinator.Stores, error)) func() (coordinator.Stores, error) {
	return func() (coordinator.Stores, error) {
		s, err := open()
		if s.ReleaseReserve == nil {
			s.ReleaseReserve = func() bool { return releaseReserve(n.cfg.FS) }
			s.RestoreReserve = func() bool { return regainReserve(n.cfg.FS, n.cfg.ReserveBytes) }
		}
		return s, err
	}
}

func (n *Node) startCoordinator() error {
	if len(n.cfg.Join) > 0 && n.self.cluster.IsZero() {
		n.self.founder = false // an earlier start without --join never finished bootstrapping a cluster
	}
	if !n.self.founder || !n.self.cluster.IsZero() {
		return nil
	}
	return n.coord.Bootstrap()
}

func (n *Node) startMembership() error {
	if !n.self.cluster.IsZero() {
		if err := n.startGossip(n.self.cluster); err != nil {
			return err
		}
	}
	n.work.Go(n.joinCluster)
	n.work.Go(n.followLog)
	n.work.Go(n.saveMembers)
	n.work.Go(n.maintainContact)
	n.work.Go(n.watchLeader)
	n.work.Go(n.watchDiskSpace)
	n.work.Go(n.announceZone)
	n.work.Go(n.compareStates)
	n.work.Go(n.checkJoinAddresses)
	n.work.Go(n.writeMissingFiles)
	if n.cfg.Certs != nil {
		n.work.Go(n.renewCerts)
	}
	n.stop.push(func() error {
		n.cancel()
		n.work.Wait()
		return nil
	})
	return nil
}

// requireNodeCertificate restricts Raft connections to peers with a node certificate.
func requireNodeCertificate(conn *tls.Conn) error {
	p, err := identity.PeerOf(conn.ConnectionState())
	if err == nil && p.Role != identity.Node {
		err = fmt.Errorf("%s does not have a node certificate", p.Name)
	}
	if err == nil {
		connlimit.Exempt(conn.LocalAddr())
	}
	return err
}

// ID returns the node's ID.
func (n *Node) ID() state.ID { return n.self.id }

// Addr returns the advertised address of the node's services.
func (n *Node) Addr() string { return n.addr }

// Name returns the node's configured name, which defaults to the hostname.
func (n *Node) Name() string { return n.cfg.Name }

// Gossip returns the node's advertised gossip address.
func (n *Node) Gossip() string { return n.gossip }

// HTTP returns the address that serves health checks, metrics and profiles.
func (n *Node) HTTP() string { return n.http }

// Coordinator returns the node's coordinator, which maintains the replicated state.
func (n *Node) Coordinator() *coordinator.Coordinator { return n.coord }

// Ended returns a channel that receives one value when the node should be stopped. The value is the
// reason, or nil if the node has left the cluster as requested.
func (n *Node) Ended() <-chan error { return n.ended }

func (n *Node) reportEnd(err error) {
	select {
	case n.ended <- err:
	default:
	}
}

// Ready reports whether the node can serve requests and, if not, why.
func (n *Node) Ready() (bool, string) {
	n.mu.Lock()
	draining := n.draining
	n.mu.Unlock()
	info := n.coord.Info()
	me, known := n.coord.State().Node(n.self.id)
	switch {
	case draining:
		return false, "the node is stopping"
	case n.stateDiffers.Load():
		return false, errStateDiffers.Error()
	case info.Leader.IsZero():
		return false, "the node has no leader"
	case !known || me.Incarnation != n.self.incarnation:
		return false, "the node has not joined the cluster yet"
	case me.Status != state.Active:
		return false, "the node is " + me.Status.String()
	case n.coord.IsDiskFull():
		return false, "the disk is full, so the space reserved for the Raft log is now in use; free up disk space"
	case info.LastContact > 10*time.Second:
		return false, fmt.Sprintf("last contact with the leader was %v ago", info.LastContact.Round(time.Second))
	}
	return true, ""
}

// WaitReady waits until the node is ready.
func (n *Node) WaitReady(ctx context.Context) error {
	for {
		ready, why := n.Ready()
		if ready {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the node is not ready: %s: %w", why, ctx.Err())
		case <-n.done:
			return errors.New("the node was stopped")
		case <-time.After(joinProgressInterval):
		}
	}
}

// Stop drains and stops the node. The node rejects new queries and query parts, and waits up to
// Config.Drain for running work to finish. Continuous jobs and leadership move to other nodes. The
// node remains a member of the cluster. Calling Stop again or canceling ctx cuts the wait short.
func (n *Node) Stop(ctx context.Context) error {
	n.mu.Lock()
	first := !n.draining
	n.draining = true
	if first {
		ctx, n.endDrain = context.WithCancel(ctx)
	}
	hurry := n.endDrain
	n.mu.Unlock()
	defer hurry()
	if !first {
		hurry()
		<-n.done
		return n.err
	}
	defer context.AfterFunc(ctx, func() {
		n.queries.gateway.ReleaseJobs() // do this first; otherwise, closed streams would look like disconnected clients
		n.server.Stop()
	})()
	n.drain(ctx)
	if n.shipper != nil {
		n.shipper.Close() // close the shipper first, because it uses the store
	}
	n.store.close()
	if err := n.coord.HandOver(ctx); err != nil {
		n.log.Warn("cannot transfer leadership", zap.Error(err))
	}
	if m := n.gossipMembers(); m != nil {
		if err := m.Leave(); err != nil {
			n.log.Info("cannot notify other nodes that this node has stopped", zap.Error(err))
		}
	}
	n.err = n.stop.unwind()
	n.serving.Wait()
	n.log.Info("stopped", zap.Error(n.err))
	close(n.done)
	return n.err
}

// drain hands off or ends this node's query work within Config.Drain. Any remaining time is left
// for other requests.
func (n *Node) drain(ctx context.Context) {
	until := time.Now().Add(n.cfg.Drain)
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	if m := n.gossipMembers(); m != nil {
		if err := m.AnnounceStop(); err != nil {
			n.log.Info("cannot notify other nodes that this node is stopping", zap.Error(err))
		}
	}
	q := &n.queries
	q.streams.HandOver(ctx)
	q.streams.Close() // close the loops first, because they use the store and the gateway
	q.gateway.StopAccepting()
	q.worker.Drain(ctx)
	q.gateway.Drain(ctx)
	n.cfg.Drain = min(n.cfg.Drain, max(time.Until(until), time.Second))
}

// Kill stops the node immediately, as if its process had been killed. It does not notify other
// nodes or wait for work to finish.
func (n *Node) Kill() {
	n.mu.Lock()
	n.draining = true
	n.mu.Unlock()
	n.cfg.Drain = 0
	n.queries.streams.CancelLoops()
	n.queries.gateway.ReleaseJobs()
	n.server.Stop()
	_ = n.stop.unwind() // there is no caller to report errors to
	n.serving.Wait()
	close(n.done)
}
