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

// ReplicatedStore reads and writes blocks across the cluster. It is safe for concurrent use.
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
	cache         *chunkCache           // data of remote blocks
	hasAllServers func() bool           // see ReplicatedConfig.HasAllServers
	onMissing     func(namespace.Block) // called for missing blocks that this server owns
}

// ReplicatedConfig configures a ReplicatedStore.
type ReplicatedConfig struct {
	Local      *LocalStore
	Placements *PlacementCache
	Dial       Dial
	Pinger     *wire.Pinger // pings other servers; if nil, only SlowAfter detects silent servers
	// ConnectedContext returns a context that is canceled when this server is partitioned from the
	// others, which stops any wait for a membership change. If nil, the server is always considered
	// connected.
	ConnectedContext func() context.Context
	// SlowAfter is how long a reader or writer waits for a server before trying another. The
	// default is 2s.
	SlowAfter time.Duration
	// CacheBytes limits the cache for small reads from other servers. The default is
	// DefaultCacheBytes.
	CacheBytes int64
	// HasAllServers reports whether this server's copy of the log includes all servers. A server
	// that has just started or is partitioned cannot conclude that a block is lost. The default
	// always returns true.
	HasAllServers func() bool
	// OnMissing is called when a block that this server owns had to be read from another server. It
	// must not block.
	OnMissing func(namespace.Block)
	Logger    *zap.Logger
}

// NewReplicatedStore returns a replicated store on top of the local store cfg.Local.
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
		self: cfg.Local.cfg.Self, local: cfg.Local, log: cfg.Local.cfg.Log, placements: cfg.Placements, dial: cfg.Dial,
		pinger: cfg.Pinger, connectedContext: cfg.ConnectedContext, slowAfter: cfg.SlowAfter,
		logger: cfg.Logger, checksums: newChecksumCache(), cache: newChunkCache(cfg.CacheBytes),
		hasAllServers: cfg.HasAllServers, onMissing: cfg.OnMissing,
	}
}

// A server that has not responded to a writer within pingAfter is pinged. If it stays silent for
// silenceTimeout, the request is abandoned and later requests skip the server.
const (
	pingAfter      = 500 * time.Millisecond
	silenceTimeout = time.Second
)

// checkSilent reports whether a server is unresponsive. If so, it pings the server again to detect
// recovery.
func (p *ReplicatedStore) checkSilent(v *Placement, id state.ID) bool {
	addr := v.Addr(id)
	if id == p.self.Node || p.pinger.SilentFor(addr) < silenceTimeout {
		return false
	}
	p.pinger.Ping(addr)
	return true
}

func (p *ReplicatedStore) callUnlessSilent(
	ctx context.Context, v *Placement, id state.ID, call func(context.Context) (state.Holder, error),
) (state.Holder, error) {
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

// Placement returns the current block placement according to this server's log.
func (p *ReplicatedStore) Placement() *Placement { return p.PlacementOf(p.log.State()) }

// PlacementOf returns the block placement for s.
func (p *ReplicatedStore) PlacementOf(s *state.State) *Placement { return p.placements.PlacementOf(s) }

// State returns this server's copy of the replicated state.
func (p *ReplicatedStore) State() *state.State { return p.log.State() }

// Self returns this server's ID and incarnation.
func (p *ReplicatedStore) Self() state.Holder { return p.self }

// Local returns this server's own block store.
func (p *ReplicatedStore) Local() *LocalStore { return p.local }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }

// DefaultCacheBytes is the default size of a store's cache for small reads.
const DefaultCacheBytes = 64 << 20
