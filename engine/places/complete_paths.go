package places

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/sdfs"
)

// A NameCache completes paths. It caches slow listings for a few seconds.
type NameCache struct {
	stored   []sdfs.FileInfo
	listed   time.Time                // when the stored files were listed
	external map[string]cachedEntries // keyed by directory
}

type cachedEntries struct {
	entries []external.Entry
	time    time.Time
}

const (
	maxListingAge     = 5 * time.Second
	maxCachedListings = 256
)

// A NameSearch describes a partial path to complete.
type NameSearch struct {
	Prefix            string
	Targets, Programs bool // set if the path is a write target or a program; if neither is set, it is a source
	Limit             int  // maximum number of entries from a local directory
}

// Find returns the files and directories that complete the last component of a path. Directories
// end with a slash. For a bare name, it returns stored files followed by local files.
func (c *NameCache) Find(ctx context.Context, s *Store, q NameSearch, now time.Time) (list []external.Entry) {
	// A query on a cluster cannot read this machine's disk. It can write to that disk, unless this
	// machine is a server.
	here := (!s.Remote || q.Targets) && !s.confined
	switch d := registry.Lookup(q.Prefix); {
	case d == registry.Store:
		if !q.Programs {
			list = c.storedEntries(ctx, s, q, now)
		}
		if q.Prefix = "./" + q.Prefix; here {
			list = append(list, localEntries(q)...)
		}
	case !here:
	case q.Prefix == ".":
		return []external.Entry{{Address: "./"}, {Address: "../"}}
	case q.Prefix == ".." || q.Prefix == "~":
		return []external.Entry{{Address: q.Prefix + "/"}}
	case d == registry.Disk:
		return localEntries(q)
	default:
		return c.externalEntries(ctx, s, q, now)
	}
	return list
}

// matches reports whether name starts with the prefix, ignoring case, and contains only printable
// characters.
func (q NameSearch) matches(name string) bool {
	return len(name) >= len(q.Prefix) && strings.EqualFold(name[:len(q.Prefix)], q.Prefix) &&
		utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl)
}

// sorted puts directories first, then files of a known format, then other files.
func (q NameSearch) sorted(list []external.Entry) []external.Entry {
	rank := func(e external.Entry) int {
		if strings.HasSuffix(e.Address, "/") {
			return 0
		} else if _, known := formats.DetectByName(e.Address); known && !q.Programs {
			return 1
		}
		return 2
	}
	slices.SortStableFunc(list, func(a, b external.Entry) int { return rank(a) - rank(b) })
	return list
}

func localEntries(q NameSearch) (list []external.Entry) {
	folder, base := path.Split(q.Prefix)
	dir, err := connect.LocalPath(folder)
	if err != nil || connect.HasPattern(folder) {
		return nil
	}
	entries, _ := os.ReadDir(dir) // an unreadable directory has no completions
	for _, e := range entries {
		name := folder + e.Name()
		if strings.HasPrefix(e.Name(), ".") && !strings.HasPrefix(base, ".") || !q.matches(name) {
			continue
		}
		if q.Limit--; q.Limit < 0 {
			break
		}
		if info, err := os.Stat(filepath.Join(dir, e.Name())); err == nil && info.Mode().IsRegular() {
			list = append(list, external.Entry{Address: name, Size: info.Size()})
		} else if e.IsDir() || err == nil && info.IsDir() {
			list = append(list, external.Entry{Address: name + "/"})
		}
	}
	return q.sorted(list)
}

func (c *NameCache) storedEntries(ctx context.Context, s *Store, q NameSearch, now time.Time) (list []external.Entry) {
	if c.listed.IsZero() || now.Sub(c.listed) >= maxListingAge {
		c.listed, c.stored = now, nil
		if found, err := s.ListBriefly(ctx); err == nil {
			c.stored = found
		}
	}
	for _, info := range c.stored {
		if !q.matches(info.Name) {
			continue
		}
		if next := strings.IndexByte(info.Name[len(q.Prefix):], '/'); next >= 0 {
			info.Name = info.Name[:len(q.Prefix)+next+1]
		}
		list = append(list, external.Entry{Address: info.Name, Size: info.Size})
	}
	return q.sorted(list)
}

func (c *NameCache) externalEntries(ctx context.Context, s *Store, q NameSearch, now time.Time) []external.Entry {
	folder, _ := path.Split(q.Prefix)
	known, ok := c.external[folder]
	if !ok || now.Sub(known.time) >= maxListingAge {
		found, err := s.BrowseExternal(ctx, folder)
		if err != nil && ctx.Err() != nil {
			return nil // do not cache a timeout
		}
		if c.external == nil || len(c.external) >= maxCachedListings {
			c.external = map[string]cachedEntries{}
		}
		known = cachedEntries{found, now}
		c.external[folder] = known
	}
	return slices.DeleteFunc(slices.Clone(known.entries), func(e external.Entry) bool { return !q.matches(e.Address) })
}

// Peek returns an error if describing a table would have a side effect, such as consuming a pipe or
// creating the store. Otherwise, it returns the file's attributes, or nil if they are expensive to
// get.
func (s *Store) Peek(path string) (fs.FileInfo, error) {
	if d := registry.Lookup(path); d != registry.Disk {
		if d.Files && !s.Exists() {
			return nil, fs.ErrNotExist
		}
		return nil, nil
	}
	local, err := connect.LocalPath(path)
	if err != nil {
		return nil, err
	}
	info, _ := os.Stat(local) // any error is reported when the table is described
	if info != nil && !info.Mode().IsRegular() {
		return nil, ReadTwiceError(path)
	}
	return info, nil
}

// FirstMatch returns the first file that matches a glob. It stops searching when ctx is canceled.
func (h *SessionOpener) FirstMatch(ctx context.Context, pattern string) (string, error) {
	if !registry.Lookup(pattern).Files {
		return pattern, nil
	}
	p, err := h.SourcePlace(ctx, pattern)
	if err != nil || p.Exists(pattern) {
		return pattern, err
	}
	var names []string
	if _, ok := p.(Local); ok {
		names, err = firstLocalMatch(ctx, pattern)
	} else {
		names, err = p.Glob(pattern)
	}
	if len(names) == 0 {
		return "", errors.Join(err, fs.ErrNotExist)
	}
	if connect.HasPattern(names[0]) { // this file name would itself be interpreted as a glob
		return "", PatternError(names[0])
	}
	return names[0], nil
}

func firstLocalMatch(ctx context.Context, pattern string) (found []string, err error) {
	local, err := connect.LocalPath(pattern)
	if err != nil {
		return nil, err
	}
	base, rest := doublestar.SplitPattern(filepath.ToSlash(filepath.Clean(local)))
	err = doublestar.GlobWalk(cancellableFS{ctx, os.DirFS(base)}, rest, func(name string, _ fs.DirEntry) error {
		if connect.IsSidecar(pattern, name) {
			return nil
		}
		found = append(found[:0], WithPatternPrefix(pattern, local, filepath.Join(base, name)))
		return fs.SkipAll
	}, doublestar.WithFilesOnly(), doublestar.WithNoHidden(), doublestar.WithFailOnIOErrors())
	return found, err
}

// cancellableFS is a file system whose Open fails once ctx is canceled.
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
