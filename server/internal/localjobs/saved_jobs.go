package localjobs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs"
)

const (
	jobsDir             = "system/jobs/local/"
	definitionExtension = ".json"
	definitionFormat    = 1
	markerName          = "JOBS"
)

// A definition is the saved form of a job.
type definition struct {
	Format     int
	ID         uint64 // shown by SHOW JOBS; unlike the key, it can be reused after a DROP
	Spec       state.ContinuousJobSpec
	Wanted     state.WantedJobState
	Created    time.Time
	WorkingDir string
}

func stateDir(key string) string       { return jobsDir + key + "/" }
func definitionPath(key string) string { return jobsDir + key + definitionExtension }

// keyOfDefinition is the inverse of definitionPath. ok is false for any other path.
func keyOfDefinition(path string) (key string, ok bool) {
	key = strings.TrimSuffix(strings.TrimPrefix(path, jobsDir), definitionExtension)
	return key, path == definitionPath(key) && !strings.Contains(key, "/")
}

// readJobs returns the saved jobs in creation order, and removes the state of dropped jobs. A
// definition that cannot be read is reported and skipped, and its state is kept.
func (m *Manager) readJobs(ctx context.Context) (jobs []*job, err error) {
	files, err := m.engine.Files(ctx, jobsDir+"**")
	if err != nil || len(files) == 0 {
		return nil, err
	}
	store, err := m.engine.Store(ctx)
	if err != nil {
		return nil, err
	}
	defined := map[string]bool{}
	for _, f := range files {
		key, ok := keyOfDefinition(f.Name)
		if !ok {
			continue
		}
		defined[key] = true
		def, err := readDefinition(ctx, store.Store, f.Name)
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err != nil {
			m.warn("skipping the job in %s: %v", f.Name, err)
			continue
		}
		jobs = append(jobs, &job{key: key, def: def})
	}
	slices.SortFunc(jobs, func(a, b *job) int { return cmp.Compare(a.def.ID, b.def.ID) })
	return jobs, removeFiles(ctx, store.Store, slices.DeleteFunc(files, func(f sdfs.FileInfo) bool {
		key, _, isState := strings.Cut(strings.TrimPrefix(f.Name, jobsDir), "/")
		return !isState || defined[key]
	}))
}

func readFile(ctx context.Context, store *sdfs.Store, name string) ([]byte, error) {
	var text bytes.Buffer
	err := copyFile(ctx, store, name, &text)
	return text.Bytes(), err
}

func copyFile(ctx context.Context, store *sdfs.Store, name string, to io.Writer) error {
	f, err := store.OpenFile(ctx, name)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, io.NewSectionReader(f, 0, f.Size()))
	return errors.Join(err, f.Close())
}

func readDefinition(ctx context.Context, store *sdfs.Store, name string) (def definition, err error) {
	text, err := readFile(ctx, store, name)
	if err != nil {
		return def, err
	}
	if err := json.Unmarshal(text, &def); err != nil {
		return def, err
	}
	if def.Format != definitionFormat {
		return def, fmt.Errorf("format version %d is not supported; this version of rainsql reads version %d",
			def.Format, definitionFormat)
	}
	return def, state.CheckContinuousJob(def.Spec)
}

// save creates or replaces the definition of a job. It ignores cancellation, because the caller
// would have no way to know whether a canceled commit had taken effect.
func (m *Manager) save(ctx context.Context, key string, def definition) error {
	ctx = context.WithoutCancel(ctx)
	text, err := json.Marshal(def)
	if err != nil {
		return err
	}
	store, err := m.engine.Store(ctx)
	if err != nil {
		return err
	}
	if err := setMarker(m.cfg.StoreDir, true); err != nil {
		return err
	}
	return writeFile(ctx, store.Store, definitionPath(key), text)
}

func writeFile(ctx context.Context, store *sdfs.Store, name string, text []byte) error {
	w, err := store.Create(ctx, name, sdfs.Replace)
	if err != nil {
		return err
	}
	if _, err := w.Write(text); err != nil {
		return errors.Join(err, w.Abort())
	}
	return w.Commit(ctx)
}

// remove drops a job that is not running, and removes its files. The caller must hold m.changes.
func (m *Manager) remove(ctx context.Context, j *job) error {
	ctx = context.WithoutCancel(ctx)
	store, err := m.engine.Store(ctx)
	if err != nil {
		return err
	}
	if err := store.Remove(ctx, definitionPath(j.key)); err != nil && !errors.Is(err, sdfs.ErrNotFound) {
		return err
	}
	m.mu.Lock()
	m.jobs = slices.DeleteFunc(m.jobs, func(other *job) bool { return other == j })
	m.mu.Unlock()
	files, err := m.engine.Files(ctx, stateDir(j.key)+"**")
	if err == nil {
		err = removeFiles(ctx, store.Store, files)
	}
	if err != nil {
		return err
	}
	m.releaseResources(ctx)
	return m.updateMarker(ctx, len(m.jobs))
}

func removeFiles(ctx context.Context, store *sdfs.Store, files []sdfs.FileInfo) error {
	for some := range slices.Chunk(files, sdfs.MaxRemove) {
		names := make([]string, len(some))
		for i, f := range some {
			names[i] = f.Name
		}
		if err := store.Remove(ctx, names...); err != nil {
			return err
		}
	}
	return nil
}

// hasMarker reports whether the store may have jobs, without opening the store.
func hasMarker(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, markerName))
	return dir != "" && err == nil
}

// setMarker creates or removes the marker file. The store must be open if hasJobs is set.
func setMarker(dir string, hasJobs bool) error {
	if dir == "" || hasMarker(dir) == hasJobs {
		return nil
	}
	disk := vfs.OS(dir)
	if !hasJobs {
		if err := disk.Remove(markerName); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	if err := vfs.WriteFile(disk, markerName, nil); err != nil {
		return err
	}
	return disk.SyncDir("")
}
