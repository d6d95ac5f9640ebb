package engine

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/engine/places"
)

// streamState returns the state of a query that follows its sources, which is empty where the query begins. A query is known by its text and the
// folder of its files; if that was renamed or mounted elsewhere, by the files.
func (s *Session) streamState(ctx context.Context, h *places.SessionOpener, folder, text string, paths []string) (*storedState, error) {
	k, err := newStoredState(ctx, h, folder)
	if err != nil || len(k.infos) > 0 || !slices.ContainsFunc(paths, isRelative) || strings.Contains(text, "$") {
		return k, err // where there are parameters, the text alone does not tell queries apart
	}
	states, err := h.Store.List(ctx, places.StreamFolder+"*/"+frontierName)
	if err != nil {
		return nil, err
	}
	for _, info := range states {
		moved, err := newStoredState(ctx, h, strings.TrimSuffix(info.Name, frontierName))
		if err != nil {
			return nil, err
		}
		frontier, err := moved.readFile(ctx, frontierName)
		if err != nil {
			return nil, err // it may be this query's, which would begin anew and write its rows twice
		}
		f, err := moved.parseFrontier(frontier)
		if err != nil || withoutOptions(f.Query) != text {
			continue // what has another format belongs to another query
		}
		same, err := f.leadsToSameFiles(ctx, paths)
		if same || err != nil {
			return moved, err
		}
	}
	return k, nil
}

func isRelative(path string) bool {
	local, err := connect.LocalPath(path)
	return connect.IsLocal(path) && err == nil && !filepath.IsAbs(local)
}

// leadsToSameFiles reports whether the paths, from the working folder of now, lead to the files that the query followed from another one.
func (f *frontier) leadsToSameFiles(ctx context.Context, paths []string) (bool, error) {
	for _, path := range paths {
		if !isRelative(path) {
			continue
		}
		at, ok := f.Local[path]
		local, err := connect.LocalPath(path)
		if !ok || err != nil {
			return false, err
		}
		same, sure, err := follow.Recognize(ctx, local, at.Follow)
		if err != nil || !same {
			return false, err
		}
		if sure {
			continue
		}
		// They may be copies. The query goes on with them only if the first ones are gone.
		if f.Dir == "" || canHaveMatches(f.Dir, local) {
			return false, nil
		}
	}
	return true, nil
}

// canHaveMatches reports whether a relative pattern matches files from a folder, or that cannot be read. The folder's own name is no pattern.
func canHaveMatches(folder, pattern string) bool {
	base, rest := doublestar.SplitPattern(filepath.ToSlash(filepath.Clean(pattern)))
	found, err := doublestar.Glob(os.DirFS(filepath.Join(folder, base)), rest, doublestar.WithFilesOnly(), doublestar.WithNoHidden(), doublestar.WithFailOnIOErrors())
	return err != nil || slices.ContainsFunc(found, func(name string) bool { return !connect.IsSidecar(pattern, name) })
}

// workingFolder is the folder from which relative paths lead; "" if it is not known.
func workingFolder() string {
	dir, err := os.Getwd()
	if err != nil {
		return ""
	}
	return dir
}
