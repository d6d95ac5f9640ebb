package stream

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs"
)

// A stateStore holds the state of a continuous query between epochs, either in memory or durably in
// the file store.
type stateStore interface {
	// statePlace implements Epoch.Place.
	statePlace(name string) (path string, found bool)
	// open reads the named state that the last epoch wrote.
	open(ctx context.Context, name string) (connect.Source, error)
	// commit is called after an epoch succeeds, and abort after it fails.
	commit(ctx context.Context) error
	abort()
	close()
	size() int64 // in bytes
}

// memoryState is a stateStore that keeps its tables in memory.
type memoryState struct{ tables *places.MemoryTables }

func (k memoryState) statePlace(name string) (path string, found bool) {
	path = places.MemoryPath + name
	return path, k.tables.Has(path)
}

func (k memoryState) open(_ context.Context, name string) (connect.Source, error) {
	return k.tables.Open(places.MemoryPath + name)
}

func (k memoryState) commit(context.Context) error {
	k.tables.Commit()
	return nil
}

func (k memoryState) abort()      { k.tables.Abort() }
func (k memoryState) close()      { k.tables.Close() }
func (k memoryState) size() int64 { return k.tables.Size() }

// storedState is a stateStore that keeps its files in a store directory. An epoch replaces these
// files and writes its results in one atomic commit.
type storedState struct {
	here  *places.SessionOpener
	dir   string                   // ends with a slash
	infos map[string]sdfs.FileInfo // state files after the last epoch, by path

	superseded bool // the commit method found another session's checkpoint
}

// newStoredState lists the existing state files in a directory.
func newStoredState(ctx context.Context, h *places.SessionOpener, folder string) (*storedState, error) {
	k := &storedState{here: h, dir: folder, infos: map[string]sdfs.FileInfo{}}
	return k, k.listFiles(ctx)
}

func (k *storedState) statePlace(name string) (path string, found bool) {
	path = k.dir + name
	info, found := k.infos[path]
	if found && k.here.Seen != nil { // servers read only the files listed in the graph
		if _, err := k.here.Seen.CheckUnchanged(info); err != nil {
			return path, found // the read will report the error
		}
	}
	return path, found
}

func (k *storedState) open(ctx context.Context, name string) (connect.Source, error) {
	return formats.OpenSource(ctx, k.here.Store.Place(ctx), k.dir+name, k.dir+name, connect.Options{Format: "arrow"})
}

// commit lists the files that the epoch wrote. It returns a conflict if another session has since
// overwritten the checkpoint, in which case the query must resume from that checkpoint.
func (k *storedState) commit(ctx context.Context) error {
	path := k.dir + frontierName
	before := k.infos[path].Generation
	if err := k.listFiles(ctx); err != nil {
		return err
	}
	if now := k.infos[path].Generation; now > 0 && now != before+1 {
		k.superseded = true
		return fmt.Errorf("%s: %w", path, sdfs.ErrConflict)
	}
	return nil
}

// isSuperseded reports whether err is a conflict with another session that has replaced the
// checkpoint.
func (k *storedState) isSuperseded(ctx context.Context, err error) bool {
	if k == nil || !isFileChange(err) && errkind.Of(err) != errkind.Conflict {
		return false
	}
	path := k.dir + frontierName
	now, err := k.here.Store.List(ctx, path)
	return k.superseded || err == nil && len(now) == 1 && now[0].Version != k.infos[path].Version
}

func (k *storedState) listFiles(ctx context.Context) error {
	found, err := k.here.Store.List(ctx, k.dir+"**")
	if err != nil {
		return err
	}
	clear(k.infos)
	for _, info := range found {
		k.infos[info.Name] = info
	}
	return nil
}

func (k *storedState) abort() {}
func (k *storedState) close() {}

func (k *storedState) size() (sum int64) {
	for _, info := range k.infos {
		sum += info.Size
	}
	return sum
}

// readFile returns the contents of a small file, or nil if it does not exist.
func (k *storedState) readFile(ctx context.Context, name string) ([]byte, error) {
	f, err := k.here.Store.Place(ctx).Open(k.dir+name, k.dir+name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	text := make([]byte, f.Size())
	_, err = f.ReadAt(text, 0)
	return text, errors.Join(err, f.Close())
}

// removeAll removes all state files.
func (k *storedState) removeAll(ctx context.Context) error {
	open, err := k.here.Store.Open(ctx)
	if err != nil {
		return err
	}
	for _, path := range slices.Sorted(maps.Keys(k.infos)) {
		if err := open.Remove(ctx, path); err != nil && !errors.Is(err, sdfs.ErrNotFound) {
			return places.ExplainError(err, path)
		}
	}
	clear(k.infos)
	return nil
}
