package places

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/sdfs"
)

// A WorkerOpener opens files for a process that runs part of a graph planned by another process. It
// reads the stored and remote files in the graph's Inputs at their planned versions, and writes
// files to the store. It never accesses the local disk, and runs programs only if they are allowed.
// It implements task.Opener.
type WorkerOpener struct {
	store    *Store
	seen     *Versions
	batch    storeTransaction
	programs bool

	stateCache *state.Cache         // may be nil
	footers    *connect.SampleCache // may be nil
}

// Graph is the part of a stage graph that a WorkerOpener needs.
type Graph interface{ InputFiles() []connector.Input }

// NewWorkerOpener returns an opener for a graph that has passed Check. The caller retains ownership
// of the store.
func NewWorkerOpener(files *sdfs.Store, g Graph, programs bool) *WorkerOpener {
	return &WorkerOpener{store: &Store{given: files, Remote: true}, seen: versionsOf(g), programs: programs}
}

// RememberRanges makes sources cache column value ranges in the given cache, which all graphs on a
// server share.
func (o *WorkerOpener) RememberRanges(r *connect.SplitRanges) *WorkerOpener {
	o.store.ranges = r
	return o
}

// CacheFooters makes Parquet sources use the given cache, which all graphs on a server share.
func (o *WorkerOpener) CacheFooters(c *connect.SampleCache) *WorkerOpener {
	o.footers = c
	return o
}

// Reach makes the graph read remote storage through the given clients, which all graphs on a server
// share. Without this call, remote storage is not accessible.
func (o *WorkerOpener) Reach(clients *ExternalClients) *WorkerOpener {
	o.store.clients = clients
	return o
}

// OpenSource implements task.Opener. If a file has changed since the graph was planned, the error
// matches connector.ErrChanged. Canceling ctx interrupts blocked reads of the source.
func (o *WorkerOpener) OpenSource(ctx context.Context, path string, options connect.Options) (connect.Source, error) {
	if !registry.Lookup(path).Files && o.store.clients != nil {
		c, err := o.store.clients.connector(path)
		if err != nil {
			return nil, err
		}
		return c.Open(ctx, path, options)
	}
	p, err := o.place(ctx, path)
	if err != nil {
		return nil, err
	}
	if names, _ := o.seen.matchedFiles(path); len(names) == 0 {
		return nil, &connect.Error{File: path, Msg: "the query plan lists no files for this path"}
	}
	if options.Format == "parquet" {
		options.Samples = o.footers
	}
	_, src, err := Open(ctx, p, path, options)
	return src, err
}

// NewSink implements task.Opener.
func (o *WorkerOpener) NewSink(
	ctx context.Context, path string, schema types.Schema, options connect.Options,
) (connect.Sink, error) {
	p, err := o.place(ctx, path)
	if err != nil {
		return nil, err
	}
	return newSink(p, path, schema, options)
}

// NewJoint implements task.Opener.
func (o *WorkerOpener) NewJoint(
	ctx context.Context, path string, schema types.Schema, options connect.Options,
	sharing connect.Sharing, tasks []int,
) (connect.JointTarget, error) {
	p, err := o.place(ctx, path)
	if err != nil {
		return nil, err
	}
	return newJoint(p, path, schema, options, sharing, tasks)
}

func (o *WorkerOpener) place(ctx context.Context, path string) (Place, error) {
	if connect.IsLocal(path) {
		return nil, &connect.Error{
			File: path, Msg: "a query on a cluster cannot access local files",
			Hint: "use a file in the file store instead",
		}
	}
	if connect.IsExternal(path) {
		if o.store.clients == nil {
			return nil, &connect.Error{
				File: secrets.Mask(path), Msg: "these servers cannot read from external storage",
				Hint: "the servers run an older version of rainsql; upgrade and restart them",
			}
		}
		return newExternalPlace(ctx, o.store.clients, path, o.seen, nil)
	}
	return StorePlace{ctx: ctx, store: o.store, batch: &o.batch, seen: o.seen, life: ctx}, nil
}

// StartProgram implements task.Opener.
func (o *WorkerOpener) StartProgram(
	ctx context.Context, p *connect.Program, mem memory.Allocator,
) (connect.Process, error) {
	return startProgram(ctx, p, mem, o.programs)
}

// Commit implements task.Opener. It publishes nothing. The caller takes the files with TakeWriters
// and commits them once all parts of the query have finished.
func (o *WorkerOpener) Commit(context.Context) error { return nil }

// TakeWriters returns the files whose sinks have committed, in commit order. The caller takes
// ownership and must commit or abort them.
func (o *WorkerOpener) TakeWriters() []*sdfs.Writer { return o.batch.takeWriters() }

// Abort discards the files of committed sinks, except for those that TakeWriters has returned. It
// may be called at any time and more than once.
func (o *WorkerOpener) Abort() error { return o.batch.abort() }
