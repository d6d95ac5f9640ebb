package engine

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/internal/human"
)

// warnOfAppends tells that a query, or a job, begins anew and appends to files that have rows. Files that cannot be opened are left to the query.
func (cat *catalog) warnOfAppends(ctx context.Context, name string, paths []string, h Handler) {
	if text := cat.appendsNotice(ctx, name, paths); text != "" {
		h.Notice(text)
	}
}

// appendsNotice returns the text of warnOfAppends; "": no file has rows.
func (cat *catalog) appendsNotice(ctx context.Context, name string, paths []string) string {
	var list []string
	for _, path := range paths {
		if size := cat.opener.Store.SizeIfHasRows(ctx, path); size > 0 {
			list = append(list, path+", which has "+human.Bytes(size))
		}
	}
	if len(list) == 0 {
		return ""
	}
	return name + "begins anew and appends to " + strings.Join(list, ", and to ") + "; (mode = 'replace') behind the name replaces what is there"
}
