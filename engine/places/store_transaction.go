package places

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/sdfs"
)

// storeTransaction gathers the files of the store that one query writes, which appear in
// one step. Safe for concurrent use.
type storeTransaction struct {
	mu      sync.Mutex
	writers []*sdfs.Writer    // whose sinks have committed
	names   []string          // as messages call the files, each once
	read    map[string]uint64 // versions of the files that the query has read; 0: several of one file
}

// recordRead remembers the version of a file that the query reads.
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

func (b *storeTransaction) hasRead(name string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, ok := b.read[name]
	return ok
}

// forgetReads is called when the query, or the next one, is planned anew: what was read before does not count.
func (b *storeTransaction) forgetReads() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.read = nil
}

// add takes over a file whose content is complete. One that replaces what the query has read is refused if it has changed since.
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

// takeWriters hands over the writers, in the order in which their sinks have committed.
func (b *storeTransaction) takeWriters() []*sdfs.Writer {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := b.writers
	b.writers, b.names = nil, nil
	return list
}

// abort drops the files that were not committed.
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
