package stream

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs"
)

// A stateStore holds the state of a continuous query between epochs, either in memory or durably in
// the file store.
type stateStore interface {
	// prefix returns the common prefix of the paths of all state files.
	prefix() string
	// open reads the named state that the last epoch wrote.
	open(ctx context.Context, name string) (connect.Source, error)
	// The commit method is called after an epoch succeeds. The abort method is called after an
	// epoch fails.
	commit(ctx context.Context) error
	abort()
	// runFiles returns the sizes of the files in runsDir after the last commit, by name.
	runFiles() map[string]int64
	// mergeFiles returns the file accessor to use for merging runs. The accessor is safe for
	// concurrent use.
	mergeFiles() state.Files
	remove(ctx context.Context, paths []string) error
	close()
	size() int64 // size of the state in bytes
}

// memoryState is a stateStore that keeps its files in this process.
type memoryState struct {
	tables *places.MemoryTables
	runs   *state.TempFiles
}

func (k memoryState) prefix() string          { return places.MemoryPath }
func (k memoryState) mergeFiles() state.Files { return k.runs }

func (k memoryState) runFiles() map[string]int64 {
	files := map[string]int64{}
	for path, size := range k.runs.Sizes() {
		files[strings.TrimPrefix(path, places.MemoryPath+runsDir)] = size
	}
	return files
}

func (k memoryState) remove(_ context.Context, paths []string) error { return k.runs.Remove(paths...) }

func (k memoryState) open(_ context.Context, name string) (connect.Source, error) {
	return k.tables.Open(places.MemoryPath + name)
}

func (k memoryState) commit(context.Context) error {
	k.tables.Commit()
	return nil
}

func (k memoryState) abort() { k.tables.Abort() }

func (k memoryState) close() {
	k.tables.Close()
	_ = k.runs.Close() // the files are already unlinked
}

func (k memoryState) size() int64 {
	bytes := k.tables.Size()
	for _, size := range k.runs.Sizes() {
		bytes += size
	}
	return bytes
}

// storedState is a stateStore that keeps its files in a store directory. An epoch replaces these
// files and writes its results in one atomic commit.
type storedState struct {
	here  *places.SessionOpener
	dir   string                   // ends with a slash
	infos map[string]sdfs.FileInfo // state files after the last epoch, by path

	superseded bool // set if the commit method found another session's checkpoint
}

// newStoredState lists the existing state files in a directory.
func newStoredState(ctx context.Context, h *places.SessionOpener, dir string) (*storedState, error) {
	k := &storedState{here: h, dir: dir, infos: map[string]sdfs.FileInfo{}}
	return k, k.listFiles(ctx)
}

func (k *storedState) prefix() string          { return k.dir }
func (k *storedState) mergeFiles() state.Files { return k.here.Store.StateFiles() }

func (k *storedState) runFiles() map[string]int64 {
	files := map[string]int64{}
	for path, info := range k.infos {
		if name, ok := strings.CutPrefix(path, k.dir+runsDir); ok {
			files[name] = info.Size
		}
	}
	return files
}

// names returns the names of all files, relative to the directory.
func (k *storedState) names() []string {
	names := []string{}
	for path := range k.infos {
		names = append(names, strings.TrimPrefix(path, k.dir))
	}
	return names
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
	return k.superseded || errors.Is(k.checkFrontierUnchanged(ctx), sdfs.ErrConflict)
}

// checkFrontierUnchanged returns a conflict if another driver has committed since the files were
// listed.
func (k *storedState) checkFrontierUnchanged(ctx context.Context) error {
	path := k.dir + frontierName
	now, err := k.here.Store.List(ctx, path)
	if err == nil && len(now) == 1 && now[0].Version != k.infos[path].Version {
		return fmt.Errorf("%s: %w", path, sdfs.ErrConflict)
	}
	return err
}

func (k *storedState) listFiles(ctx context.Context) error {
	found, err := k.here.Store.List(ctx, k.dir+"**")
	if err != nil {
		return err
	}
	k.infos = make(map[string]sdfs.FileInfo, len(found))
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

// removeAll removes all state files. The frontier is removed first, because a query cannot resume
// from a frontier whose runs are missing.
func (k *storedState) removeAll(ctx context.Context) error {
	if err := k.listFiles(ctx); err != nil { // a merge may have added a file
		return err
	}
	if _, ok := k.infos[k.dir+frontierName]; ok {
		if err := k.remove(ctx, []string{k.dir + frontierName}); err != nil {
			return err
		}
	}
	return k.remove(ctx, slices.Sorted(maps.Keys(k.infos)))
}

func (k *storedState) remove(ctx context.Context, paths []string) error {
	open, err := k.here.Store.Open(ctx)
	if err != nil {
		return err
	}
	if err := removeFiles(ctx, open, paths); err != nil {
		return err
	}
	for _, path := range paths {
		delete(k.infos, path)
	}
	return nil
}
