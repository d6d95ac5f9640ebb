package stream

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/analyze"
)

// StartNotice returns the warning for a stream that starts from scratch although its targets
// already have rows, or "" if they have none. The name argument is the subject of the warning's
// sentence, with a trailing space.
func StartNotice(ctx context.Context, store *places.Store, name string, s *analyze.Stream) string {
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
