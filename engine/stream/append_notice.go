package stream

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
)

// AppendsNotice returns the warning for a stream that starts from scratch and appends to non-empty
// files, or "" if all the files are empty. The name argument is the subject of the warning's
// sentence, with a trailing space.
func AppendsNotice(ctx context.Context, store *places.Store, name string, paths []string) string {
	var list []string
	for _, path := range paths {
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
