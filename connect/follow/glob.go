package follow

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
)

// A matchedFile is a file that matches the glob.
type matchedFile struct {
	name     string // the file's name, written in the same form as the glob
	path     string
	home     string // the file's previous path, if its current path does not match the glob
	realHome string // the home path with symlinks resolved
	fileStat
}

// matchingFiles returns the regular files that currently match the glob, sorted by name.
func (f *Follower) matchingFiles() ([]matchedFile, error) {
	paths, err := doublestar.FilepathGlob(f.pattern, doublestar.WithFilesOnly(), doublestar.WithNoHidden(),
		doublestar.WithFailOnIOErrors())
	if err != nil { // one unreadable directory must not hide the others
		f.notice(f.base, &connect.Error{
			File: f.written, Msg: "cannot read some directories: " + err.Error(),
			Hint: "check the directory permissions", Err: err,
		})
		paths, err = doublestar.FilepathGlob(f.pattern, doublestar.WithFilesOnly(), doublestar.WithNoHidden())
	} else if _, gone := os.Stat(f.base); errors.Is(gone, fs.ErrNotExist) {
		f.notice(f.base, &connect.Error{
			File: f.written, Msg: "does not exist",
			Hint: "the query will read the directory's files once the directory exists", Err: gone,
		})
	} else {
		delete(f.notified, f.base)
	}
	if err != nil {
		return nil, err
	}
	slices.Sort(paths)
	found := make([]matchedFile, 0, len(paths))
	for _, path := range paths {
		if connect.IsSidecar(f.pattern, path) {
			continue
		}
		switch s, err := statPath(path); {
		case err == nil && s.regular:
			found = append(found, matchedFile{name: f.pathAsInPattern(path), path: path, fileStat: s})
		case err != nil && !errors.Is(err, fs.ErrNotExist): // ignore a file that was just removed
			f.notice(path, err)
		}
	}
	return found, nil
}

// pathAsInPattern rewrites a path to use the base directory as written in the caller's glob.
func (f *Follower) pathAsInPattern(path string) string {
	rest := filepath.ToSlash(path)
	if f.base != "." {
		rest = strings.TrimPrefix(strings.TrimPrefix(rest, f.base), "/")
	}
	return strings.TrimSuffix(f.written, "/") + "/" + rest
}

// notice reports a problem, unless it repeats the last problem that was reported for the same
// subject.
func (f *Follower) notice(subject string, err error) {
	if f.notified[subject] == err.Error() {
		return
	}
	f.notified[subject] = err.Error()
	if f.o.Notice != nil {
		f.o.Notice(err)
	}
}
