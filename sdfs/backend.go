package sdfs

import (
	"context"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Backend is the base of a Store: a log that orders the changes of names, and a place for blocks. One disk
// is a backend (Open); a cluster is another. All methods may be called concurrently.
type Backend interface {
	// CheckWritable returns why nothing can be written now, or nil.
	CheckWritable() error
	// Stat describes a file as of all that was acknowledged before; the error may be an ErrNotFound.
	Stat(ctx context.Context, name string) (FileInfo, error)
	// List describes the files whose names begin with prefix, all of one moment, in the order of their names. Those that do not fit the pattern may be left
	// out; "": none is.
	List(ctx context.Context, prefix, pattern string) ([]FileInfo, error)
	// Open returns the content of a file, as of all that was acknowledged before. Its blocks can be read until Release.
	Open(ctx context.Context, name string) (Content, error)
	// OpenMany is Open for several files. Of those that are not there the File is nil.
	OpenMany(ctx context.Context, names []string) ([]Content, error)
	// Snapshot returns all files, of one moment, as of all that was acknowledged before. Their blocks can be read until Release.
	Snapshot(ctx context.Context) (Snapshot, error)
	// OpenLastGeneration returns the last content of a file in a generation, even if it was replaced or removed a short while ago; ErrNotFound if it is not known any
	// more.
	OpenLastGeneration(ctx context.Context, l LastGeneration) (Content, error)

	// NewBlock begins a large block.
	NewBlock(ctx context.Context) (BlockWriter, error)
	// PutSmall stores blocks of at most BlockSizes.Small bytes each, together: all are durable then, or, on an error, none is kept. data stays the
	// caller's.
	PutSmall(ctx context.Context, data [][]byte) ([]namespace.Block, error)
	// SyncBlocks makes all large blocks that were finished before durable.
	SyncBlocks(ctx context.Context) error
	// Read fills p with a block's bytes from off on, every one of them checked; where they cannot be had the error is a *CorruptError.
	Read(ctx context.Context, b namespace.Block, off int64, p []byte, willReread bool) error
	// Free removes blocks that neither a manifest nor an entry under way names.
	Free(ids []namespace.BlockID)

	// Propose makes an entry durable and applies it; later reads see its effect. The blocks that
	// it names are the entry's from then on: they are given up if it is refused. The backend sets time, lease, client
	// and sequence. A refusal is a *namespace.Refusal; an error that matches ErrUnknown means that the entry may or may not be applied.
	Propose(ctx context.Context, e namespace.Entry) error
	// Append adds at most BlockSizes.Small bytes, and at least one, to the end of a file, in one step; see Store.Append.
	Append(ctx context.Context, name string, data []byte) error

	// ExplainError makes an error of the backend tell what to do.
	ExplainError(err error) error
	// Close is called once, when no other call is under way.
	Close() error
}

// Prefetcher is a Backend whose blocks may be on other machines.
type Prefetcher interface {
	// Prefetch gets those of some blocks that are small, several with one call, so that a Read that follows finds them. It does nothing if it has the
	// first now of them, which are read next. It reports no errors: Read does.
	Prefetch(ctx context.Context, list []namespace.Block, now int)
}

// CachingBackend is a Backend that can open a file without asking whether it has changed.
type CachingBackend interface {
	// OpenCached returns the content that the file had a short while ago; false: it is not cached.
	OpenCached(name string) (Content, bool)
}

// LastGeneration names the last content of a file that was replaced or removed.
type LastGeneration struct {
	Name           string // for messages
	ID, Generation uint64
	Version        uint64 // that was seen last; 0: another reader has it open
}

// Content is the content of a file.
type Content struct {
	File    *namespace.File
	Release func()
}

// Snapshot has all files of a store, of one moment.
type Snapshot struct {
	Files   *namespace.State
	Release func()
}

// BlockWriter writes one large block. It is used by one goroutine at a time.
type BlockWriter interface {
	// Write adds bytes, at most Room of them. After an error only Abort may follow.
	Write(p []byte) (int, error)
	// Remaining is how many bytes the block still takes.
	Remaining() int64
	// Finish completes the block; it is durable after the next SyncBlocks.
	Finish() (namespace.Block, error)
	// Abort gives the block up.
	Abort() error
	// Release lets go of the block in a store that is closed, where nothing may be changed any more.
	Release() error
}

// BlockSizes are how a store cuts files into blocks, in bytes and blocks.
type BlockSizes struct {
	Block    int64 // the most of a block
	Small    int   // the most of one that shares a disk file with others
	MergeRun int   // as many small blocks in a row are worth a merge in the background

	// Deprecated: Use MergeRun. Merge only applies if MergeRun is 0.
	Merge int
}
