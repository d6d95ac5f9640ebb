package node

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/upkeep"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// fileStore holds this node's components of the file store.
type fileStore struct {
	local   *blocks.LocalStore
	blocks  *blocks.ReplicatedStore
	pins    *files.RemovalHorizon // tracks readers' pins while this node is the leader
	client  *client.Client        // connects to the cluster through this node
	files   *sdfs.Store
	backend *files.Backend // the backend underneath the files field
	upkeep  *upkeep.Upkeep

	full atomic.Pointer[error] // why the disk rejects new blocks, as of the last check

	started atomic.Pointer[upkeep.Upkeep] // same as the upkeep field, but safe to read during startup
}

// wakeUpkeep triggers an upkeep pass after a replica is found to be damaged or missing. It does
// nothing if upkeep has not started.
func (s *fileStore) wakeUpkeep() {
	if u := s.started.Load(); u != nil {
		u.Wake()
	}
}

func (n *Node) selfAsHolder() state.Holder {
	return state.Holder{Node: n.self.id, Incarnation: n.self.incarnation}
}

// openBlocks opens the block store. Nothing may be written to the store until the coordinator is
// open.
func (n *Node) openBlocks() (err error) {
	s := &n.store
	s.local, err = blocks.OpenLocal(n.ctx, blocks.LocalConfig{
		FS: n.cfg.FS, Self: n.selfAsHolder(), Log: nodeLog{n}, MinFreeBytes: n.cfg.MinFreeBytes,
		OnDamaged: func(id namespace.BlockID) {
			n.log.Warn("found a damaged block replica and took it out of service", zap.Stringer("block", id))
			s.wakeUpkeep()
		},
	})
	if err == nil {
		n.stop.push(s.local.Close)
	}
	return err
}

// nodeLog delegates to the node's coordinator, which may be opened after the nodeLog is created.
type nodeLog struct{ n *Node }

func (l nodeLog) State() *state.State { return l.n.coord.State() }

func (l nodeLog) WaitApplied(ctx context.Context, index uint64) (*state.State, error) {
	return l.n.coord.WaitApplied(ctx, index)
}

// startStore starts the file store and registers its services.
func (n *Node) startStore(dialer wire.Dialer) {
	s := &n.store
	s.blocks = blocks.NewReplicatedStore(blocks.ReplicatedConfig{
		CacheBytes: int64(n.cfg.Governor.CacheBytes(blocks.DefaultCacheBytes)), Local: s.local,
		Placements: &blocks.PlacementCache{}, Dial: n.dial, Pinger: n.pinger,
		ConnectedContext: n.contact.connectedContext, Logger: n.log, HasAllServers: n.hasCompleteLog,
		OnMissing: func(namespace.Block) { s.wakeUpkeep() },
	})
	s.pins = files.NewRemovalHorizon(n.coord)
	s.client = client.New(client.Config{
		Addrs: []string{n.addr}, Dialer: dialer, Headers: map[string]string{housekeepingHeader: "1"},
	})
	own := files.NewServerBackend(s.client, s.blocks)
	s.backend = own
	s.files = sdfs.NewStore(own, sdfs.BlockSizes{
		Block: blocks.MaxBlock, Small: files.ClientBlockSizes.Small, MergeRun: files.ClientBlockSizes.MergeRun,
	})
	n.stop.push(func() error { s.close(); return nil })
	// Close the client first, so that a killed node sends nothing.
	n.stop.push(func() error { s.client.Close(); return nil })
	service := files.NewService(storeCluster{n}, s.blocks, own, s.files)
	n.stop.push(func() error { service.Close(); return nil })
	s.upkeep = upkeep.Start(upkeep.Config{
		Self: n.selfAsHolder(), Log: n.coord, Store: s.blocks, MayFree: n.fetchFreeable, ReportDrained: n.reportDrained,
		RepairBytes: n.cfg.RepairBytes, Fatal: n.cfg.OnFatal, Logger: n.log,
		Merge: func(ctx context.Context, name string) error {
			_, err := s.files.MergeSmall(ctx, name)
			return err
		},
	})
	s.started.Store(s.upkeep)
	n.stop.push(func() error { s.upkeep.Close(); return nil })
	api.RegisterBlocksServer(n.server, &blocks.Service{
		Store: s.blocks, FreeableBlocks: s.pins.FreeableBlocks, ReplicationStatus: s.replicationStatus,
		CertificateEnds: n.certificateExpiry,
	})
	api.RegisterFilesServer(n.server, service)
}

// hasCompleteLog reports whether the node's copy of the Raft log is up to date, except possibly for
// the most recent entries.
func (n *Node) hasCompleteLog() bool {
	info := n.coord.Info()
	return n.coord.IsCaughtUp() && !n.coord.State().Cluster().IsZero() && !info.Leader.IsZero() &&
		info.LastContact < contactInterval
}

// Blocks returns the node's replicated block store.
func (n *Node) Blocks() *blocks.ReplicatedStore { return n.store.blocks }

// Upkeep returns the background process that maintains this node's blocks.
func (n *Node) Upkeep() *upkeep.Upkeep { return n.store.upkeep }

// close ends the store's lease and closes its files. Entries that were already proposed still take
// effect.
func (s *fileStore) close() { _ = s.files.Close() } // fails only if already closed

// replicationStatus returns the upkeep statistics that blocks.Service reports.
func (s *fileStore) replicationStatus() (missing, lost int64, index uint64) {
	st := s.upkeep.Status()
	return int64(st.Missing), int64(st.Lost), st.Index
}

// fetchFreeable asks the leader which of the blocks are no longer needed by any reader.
func (n *Node) fetchFreeable(ctx context.Context, ids []namespace.BlockID, index uint64) ([]bool, error) {
	may, err := n.store.pins.FreeableBlocks(ctx, ids, index)
	var elsewhere *coordinator.NotLeaderError
	if !errors.As(err, &elsewhere) || elsewhere.Addr == "" {
		return may, err
	}
	conn, err := n.pool.Get(elsewhere.Addr)
	if err != nil {
		return nil, err
	}
	req := &api.MayFreeRequest{Index: index}
	for _, id := range ids {
		req.Ids = append(req.Ids, id[:])
	}
	resp, err := api.NewBlocksClient(conn).MayFree(ctx, req)
	return resp.GetMay(), err
}

// reportDrained records in the Raft log that all of this node's blocks have been replicated to
// other nodes.
func (n *Node) reportDrained(ctx context.Context) error {
	o, err := n.propose(ctx, state.Entry{Kind: state.Drained, Node: n.self.id, Incarnation: n.self.incarnation}, false)
	if err == nil {
		err = o.refusal
	}
	return err
}

// mayOwnBlocks reports whether the node is eligible to own blocks. This is the case if it is
// already on the ring, or if it has copied all the blocks that it will own.
func (n *Node) mayOwnBlocks(me *state.Node) bool {
	if me.OnRing {
		return true
	}
	select {
	case <-n.store.upkeep.InitialCopyDone():
		return true
	default:
		return false
	}
}

func (n *Node) dial(addr string) (grpc.ClientConnInterface, error) { return n.pool.Get(addr) }

// storeCluster implements files.Cluster on this node.
type storeCluster struct{ n *Node }

func (c storeCluster) State() *state.State { return c.n.coord.State() }

func (c storeCluster) WaitApplied(ctx context.Context, index uint64) (*state.State, error) {
	return c.n.coord.WaitApplied(ctx, index)
}

func (c storeCluster) Propose(ctx context.Context, e state.Entry) (*api.ProposeResponse, error) {
	o, err := c.n.propose(ctx, e, false)
	if err != nil {
		return nil, encodeError(err)
	}
	return o.response(), nil
}

// StateWithoutLeader implements files.Cluster.
func (c storeCluster) StateWithoutLeader() (*state.State, error) {
	if c.n.contact.connectedContext().Err() == nil {
		return nil, nil
	}
	return c.n.coord.Unconfirmed()
}

func (c storeCluster) Now() time.Time { return c.n.cfg.Now() }

func (c storeCluster) RequireRole(ctx context.Context, required identity.Role) error {
	return requireRole(ctx, required)
}

// RequireAccessTo implements files.Cluster.
func (c storeCluster) RequireAccessTo(ctx context.Context, name string) error {
	return requireAccessTo(ctx, name)
}

// AuditAppend implements files.Cluster.
func (c storeCluster) AuditAppend(ctx context.Context, name string) {
	if state.IsProtected(name) {
		c.n.auditEntry(ctx, c.State(), state.Entry{
			Kind: state.Files, Files: namespace.Entry{Kind: namespace.Append, Name: name},
		})
	}
}

// MayReadPrivate implements files.Cluster. Without certificates every client is an admin, so
// reading private files also requires PrivateFiles.
func (c storeCluster) MayReadPrivate() bool { return c.n.cfg.Certs != nil || c.n.cfg.PrivateFiles }

// Pin implements files.Cluster.
func (c storeCluster) Pin(ctx context.Context, req *api.PinRequest) (*api.PinResponse, error) {
	n := c.n
	index, err := n.store.pins.Pin(ctx, req)
	if err == nil && req.GetForwarded() {
		n.coord.NotifyFollowers() // the node that forwarded the request is waiting to apply this index
	}
	var elsewhere *coordinator.NotLeaderError
	if !errors.As(err, &elsewhere) || elsewhere.Addr == "" || req.GetForwarded() {
		return &api.PinResponse{Index: index}, encodeError(err)
	}
	conn, err := n.pool.Get(elsewhere.Addr)
	if err != nil {
		return nil, encodeError(err)
	}
	ctx, cancel := n.forwardContext(ctx, elsewhere.Leader, elsewhere.Addr)
	defer cancel()
	resp, err := api.NewFilesClient(conn).Pin(ctx, &api.PinRequest{
		Session: req.GetSession(), Index: req.GetIndex(), End: req.GetEnd(), Count: req.GetCount(), Forwarded: true,
	})
	if err != nil && status.Code(err) != codes.Aborted {
		err = status.Errorf(codes.Aborted, "the last known leader, node %s, is not responding: %s",
			elsewhere.Leader.Short(), status.Convert(err).Message())
	}
	return resp, err
}

// readState returns a state that includes all changes acknowledged before the call.
func (n *Node) readState(ctx context.Context) (*state.State, error) {
	// Pin is called only to get the log index. Without a session, nothing is pinned.
	latest, err := storeCluster{n}.Pin(ctx, &api.PinRequest{End: true})
	if err != nil {
		return nil, err
	}
	return n.coord.WaitApplied(ctx, latest.GetIndex())
}

// certificateExpiry returns the expiry time of the node's certificate, or the zero time if it has
// none.
func (n *Node) certificateExpiry() time.Time {
	if n.cfg.Certs == nil {
		return time.Time{}
	}
	return n.cfg.Certs.ExpiresAt()
}
