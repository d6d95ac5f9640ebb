package sdfs

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Mode specifies what a Writer does if its file already exists.
type Mode int

// Write modes.
const (
	Replace      Mode = iota // replace the file's content
	Append                   // append; fails with ErrConflict if the file was replaced or removed since Create
	MustNotExist             // Create or Commit fails with ErrExists
)

// A Writer writes a file of any size, which becomes visible atomically when committed. It uses less
// than 1 MB of memory and is not safe for concurrent use. It is finished by Commit, Store.Commit or
// Abort. After that, Abort does nothing and other calls return ErrClosed.
type Writer struct {
	store       *Store
	ctx         context.Context // context from Create, since Write does not take one
	entry       namespace.Entry // the entry to commit, without its blocks
	position    int64           // see WriterOutput.Position
	folder      Folder          // see WriterOutput.Folder
	existing    FileInfo        // the file at the time of Create; zero if it did not exist
	placeholder bool            // see WriterOutput.Placeholder
	content     contentWriter
	err         error // first error from Write or End
	ended       bool  // End was called
	done        bool
	mu          sync.Mutex // guards the "done" field, because a commit claims several writers
}

// Create starts writing a file. ctx must remain valid until the write is finished. In MustNotExist
// mode, Create fails immediately if the file exists.
func (s *Store) Create(ctx context.Context, name string, mode Mode) (*Writer, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	return s.create(ctx, name, mode)
}

// newWriter returns a writer for name without checking whether the file exists.
func (s *Store) newWriter(ctx context.Context, name string, kind namespace.Kind) (*Writer, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if err := CheckName(name); err != nil {
		return nil, err
	}
	if err := s.backend.CheckWritable(); err != nil {
		return nil, err
	}
	return &Writer{
		store: s, ctx: ctx, entry: namespace.Entry{Name: name, Kind: kind}, content: contentWriter{store: s},
	}, nil
}

func (s *Store) create(ctx context.Context, name string, mode Mode) (*Writer, error) {
	w, err := s.newWriter(ctx, name, 0)
	if err != nil {
		return nil, err
	}
	f, exists, err := s.statIfExists(ctx, name)
	if err != nil {
		return nil, err
	}
	w.existing = f
	switch mode {
	case Replace:
		w.entry.Kind = namespace.Replace
	case Append:
		w.entry.Kind = namespace.Append
		if exists {
			w.entry.File, w.entry.Generation = f.ID, f.Generation
		}
	case MustNotExist:
		w.entry.Kind = namespace.Create
		if exists {
			return nil, &namespace.Refusal{Reason: ErrExists, Name: name}
		}
	default:
		return nil, fmt.Errorf("unknown mode %d", mode)
	}
	return w, nil
}

// statIfExists describes a file and reports whether it exists.
func (s *Store) statIfExists(ctx context.Context, name string) (FileInfo, bool, error) {
	f, err := s.backend.Stat(ctx, name)
	if errors.Is(err, ErrNotFound) {
		return FileInfo{}, false, nil
	}
	return f, err == nil, err
}

// RequireUnchanged makes the commit fail with ErrConflict if the file has been created or changed
// since Create, even by an append. It is for writers whose output depends on the file's current
// content.
func (w *Writer) RequireUnchanged() { w.RequireVersion(w.existing.Version) }

// RequireVersion makes the commit fail with ErrConflict unless the file has the given version.
// Version 0 means that the file must not exist.
func (w *Writer) RequireVersion(version uint64) {
	if version != 0 {
		w.entry.Version = version
		return
	}
	w.entry.Kind, w.entry.Generation = namespace.Create, 1
}

// ExistingFile describes the file that had this name at the time of Create. It returns the zero
// FileInfo if no such file existed.
func (w *Writer) ExistingFile() FileInfo { return w.existing }

// Name returns the name of the file being written.
func (w *Writer) Name() string { return w.entry.Name }

// Write appends bytes to the file. It does not retain p. After an error, the file can no longer be
// committed.
func (w *Writer) Write(p []byte) (int, error) {
	if err := w.store.beginCall(); err != nil {
		return 0, err
	}
	defer w.store.endCall()
	if w.done || w.ended {
		return 0, w.closed()
	}
	if w.err == nil {
		w.err = w.store.backend.ExplainError(w.content.write(w.ctx, p))
	}
	if w.err != nil {
		return 0, w.err
	}
	return len(p), nil
}

// End makes the content durable and releases the writer's resources. No more data can be written. A
// subsequent Commit is fast, and Abort can still discard the file.
func (w *Writer) End() error {
	if err := w.store.beginCall(); err != nil {
		return err
	}
	defer w.store.endCall()
	if w.done || w.ended {
		return w.closed()
	}
	w.ended = true
	if w.err == nil {
		w.err = w.store.backend.ExplainError(w.store.completeContents(w.ctx, &w.content))
	}
	return w.err
}

func (w *Writer) closed() error { return fmt.Errorf("the writer of %q is %w", w.entry.Name, ErrClosed) }

// markDone marks the writer as finished and reports whether it was still open.
func (w *Writer) markDone() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	was := w.done
	w.done = true
	return !was
}

// Commit atomically makes the file durable and visible. If it fails with an error other than
// ErrUnknown or ErrReadOnly, no part of the file ever becomes visible.
func (w *Writer) Commit(ctx context.Context) error { return w.store.Commit(ctx, w) }

// Abort discards the file. It does nothing after Commit, so it can be deferred. If the store is
// closed, Abort only closes the disk file, which the next Open removes.
func (w *Writer) Abort() error {
	if err := w.store.beginCall(); err != nil {
		if w.markDone() {
			w.content.release()
		}
		return err
	}
	defer w.store.endCall()
	if w.markDone() {
		w.content.abort()
	}
	return nil
}

// Commit atomically commits several writers of this store. On success all files are durable and
// visible, and on error none is. Writers for the same name are applied in order of their positions
// (see CreatePiece), and then in argument order.
func (s *Store) Commit(ctx context.Context, writers ...*Writer) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.endCall()
	if len(writers) == 0 {
		return nil
	}
	err := s.commitWriters(ctx, writers)
	return s.backend.ExplainError(err)
}

func (s *Store) commitWriters(ctx context.Context, writers []*Writer) error {
	list, err := s.completeWriters(ctx, writers)
	if err != nil {
		return err
	}
	list, spare := splitPlaceholders(list)
	s.freeBlocks(spare)
	entry, err := s.combineOutputs(ctx, list)
	if err != nil {
		s.freeBlocks(list)
		return err
	}
	return s.backend.Propose(ctx, entry)
}

func (s *Store) freeBlocks(list []WriterOutput) {
	for _, w := range list {
		ids := make([]namespace.BlockID, len(w.Entry.Blocks))
		for i, b := range w.Entry.Blocks {
			ids[i] = b.ID
		}
		s.backend.Free(ids)
	}
}

// completeWriters finishes the writers and returns their output. On error, it aborts all of them.
func (s *Store) completeWriters(ctx context.Context, writers []*Writer) ([]WriterOutput, error) {
	var open []*Writer
	abort := func(err error) ([]WriterOutput, error) {
		for _, w := range open {
			w.content.abort()
		}
		return nil, err
	}
	for _, w := range writers {
		if w.store != s {
			return abort(errors.New("the writer belongs to a different file store"))
		}
		if !w.markDone() {
			return abort(w.closed())
		}
		open = append(open, w)
	}
	stages := make([]*contentWriter, len(writers))
	for i, w := range writers {
		if w.err != nil {
			return abort(w.err)
		}
		stages[i] = &w.content
	}
	err := ctx.Err()
	if err == nil {
		err = s.completeContents(ctx, stages...)
	}
	if err != nil {
		return abort(err)
	}
	list := make([]WriterOutput, len(writers))
	for i, w := range writers {
		list[i] = WriterOutput{Entry: w.entry, Position: w.position, Folder: w.folder, Placeholder: w.placeholder}
		list[i].Entry.Blocks = w.content.blocks
	}
	return list, nil
}

// FinishWriters finishes writers as Commit does, but does not make their files visible. It returns
// their outputs, which another store can commit (see CombineOutputs). The blocks are durable, and
// the backend keeps them until Free is called.
func (s *Store) FinishWriters(ctx context.Context, writers ...*Writer) ([]WriterOutput, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	list, err := s.completeWriters(ctx, writers)
	return list, s.backend.ExplainError(err)
}

// Append atomically and durably appends data to a file, creating the file if necessary. Concurrent
// appends share fsyncs, and each caller's appends stay in order. Append does not retain the data.
// If ctx is done first, the error may match ErrUnknown.
func (s *Store) Append(ctx context.Context, name string, data []byte) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.endCall()
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := CheckName(name); err != nil {
		return err
	}
	if err := s.backend.CheckWritable(); err != nil {
		return err
	}
	return s.backend.ExplainError(s.append(ctx, name, data))
}

func (s *Store) append(ctx context.Context, name string, data []byte) error {
	e := namespace.Entry{Kind: namespace.Append, Name: name}
	switch {
	case len(data) == 0:
		if _, exists, err := s.statIfExists(ctx, name); exists || err != nil {
			return err
		}
	case len(data) <= s.sizes.Small:
		return s.backend.Append(ctx, name, data)
	default:
		st := contentWriter{store: s}
		err := st.write(ctx, data)
		if err == nil {
			err = s.completeContents(ctx, &st)
		}
		if err != nil {
			st.abort()
			return err
		}
		e.Blocks = st.blocks
	}
	return s.backend.Propose(ctx, e)
}
