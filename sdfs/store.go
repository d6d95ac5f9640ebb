package sdfs

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Store is an open file store: files over any Backend. All methods may be called concurrently. After
// Close they give ErrClosed.
type Store struct {
	backend Backend
	sizes   BlockSizes

	closeLock sync.RWMutex // held for reading by every call, for writing by Close
	closed    bool
	ctx       context.Context // ends as Close begins
	cancel    context.CancelFunc
	workers   sync.WaitGroup // blocks that are being finished
	mergeLock chan struct{}  // has room for one: a merge
}

// NewStore returns a store over a backend, which it owns from now on.
func NewStore(b Backend, sizes BlockSizes) *Store {
	if sizes.MergeRun == 0 {
		sizes.MergeRun = sizes.Merge
	}
	s := &Store{backend: b, sizes: sizes, mergeLock: make(chan struct{}, 1)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// beginCall starts a call; end must follow if it gives nil.
func (s *Store) beginCall() error {
	s.closeLock.RLock()
	if s.closed {
		s.closeLock.RUnlock()
		return fmt.Errorf("the file store is %w", ErrClosed)
	}
	return nil
}

func (s *Store) endCall() { s.closeLock.RUnlock() }

// Close waits for calls under way and closes the backend. Files and Writers that are still open are of no use afterwards.
func (s *Store) Close() error {
	s.cancel()
	s.closeLock.Lock()
	was := s.closed
	s.closed = true
	s.closeLock.Unlock() // the backend's background may be about to begin a call
	if was {
		return fmt.Errorf("the file store is %w", ErrClosed)
	}
	s.workers.Wait()
	return s.backend.Close()
}

func fromMicros(micros int64) time.Time { return time.UnixMicro(micros).UTC() }

// Stat describes a file.
func (s *Store) Stat(ctx context.Context, name string) (FileInfo, error) {
	if err := s.beginCall(); err != nil {
		return FileInfo{}, err
	}
	defer s.endCall()
	if err := CheckName(name); err != nil {
		return FileInfo{}, err
	}
	return s.backend.Stat(ctx, name)
}

// List describes the files whose names fit a pattern (see Match), all of one moment, in the order
// of their names. "" stands for all files. It is no error if none fits.
func (s *Store) List(ctx context.Context, pattern string) ([]FileInfo, error) {
	if pattern == "" {
		pattern = "**"
	}
	m, err := NewMatcher(pattern)
	if err != nil {
		return nil, err
	}
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	all, err := s.backend.List(ctx, m.glob.prefix(), pattern)
	if err != nil {
		return nil, err
	}
	var list []FileInfo
	for _, info := range all {
		if m.Match(info.Name) {
			list = append(list, info)
		}
	}
	return list, nil
}

// Rename gives a file another name. It is refused with ErrExists if there is a file of that name.
func (s *Store) Rename(ctx context.Context, from, to string) error {
	if err := CheckName(to); err != nil {
		return err
	}
	return s.proposeChange(ctx, namespace.Entry{Kind: namespace.Rename, Name: from, To: to})
}

// Renaming is a file's name and the one that it gets.
type Renaming struct{ From, To string }

// MaxRename is how many files one step can rename.
const MaxRename = MaxRemove / 2

// RenameAll gives files other names, one after the other, all in one step. If a file is not there, or there is one of the new name, the error is an
// ErrNotFound or ErrExists, and none is renamed.
func (s *Store) RenameAll(ctx context.Context, list []Renaming) error {
	if len(list) == 0 {
		return nil
	}
	e := namespace.Entry{Kind: namespace.Commit}
	for _, r := range list {
		for _, name := range []string{r.From, r.To} {
			if err := CheckName(name); err != nil {
				return err
			}
		}
		e.List = append(e.List, namespace.Entry{Kind: namespace.Rename, Name: r.From, To: r.To})
	}
	return s.proposeChange(ctx, e)
}

// Remove removes files, all in one step. Readers that have them open can read on; their space is free after that. If one is not there the error is an
// ErrNotFound, and none is removed.
func (s *Store) Remove(ctx context.Context, names ...string) error {
	if len(names) == 1 {
		return s.proposeChange(ctx, namespace.Entry{Kind: namespace.Remove, Name: names[0]})
	}
	e := namespace.Entry{Kind: namespace.Commit}
	for _, name := range names {
		if err := CheckName(name); err != nil {
			return err
		}
		e.List = append(e.List, namespace.Entry{Kind: namespace.Remove, Name: name})
	}
	if len(names) == 0 {
		return nil
	}
	return s.proposeChange(ctx, e)
}

// MaxRemove is how many files one step can remove.
const MaxRemove = 4096

// proposeChange proposes an entry without blocks.
func (s *Store) proposeChange(ctx context.Context, e namespace.Entry) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.endCall()
	if err := ctx.Err(); err != nil {
		return err
	}
	if e.Kind != namespace.Commit {
		if err := CheckName(e.Name); err != nil {
			return err
		}
	}
	return s.backend.ExplainError(s.backend.Propose(ctx, e))
}
