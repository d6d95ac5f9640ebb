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

// Versions are the contents of the store's files that a query reads. Planning
// makes them: a file stays as it was when it was opened first. A graph carries
// them to servers, which read no other file. nil are those of a query that takes
// files as they are. Safe for concurrent use.
type Versions struct {
	closed bool // no file is added any more
	cached bool // files may be opened as a cache has them, for the cluster to validate before the graph runs

	mu    sync.Mutex
	paths map[string][]string // the files behind a pattern; of a graph also that behind a name
	files map[string]connector.InputFile
	looks map[string][]*multi.FileMetadata // by pattern, in the order of its files; empty: two scans saw them otherwise

	notices map[string]string // warnings about the responses for external files
	opened  map[string]bool   // external files whose content was read, unlike those that were only listed

	unvalidated []connector.InputFile // that a cache had
}

// NewVersions returns those of a query that has opened nothing yet.
func NewVersions() *Versions {
	return &Versions{paths: map[string][]string{}, files: map[string]connector.InputFile{}, looks: map[string][]*multi.FileMetadata{}}
}

// NewCachedVersions returns those of a query whose runner has the files validated that planning took from a cache: see Unvalidated.
func NewCachedVersions() *Versions {
	v := NewVersions()
	v.cached = true
	return v
}

// Unvalidated returns the files that were opened as a cache had them. A plan made with them holds only if the cluster finds that they are the current versions.
func (v *Versions) Unvalidated() []connector.InputFile {
	if v == nil {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Clip(v.unvalidated)
}

// openCached opens a file as the store's cache has it; nil: it has to be opened as it is.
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
	v.unvalidated = append(v.unvalidated, connector.InputFile{Name: path, ID: info.ID, Generation: info.Generation, Size: info.Size})
	return f
}

// versionsOf returns the versions in a graph.
func versionsOf(g Graph) *Versions {
	v := NewVersions()
	v.closed = true
	for _, in := range g.InputFiles() {
		v.looks[in.Path] = in.Looks
		for _, f := range in.Files {
			v.paths[in.Path] = append(v.paths[in.Path], f.Name)
			v.files[f.Name] = f
		}
	}
	return v
}

// Inputs returns the inputs that a graph needs to carry: the files behind each path that it scans.
func (v *Versions) Inputs(paths []string) ([]connector.Input, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	var list []connector.Input
	for _, path := range paths {
		if !registry.Lookup(path).Files {
			continue // the scan has its splits
		}
		names, many := v.paths[path]
		if !many {
			names = []string{path}
		}
		in := connector.Input{Path: path, Looks: v.looks[path]}
		for _, name := range names {
			f, ok := v.files[name]
			if !ok {
				return nil, errkind.Internal.Errorf("internal: %s is read, and planning has not looked at %s", path, name)
			}
			in.Files = append(in.Files, f)
		}
		list = append(list, in)
	}
	return list, nil
}

// SetParts has a path read as the parts of files that an epoch reads.
func (v *Versions) SetParts(path string, parts []connector.InputFile) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.paths[path] = []string{}
	for _, f := range parts {
		v.paths[path] = append(v.paths[path], f.Name)
		v.files[f.Name] = f
	}
}

// SetFiles has a path read as some files, which are as the store has just listed them.
func (v *Versions) SetFiles(path string, list []sdfs.FileInfo) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.paths[path], v.looks[path] = []string{}, nil
	for _, info := range list {
		f, known := v.files[info.Name]
		if !known {
			f = connector.InputFile{Name: info.Name, ID: info.ID, Generation: info.Generation, Size: info.Size}
			v.files[info.Name] = f
		}
		v.paths[path] = append(v.paths[path], info.Name)
		v.looks[path] = append(v.looks[path], metadataOf(f))
	}
}

// metadataOf returns the Look for a file of JSON lines that is one split, without opening it; nil: it is no such file.
func metadataOf(f connector.InputFile) *multi.FileMetadata {
	if f.Size > scan.ChunkBytes {
		return nil
	}
	return &multi.FileMetadata{Length: f.Size, HasTableColumns: true}
}

// RecordMetadata notes the findings of planning about the files behind a pattern.
func (v *Versions) RecordMetadata(pattern string, looks []*multi.FileMetadata) {
	if v == nil || v.closed {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.paths[pattern]) != len(looks) {
		return // it is no pattern of the store
	}
	same := func(a, b *multi.FileMetadata) bool { return a == b || a != nil && b != nil && *a == *b }
	if before, ok := v.looks[pattern]; ok && !slices.EqualFunc(before, looks, same) {
		looks = nil // with other options
	}
	v.looks[pattern] = looks
}

// knownMetadata returns the findings of planning about the files behind a pattern; nil: planning was in this process, or found too little.
func knownMetadata(p Place, pattern string) []*multi.FileMetadata {
	in, ok := p.(StorePlace)
	if !ok || in.seen == nil || !in.seen.closed {
		return nil
	}
	return in.seen.looks[pattern]
}

// filesBehind returns the files that a path is known to lead to. Of those that a
// graph carries it knows all there are.
func (v *Versions) filesBehind(path string) (names []string, ok bool) {
	if v == nil {
		return nil, false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	names, ok = v.paths[path]
	return names, ok || v.closed
}

// recordMatches notes the files that a pattern was found to match, and returns those that were found first.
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

// checkAllowed reports that a file may be opened.
func (v *Versions) checkAllowed(name string) error {
	if v == nil || !v.closed {
		return nil
	}
	if _, ok := v.files[name]; !ok {
		return &connect.Error{File: name, Msg: "is not among the files that the query was planned for"}
	}
	return nil
}

// CheckUnchanged notes a file that was opened for the first time, and refuses it later if
// it is another by then. It returns what of it is to be read.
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

// guardReplacement has the commit of a file refused if it takes the place of one that the graph reads, and that has changed since.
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

// versionOf returns the version of a file outside that is read; "": none was opened yet.
func (v *Versions) versionOf(address string) string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.files[address].Version
}

// pin has a file outside read as this version from now on, or tells that it was another.
func (v *Versions) pin(address, version string, size int64) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	size = max(size, 0) // it may not be known
	before, ok := v.files[address]
	bothSizesKnown := before.Size > 0 && size > 0
	if ok && (before.Version != version || before.Size != size && (version == "" || bothSizesKnown)) {
		return external.ErrChanged
	}
	v.files[address] = connector.InputFile{Name: address, Version: version, Size: max(size, before.Size)}
	return nil
}

// setOpened records whether what the query writes may depend on the content of an external file.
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

// openedVersion returns the version of an external file that the query has read.
func (v *Versions) openedVersion(address string) (version string, ok bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.files[address].Version, v.opened[address]
}

// lastGeneration tells whether a file is to be read as it was before it was replaced or removed.
func (v *Versions) lastGeneration(name string) (sdfs.LastGeneration, bool) {
	if v == nil {
		return sdfs.LastGeneration{}, false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	f := v.files[name]
	return sdfs.LastGeneration{Name: name, ID: f.ID, Generation: f.Generation}, f.Left
}

// missingFileError tells why a file cannot be opened that could be before.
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

// Equal tells whether both have the same contents of the same files.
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
	return &connect.Error{File: name, Msg: "was " + change + " while the query began", Hint: "run it again", Err: connector.ErrChanged}
}
