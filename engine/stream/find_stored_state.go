package stream

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
)

// streamState returns the stored state of a continuous query, which is empty for a new query. A
// query is identified by its text and the directory of its files. If that directory was renamed or
// remounted, the query is identified by the files themselves.
func streamState(
	ctx context.Context, h *places.SessionOpener, folder, text string, paths []string,
) (*storedState, error) {
	k, err := newStoredState(ctx, h, folder)
	if err != nil || len(k.infos) > 0 || !slices.ContainsFunc(paths, registry.IsRelative) ||
		strings.Contains(text, "$") {
		return k, err // if the query has parameters, its text alone does not identify it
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
			return nil, err // the state may belong to this query, and restarting would duplicate rows
		}
		f, err := moved.parseFrontier(frontier)
		if err != nil || withoutOptions(f.Query) != text {
			continue // the state has an unreadable format or belongs to a different query
		}
		same, err := f.LeadToSameFiles(ctx, f.Dir, paths)
		if same || err != nil {
			return moved, err
		}
	}
	return k, nil
}

// workingDir returns the working directory, or "" if it is unknown.
func workingDir() string {
	dir, err := os.Getwd()
	if err != nil {
		return ""
	}
	return dir
}
