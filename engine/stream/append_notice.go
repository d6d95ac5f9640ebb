package stream

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
)

// AppendsNotice returns the warning for a stream that starts from scratch and appends to files with
// rows, or "" if none has any. name starts the sentence.
func AppendsNotice(ctx context.Context, store *places.Store, name string, paths []string) string {
	var list []string
	for _, path := range paths {
		if size := store.SizeIfHasRows(ctx, path); size > 0 {
			list = append(list, path+", which has "+human.Bytes(size))
		}
	}
	if len(list) == 0 {
		return ""
	}
	return name + "begins anew and appends to " + strings.Join(list, ", and to ") + "; (mode = 'replace') behind the name replaces what is there"
}
