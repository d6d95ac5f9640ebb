package completion

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/parser/complete"
)

// addPaths offers file paths. For an explicitly local prefix it offers local files. Otherwise it
// offers stored files, followed by matching local files prefixed with "./".
func (c *completer) addPaths(ctx context.Context) {
	if !c.wants(complete.Files | complete.Targets | complete.Programs) {
		return
	}
	typed := c.want.Typed
	if c.want.Quote == '\'' {
		typed = strings.ReplaceAll(typed, "''", "'")
	}
	search := places.NameSearch{
		Prefix: typed, Targets: c.wants(complete.Targets), Programs: c.wants(complete.Programs), Limit: maxItems,
	}
	for _, e := range c.Cache.names.Find(ctx, c.Store, search, c.Now()) {
		text := "'" + strings.ReplaceAll(e.Address, "'", "''")
		if strings.HasSuffix(e.Address, "/") {
			c.add(Item{Text: text, Kind: "folder", Open: true})
		} else {
			c.add(Item{Text: text + "'", Kind: "file", Detail: human.Bytes(e.Size)})
		}
	}
}
