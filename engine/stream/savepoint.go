package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs"
)

// A savepoint is a copy of a job's checkpoint and state in another directory of the store. It has
// the layout of a job's directory, and is complete once its frontier exists.

var errNoCheckpoint = errkind.NotFound.New("the directory has no checkpoint; use one that CREATE SAVEPOINT has written")

// maxSnapshotAttempts limits how many times CopyCheckpoint restarts because an epoch has committed
// during the copy.
const maxSnapshotAttempts = 200

// CopyCheckpoint copies the latest checkpoint in one directory to another, and returns its epoch.
// The job that owns the source directory may be running.
func CopyCheckpoint(ctx context.Context, store *sdfs.Store, from, to string) (epoch int64, err error) {
	f, files, err := openCheckpoint(ctx, store, from)
	for try := 1; errors.Is(err, sdfs.ErrConflict) && try < maxSnapshotAttempts; try++ {
		if err = tails.Sleep(ctx, drainPause); err == nil {
			f, files, err = openCheckpoint(ctx, store, from)
		}
	}
	if err != nil {
		return 0, err
	}
	defer closeFiles(files)
	if f.Delivery != nil && f.SavepointFiles == nil {
		if err := omitDelivered(ctx, store, from, files); err != nil {
			return 0, err
		}
	}
	var copies []sdfs.InputFile
	for name, file := range files {
		copies = append(copies, sdfs.InputFile{
			Name: to + name, Size: file.Size(), Replace: true, // an interrupted copy may have left the file behind
			Copy: func(_ context.Context, w io.Writer) error {
				_, err := io.Copy(w, io.NewSectionReader(file, 0, file.Size()))
				return err
			},
		})
	}
	slices.SortFunc(copies, func(a, b sdfs.InputFile) int { return strings.Compare(a.Name, b.Name) })
	if _, err := store.WriteAll(ctx, copies, sdfs.WriteOptions{}); err != nil {
		return 0, err
	}
	if isRestore := f.SavepointFiles != nil; isRestore {
		f.SavepointFiles = nil
	} else {
		f.SavepointFiles = slices.Sorted(maps.Keys(files))
	}
	if f.Outbox != nil { // a restored job must not overwrite the files that the original job has delivered
		f.Outbox.ID = newOutboxID()
	}
	if f.Delivery != nil { // the target has already recorded the later epochs of the original job
		f.Delivery.Stream, f.Delivery.ReplacesFirst = newStreamID(), false
	}
	text, err := json.Marshal(f)
	if err != nil {
		return 0, err
	}
	_, err = store.WriteAll(ctx, []sdfs.InputFile{{
		Name: to + frontierName, Size: int64(len(text)),
		Copy: func(_ context.Context, w io.Writer) error {
			_, err := w.Write(text)
			return err
		},
	}}, sdfs.WriteOptions{})
	return f.Epoch, err
}

// omitDelivered waits briefly for a job to deliver its outbox files, and omits the delivered files
// from the checkpoint's file list. A restored job cannot find out whether those files were
// delivered, so it would deliver them again.
func omitDelivered(ctx context.Context, store *sdfs.Store, dir string, files map[string]*sdfs.File) error {
	const pause, maxPolls = 100 * time.Millisecond, 50
	for range maxPolls {
		infos, err := store.List(ctx, dir+"**")
		exists := func(name string) bool {
			return slices.ContainsFunc(infos, func(info sdfs.FileInfo) bool { return info.Name == dir+name })
		}
		if err != nil || !exists(frontierName) { // the files of a dropped job disappear without being delivered
			return err
		}
		isPending := false
		for name, file := range files {
			if isOutbox := strings.HasPrefix(name, deliveryDir); isOutbox && exists(name) {
				isPending = true
			} else if isOutbox {
				_ = file.Close() // the file was only read
				delete(files, name)
			}
		}
		if !isPending {
			break
		}
		if err := tails.Sleep(ctx, pause); err != nil {
			return err
		}
	}
	return nil
}

// openCheckpoint reads a frontier and opens the other files of its checkpoint. The open files stay
// readable even if the job removes them. It returns sdfs.ErrConflict if the files changed in the
// meantime.
func openCheckpoint(ctx context.Context, store *sdfs.Store, dir string) (*frontier, map[string]*sdfs.File, error) {
	infos, err := store.List(ctx, dir+"**")
	if err != nil {
		return nil, nil, err
	}
	names := make([]string, len(infos))
	for i, info := range infos {
		names[i] = info.Name
	}
	opened, err := store.OpenFiles(ctx, names)
	if err != nil {
		return nil, nil, err
	}
	files := map[string]*sdfs.File{}
	for i, file := range opened {
		if file != nil {
			files[strings.TrimPrefix(names[i], dir)] = file
		}
		if file == nil || file.Info().Version != infos[i].Version {
			err = fmt.Errorf("%s: %w", names[i], sdfs.ErrConflict)
		}
	}
	var f *frontier
	if err == nil {
		f, err = selectCheckpointFiles(dir, files)
	}
	if err != nil {
		closeFiles(files)
	}
	return f, files, err
}

// selectCheckpointFiles parses the frontier among a directory's files. It closes the frontier and
// all files that are not part of the checkpoint, and drops them from the list.
func selectCheckpointFiles(dir string, files map[string]*sdfs.File) (*frontier, error) {
	file := files[frontierName]
	if file == nil {
		return nil, errNoCheckpoint
	}
	text, err := io.ReadAll(io.NewSectionReader(file, 0, file.Size()))
	if err != nil {
		return nil, err
	}
	f, err := (&storedState{dir: dir}).parseFrontier(text)
	if err != nil {
		return nil, err
	}
	for _, name := range f.SavepointFiles {
		if files[name] == nil {
			return nil, fmt.Errorf("the savepoint is incomplete, because '%s' is missing", dir+name)
		}
	}
	var listed []run
	if f.Keyed != nil {
		listed = f.Keyed.Runs
	}
	sizes := map[string]int64{}
	for name, file := range files {
		runName, isRun := strings.CutPrefix(name, runsDir)
		if isRun && (strings.HasPrefix(runName, runPrefix(f.Epoch, epochRun)) ||
			slices.ContainsFunc(listed, func(r run) bool { return r.Name == runName })) {
			sizes[runName] = file.Size()
		} else if !strings.HasPrefix(name, outboxDir) && numberedFiles([]string{name}, "state|clock|count") == nil {
			_ = file.Close() // the file was only read
			delete(files, name)
		}
	}
	return f, checkPresent(dir, listed, sizes)
}

func closeFiles(files map[string]*sdfs.File) {
	for _, file := range files {
		_ = file.Close() // the file was only read
	}
}
