package stream

import (
	"context"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/analyze"
)

// StartNotice returns the warning for a stream that starts from scratch although its targets
// already have rows, or "" if they have none. The name argument is the subject of the warning's
// sentence, with a trailing space.
func StartNotice(ctx context.Context, store *places.Store, name string, s *analyze.Stream) string {
	if s.DeletesFrom != "" && !registry.Lookup(s.DeletesFrom).Files {
		if s.Restart {
			return ""
		}
		return name + "does not delete any rows that " + secrets.Mask(s.DeletesFrom) + " already has; " +
			emptyTargetHint(s.DeletesFrom)
	}
	if s.DeletesFrom != "" && store.SizeIfHasRows(ctx, s.DeletesFrom) > 0 {
		return name + "starts from the beginning, and does not delete the rows that " + s.DeletesFrom +
			" already has; remove the file first if it should contain only the query's result"
	}
	var list []string
	for _, path := range s.Appends {
		if size := store.SizeIfHasRows(ctx, path); size > 0 {
			list = append(list, path+", which already has "+human.Bytes(size))
		}
	}
	if len(list) == 0 {
		return ""
	}
	return name + "starts from the beginning and appends to " + strings.Join(list, ", and to ") +
		"; add (mode = 'replace') after the file name to overwrite it"
}

// emptyTargetHint explains how to remove stale rows from a target that is not a file.
func emptyTargetHint(path string) string {
	if slices.Contains(registry.Lookup(path).SinkOptions, "mode") {
		return "to remove stale rows from the target, start with (mode = 'replace')"
	}
	return "to avoid stale rows, start with an empty target"
}
