package places

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Store is the engine's file store: either a store provided by the caller or the embedded store.
// The embedded store is opened on first use, so a query over local files neither opens nor locks
// it. It is safe for concurrent use.
type Store struct {
	cfg    sdfs.Config
	given  *sdfs.Store // the caller's store, or nil to use the embedded one
	Remote bool        // queries run on the store's cluster, not in this process
	ranges *connect.SplitRanges

	clients  *ExternalClients // clients for remote storage
	borrowed bool             // the clients are shared with other engines
	confined bool             // queries may write only to the store

	mu   sync.Mutex
	open *sdfs.EmbeddedStore
}

// NewStore returns a Store that wraps an existing store. If that store is nil, it uses the embedded
// store described by cfg. If the argument named remote is true, queries run on the store's cluster.
func NewStore(cfg sdfs.Config, existing *sdfs.Store, remote bool) *Store {
	return &Store{
		cfg: cfg, given: existing, Remote: remote, ranges: connect.NewSplitRanges(),
		clients: NewExternalClients(external.Access{}),
	}
}

// Reach configures the store so that queries use the given shared clients for remote storage.
func (s *Store) Reach(clients *ExternalClients) *Store {
	if clients != nil {
		s.clients, s.borrowed = clients, true
	}
	return s
}

// Place returns the store as a Place that reads the latest version of each file.
func (s *Store) Place(ctx context.Context) StorePlace { return StorePlace{ctx: ctx, store: s} }

// Confine sets whether queries may write only to the store.
func (s *Store) Confine(confined bool) *Store {
	s.confined = confined
	return s
}

// Open returns the store, creating it if necessary.
func (s *Store) Open(ctx context.Context) (*sdfs.Store, error) {
	if s.given != nil {
		return s.given, nil
	}
	open, err := s.Embedded(ctx)
	if err != nil {
		return nil, err
	}
	return open.Store, nil
}

// Embedded returns the embedded store, creating it if necessary.
func (s *Store) Embedded(ctx context.Context) (*sdfs.EmbeddedStore, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open != nil {
		return s.open, nil
	}
	if s.cfg.Dir == "" && s.cfg.FS == nil {
		return nil, &connect.Error{
			Msg:  "no file store directory is configured",
			Hint: "specify one with --data DIR, or use './name' for a local file",
		}
	}
	var err error
	s.open, err = sdfs.Open(ctx, s.cfg)
	return s.open, err
}

// OpenExisting returns the store, or nil if it does not exist. It never creates the store.
func (s *Store) OpenExisting(ctx context.Context) (*sdfs.Store, error) {
	if s.given == nil && s.cfg.FS == nil {
		if _, err := os.Stat(s.cfg.Dir); s.cfg.Dir == "" || errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
	}
	return s.Open(ctx)
}

// List returns the files that match a glob, sorted by name. An empty glob matches all files.
func (s *Store) List(ctx context.Context, pattern string) ([]sdfs.FileInfo, error) {
	open, err := s.OpenExisting(ctx)
	if open == nil || err != nil {
		return nil, err
	}
	return FindInStore(ctx, open, pattern)
}

// StreamFolder is the store directory that holds the state of continuous queries.
const StreamFolder = "system/streams/"

// hiddenDirs are the directories for stream state, job state and shipped logs. A glob skips them
// unless it names one explicitly.
var hiddenDirs = []string{StreamFolder, "system/jobs/", shippedlogs.Folder, shippedlogs.Positions}

// FindInStore returns the files that match a glob as written in a query, sorted by name. An empty
// glob matches all files.
func FindInStore(ctx context.Context, s *sdfs.Store, pattern string) ([]sdfs.FileInfo, error) {
	if pattern == "" {
		return s.List(ctx, "")
	}
	if !doublestar.ValidatePattern(pattern) {
		return nil, PatternError(pattern)
	}
	all, err := s.List(ctx, storePattern(pattern)) // prefilter in the store to reduce the response size
	if err != nil {
		return nil, err
	}
	var found []sdfs.FileInfo
	for _, info := range all {
		if slices.ContainsFunc(hiddenDirs, func(folder string) bool {
			return strings.HasPrefix(info.Name, folder) && !strings.HasPrefix(pattern, folder)
		}) {
			continue
		}
		if doublestar.MatchUnvalidated(pattern, info.Name) {
			found = append(found, info)
		}
	}
	return found, nil
}

// storePattern converts a query's glob to a store pattern that matches at least the same names.
// Everything from the first to the last special character becomes **.
func storePattern(pattern string) string {
	const special = `*?[]{}\`
	i := strings.IndexAny(pattern, special)
	if i < 0 {
		return pattern
	}
	end := pattern[strings.LastIndexAny(pattern, special)+1:]
	if strings.HasSuffix(end, "/") {
		end = ""
	}
	// trim the slashes, because "a/**" and "**/a" both match "a"
	return strings.TrimRight(pattern[:i], "/") + "**" + strings.TrimLeft(end, "/")
}

// ListBriefly lists the files in the store. If the store is not open, it is opened only for this
// call, so that listing does not lock out other processes. No files are returned if the store does
// not exist or another process has locked it.
func (s *Store) ListBriefly(ctx context.Context) (list []sdfs.FileInfo, err error) {
	if s.given != nil {
		return s.given.List(ctx, "")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open != nil {
		return s.open.List(ctx, "")
	}
	if !s.isCreated() {
		return nil, nil
	}
	open, err := sdfs.Open(ctx, s.cfg)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, open.Close()) }()
	return open.List(ctx, "")
}

// Exists reports whether the store exists, without creating it.
func (s *Store) Exists() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.given != nil || s.open != nil || s.isCreated()
}

func (s *Store) isCreated() bool {
	return s.cfg.FS != nil || s.cfg.Dir != "" && sdfs.Exists(s.cfg.Dir)
}

// HasLogs reports whether a path is the glob for the cluster's shipped logs.
func (s *Store) HasLogs(path string) bool { return path == shippedlogs.Pattern && s.Remote }

// Close closes the store if the engine opened it.
func (s *Store) Close() error {
	if s.clients != nil && !s.borrowed {
		s.clients.CloseIdleConnections()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		return nil
	}
	err := s.open.Close()
	s.open = nil
	return err
}

// ExplainError converts a store error into a user-facing error.
func ExplainError(err error, display string) error {
	if err == nil {
		return nil
	}
	e := &connect.Error{File: display, Msg: err.Error(), Err: err}
	refusal, _ := errors.AsType[*namespace.Refusal](err)
	damage, _ := errors.AsType[*block.CorruptError](err)
	if refusal != nil && refusal.Name == display || damage != nil && damage.File == display {
		e.File = "" // the message already names the file
	}
	switch {
	case errors.Is(err, sdfs.ErrNotFound):
		e.File, e.Msg, e.Err = display, "no such file", fs.ErrNotExist
	case errors.Is(err, sdfs.ErrExists):
		e.File, e.Msg, e.Hint, e.Err = display, "already exists", "use mode = 'replace' to overwrite it", fs.ErrExist
	}
	return e
}
