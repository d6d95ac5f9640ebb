package sdfs

import (
	"context"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A Backend provides the storage under a Store: a log that orders namespace changes, and storage
// for blocks. It is implemented by a single disk (see Open) and by a cluster. All methods may be
// called concurrently.
type Backend interface {
	// CheckWritable returns an error if the store cannot currently accept writes.
	CheckWritable() error
	// Stat describes a file, reflecting all previously acknowledged changes. The error matches
	// ErrNotFound if the file does not exist.
	Stat(ctx context.Context, name string) (FileInfo, error)
	// List returns a consistent listing of the files whose names start with prefix, sorted by name.
	// If pattern is not empty, files that do not match it may be omitted.
	List(ctx context.Context, prefix, pattern string) ([]FileInfo, error)
	// Open returns the content of a file, reflecting all previously acknowledged changes. Its
	// blocks remain readable until Release is called.
	Open(ctx context.Context, name string) (Content, error)
	// OpenMany opens several files. For each name that does not exist, the File field of the result
	// is nil.
	OpenMany(ctx context.Context, names []string) ([]Content, error)
	// Snapshot returns a consistent view of all files, reflecting all previously acknowledged
	// changes. Their blocks remain readable until Release is called.
	Snapshot(ctx context.Context) (Snapshot, error)
	// OpenLastGeneration returns the final content of a generation of a file, even if the file was
	// recently replaced or removed. It returns ErrNotFound if that content is no longer available.
	OpenLastGeneration(ctx context.Context, l LastGeneration) (Content, error)

	// NewBlock starts writing a large block.
	NewBlock(ctx context.Context) (BlockWriter, error)
	// PutSmall stores several blocks of at most BlockSizes.Small bytes each. On success all of them
	// are durable, and on error none is kept. It does not retain the data slices.
	PutSmall(ctx context.Context, data [][]byte) ([]namespace.Block, error)
	// SyncBlocks makes all previously finished large blocks durable.
	SyncBlocks(ctx context.Context) error
	// Read fills p with a block's bytes starting at off, verifying their checksums. If the bytes
	// are missing or damaged, the error is a *CorruptError.
	Read(ctx context.Context, b namespace.Block, off int64, p []byte, willReread bool) error
	// Free removes blocks that no manifest or pending entry refers to.
	Free(ids []namespace.BlockID)

	// Propose makes an entry durable and applies it, so that later reads see its effect. It takes
	// ownership of the entry's blocks and frees them if the entry is rejected. The backend sets the
	// time, lease, client and sequence number. A rejection is a *namespace.Refusal. An error that
	// matches ErrUnknown means that the entry may or may not have been applied.
	Propose(ctx context.Context, e namespace.Entry) error
	// Append atomically appends between 1 and BlockSizes.Small bytes to a file. See Store.Append.
	Append(ctx context.Context, name string, data []byte) error

	// ExplainError adds advice for the user to an error from the backend.
	ExplainError(err error) error
	// Close is called once, when no other call is in progress.
	Close() error
}

// Prefetcher is a Backend whose blocks may be on other machines.
type Prefetcher interface {
	// Prefetch fetches the listed small blocks in batches, so that subsequent Reads find them
	// locally. The "now" argument is the number of leading blocks that will be read next. If those
	// are already available, Prefetch does nothing. Errors are left for Read to report.
	Prefetch(ctx context.Context, list []namespace.Block, now int)
}

// A CachingBackend is a Backend that can open a file without checking whether it has changed.
type CachingBackend interface {
	// OpenCached returns a recent version of the file's content, and reports whether it was cached.
	OpenCached(name string) (Content, bool)
}

// LastGeneration identifies the final content of a file that was replaced or removed.
type LastGeneration struct {
	Name           string // used in messages
	ID, Generation uint64
	Version        uint64 // last version seen; 0 if another reader has the file open
}

// Content is the content of a file.
type Content struct {
	File    *namespace.File
	Release func()
}

// A Snapshot is a consistent view of all files in a store.
type Snapshot struct {
	Files   *namespace.State
	Release func()
}

// A BlockWriter writes one large block. It is not safe for concurrent use.
type BlockWriter interface {
	// Write appends at most Remaining bytes. After an error, only Abort may be called.
	Write(p []byte) (int, error)
	// Remaining returns the number of bytes that still fit in the block.
	Remaining() int64
	// Finish completes the block. It becomes durable at the next SyncBlocks.
	Finish() (namespace.Block, error)
	// Abort discards the block.
	Abort() error
	// Release frees the writer's resources without modifying the store. It is used after the store
	// has been closed.
	Release() error
}

// BlockSizes specifies how a store divides files into blocks.
type BlockSizes struct {
	Block    int64 // maximum block size in bytes
	Small    int   // maximum size of a block that shares a disk file with others
	MergeRun int   // number of consecutive small blocks that triggers a merge

	// Deprecated: Use MergeRun. The Merge field applies only if MergeRun is 0.
	Merge int
}
