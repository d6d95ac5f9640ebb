package places

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/local"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/secrets"
)

// SessionOpener opens what the queries of this process name: files on the disk of its machine and in the store, and tables that it keeps in memory. A source that
// planning has opened is kept for the run that follows, so that its types are inferred once and it is the same file. It serves one statement at a
// time, and implements task.Opener.
type SessionOpener struct {
	Store    *Store           // files whose names are not local
	Seen     *Versions        // those that the current statement reads, if it runs on a cluster; nil: they are read as they are
	Followed map[string]Place // by path: where the current epoch reads a local source that the statement follows
	Memory   *MemoryTables    // the tables that the statement keeps from epoch to epoch; nil: it follows nothing

	// Streams implements FOLLOW for files. engine/tails sets it.
	Streams FileStreams

	NoLocalFiles bool // refuse files on this machine's disk, even if the store is not confined

	// UpsertScan has the options with which the current statement, if it is an upsert, reads its target.
	UpsertScan *connect.Options

	// lockTable locks and validates the local partitions that the statement upserts into, or is nil.
	lockTable func(context.Context) (unlock func(), err error)

	opened   map[string]connect.Source // by SourceKey: sources for the first run that reads them
	once     map[string]connect.Source // by path: pipes and terminals, for the one run that reads them; nil: that has begun
	external *Versions                 // those of other systems that the statement reads, where Seen has none
	files    *local.Transaction        // files of this machine's disk that the statement reads and writes
	batch    storeTransaction          // those of the store that it writes
	outputs  externalTransaction       // files of other systems that it writes
	sinks    []connect.Sink            // of its connectors without files; guarded by outputs.mu while tasks run
	programs bool                      // external programs may run
}

// maxKeptSources bounds the files that a long script holds open before it runs; those
// beyond it are opened again when their statement comes.
const maxKeptSources = 64

// NewSessionOpener returns an opener for the statements of a script, over a store that stays the caller's.
func NewSessionOpener(s *Store, programs bool) *SessionOpener {
	h := &SessionOpener{Store: s, programs: programs, files: &local.Transaction{}, external: NewVersions(), opened: map[string]connect.Source{}, once: map[string]connect.Source{}, Followed: map[string]Place{}}
	if s.Remote {
		h.Seen = NewVersions()
	}
	return h
}

// Place returns where a path leads.
func (h *SessionOpener) Place(ctx context.Context, path string) (Place, error) {
	switch registry.Lookup(path) {
	case registry.Store:
		return StorePlace{ctx: ctx, store: h.Store, batch: &h.batch, seen: h.Seen}, nil
	case registry.Disk:
		if h.Store.confined || h.NoLocalFiles {
			return nil, &connect.Error{File: path, Msg: "is on the disk of a server, which this query may not touch", Hint: "name a file of SDFS"}
		}
		return Local{Local: formats.Local{Transaction: h.files}, session: h}, nil
	}
	outputs := &h.outputs
	if h.Store.confined {
		outputs = nil
	}
	p, err := newExternalPlace(ctx, h.Store.clients, path, cmp.Or(h.Seen, h.external), outputs)
	p.upserted = h.UpsertScan
	return p, err
}

// Source returns the connector that reads a path.
func (h *SessionOpener) Source(ctx context.Context, path string) (connector.Connector, error) {
	switch d := registry.Lookup(path); {
	case d.Files:
		p, err := h.SourcePlace(ctx, path)
		return fileConnector{h.Streams, p, h}, err
	case h.Store.Remote && !d.Shared:
		return nil, &connect.Error{File: path, Msg: "cannot be read by the servers of a cluster", Hint: "run the query without --connect"}
	}
	return h.Store.clients.connector(path)
}

// Target returns the connector that writes a path.
func (h *SessionOpener) Target(ctx context.Context, path string) (connector.Writer, error) {
	if registry.Lookup(path).Files {
		p, err := h.Place(ctx, path)
		return fileConnector{h.Streams, p, h}, err
	}
	c, err := h.Store.clients.connector(path)
	w, ok := c.(connector.Writer)
	switch {
	case err != nil:
		return nil, err
	case h.Store.confined:
		return nil, confinedError(path)
	case !ok:
		return nil, &connect.Error{File: secrets.Mask(path), Msg: "is read-only", Hint: "write to a file instead"}
	}
	return w, nil
}

// SourcePlace is Place for sources.
func (h *SessionOpener) SourcePlace(ctx context.Context, path string) (Place, error) {
	if p := h.Followed[path]; p != nil {
		return p, nil
	}
	if h.Store.Remote && connect.IsLocal(path) {
		return nil, localFileError(path)
	}
	return h.Place(ctx, path)
}

// KeepSource leaves a source to the next run that reads it.
func (h *SessionOpener) KeepSource(path string, o connect.Options, src connect.Source) error {
	key := SourceKey(path, o)
	if len(h.opened) >= maxKeptSources || h.opened[key] != nil || h.Store.Remote {
		return src.Close()
	}
	h.opened[key] = src
	return nil
}

// KeepPipe leaves a pipe or terminal to the one run that reads it.
func (h *SessionOpener) KeepPipe(path string, src connect.Source) { h.once[path] = src }

// OpenSource implements task.Opener.
func (h *SessionOpener) OpenSource(ctx context.Context, path string, o connect.Options) (connect.Source, error) {
	if src, ok := h.once[path]; ok {
		if src == nil {
			return nil, ReadTwiceError(path)
		}
		h.once[path] = nil
		return src, nil
	}
	key := SourceKey(path, o)
	if have := h.opened[key]; have != nil {
		delete(h.opened, key)
		return have, nil
	}
	if h.Memory != nil && strings.HasPrefix(path, MemoryPath) {
		return h.Memory.Open(path)
	}
	c, err := h.Source(ctx, path)
	if err != nil {
		return nil, err
	}
	return c.Open(ctx, path, o)
}

// NewSink implements task.Opener.
func (h *SessionOpener) NewSink(ctx context.Context, path string, schema types.Schema, o connect.Options) (connect.Sink, error) {
	if h.Memory != nil && strings.HasPrefix(path, MemoryPath) {
		return h.Memory.newSink(path, schema), nil
	}
	w, err := h.Target(ctx, path)
	if err != nil {
		return nil, err
	}
	sink, err := w.NewSink(ctx, path, schema, o)
	if err != nil || registry.Lookup(path).Files {
		return sink, err
	}
	h.outputs.mu.Lock()
	defer h.outputs.mu.Unlock()
	h.sinks = append(h.sinks, sink)
	return deferredSink{sink}, nil
}

// deferredSink leaves Commit and Abort to the SessionOpener.
type deferredSink struct{ connect.Sink }

func (deferredSink) Commit() error { return nil }
func (deferredSink) Abort() error  { return nil }

// NewJoint implements task.Opener.
func (h *SessionOpener) NewJoint(ctx context.Context, path string, schema types.Schema, o connect.Options, sharing connect.Sharing, tasks []int) (connect.JointTarget, error) {
	p, err := h.Place(ctx, path)
	if err != nil {
		return nil, err
	}
	return newJoint(p, path, schema, o, sharing, tasks)
}

// StartProgram implements task.Opener.
func (h *SessionOpener) StartProgram(ctx context.Context, p *connect.Program, mem memory.Allocator) (connect.Process, error) {
	return startProgram(ctx, p, mem, h.programs)
}

// CheckProgram checks that an external program is there and may run.
func (h *SessionOpener) CheckProgram(path string) error { return findProgram(path, h.programs) }

// Commit implements task.Opener. Remote files appear first, one by one, because they fail most often.
// Then the store's files appear in one step, then local files. Connectors without files commit last,
// when no conflict can make the query run again and write their rows twice.
func (h *SessionOpener) Commit(ctx context.Context) error {
	if lock := h.lockTable; lock != nil {
		h.lockTable = nil
		unlock, err := lock(ctx)
		if err != nil {
			return err
		}
		defer unlock()
	}
	err := h.files.Prepare()
	if err == nil {
		err = h.outputs.commit()
	}
	if err == nil {
		err = h.batch.commit(ctx, h.Store)
	}
	if err == nil {
		err = h.files.Publish()
	}
	for ; err == nil && len(h.sinks) > 0; h.sinks = h.sinks[1:] {
		if err := h.sinks[0].Commit(); err != nil {
			return err
		}
	}
	return err
}

// IsConsistent reports whether the local files that planning has opened belong together; else the query is to be planned again.
func (h *SessionOpener) IsConsistent() bool { return h.files.IsConsistent() }

// Abort gives up the files that were not committed.
func (h *SessionOpener) Abort() error {
	h.lockTable = nil
	err := errors.Join(h.files.Abort(), h.batch.abort(), h.outputs.abort())
	for _, sink := range h.sinks {
		err = errors.Join(err, sink.Abort())
	}
	h.sinks = nil
	return err
}

// CloseKeptSources closes the sources that were kept, because statements have run since and may have written them.
func (h *SessionOpener) CloseKeptSources() error {
	var errs []error
	for _, s := range h.opened {
		errs = append(errs, s.Close())
	}
	clear(h.opened)
	h.files.ForgetReads()
	h.batch.forgetReads()
	h.external = NewVersions()
	if h.Seen != nil {
		h.Seen = NewVersions()
	}
	return errors.Join(errs...)
}

// Close frees the sources that no run took over.
func (h *SessionOpener) Close() error {
	errs := []error{h.CloseKeptSources()}
	for _, s := range h.once {
		if s != nil {
			errs = append(errs, s.Close())
		}
	}
	clear(h.once)
	return errors.Join(errs...)
}

// ReadTwiceError is the error of a second look at a pipe or terminal.
func ReadTwiceError(path string) error {
	return &connect.Error{File: path, Msg: "can be read only once: it is a stream", Hint: "write it to a file first, with INTO"}
}

// SourceKey tells sources apart: a path that is read with other options is another source.
func SourceKey(path string, o connect.Options) string {
	b, err := json.Marshal(o)
	if err != nil {
		return path
	}
	return path + "\x00" + string(b)
}
