package blocks

import (
	"context"
	"hash/crc32"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// ReplicatedStore writes and reads blocks wherever in the cluster they belong. All methods may be called concurrently.
type ReplicatedStore struct {
	self             state.Holder
	local            *LocalStore
	log              Log
	placements       *PlacementCache
	dial             Dial
	pinger           *wire.Pinger
	connectedContext func() context.Context
	slowAfter        time.Duration
	slowServers      slowServers
	fullServers      fullServers
	logger           *zap.Logger

	checksums     checksumCache
	cache         *chunkCache           // of blocks that are elsewhere
	hasAllServers func() bool           // see ReplicatedConfig.HasAllServers
	onMissing     func(namespace.Block) // called for blocks that belong here and are missing
}

// ReplicatedConfig is the configuration of a ReplicatedStore.
type ReplicatedConfig struct {
	Local      *LocalStore
	Placements *PlacementCache
	Dial       Dial
	Pinger     *wire.Pinger // of the other servers; nil: one that is silent is given up when it is slow
	// ConnectedContext returns a context that ends when this server is cut off from the others: then it waits for no change of the members. nil: it never
	// is.
	ConnectedContext func() context.Context
	// SlowAfter is for how long a server may keep a writer or a reader waiting until another is asked in its stead. Default 2 s.
	SlowAfter time.Duration
	// CacheBytes bounds the memory for data that is read from other servers in small pieces. Default DefaultCacheBytes.
	CacheBytes int64
	// HasAllServers reports whether this server's copy of the log has all servers: a server that has just been started, or is cut off, cannot find that no
	// server has a block. Default: it always has.
	HasAllServers func() bool
	// OnMissing is called for a block that had to be read elsewhere though it belongs here. It must not wait.
	OnMissing func(namespace.Block)
	Logger    *zap.Logger
}

// NewReplicatedStore returns the store of the server whose own blocks are given.
func NewReplicatedStore(cfg ReplicatedConfig) *ReplicatedStore {
	if cfg.SlowAfter <= 0 {
		cfg.SlowAfter = 2 * time.Second
	}
	if cfg.CacheBytes <= 0 {
		cfg.CacheBytes = DefaultCacheBytes
	}
	if cfg.OnMissing == nil {
		cfg.OnMissing = func(namespace.Block) {}
	}
	if cfg.ConnectedContext == nil {
		cfg.ConnectedContext = context.Background
	}
	if cfg.HasAllServers == nil {
		cfg.HasAllServers = func() bool { return true }
	}
	return &ReplicatedStore{
		self: cfg.Local.cfg.Self, local: cfg.Local, log: cfg.Local.cfg.Log, placements: cfg.Placements, dial: cfg.Dial, pinger: cfg.Pinger, connectedContext: cfg.ConnectedContext, slowAfter: cfg.SlowAfter,
		logger: cfg.Logger, checksums: newChecksumCache(), cache: newChunkCache(cfg.CacheBytes), hasAllServers: cfg.HasAllServers, onMissing: cfg.OnMissing,
	}
}

// A server that has not answered a writer for pingAfter is asked whether it is there; without an answer for silenceTimeout it is given up, and passed over.
const (
	pingAfter      = 500 * time.Millisecond
	silenceTimeout = time.Second
)

// checkSilent reports whether a server does not answer. It pings a silent one again, to notice when it does.
func (p *ReplicatedStore) checkSilent(v *Placement, id state.ID) bool {
	addr := v.Addr(id)
	if id == p.self.Node || p.pinger.SilentFor(addr) < silenceTimeout {
		return false
	}
	p.pinger.Ping(addr)
	return true
}

func (p *ReplicatedStore) callUnlessSilent(ctx context.Context, v *Placement, id state.ID, call func(context.Context) (state.Holder, error)) (state.Holder, error) {
	if id == p.self.Node {
		return call(ctx)
	}
	ctx, stop := p.pinger.Guard(ctx, v.Addr(id), pingAfter, silenceTimeout)
	defer stop()
	h, err := call(ctx)
	if err != nil && wire.IsSilenced(ctx) {
		err = wire.ErrSilent
	}
	return h, err
}

// Placement returns the placement of blocks by this server's log.
func (p *ReplicatedStore) Placement() *Placement { return p.PlacementOf(p.log.State()) }

// PlacementOf returns the placement of blocks by some state.
func (p *ReplicatedStore) PlacementOf(s *state.State) *Placement { return p.placements.PlacementOf(s) }

// State returns this server's copy of the log's state.
func (p *ReplicatedStore) State() *state.State { return p.log.State() }

// Self is this server.
func (p *ReplicatedStore) Self() state.Holder { return p.self }

// Local returns this server's own block store.
func (p *ReplicatedStore) Local() *LocalStore { return p.local }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }

// DefaultCacheBytes is the size of a store's cache of small reads.
const DefaultCacheBytes = 64 << 20
