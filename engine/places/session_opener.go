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
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/secrets"
)

// A SessionOpener opens the sources and targets of queries that run in this process: local files,
// stored files and in-memory tables. A source that was opened during planning is kept for the
// subsequent run, so that its types are inferred only once and the run reads the same file. The
// opener serves one statement at a time and implements task.Opener.
type SessionOpener struct {
	Store    *Store           // the store for non-local paths
	Seen     *Versions        // file versions that a cluster statement reads; nil to read the latest
	Followed map[string]Place // the current epoch's view of each followed local source, by path

	// The following fields hold the state of a continuous query, and may be nil.
	Memory     *MemoryTables
	TempState  *state.TempFiles
	StateCache *state.Cache

	// Streams implements FOLLOW for files. It is set by package engine/tails.
	Streams FileStreams

	NoLocalFiles bool // reject local files even if queries are not confined to the store

	// UpsertScan holds the options for reading the target if the current statement is an upsert.
	UpsertScan *connect.Options

	// lockTable locks and validates the local partitions that the statement upserts into. It is nil
	// for other statements.
	lockTable func(context.Context) (unlock func(), err error)

	opened   map[string]connect.Source // sources kept open for the first run that reads them, keyed by SourceKey
	once     map[string]connect.Source // pipes and terminals, keyed by path; an entry is nil once a run has taken it
	external *Versions                 // versions of the remote files read, if Seen is nil
	files    *local.Transaction        // local files that the statement reads and writes
	batch    storeTransaction          // stored files that the statement writes
	outputs  externalTransaction       // remote files that the statement writes
	sinks    []connect.Sink            // sinks of non-file connectors; guarded by outputs.mu while tasks run
	programs bool                      // external programs may run
}

// maxKeptSources limits the number of files that a long script holds open before it runs. Any
// further files are reopened when their statement runs.
const maxKeptSources = 64

// NewSessionOpener returns an opener for the statements of a script. The caller retains ownership
// of the store.
func NewSessionOpener(s *Store, programs bool) *SessionOpener {
	h := &SessionOpener{
		Store: s, programs: programs, files: &local.Transaction{}, external: NewVersions(),
		opened: map[string]connect.Source{}, once: map[string]connect.Source{}, Followed: map[string]Place{},
	}
	if s.Remote {
		h.Seen = NewVersions()
	}
	return h
}

// Place returns the storage that path refers to.
func (h *SessionOpener) Place(ctx context.Context, path string) (Place, error) {
	switch registry.Lookup(path) {
	case registry.Store:
		return StorePlace{ctx: ctx, store: h.Store, batch: &h.batch, seen: h.Seen}, nil
	case registry.Disk:
		if h.Store.confined || h.NoLocalFiles {
			return nil, &connect.Error{
				File: path, Msg: "this query is not allowed to access the server's disk",
				Hint: "use a file in the file store instead",
			}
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
		return nil, &connect.Error{
			File: path, Msg: "cannot be read by cluster servers", Hint: "run the query without --connect",
		}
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
	case !ok:
		return nil, &connect.Error{File: secrets.Mask(path), Msg: "is read-only", Hint: "write to a file instead"}
	}
	return w, nil
}

// StreamTarget returns the connector that receives the outbox of a stream.
func (h *SessionOpener) StreamTarget(ctx context.Context, path string) (connector.StreamWriter, error) {
	w, err := h.Target(ctx, path)
	stream, ok := w.(connector.StreamWriter)
	switch {
	case err != nil:
		return nil, err
	case h.Store.confined:
		return nil, confinedError(path)
	case !ok:
		return nil, &connect.Error{File: path, Msg: "cannot be written by a continuous query", Hint: "remove FOLLOW"}
	}
	return stream, nil
}

// SourcePlace is like Place, but for a path that will be read.
func (h *SessionOpener) SourcePlace(ctx context.Context, path string) (Place, error) {
	if p := h.Followed[path]; p != nil {
		return p, nil
	}
	if h.Store.Remote && connect.IsLocal(path) {
		return nil, localFileError(path)
	}
	return h.Place(ctx, path)
}

// KeepSource keeps a source open for the next run that reads it.
func (h *SessionOpener) KeepSource(path string, o connect.Options, src connect.Source) error {
	key := SourceKey(path, o)
	if len(h.opened) >= maxKeptSources || h.opened[key] != nil || h.Store.Remote {
		return src.Close()
	}
	h.opened[key] = src
	return nil
}

// KeepPipe keeps a pipe or terminal open for the single run that reads it.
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
func (h *SessionOpener) NewSink(
	ctx context.Context, path string, schema types.Schema, o connect.Options,
) (connect.Sink, error) {
	if h.Memory != nil && strings.HasPrefix(path, MemoryPath) {
		return h.Memory.newSink(path, schema), nil
	}
	// The Target method does not check this, because a confined session may create a job that
	// writes to this path.
	if h.Store.confined && !registry.Lookup(path).Files {
		return nil, confinedError(path)
	}
	if o.OnError == "skip" && !registry.Lookup(path).Files {
		return nil, &connect.Error{
			File: path, Msg: "skipping rows that the target rejects is supported only in continuous queries",
			Hint: "remove on_error",
		}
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

// A deferredSink defers Commit and Abort to the SessionOpener.
type deferredSink struct{ connect.Sink }

func (deferredSink) Commit() error { return nil }
func (deferredSink) Abort() error  { return nil }

// NewJoint implements task.Opener.
func (h *SessionOpener) NewJoint(
	ctx context.Context, path string, schema types.Schema, o connect.Options, sharing connect.Sharing, tasks []int,
) (connect.JointTarget, error) {
	p, err := h.Place(ctx, path)
	if err != nil {
		return nil, err
	}
	return newJoint(p, path, schema, o, sharing, tasks)
}

// StartProgram implements task.Opener.
func (h *SessionOpener) StartProgram(
	ctx context.Context, p *connect.Program, mem memory.Allocator,
) (connect.Process, error) {
	return startProgram(ctx, p, mem, h.programs)
}

// CheckProgram checks that an external program exists and is allowed to run.
func (h *SessionOpener) CheckProgram(path string) error { return findProgram(path, h.programs) }

// Commit implements task.Opener. It publishes remote files first, one by one, because they are the
// most likely to fail. It then commits the stored files atomically, followed by the local files.
// Non-file connectors commit last. By then, a conflict can no longer cause a retry, which would
// write their rows twice.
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

// IsConsistent reports whether the local files opened during planning form a consistent snapshot.
// If they do not, the query must be replanned.
func (h *SessionOpener) IsConsistent() bool { return h.files.IsConsistent() }

// Abort discards the uncommitted files.
func (h *SessionOpener) Abort() error {
	h.lockTable = nil
	err := errors.Join(h.files.Abort(), h.batch.abort(), h.outputs.abort())
	for _, sink := range h.sinks {
		err = errors.Join(err, sink.Abort())
	}
	h.sinks = nil
	return err
}

// CloseKeptSources closes the kept sources. It is called when other statements have run and may
// have modified the underlying files.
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

// Close closes the sources that no run has taken.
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

// ReadTwiceError returns the error for reading a pipe or terminal a second time.
func ReadTwiceError(path string) error {
	return &connect.Error{
		File: path, Msg: "is a stream and can be read only once", Hint: "write it to a file with INTO first",
	}
}

// SourceKey returns a key that identifies a source by its path and options.
func SourceKey(path string, o connect.Options) string {
	b, err := json.Marshal(o)
	if err != nil {
		return path
	}
	return path + "\x00" + string(b)
}
