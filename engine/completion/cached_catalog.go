package completion

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// FileCache has the findings of completion about files: it is asked at every key, and
// they seldom change.
type FileCache struct {
	tables map[string]cachedTable
	system map[string]cachedListing // tables of the system
	stored []sdfs.FileInfo          // the files of the store
	listed time.Time                // when they were listed

	external map[string]cachedEntries // by the folder of another system
}

// cachedEntries are the files and folders of a folder of another system.
type cachedEntries struct {
	entries []external.Entry
	time    time.Time
}

type cachedListing struct {
	table *listing.Table
	time  time.Time
}

type cachedTable struct {
	table *analyze.Table
	size  int64
	time  time.Time // of the file's last change; of a pattern, when it was looked at
}

// maxCacheAge is how long completion trusts findings that it cannot check cheaply.
const maxCacheAge = 5 * time.Second

// maxCachedTables bounds how many tables are remembered.
const maxCachedTables = 256

// cachedCatalog is a catalog that looks at sources, and does not care about targets.
type cachedCatalog struct {
	analyze.Catalog
	here *places.SessionOpener
	seen *FileCache
	now  func() time.Time
}

// Follow implements analyze.Catalog.
func (p *cachedCatalog) Follow(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	return p.Table(ctx, path, o)
}

// Table implements analyze.Catalog. It leaves alone sources that can be read only once.
func (p *cachedCatalog) Table(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	if p.here.Store.HasLogs(path) {
		return &analyze.Table{Options: o, Schema: shippedlogs.Schema}, nil
	}
	if connect.HasPattern(path) {
		first, err := p.firstMatch(ctx, path)
		if err != nil {
			return nil, err
		}
		if first != path {
			return p.Table(ctx, first, o)
		}
	}
	is := cachedTable{time: p.now(), size: -1}
	exact := false
	if connect.IsLocal(path) {
		local, err := connect.LocalPath(path)
		if err != nil {
			return nil, err
		}
		info, err := os.Stat(local)
		switch {
		case err == nil && !info.Mode().IsRegular():
			return nil, places.ReadTwiceError(path)
		case err == nil:
			is.size, is.time, exact = info.Size(), info.ModTime(), true
		}
	} else if !p.here.Store.Exists() {
		return nil, fs.ErrNotExist // to open it would make it
	}
	key := places.SourceKey(path, o)
	if old, ok := p.seen.tables[key]; ok && old.size == is.size && (exact && old.time.Equal(is.time) || !exact && is.time.Sub(old.time) < maxCacheAge) {
		return old.table, nil
	}
	t, err := p.Catalog.Table(ctx, path, o)
	if err != nil {
		return nil, err
	}
	if p.seen.tables == nil || len(p.seen.tables) >= maxCachedTables {
		p.seen.tables = map[string]cachedTable{}
	}
	is.table = t
	p.seen.tables[key] = is
	return t, nil
}

// firstMatch is the first of the files that a pattern matches, whose columns stand
// for those of all. It walks through folders only as long as ctx allows.
func (p *cachedCatalog) firstMatch(ctx context.Context, pattern string) (string, error) {
	place, err := p.here.SourcePlace(ctx, pattern)
	if err != nil {
		return "", err
	}
	if place.Exists(pattern) {
		return pattern, nil
	}
	if !connect.IsLocal(pattern) {
		names, err := place.Glob(pattern)
		if err != nil || len(names) == 0 {
			return "", errors.Join(err, fs.ErrNotExist)
		}
		return p.checkNoPattern(names[0])
	}
	local, err := connect.LocalPath(pattern)
	if err != nil {
		return "", err
	}
	base, rest := doublestar.SplitPattern(filepath.ToSlash(filepath.Clean(local)))
	found := ""
	err = doublestar.GlobWalk(cancellableFS{ctx, os.DirFS(base)}, rest, func(name string, _ fs.DirEntry) error {
		if connect.IsSidecar(pattern, name) {
			return nil
		}
		found = places.WithPatternPrefix(pattern, local, filepath.Join(base, name))
		return fs.SkipAll
	}, doublestar.WithFilesOnly(), doublestar.WithNoHidden(), doublestar.WithFailOnIOErrors())
	if found == "" {
		return "", errors.Join(err, fs.ErrNotExist)
	}
	return p.checkNoPattern(found)
}

// checkNoPattern refuses a file whose own name reads as a pattern again.
func (p *cachedCatalog) checkNoPattern(name string) (string, error) {
	if connect.HasPattern(name) {
		return "", places.PatternError(name)
	}
	return name, nil
}

// cancellableFS is a file system that can be read until ctx ends.
type cancellableFS struct {
	ctx context.Context
	fs.FS
}

// Open implements fs.FS.
func (b cancellableFS) Open(name string) (fs.File, error) {
	if err := b.ctx.Err(); err != nil {
		return nil, err
	}
	return b.FS.Open(name)
}

// Target implements analyze.Catalog.
func (*cachedCatalog) CheckTarget(_ string, o connect.Options, _ types.Schema) (connect.Options, error) {
	return o, nil
}

// Program implements analyze.Catalog.
func (*cachedCatalog) CheckProgram(string) error { return nil }

// SystemTable implements analyze.Catalog.
func (p *cachedCatalog) SystemTable(ctx context.Context, name string) (*listing.Table, []string, error) {
	if old, ok := p.seen.system[name]; ok && p.now().Sub(old.time) < maxCacheAge {
		return old.table, nil, nil
	}
	t, names, err := p.Catalog.SystemTable(ctx, name)
	if t != nil {
		if p.seen.system == nil {
			p.seen.system = map[string]cachedListing{}
		}
		p.seen.system[name] = cachedListing{t, p.now()}
	}
	return t, names, err
}

// Replace implements analyze.Catalog.
func (*cachedCatalog) BeginJobReplacement(context.Context, string) (func(), error) {
	return func() {}, nil
}

// QueryRows implements analyze.Catalog. Completion runs no query.
func (*cachedCatalog) QueryRows(context.Context, *logical.Sink) ([][]*string, error) { return nil, nil }

// QueryValues implements analyze.Catalog. Completion runs no query.
func (p *cachedCatalog) QueryValues(context.Context, *logical.Sink) ([]string, error) {
	return nil, nil
}
