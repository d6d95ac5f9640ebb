// Package places opens the sources and targets of queries: local files, files in the store, remote
// files and in-memory tables. SessionOpener serves queries that run in this process. WorkerOpener
// serves a part of a query that another process planned.
package places

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/internal/suggest"
)

// A Place is the storage that a query's path refers to: the local disk, the file store or remote
// storage.
type Place interface {
	formats.Place
	// Resolve converts a path as written in a query to the storage's own form.
	Resolve(path string) (string, error)
	// Glob returns the sorted paths of the files that match a glob, as they would be written in a
	// query.
	Glob(pattern string) ([]string, error)
	// Exists reports whether a file with exactly that name exists.
	Exists(path string) bool
	// MissingFileError returns the error for a missing file, with a hint.
	MissingFileError(path string) error
	// CheckTarget checks that a file can be written at path.
	CheckTarget(path string) error
	// CreateFolder creates the parent directory of a partition file, whose path depends on the
	// data.
	CreateFolder(path string) error
	// WithContext returns a copy of the Place whose operations are canceled with ctx. The context
	// must outlive any files that are being written.
	WithContext(ctx context.Context) Place
}

// Local is the Place for the local disk.
type Local struct {
	formats.Local
	session *SessionOpener // commits written files; if nil, each file commits on its own
}

func (p Local) WithContext(context.Context) Place { return p }

func (Local) Resolve(path string) (string, error) { return connect.LocalPath(path) }

func (p Local) Exists(path string) bool {
	local, err := p.Resolve(path)
	if err != nil {
		return false
	}
	_, err = os.Lstat(local)
	return err == nil
}

// Glob returns only regular files. It skips hidden files and sidecar files unless the glob names
// them explicitly.
func (p Local) Glob(pattern string) ([]string, error) {
	local, err := p.Resolve(pattern)
	if err != nil {
		return nil, err
	}
	found, err := doublestar.FilepathGlob(filepath.Clean(local), doublestar.WithFilesOnly(), doublestar.WithNoHidden(),
		doublestar.WithFailOnIOErrors())
	switch {
	case errors.Is(err, doublestar.ErrBadPattern):
		return nil, PatternError(pattern)
	case err != nil:
		return nil, &connect.Error{File: pattern, Msg: "cannot read directory: " + err.Error(), Err: err}
	}
	names := make([]string, 0, len(found))
	for _, name := range found {
		info, err := os.Stat(name)
		if err == nil && info.Mode().IsRegular() {
			if name = WithPatternPrefix(pattern, local, name); !connect.IsSidecar(pattern, name) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names, nil
}

// WithPatternPrefix rewrites a matched path so that it starts with the glob's directory prefix as
// written.
func WithPatternPrefix(pattern, local, found string) string {
	fixed, _ := doublestar.SplitPattern(filepath.ToSlash(filepath.Clean(local)))
	written, _ := doublestar.SplitPattern(filepath.ToSlash(pattern))
	rest := filepath.ToSlash(found)
	if fixed != "." {
		rest = strings.TrimPrefix(strings.TrimPrefix(rest, fixed), "/")
	}
	if written == "/" {
		return "/" + rest
	}
	return strings.TrimSuffix(written, "/") + "/" + rest
}

// PatternError returns the error for a malformed glob.
func PatternError(pattern string) error {
	return &connect.Error{
		File: pattern, Msg: "is not a valid glob",
		Hint: "check for unclosed brackets; *, ?, [a-z], {a,b} and ** are special",
	}
}

// MissingFileError returns an error that suggests a similar name or reports a missing directory.
func (p Local) MissingFileError(path string) error {
	e := &connect.Error{Msg: fmt.Sprintf("file %q does not exist", path), Err: fs.ErrNotExist}
	local, err := p.Resolve(path)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(filepath.Dir(local))
	if err != nil {
		e.Hint = fmt.Sprintf("directory %q does not exist", filepath.Dir(path))
		return e
	}
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	if near := suggest.Nearest(filepath.Base(local), names); near != "" {
		e.Hint = fmt.Sprintf("did you mean '%s'?", strings.TrimSuffix(path, filepath.Base(path))+near)
	}
	return e
}

func (p Local) CheckTarget(path string) error {
	local, err := p.Resolve(path)
	if err != nil {
		return err
	}
	if IsFolder(local) {
		return &connect.Error{File: path, Msg: "is a directory", Hint: "specify a file in the directory"}
	}
	if folder := filepath.Dir(local); !IsFolder(folder) {
		return &connect.Error{
			File: path, Msg: "parent directory does not exist", Hint: "create it first: mkdir -p " + folder,
		}
	}
	return nil
}

func (p Local) CreateFolder(path string) error {
	local, err := p.Resolve(path)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(local), 0o777); err != nil {
		return &connect.Error{File: path, Msg: "cannot create parent directory: " + err.Error(), Err: err}
	}
	return p.CheckTarget(path)
}

// IsFolder reports whether a path is a directory on the local disk.
func IsFolder(local string) bool {
	info, err := os.Stat(local)
	return err == nil && info.IsDir()
}

// IsPipeOrTerminal reports whether a file can be read only once.
func IsPipeOrTerminal(p Place, path string) bool {
	if _, ok := p.(Local); !ok {
		return false
	}
	local, err := p.Resolve(path)
	if err != nil {
		return false
	}
	info, err := os.Stat(local)
	return err == nil && !info.Mode().IsRegular() && !info.IsDir()
}
