package places

import (
	"context"
	"errors"
	"sync"

	"github.com/rainsql/rainsql/sdfs"
)

// A filePrefetcher opens the stored files of a glob in batches while planning reads them in order.
// It is safe for concurrent use.
type filePrefetcher struct {
	names []string

	mu   sync.Mutex
	at   map[string]int // maps each name to its index in the names slice; nil once the prefetcher is closed
	open map[string]*sdfs.File
	read int // files before this index have had their first and last blocks prefetched
}

// maxPrefetchedFiles is the number of files opened in one call.
const maxPrefetchedFiles = 512

// maxReadAhead is the number of files whose first and last blocks are read in one call. Together,
// those blocks take at most 8 MB.
const maxReadAhead = 16

func newFilePrefetcher(names []string) *filePrefetcher {
	a := &filePrefetcher{names: names, at: make(map[string]int, len(names)), open: map[string]*sdfs.File{}}
	for i, name := range names {
		a.at[name] = i
	}
	return a
}

// take returns a prefetched file, opening it and the files after it if necessary. It returns nil if
// the caller must open the file itself.
func (a *filePrefetcher) take(ctx context.Context, s *sdfs.Store, name string) (*sdfs.File, error) {
	if a == nil {
		return nil, nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	i, ok := a.at[name]
	if !ok {
		return nil, nil
	}
	if a.open[name] == nil {
		names := a.names[i:min(i+maxPrefetchedFiles, len(a.names))]
		files, err := s.OpenFiles(ctx, names)
		if err != nil {
			return nil, err
		}
		if err := a.closeUnused(); err != nil {
			return nil, err
		}
		for j, f := range files {
			if f != nil {
				a.open[names[j]] = f
			}
		}
	}
	if i >= a.read {
		a.read = min(i+maxReadAhead, len(a.names))
		var next []*sdfs.File
		for _, name := range a.names[i:a.read] {
			if f := a.open[name]; f != nil && f.Size() > 0 {
				next = append(next, f)
			}
		}
		s.PrefetchEnds(ctx, next)
	}
	f := a.open[name]
	delete(a.open, name)
	return f, nil
}

// closeUnused closes the files that were not taken. a.mu must be held.
func (a *filePrefetcher) closeUnused() error {
	var errs []error
	for _, f := range a.open {
		errs = append(errs, f.Close())
	}
	clear(a.open)
	return errors.Join(errs...)
}

// close stops prefetching. Later files are opened individually.
func (a *filePrefetcher) close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.at = nil
	return a.closeUnused()
}
