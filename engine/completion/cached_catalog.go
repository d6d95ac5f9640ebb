package completion

import (
	"context"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
)

// A FileCache caches file metadata for completion, which runs on every keystroke.
type FileCache struct {
	tables map[string]cachedTable
	system map[string]cachedListing // system tables
	names  places.NameCache
}

type cachedListing struct {
	table *listing.Table
	time  time.Time
}

type cachedTable struct {
	table *analyze.Table
	size  int64
	time  time.Time // the file's mtime, or the lookup time for a glob
}

// maxCacheAge is the lifetime of cache entries that cannot be validated cheaply.
const maxCacheAge = 5 * time.Second

const maxCachedTables = 256

// A cachedCatalog is a catalog that caches source descriptions and does not check targets.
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

// Table implements analyze.Catalog. It does not open sources that can be read only once.
func (p *cachedCatalog) Table(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	if p.here.Store.HasLogs(path) {
		return &analyze.Table{Options: o, Schema: shippedlogs.Schema}, nil
	}
	if connect.HasPattern(path) {
		first, err := p.here.FirstMatch(ctx, path)
		if err != nil {
			return nil, err
		}
		if first != path {
			return p.Table(ctx, first, o)
		}
	}
	is := cachedTable{time: p.now(), size: -1}
	info, err := p.here.Store.Peek(path)
	if err != nil {
		return nil, err
	}
	exact := info != nil
	if exact {
		is.size, is.time = info.Size(), info.ModTime()
	}
	key := places.SourceKey(path, o)
	if old, ok := p.seen.tables[key]; ok && old.size == is.size &&
		(exact && old.time.Equal(is.time) || !exact && is.time.Sub(old.time) < maxCacheAge) {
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

// CheckTarget implements analyze.Catalog.
func (*cachedCatalog) CheckTarget(_ string, o connect.Options, _ types.Schema) (connect.Options, error) {
	return o, nil
}

// CheckProgram implements analyze.Catalog.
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

// BeginJobReplacement implements analyze.Catalog.
func (*cachedCatalog) BeginJobReplacement(context.Context, string) (func(), error) {
	return func() {}, nil
}

// QueryRows implements analyze.Catalog. Completion never runs queries.
func (*cachedCatalog) QueryRows(context.Context, *logical.Sink) ([][]*string, error) { return nil, nil }

// QueryValues implements analyze.Catalog. Completion never runs queries.
func (p *cachedCatalog) QueryValues(context.Context, *logical.Sink) ([]string, error) {
	return nil, nil
}
