package sdfs

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A Store is an open file store on top of any Backend. All methods may be called concurrently.
// After Close, they return ErrClosed.
type Store struct {
	backend Backend
	sizes   BlockSizes

	closeLock sync.RWMutex // read-locked by every call, write-locked by Close
	closed    bool
	ctx       context.Context // canceled when Close starts
	cancel    context.CancelFunc
	workers   sync.WaitGroup // goroutines that are finishing blocks
	mergeLock chan struct{}  // semaphore that allows one merge at a time
}

// NewStore returns a store that uses b and takes ownership of it.
func NewStore(b Backend, sizes BlockSizes) *Store {
	if sizes.MergeRun == 0 {
		sizes.MergeRun = sizes.Merge
	}
	s := &Store{backend: b, sizes: sizes, mergeLock: make(chan struct{}, 1)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// beginCall starts a call. If it returns nil, the caller must call endCall.
func (s *Store) beginCall() error {
	s.closeLock.RLock()
	if s.closed {
		s.closeLock.RUnlock()
		return fmt.Errorf("the file store is %w", ErrClosed)
	}
	return nil
}

func (s *Store) endCall() { s.closeLock.RUnlock() }

// Close waits for calls in progress and closes the backend. Files and Writers that are still open
// become unusable.
func (s *Store) Close() error {
	s.cancel()
	s.closeLock.Lock()
	was := s.closed
	s.closed = true
	s.closeLock.Unlock() // unlock now, since the backend's background work may call the store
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

// List returns a consistent listing of the files that match a glob (see Match), sorted by name. An
// empty glob matches all files. It is not an error if no file matches.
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
	all, err := s.backend.List(ctx, m.directory+m.rest.prefix(), pattern)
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

// Rename renames a file. It fails with ErrExists if the new name is taken.
func (s *Store) Rename(ctx context.Context, from, to string) error {
	if err := CheckName(to); err != nil {
		return err
	}
	return s.proposeChange(ctx, namespace.Entry{Kind: namespace.Rename, Name: from, To: to})
}

// A Renaming holds the old and new names of a file.
type Renaming struct{ From, To string }

// MaxRename is the maximum number of files in one RenameAll call.
const MaxRename = MaxRemove / 2

// RenameAll atomically applies the renames in order. If a file does not exist or a new name is
// taken, it renames nothing and the error matches ErrNotFound or ErrExists.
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

// Remove removes files atomically. Readers that have a file open can continue, and its space is
// freed when they finish. If any file does not exist, nothing is removed and the error matches
// ErrNotFound.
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

// MaxRemove is the maximum number of files in one Remove call.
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
