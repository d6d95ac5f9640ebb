package state

import (
	"context"
	"crypto/rand"
	"io"
	"strings"

	"github.com/rainsql/rainsql/internal/lru"
)

// A Store gives access to run files.
type Store struct {
	Files Files
	Cache *Cache // nil disables caching
}

// Files opens and creates run files. It is safe for concurrent use.
type Files interface {
	Open(ctx context.Context, name string) (File, error)
	Create(ctx context.Context, name string) (Output, error)
}

// A File is an open run file. It is safe for concurrent use.
type File interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// An Output is a run file that is being written. The caller must finish it with either Commit or
// Abort, and must call Abort if Commit fails.
type Output interface {
	io.Writer
	Commit() error
	Abort() error
}

// RunExtension is the file extension of runs.
const RunExtension = ".run"

// NewRunName returns a unique run name that starts with the given prefix.
func NewRunName(prefix string) string {
	return prefix + strings.ToLower(rand.Text()[:12]) + RunExtension
}

// A Cache holds recently used pages of runs. Runs are immutable and their names are never reused,
// so a cached page is never stale. A Cache is safe for concurrent use.
type Cache struct{ pages *lru.Cache[pageID, any] }

type pageID struct {
	run    string
	offset int64
}

// These special values of pageID.offset identify cached items that are not looked up by file
// offset.
const (
	directoryPage = -1
	wholeFile     = -2
)

// cacheEntryBytes estimates the overhead of a cached page.
const cacheEntryBytes = 200

// NewCache returns a cache of the given size in bytes.
func NewCache(bytes int64) *Cache { return &Cache{lru.New[pageID, any](bytes)} }

func (c *Cache) get(run string, offset int64) any {
	if c == nil {
		return nil
	}
	page, _ := c.pages.Get(pageID{run, offset})
	return page
}

func (c *Cache) add(run string, offset int64, page any, bytes int64) {
	if c != nil {
		c.pages.Add(pageID{run, offset}, page, bytes+cacheEntryBytes)
	}
}
