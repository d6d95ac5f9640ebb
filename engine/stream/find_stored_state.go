package stream

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
)

// streamState returns the state of a query that follows its sources, which is empty where the query begins. A query is known by its text and the
// folder of its files; if that was renamed or mounted elsewhere, by the files.
func streamState(ctx context.Context, h *places.SessionOpener, folder, text string, paths []string) (*storedState, error) {
	k, err := newStoredState(ctx, h, folder)
	if err != nil || len(k.infos) > 0 || !slices.ContainsFunc(paths, registry.IsRelative) || strings.Contains(text, "$") {
		return k, err // with parameters, the text alone does not identify a query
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
			return nil, err // it may be this query's, which would restart and write its rows twice
		}
		f, err := moved.parseFrontier(frontier)
		if err != nil || withoutOptions(f.Query) != text {
			continue // what has another format belongs to another query
		}
		same, err := f.LeadToSameFiles(ctx, f.Dir, paths)
		if same || err != nil {
			return moved, err
		}
	}
	return k, nil
}

// workingFolder is the folder from which relative paths lead; "" if it is not known.
func workingFolder() string {
	dir, err := os.Getwd()
	if err != nil {
		return ""
	}
	return dir
}
