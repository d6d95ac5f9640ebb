package places

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/sdfs"
)

// Versions records which version of each file a query reads. Planning pins each file at the version
// that it first opens. A graph carries the versions to the servers, and the servers read no other
// files. A nil *Versions means that the query reads the latest version of every file. It is safe
// for concurrent use.
type Versions struct {
	closed bool // set once no more files can be added
	cached bool // files may be opened from the cache; the cluster validates them later

	mu    sync.Mutex
	paths map[string][]string // files matched by each glob; in a graph, plain paths are included too
	files map[string]connector.InputFile
	// metadata holds, for each glob, the metadata of its files in order. The list is empty if two
	// scans disagree.
	metadata map[string][]*multi.FileMetadata

	notices map[string]string // warnings about the responses for remote files
	opened  map[string]bool   // remote files that were read, not just listed

	unvalidated []connector.InputFile // files that were opened from the cache
}

// NewVersions returns an empty set of versions.
func NewVersions() *Versions {
	return &Versions{
		paths: map[string][]string{}, files: map[string]connector.InputFile{},
		metadata: map[string][]*multi.FileMetadata{},
	}
}

// NewCachedVersions returns an empty set of versions that allows opening files from the cache. The
// runner must validate those files; see [Versions.Unvalidated].
func NewCachedVersions() *Versions {
	v := NewVersions()
	v.cached = true
	return v
}

// Unvalidated returns the files that were opened from the cache. A plan that uses them is valid
// only if the cluster confirms that they are current.
func (v *Versions) Unvalidated() []connector.InputFile {
	if v == nil {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Clip(v.unvalidated)
}

// openCached opens a file from the store's cache. It returns nil if the file must be opened
// normally.
func (v *Versions) openCached(s *sdfs.Store, path string) *sdfs.File {
	if v == nil || !v.cached {
		return nil
	}
	f := s.OpenCached(path)
	if f == nil {
		return nil
	}
	info := f.Info()
	v.mu.Lock()
	defer v.mu.Unlock()
	v.unvalidated = append(v.unvalidated, connector.InputFile{
		Name: path, ID: info.ID, Generation: info.Generation, Size: info.Size,
	})
	return f
}

// versionsOf returns the versions recorded in a graph.
func versionsOf(g Graph) *Versions {
	v := NewVersions()
	v.closed = true
	for _, in := range g.InputFiles() {
		v.metadata[in.Path] = in.Looks
		for _, f := range in.Files {
			v.paths[in.Path] = append(v.paths[in.Path], f.Name)
			v.files[f.Name] = f
		}
	}
	return v
}

// Inputs returns the inputs for a graph that scans the given paths. Each input lists the files that
// one path refers to.
func (v *Versions) Inputs(paths []string) ([]connector.Input, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	var list []connector.Input
	for _, path := range paths {
		if !registry.Lookup(path).Files {
			continue // the scan already lists its splits
		}
		names, many := v.paths[path]
		if !many {
			names = []string{path}
		}
		in := connector.Input{Path: path, Looks: v.metadata[path]}
		for _, name := range names {
			f, ok := v.files[name]
			if !ok {
				return nil, errkind.Internal.Errorf("internal: scan of %s includes %s, which planning did not open",
					path, name)
			}
			in.Files = append(in.Files, f)
		}
		list = append(list, in)
	}
	return list, nil
}

// SetParts makes a path refer to the file ranges that an epoch reads.
func (v *Versions) SetParts(path string, parts []connector.InputFile) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, name := range v.paths[path] { // drop the old entries, or a long-running query would remember every file
		if !v.isMatchedByOther(name, path) {
			delete(v.files, name)
		}
	}
	v.paths[path] = []string{}
	for _, f := range parts {
		v.paths[path] = append(v.paths[path], f.Name)
		v.files[f.Name] = f
	}
}

// isMatchedByOther reports whether a path other than the given one refers to a file. The caller
// must hold v.mu.
func (v *Versions) isMatchedByOther(name, path string) bool {
	for other, names := range v.paths {
		if other != path && slices.Contains(names, name) {
			return true
		}
	}
	return false
}

// SetFiles makes a path refer to the files in a recent listing of the store.
func (v *Versions) SetFiles(path string, list []sdfs.FileInfo) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.paths[path], v.metadata[path] = []string{}, nil
	for _, info := range list {
		f, known := v.files[info.Name]
		if !known {
			f = connector.InputFile{Name: info.Name, ID: info.ID, Generation: info.Generation, Size: info.Size}
			v.files[info.Name] = f
		}
		v.paths[path] = append(v.paths[path], info.Name)
		v.metadata[path] = append(v.metadata[path], metadataOf(f))
	}
}

// metadataOf returns the metadata of a JSON Lines file that fits in one split, without opening it.
// It returns nil for a larger file.
func metadataOf(f connector.InputFile) *multi.FileMetadata {
	if f.Size > scan.ChunkBytes {
		return nil
	}
	return &multi.FileMetadata{Length: f.Size, HasTableColumns: true}
}

// RecordMetadata records the metadata that planning found for the files of a glob.
func (v *Versions) RecordMetadata(pattern string, looks []*multi.FileMetadata) {
	if v == nil || v.closed {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.paths[pattern]) != len(looks) {
		return // the path is not a glob in the store
	}
	same := func(a, b *multi.FileMetadata) bool { return a == b || a != nil && b != nil && *a == *b }
	if before, ok := v.metadata[pattern]; ok && !slices.EqualFunc(before, looks, same) {
		looks = nil // discard the metadata, because another scan used different options
	}
	v.metadata[pattern] = looks
}

// knownMetadata returns the metadata that the planner sent for the files of a glob. It returns nil
// if planning ran in this process or recorded no metadata.
func knownMetadata(p Place, pattern string) []*multi.FileMetadata {
	in, ok := p.(StorePlace)
	if !ok || in.seen == nil || !in.seen.closed {
		return nil
	}
	return in.seen.metadata[pattern]
}

// matchedFiles returns the recorded files for a path. If the versions come from a graph, the record
// is complete and the ok result is always true.
func (v *Versions) matchedFiles(path string) (names []string, ok bool) {
	if v == nil {
		return nil, false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	names, ok = v.paths[path]
	return names, ok || v.closed
}

// recordMatches records the files that a glob matches. If the glob was already recorded, it returns
// the earlier matches instead.
func (v *Versions) recordMatches(pattern string, names []string) []string {
	if v == nil {
		return names
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if before, ok := v.paths[pattern]; ok {
		return before
	}
	if len(names) > 0 {
		v.paths[pattern] = names
	}
	return names
}

// checkAllowed returns an error if the versions come from a graph that does not list the file.
func (v *Versions) checkAllowed(name string) error {
	if v == nil || !v.closed {
		return nil
	}
	if _, ok := v.files[name]; !ok {
		return &connect.Error{File: name, Msg: "is not one of the query's planned input files"}
	}
	return nil
}

// CheckUnchanged records a file's version the first time the file is opened. Later calls return an
// error if the file was replaced. The result is the range of the file to read.
func (v *Versions) CheckUnchanged(info sdfs.FileInfo) (connector.InputFile, error) {
	now := connector.InputFile{Name: info.Name, ID: info.ID, Generation: info.Generation, Size: info.Size}
	if v == nil {
		return now, nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	f, ok := v.files[info.Name]
	if !ok {
		v.files[info.Name] = now
		return now, nil
	}
	if f.ID != info.ID || f.Generation != info.Generation || f.Size > info.Size {
		return f, changedFileError(info.Name, "replaced")
	}
	return f, nil
}

// guardReplacement makes the commit of writer w fail if the writer replaces one of the graph's
// input files and that file has changed since planning.
func (v *Versions) guardReplacement(w *sdfs.Writer, mode connect.WriteMode) error {
	if v == nil || !v.closed || mode != connect.Replace {
		return nil
	}
	read, ok := v.files[w.Name()]
	if !ok {
		return nil
	}
	if now := w.ExistingFile(); now.ID != read.ID || now.Generation != read.Generation || now.Size != read.Size {
		return changedFileError(w.Name(), "replaced")
	}
	w.RequireUnchanged()
	return nil
}

// versionOf returns the pinned version of a remote file, or "" if no version is pinned yet.
func (v *Versions) versionOf(address string) string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.files[address].Version
}

// startOf returns the offset at which the query starts reading a remote file.
func (v *Versions) startOf(address string) int64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.files[address].From
}

// pin pins a remote file to a version. It returns external.ErrChanged if a different version is
// already pinned.
func (v *Versions) pin(address, version string, size int64) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	size = max(size, 0) // the size may be unknown
	before, ok := v.files[address]
	bothSizesKnown := before.Size > 0 && size > 0
	if ok && (before.Version != version || before.Size != size && (version == "" || bothSizesKnown)) {
		return external.ErrChanged
	}
	v.files[address] = connector.InputFile{
		Name: address, Version: version, Size: max(size, before.Size), From: before.From,
	}
	return nil
}

// setOpened records whether the query's output may depend on the contents of a remote file.
func (v *Versions) setOpened(address string, opened bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.opened == nil {
		v.opened = map[string]bool{}
	}
	v.opened[address] = opened
}

func (v *Versions) setNotice(address, text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.notices == nil {
		v.notices = map[string]string{}
	}
	v.notices[address] = text
}

func (v *Versions) noticeOf(address string) string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.notices[address]
}

// openedVersion returns the version of a remote file that the query has read.
func (v *Versions) openedVersion(address string) (version string, ok bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.files[address].Version, v.opened[address]
}

// lastGeneration reports whether a file that was replaced or removed must be read at its earlier
// generation. If so, it also identifies that generation.
func (v *Versions) lastGeneration(name string) (sdfs.LastGeneration, bool) {
	if v == nil {
		return sdfs.LastGeneration{}, false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	f := v.files[name]
	return sdfs.LastGeneration{Name: name, ID: f.ID, Generation: f.Generation}, f.Left
}

// missingFileError converts a not-found error into a changed-file error if the file was opened
// successfully earlier.
func (v *Versions) missingFileError(name string, err error) error {
	if v == nil || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if _, ok := v.files[name]; ok {
		return changedFileError(secrets.Mask(name), "removed")
	}
	return err
}

// Equal reports whether two Versions have the same versions of the same files.
func (v *Versions) Equal(o *Versions) bool {
	if v == o {
		return true
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Equal(v.files, o.files) && maps.EqualFunc(v.paths, o.paths, slices.Equal)
}

func changedFileError(name, change string) error {
	return &connect.Error{
		File: name, Msg: "was " + change + " while the query was starting", Hint: "run the query again",
		Err: connector.ErrChanged,
	}
}
