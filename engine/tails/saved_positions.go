package tails

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/sdfs"
)

// SavedPositions holds the positions of a stream's sources in checkpoint format, keyed by path.
// Each file connector has a separate section, for compatibility with earlier releases.
type SavedPositions struct {
	Local, Store, External, Sources map[string]connector.Position `json:",omitempty"`
}

func (s *SavedPositions) section(path string) *map[string]connector.Position {
	switch d := registry.Lookup(path); {
	case d == registry.Disk:
		return &s.Local
	case d == registry.Store:
		return &s.Store
	case d.Files:
		return &s.External
	}
	return &s.Sources
}

// Position returns the position of a path, or nil.
func (s *SavedPositions) Position(path string) connector.Position {
	return (*s.section(path))[SavedPath(path)]
}

// PositionAmong is like Position, but also finds a table whose URL has been edited, for example to
// name another broker. The paths argument lists all sources of the edited query. Reusing the
// position is safe, because the connector checks that it belongs to the table. Starting from
// scratch would silently duplicate rows.
func (s *SavedPositions) PositionAmong(paths []string, path string) connector.Position {
	if p := s.Position(path); p != nil || registry.Lookup(path).Files {
		return p
	}
	for _, earlier := range slices.Sorted(maps.Keys(s.Sources)) {
		isInUse := slices.ContainsFunc(paths, func(p string) bool { return SavedPath(p) == earlier })
		if !isInUse && registry.Lookup(earlier) == registry.Lookup(path) && tableName(earlier) == tableName(path) {
			return s.Sources[earlier]
		}
	}
	return nil
}

// tableName returns the last part of a URL's path.
func tableName(url string) string {
	url, _, _ = strings.Cut(url, "?")
	return strings.ToLower(strings.Trim(url[strings.LastIndexByte(url, '/')+1:], `"`))
}

// SavedPath returns a path in the form in which a checkpoint stores it, that is, without a
// password.
func SavedPath(path string) string {
	if registry.Lookup(path).Files {
		return path
	}
	return secrets.Mask(path)
}

// SetPosition records the position of a path, unless the position is nil.
func (s *SavedPositions) SetPosition(path string, p connector.Position) {
	if section := s.section(path); p != nil {
		if *section == nil {
			*section = map[string]connector.Position{}
		}
		(*section)[SavedPath(path)] = p
	}
}

func encodePosition(path string, t Tail) (connector.Position, error) {
	to := Positions{map[string]Position{}, map[string][]StoreFilePosition{}, map[string]ExternalPosition{}}
	t.SavePosition(path, to)
	switch {
	case len(to.Local) > 0:
		return json.Marshal(to.Local[path])
	case len(to.Store) > 0:
		return json.Marshal(to.Store[path])
	case len(to.External) > 0:
		return json.Marshal(to.External[path])
	}
	return nil, nil
}

func decodePosition(path string, p connector.Position) (from Positions, _ error) {
	var saved SavedPositions
	saved.SetPosition(path, p)
	text, err := json.Marshal(saved)
	if err == nil {
		err = json.Unmarshal(text, &from)
	}
	if err != nil {
		return from, fmt.Errorf("cannot read the checkpointed position in %s: %w", secrets.Mask(path), err)
	}
	return from, nil
}

// MoveToStore rewrites the positions after the files were copied to another store. The arguments
// named before and now map file names to files in the old and the new store, respectively. A file
// from a different generation counts as replaced.
func (s *SavedPositions) MoveToStore(before, now map[string]sdfs.FileInfo) error {
	for path, p := range s.Store {
		var list, moved []StoreFilePosition
		err := json.Unmarshal(p, &list)
		if err != nil {
			return err
		}
		for _, r := range list {
			was, there := before[r.Name]
			is, copied := now[r.Name]
			if !there || !copied || was.ID != r.ID {
				continue // the file was removed or renamed before the copy was made
			}
			r.ID, r.Version = is.ID, is.Version
			if r.Generation == was.Generation {
				r.Generation = is.Generation
			} else {
				r.Generation = 0 // rows of the replaced generation may be lost; the job reports this
			}
			moved = append(moved, r)
		}
		if s.Store[path], err = json.Marshal(moved); err != nil {
			return err
		}
	}
	return nil
}

// LeadToSameFiles reports whether the relative paths still refer to the same files. It compares the
// files in the current working directory with the files that were followed when dir was the working
// directory.
func (s *SavedPositions) LeadToSameFiles(ctx context.Context, dir string, paths []string) (bool, error) {
	for _, path := range paths {
		if !registry.IsRelative(path) {
			continue
		}
		from, err := decodePosition(path, s.Position(path))
		at, ok := from.Local[path]
		if !ok || err != nil {
			return false, err
		}
		local, _ := connect.LocalPath(path) // the path was already validated by IsRelative
		same, sure, err := follow.Recognize(ctx, local, at.Follow)
		if err != nil || !same {
			return false, err
		}
		// The files may be copies. Resume with them only if the originals are gone.
		if !sure && (dir == "" || canHaveMatches(dir, local)) {
			return false, nil
		}
	}
	return true, nil
}

// canHaveMatches reports whether a relative glob matches any files in a directory. It also returns
// true if the directory cannot be read. The directory's own name is not treated as a glob.
func canHaveMatches(folder, pattern string) bool {
	base, rest := doublestar.SplitPattern(filepath.ToSlash(filepath.Clean(pattern)))
	found, err := doublestar.Glob(os.DirFS(filepath.Join(folder, base)), rest, doublestar.WithFilesOnly(),
		doublestar.WithNoHidden(), doublestar.WithFailOnIOErrors())
	return err != nil || slices.ContainsFunc(found, func(name string) bool { return !connect.IsSidecar(pattern, name) })
}
