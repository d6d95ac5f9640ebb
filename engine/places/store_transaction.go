package places

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/sdfs"
)

// A storeTransaction collects the stored files that one query writes and commits them atomically.
// It is safe for concurrent use.
type storeTransaction struct {
	mu      sync.Mutex
	writers []*sdfs.Writer    // writers whose sinks have committed
	names   []string          // distinct display names for error messages
	read    map[string]uint64 // version of each file that was read; 0 if several versions of the file were read
}

// recordRead records the version of a file that the query reads.
func (b *storeTransaction) recordRead(f sdfs.FileInfo) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.read == nil {
		b.read = map[string]uint64{}
	}
	if before, ok := b.read[f.Name]; ok && before != f.Version {
		f.Version = 0
	}
	b.read[f.Name] = f.Version
}

// versionRead returns the version of a file that the query has read, or 0.
func (b *storeTransaction) versionRead(name string) uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.read[name]
}

func (b *storeTransaction) hasRead(name string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, ok := b.read[name]
	return ok
}

// forgetReads clears the recorded reads before a query is planned or replanned.
func (b *storeTransaction) forgetReads() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.read = nil
}

// add takes ownership of a completely written file. The new file may replace a file that the query
// has read. In that case, the commit fails if the old file has changed in the meantime.
func (b *storeTransaction) add(w *sdfs.Writer, name string, replaces bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if version, ok := b.read[w.Name()]; ok && replaces {
		w.RequireVersion(version)
	}
	b.writers = append(b.writers, w)
	if !slices.Contains(b.names, name) {
		b.names = append(b.names, name)
	}
}

// commit makes all files visible, or none.
func (b *storeTransaction) commit(ctx context.Context, s *Store) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.writers) == 0 {
		return nil
	}
	open, err := s.Open(ctx)
	if err != nil {
		return err
	}
	if err := open.Commit(ctx, b.writers...); err != nil {
		return ExplainError(err, strings.Join(b.names, ", "))
	}
	b.writers, b.names = nil, nil
	return nil
}

// takeWriters transfers ownership of the writers to the caller, in the order in which their sinks
// committed.
func (b *storeTransaction) takeWriters() []*sdfs.Writer {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := b.writers
	b.writers, b.names = nil, nil
	return list
}

// abort discards the uncommitted files.
func (b *storeTransaction) abort() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	var errs []error
	for _, w := range b.writers {
		errs = append(errs, w.Abort())
	}
	b.writers, b.names = nil, nil
	return errors.Join(errs...)
}
