package places

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/sdfs"
)

// WorkerOpener opens the files that another process's graph names, for a process that runs a part of
// it. It reads the files of the graph's Inputs, in the store and in systems outside, as they were when it was
// planned, writes files of the store, and touches nothing else: not the disk of
// its machine, nor, unless they are allowed, programs. It implements task.Opener.
type WorkerOpener struct {
	store    *Store
	seen     *Versions
	batch    storeTransaction
	programs bool
}

// Graph is the part of a stage graph that a WorkerOpener needs.
type Graph interface{ InputFiles() []connector.Input }

// NewWorkerOpener returns an opener for a graph that passes Check, over a store that stays the caller's.
func NewWorkerOpener(files *sdfs.Store, g Graph, programs bool) *WorkerOpener {
	return &WorkerOpener{store: &Store{given: files, Remote: true}, seen: versionsOf(g), programs: programs}
}

// RememberRanges has the sources remember the ranges of columns in r, for all graphs of a server.
func (o *WorkerOpener) RememberRanges(r *connect.SplitRanges) *WorkerOpener {
	o.store.ranges = r
	return o
}

// Reach has the graph read from systems outside by way of clients that all graphs of a server share. Without it there are none.
func (o *WorkerOpener) Reach(clients *ExternalClients) *WorkerOpener {
	o.store.clients = clients
	return o
}

// OpenSource implements task.Opener. A file that is not the one any more for
// which the graph was made is an error that matches connector.ErrChanged. The end of ctx
// ends what waits for bytes of the source.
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
	if names, _ := o.seen.filesBehind(path); len(names) == 0 {
		return nil, &connect.Error{File: path, Msg: "the query's plan does not say which files that is"}
	}
	_, src, err := Open(ctx, p, path, options)
	return src, err
}

// NewSink implements task.Opener.
func (o *WorkerOpener) NewSink(ctx context.Context, path string, schema types.Schema, options connect.Options) (connect.Sink, error) {
	p, err := o.place(ctx, path)
	if err != nil {
		return nil, err
	}
	return newSink(p, path, schema, options)
}

// NewJoint implements task.Opener.
func (o *WorkerOpener) NewJoint(ctx context.Context, path string, schema types.Schema, options connect.Options, sharing connect.Sharing, tasks []int) (connect.JointTarget, error) {
	p, err := o.place(ctx, path)
	if err != nil {
		return nil, err
	}
	return newJoint(p, path, schema, options, sharing, tasks)
}

func (o *WorkerOpener) place(ctx context.Context, path string) (Place, error) {
	if connect.IsLocal(path) {
		return nil, &connect.Error{File: path, Msg: "is on the disk of a machine, which a query of a cluster does not touch", Hint: "name a file of SDFS"}
	}
	if connect.IsExternal(path) {
		if o.store.clients == nil {
			return nil, &connect.Error{File: secrets.Mask(path), Msg: "is outside of the cluster, and its servers read nothing there", Hint: "restart the servers: they are of an earlier version"}
		}
		return newExternalPlace(ctx, o.store.clients, path, o.seen, nil)
	}
	return StorePlace{ctx: ctx, store: o.store, batch: &o.batch, seen: o.seen, life: ctx}, nil
}

// StartProgram implements task.Opener.
func (o *WorkerOpener) StartProgram(ctx context.Context, p *connect.Program, mem memory.Allocator) (connect.Process, error) {
	return startProgram(ctx, p, mem, o.programs)
}

// Commit implements task.Opener. It makes nothing visible: the files of the sinks
// wait for the other parts of the query, and for the caller, which takes them by Writers.
func (o *WorkerOpener) Commit(context.Context) error { return nil }

// TakeWriters hands over the files whose sinks have committed, in that order. They
// are the caller's from then on, to commit or to abort.
func (o *WorkerOpener) TakeWriters() []*sdfs.Writer { return o.batch.takeWriters() }

// Abort gives up the files whose sinks have committed and that Writers has not
// handed over. It may come at any time, and more than once.
func (o *WorkerOpener) Abort() error { return o.batch.abort() }
