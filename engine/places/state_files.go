package places

import (
	"context"
	"errors"
	"io/fs"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/sdfs"
)

// stateFiles implements state.Files. It keeps the sorted runs of a query's state in the store.
// Paths under MemoryPath are an exception: they refer to the temporary files in the field named
// temp.
type stateFiles struct {
	store *Store
	batch *storeTransaction // commits new files; if nil, each file commits on its own
	temp  *state.TempFiles  // may be nil
}

// StateFiles returns an accessor for the sorted runs of query state in the store. Each new run is
// committed separately.
func (s *Store) StateFiles() state.Files { return stateFiles{store: s} }

// States implements task.StateOpener.
func (h *SessionOpener) States() *state.Store {
	return &state.Store{Files: stateFiles{h.Store, &h.batch, h.TempState}, Cache: h.StateCache}
}

// States implements task.StateOpener.
func (o *WorkerOpener) States() *state.Store {
	return &state.Store{Files: stateFiles{store: o.store, batch: &o.batch}, Cache: o.stateCache}
}

// CacheState makes the graph keep pages of its state in the given cache. All graphs on a server
// share that cache.
func (o *WorkerOpener) CacheState(c *state.Cache) *WorkerOpener {
	o.stateCache = c
	return o
}

func (f stateFiles) isTemporary(name string) bool {
	return f.temp != nil && strings.HasPrefix(name, MemoryPath)
}

func (f stateFiles) Open(ctx context.Context, name string) (state.File, error) {
	if f.isTemporary(name) {
		return f.temp.Open(ctx, name)
	}
	file, err := f.store.Place(ctx).open(name, name)
	if errors.Is(err, fs.ErrNotExist) { // typically, a merge removed the run after the reader of a view had listed it
		return nil, &connect.Error{
			File: name, Msg: "this state file of a continuous query no longer exists", Err: connector.ErrChanged,
		}
	}
	if err != nil {
		return nil, err
	}
	return interruptibleFile{file, context.AfterFunc(ctx, file.Interrupt)}, nil
}

type interruptibleFile struct {
	*sdfs.File
	stop func() bool // unregisters the cancellation callback
}

func (f interruptibleFile) Close() error {
	f.stop()
	return f.File.Close()
}

func (f stateFiles) Create(ctx context.Context, name string) (state.Output, error) {
	if f.isTemporary(name) {
		return f.temp.Create(ctx, name)
	}
	open, err := f.store.Open(ctx)
	if err != nil {
		return nil, err
	}
	w, err := open.Create(ctx, name, sdfs.MustNotExist)
	if err != nil {
		return nil, ExplainError(err, name)
	}
	return &stateOutput{w, ctx, f.batch}, nil
}

type stateOutput struct {
	*sdfs.Writer
	ctx   context.Context
	batch *storeTransaction
}

func (o *stateOutput) Commit() error {
	if o.batch == nil {
		return ExplainError(o.Writer.Commit(o.ctx), o.Name())
	}
	o.batch.add(o.Writer, o.Name(), false)
	return nil
}
