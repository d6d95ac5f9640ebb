// Package places opens what queries read and write: files on this machine's disk, in the file store and in systems outside, and tables in memory. Its two openers are SessionOpener,
// for the queries of this process, and WorkerOpener, for a part of a query that another process has planned.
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

// Place is the target of a path of the language: this machine's disk, the store, or a system outside.
type Place interface {
	formats.Place
	// Resolve turns a path of the language into one of the place.
	Resolve(path string) (string, error)
	// Glob returns the files that a pattern matches, in name order, as the
	// language names them.
	Glob(pattern string) ([]string, error)
	// Exists reports whether there is a file of that very name.
	Exists(path string) bool
	// MissingFileError returns the error for a file that is not there, with advice.
	MissingFileError(path string) error
	// CheckTarget checks that a file of that name can be written.
	CheckTarget(path string) error
	// CreateFolder makes the folder of a file that is one of many, whose names come from the data.
	CreateFolder(path string) error
	// WithContext returns the place for work that ctx bounds: it lasts as long as the
	// files written there.
	WithContext(ctx context.Context) Place
}

// Local is the disk of this machine.
type Local struct {
	formats.Local
	session *SessionOpener // commits the files that are written; nil: each file commits by itself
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

// Glob leaves out hidden files and those beside data, which programs keep for themselves, unless the
// pattern names them, and whatever is not a regular file.
func (p Local) Glob(pattern string) ([]string, error) {
	local, err := p.Resolve(pattern)
	if err != nil {
		return nil, err
	}
	found, err := doublestar.FilepathGlob(filepath.Clean(local), doublestar.WithFilesOnly(), doublestar.WithNoHidden(), doublestar.WithFailOnIOErrors())
	switch {
	case errors.Is(err, doublestar.ErrBadPattern):
		return nil, PatternError(pattern)
	case err != nil:
		return nil, &connect.Error{File: pattern, Msg: "its folders cannot be read: " + err.Error(), Err: err}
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

// WithPatternPrefix gives a file that was found the beginning that the pattern has.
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

// PatternError is the error of a pattern that cannot be read.
func PatternError(pattern string) error {
	return &connect.Error{File: pattern, Msg: "is not a valid pattern", Hint: "close its brackets; * ? [a-z] {a,b} and ** have a meaning"}
}

// MissingFileError returns an error that names similar files or folders.
func (p Local) MissingFileError(path string) error {
	e := &connect.Error{Msg: fmt.Sprintf("no file %q", path), Err: fs.ErrNotExist}
	local, err := p.Resolve(path)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(filepath.Dir(local))
	if err != nil {
		e.Hint = fmt.Sprintf("there is no directory %q", filepath.Dir(path))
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
		return &connect.Error{File: path, Msg: "is a directory", Hint: "name a file in it"}
	}
	if folder := filepath.Dir(local); !IsFolder(folder) {
		return &connect.Error{File: path, Msg: "its folder does not exist", Hint: "create it first: mkdir -p " + folder}
	}
	return nil
}

func (p Local) CreateFolder(path string) error {
	local, err := p.Resolve(path)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(local), 0o777); err != nil {
		return &connect.Error{File: path, Msg: "its folder cannot be made: " + err.Error(), Err: err}
	}
	return p.CheckTarget(path)
}

// IsFolder tells whether there is a folder on this machine's disk.
func IsFolder(local string) bool {
	info, err := os.Stat(local)
	return err == nil && info.IsDir()
}

// IsPipeOrTerminal reports whether a file can be read once only.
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
