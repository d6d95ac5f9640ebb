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

// Store is the engine's file store: one that it was given, or the embedded one,
// opened when it is first needed: a query over local files alone neither opens
// it nor needs its lock. Safe for concurrent use.
type Store struct {
	cfg    sdfs.Config
	given  *sdfs.Store // the caller's; nil: the embedded one
	Remote bool        // queries run where the store is, not here
	ranges *connect.SplitRanges

	clients  *ExternalClients // of systems outside
	confined bool             // queries write nowhere else

	mu   sync.Mutex
	open *sdfs.EmbeddedStore
}

// NewStore returns the existing store, or if it is nil the embedded one of a configuration. If it is remote, queries run where the store is.
func NewStore(cfg sdfs.Config, existing *sdfs.Store, remote bool) *Store {
	return &Store{cfg: cfg, given: existing, Remote: remote, ranges: connect.NewSplitRanges(), clients: NewExternalClients(external.Access{})}
}

// Reach has queries reach systems outside by way of clients that others share.
func (s *Store) Reach(clients *ExternalClients) *Store {
	if clients != nil {
		s.clients = clients
	}
	return s
}

// Place returns the store as a place of files, which are read as they are.
func (s *Store) Place(ctx context.Context) StorePlace { return StorePlace{ctx: ctx, store: s} }

// Confine has queries write into the store alone, if they are to.
func (s *Store) Confine(confined bool) *Store {
	s.confined = confined
	return s
}

// Open returns the store, made if it does not exist yet.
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

// Embedded returns the embedded store, made if it does not exist yet.
func (s *Store) Embedded(ctx context.Context) (*sdfs.EmbeddedStore, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open != nil {
		return s.open, nil
	}
	if s.cfg.Dir == "" && s.cfg.FS == nil {
		return nil, &connect.Error{Msg: "there is no file store: its folder is not known", Hint: "name one with --data DIR; a local file is written './name'"}
	}
	var err error
	s.open, err = sdfs.Open(ctx, s.cfg)
	return s.open, err
}

// OpenExisting returns the store, or nil where none has been made: reading makes none.
func (s *Store) OpenExisting(ctx context.Context) (*sdfs.Store, error) {
	if s.given == nil && s.cfg.FS == nil {
		if _, err := os.Stat(s.cfg.Dir); s.cfg.Dir == "" || errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		}
	}
	return s.Open(ctx)
}

// List returns the files whose names match a pattern, all for "", in name order.
func (s *Store) List(ctx context.Context, pattern string) ([]sdfs.FileInfo, error) {
	open, err := s.OpenExisting(ctx)
	if open == nil || err != nil {
		return nil, err
	}
	return FindInStore(ctx, open, pattern)
}

// StreamFolder is the folder in the store for the state of queries that follow their sources.
const StreamFolder = "system/streams/"

// hiddenFolders are the folders of continuous queries and jobs, and of shipped logs. A pattern passes over them unless it names one.
var hiddenFolders = []string{StreamFolder, "system/jobs/", shippedlogs.Folder, shippedlogs.Positions}

// FindInStore returns the files whose names match a pattern of the language, all for "", in name order.
func FindInStore(ctx context.Context, s *sdfs.Store, pattern string) ([]sdfs.FileInfo, error) {
	if pattern == "" {
		return s.List(ctx, "")
	}
	if !doublestar.ValidatePattern(pattern) {
		return nil, PatternError(pattern)
	}
	all, err := s.List(ctx, storePattern(pattern)) // files that cannot match need not be sent
	if err != nil {
		return nil, err
	}
	var found []sdfs.FileInfo
	for _, info := range all {
		if slices.ContainsFunc(hiddenFolders, func(folder string) bool {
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

// storePattern gives a pattern of the store that fits all names, and others, that one of the language does: between its first and its last special mark any text.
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
	return strings.TrimRight(pattern[:i], "/") + "**" + strings.TrimLeft(end, "/") // "a/**" is "a", too, and "**/a"
}

// ListBriefly lists the files of the store without keeping it: a store that is not
// open is opened for the while only, so that a look at its names does not keep
// others out. There are none where it does not exist or another process has it.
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

// Exists reports whether there is a store. It makes none.
func (s *Store) Exists() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.given != nil || s.open != nil || s.isCreated()
}

func (s *Store) isCreated() bool {
	return s.cfg.FS != nil || s.cfg.Dir != "" && sdfs.Exists(s.cfg.Dir)
}

// HasLogs tells whether a path is that of all lines that servers have shipped.
func (s *Store) HasLogs(path string) bool { return path == shippedlogs.Pattern && s.Remote }

// Close closes the store if the engine opened it.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		return nil
	}
	err := s.open.Close()
	s.open = nil
	return err
}

// ExplainError explains an error of the store to a user.
func ExplainError(err error, display string) error {
	if err == nil {
		return nil
	}
	e := &connect.Error{File: display, Msg: err.Error(), Err: err}
	refusal, _ := errors.AsType[*namespace.Refusal](err)
	damage, _ := errors.AsType[*block.CorruptError](err)
	if refusal != nil && refusal.Name == display || damage != nil && damage.File == display {
		e.File = "" // it names the file itself
	}
	switch {
	case errors.Is(err, sdfs.ErrNotFound):
		e.File, e.Msg, e.Err = display, "no such file", fs.ErrNotExist
	case errors.Is(err, sdfs.ErrExists):
		e.File, e.Msg, e.Hint, e.Err = display, "exists already", "mode = 'replace' would replace it", fs.ErrExist
	}
	return e
}
