package completion

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/parser/complete"
	"github.com/rainsql/rainsql/sdfs"
)

// addPaths offers files: of this machine where the path says so; otherwise of the
// store, and then those that could be meant with ./ before them.
func (c *completer) addPaths(ctx context.Context) {
	if !c.wants(complete.Files | complete.Targets | complete.Programs) {
		return
	}
	typed := c.want.Typed
	if c.want.Quote == '\'' {
		typed = strings.ReplaceAll(typed, "''", "'")
	}
	// A query on a cluster cannot read this machine's disk. It can write to it, unless this machine
	// is a server.
	here := (!c.Store.Remote || c.wants(complete.Targets)) && !c.Store.IsConfined()
	switch {
	case here && (typed == "." || typed == ".." || typed == "~"):
		for _, start := range []string{"./", "../", "~/"} {
			if strings.HasPrefix(start, typed) {
				c.addFolder(start)
			}
		}
	case connect.IsLocal(typed):
		if here {
			c.addLocalFiles(typed)
		}
	case connect.IsExternal(typed):
		if here {
			c.addExternalFiles(ctx, typed)
		}
	default:
		if !c.wants(complete.Programs) {
			c.addStoredFiles(ctx, typed)
		}
		if here {
			c.addLocalFiles("./" + typed)
		}
	}
}

func (c *completer) addFolder(path string) {
	c.add(Item{Text: "'" + strings.ReplaceAll(path, "'", "''"), Kind: "folder", Open: true})
}

func (c *completer) addFile(path string, size int64) {
	c.add(Item{Text: "'" + strings.ReplaceAll(path, "'", "''") + "'", Kind: "file", Detail: human.Bytes(size)})
}

// addLocalFiles lists a folder of this machine: folders first, then files whose names
// tell a format, then others.
func (c *completer) addLocalFiles(typed string) {
	cut := strings.LastIndexByte(typed, '/') + 1
	folder, base := typed[:cut], typed[cut:]
	if connect.HasPattern(folder) {
		return
	}
	dir, err := connect.LocalPath(folder)
	if err != nil {
		return
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return
	}
	var known, others []fs.DirEntry
	left := maxItems
	for _, e := range entries {
		name := e.Name()
		hidden := strings.HasPrefix(name, ".") && !strings.HasPrefix(base, ".")
		if hidden || !hasPrefixFold(name, base) || !canBeTyped(name) {
			continue
		}
		if left--; left < 0 {
			break
		}
		if e.IsDir() || e.Type()&fs.ModeSymlink != 0 && places.IsFolder(filepath.Join(dir, name)) {
			c.addFolder(folder + name + "/")
		} else if _, ok := formats.DetectByName(name); ok && !c.wants(complete.Programs) {
			known = append(known, e)
		} else {
			others = append(others, e)
		}
	}
	for _, e := range append(known, others...) {
		info, err := os.Stat(filepath.Join(dir, e.Name()))
		if err == nil && info.Mode().IsRegular() {
			c.addFile(folder+e.Name(), info.Size())
		}
	}
}

// addExternalFiles lists files of another system, a level of their names at a time. The cache keeps the names of a folder for some seconds.
func (c *completer) addExternalFiles(ctx context.Context, typed string) {
	folder := typed[:strings.LastIndexByte(typed, '/')+1]
	known, ok := c.Cache.external[folder]
	if now := c.Now(); !ok || now.Sub(known.time) >= maxCacheAge {
		found, err := c.Store.BrowseExternal(ctx, folder)
		if err != nil && ctx.Err() != nil {
			return // it had no time to answer
		}
		if c.Cache.external == nil || len(c.Cache.external) >= maxCachedTables {
			c.Cache.external = map[string]cachedEntries{}
		}
		known = cachedEntries{found, now}
		c.Cache.external[folder] = known
	}
	for _, e := range known.entries {
		switch {
		case !hasPrefixFold(e.Address, typed) || !canBeTyped(e.Address):
		case strings.HasSuffix(e.Address, "/"):
			c.addFolder(e.Address)
		default:
			c.addFile(e.Address, e.Size)
		}
	}
}

// canBeTyped reports whether a name can be typed.
func canBeTyped(name string) bool {
	return utf8.ValidString(name) && strings.IndexFunc(name, unicode.IsControl) < 0
}

// addStoredFiles lists files of the store, a level of their names at a time.
func (c *completer) addStoredFiles(ctx context.Context, typed string) {
	if now := c.Now(); c.Cache.listed.IsZero() || now.Sub(c.Cache.listed) >= maxCacheAge {
		c.Cache.listed, c.Cache.stored = now, nil
		if found, err := c.Store.ListBriefly(ctx); err == nil {
			c.Cache.stored = found
		}
	}
	var files []sdfs.FileInfo
	for _, info := range c.Cache.stored {
		if !hasPrefixFold(info.Name, typed) || !canBeTyped(info.Name) {
			continue
		}
		if next := strings.IndexByte(info.Name[len(typed):], '/'); next >= 0 {
			c.addFolder(info.Name[:len(typed)+next+1])
			continue
		}
		files = append(files, info)
	}
	slices.SortStableFunc(files, func(a, b sdfs.FileInfo) int { return formatRank(a.Name) - formatRank(b.Name) })
	for _, info := range files {
		c.addFile(info.Name, info.Size)
	}
}

// formatRank puts files of known formats first.
func formatRank(name string) int {
	if _, ok := formats.DetectByName(name); ok {
		return 0
	}
	return 1
}
