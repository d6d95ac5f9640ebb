package sdfs

import (
	"time"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Config specifies the location and limits of a store. Either Dir or FS is required. For all other
// fields, the zero value selects the default.
type Config struct {
	// Dir is the store's directory, which is created if necessary. Tests set FS instead.
	Dir string
	FS  vfs.FS

	// CacheBytes limits the cache for small reads from disk. The default is 64 MB.
	CacheBytes int64
	// MemoryBytes limits the cache of recently written small blocks. The default is 64 MB.
	MemoryBytes int64
	// BlockBytes is the maximum block size, rounded up to a multiple of 64 KB. The default and
	// maximum is 64 MB.
	BlockBytes int64
	// SmallBytes is the maximum size of a block that shares a segment file with others. The default
	// and maximum is 256 KB.
	SmallBytes int
	// SegmentBytes is the size at which a segment file is full. The default is 64 MB.
	SegmentBytes int64
	// LogBytes is the log size that triggers a snapshot. The default is 16 MB.
	LogBytes int64
	// ReserveBytes is the disk space reserved so that files can be removed on a full disk. The
	// default is 4 MB.
	ReserveBytes int64
	// MergeBlocks is the number of consecutive small blocks that triggers a background merge. The
	// default is 256. A negative value disables merging.
	MergeBlocks int

	// Now returns the current time. The default is time.Now.
	Now func() time.Time
	// OnEvent is called for background events, from multiple goroutines. It must not block or use
	// the store. If it is nil, events are discarded.
	OnEvent func(Event)

	isBackup bool // the store is a backup that Backup is updating
}

// An Event reports background activity that no caller would otherwise see.
type Event struct {
	What string // such as "merge", "snapshot", "read-only", "damage"
	Err  error  // nil on success
}

func (c Config) withDefaults() Config {
	const mb = 1 << 20
	orElse := func(n *int64, def int64) {
		if *n <= 0 {
			*n = def
		}
	}
	orElse(&c.CacheBytes, 64*mb)
	orElse(&c.MemoryBytes, 64*mb)
	orElse(&c.BlockBytes, namespace.MaxBlock)
	orElse(&c.SegmentBytes, 64*mb)
	orElse(&c.LogBytes, 16*mb)
	orElse(&c.ReserveBytes, 4*mb)
	c.BlockBytes = min((c.BlockBytes+block.Chunk-1)/block.Chunk*block.Chunk, namespace.MaxBlock)
	if c.SmallBytes <= 0 {
		c.SmallBytes = block.MaxSmall
	}
	c.SmallBytes = min(c.SmallBytes, block.MaxSmall, int(c.BlockBytes))
	if c.MergeBlocks == 0 {
		c.MergeBlocks = 256
	}
	if c.FS == nil {
		c.FS = vfs.OS(c.Dir)
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.OnEvent == nil {
		c.OnEvent = func(Event) {}
	}
	return c
}
