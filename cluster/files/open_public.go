package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
)

// errPrivate is returned when a server without certificates is asked to read a private file.
var errPrivate = errors.New("the file is not world-readable, and the node cannot authenticate callers without " +
	"certificates: make the file readable and its directories searchable by others, " +
	"or start the node with --allow-private-files")

// Permission bits for users other than the file's owner and group.
const (
	othersRead   fs.FileMode = 0o004
	othersSearch fs.FileMode = 0o001
)

// maxLinks limits the number of symbolic links followed in a path, as the kernel does.
const maxLinks = 40

// openPublic opens a file only if every user of this machine may read it. The file must be
// world-readable, and all directories on the path, including those reached through symbolic links,
// must be world-searchable. To prevent races, each directory is opened relative to its parent and
// compared with the directory that was checked.
func openPublic(path string) (*os.File, error) {
	if runtime.GOOS == "windows" {
		return nil, errPrivate // package os does not expose Windows ACLs
	}
	if !filepath.IsAbs(path) {
		here, err := os.Getwd()
		if err != nil {
			return nil, err
		}
		// Do not clean the path, because ".." depends on the symlinks before it.
		path = here + string(filepath.Separator) + path
	}
	top := filepath.VolumeName(path) + string(filepath.Separator)
	way, err := openDir(nil, nil, top) // the directories opened so far, starting at the root
	defer func() { closeAll(way) }()
	if err != nil {
		return nil, err
	}
	rest := pathSteps(path[len(top):])
	for links := 0; len(rest) > 0; {
		name := rest[0]
		rest = rest[1:]
		here := way[len(way)-1]
		if name == ".." {
			if len(way) > 1 {
				closeAll(way[len(way)-1:])
				way = way[:len(way)-1]
			}
			continue
		}
		info, err := here.Lstat(name)
		switch {
		case err != nil:
			return nil, err
		case info.Mode()&fs.ModeSymlink != 0:
			if links++; links > maxLinks {
				return nil, errors.New("too many symbolic links")
			}
			to, err := here.Readlink(name)
			if err != nil {
				return nil, err
			}
			if filepath.IsAbs(to) {
				closeAll(way[1:])
				way = way[:1]
				to = to[len(filepath.VolumeName(to)):]
			}
			rest = append(pathSteps(to), rest...)
		case info.IsDir():
			if way, err = openDir(way, info, name); err != nil {
				return nil, err
			}
		case len(rest) > 0:
			return nil, syscall.ENOTDIR
		default:
			return openChecked(here, name, info)
		}
	}
	return nil, errIrregular
}

// pathSteps splits a path into its components. It drops "." but keeps "..", whose meaning depends
// on the symbolic links before it.
func pathSteps(path string) []string {
	var list []string
	for p := range strings.SplitSeq(filepath.ToSlash(path), "/") {
		if p != "" && p != "." {
			list = append(list, p)
		}
	}
	return list
}

// openDir opens a subdirectory of the last directory in the parents list and appends it to the
// list. It verifies that the opened directory matches the info argument. The list starts with the
// root directory.
func openDir(parents []*os.Root, info fs.FileInfo, name string) ([]*os.Root, error) {
	var next *os.Root
	var err error
	if info == nil {
		next, err = os.OpenRoot(name)
	} else {
		if info.Mode()&othersSearch == 0 {
			return parents, errPrivate
		}
		next, err = parents[len(parents)-1].OpenRoot(name)
	}
	if err != nil {
		return parents, err
	}
	parents = append(parents, next)
	opened, err := next.Stat(".")
	switch {
	case err != nil:
	case opened.Mode()&othersSearch == 0:
		err = errPrivate
	case info != nil && !os.SameFile(info, opened):
		err = errReplaced
	}
	return parents, err
}

var errReplaced = errors.New("the file was replaced while it was being opened")

// openChecked opens the named file in dir. It verifies that the file is world-readable and matches
// the info argument.
func openChecked(dir *os.Root, name string, info fs.FileInfo) (*os.File, error) {
	switch {
	case info.Mode()&othersRead == 0:
		return nil, errPrivate
	case !info.Mode().IsRegular():
		return nil, errIrregular
	}
	f, err := dir.OpenFile(name, readWithoutWait, 0)
	if err != nil {
		return nil, err
	}
	opened, err := f.Stat()
	switch {
	case err != nil:
	case !os.SameFile(info, opened):
		err = errReplaced
	case opened.Mode()&othersRead == 0:
		err = errPrivate
	}
	if err != nil {
		_ = f.Close() // nothing was written
		return nil, err
	}
	return f, nil
}

func closeAll(dirs []*os.Root) {
	for _, r := range dirs {
		_ = r.Close() // nothing was written
	}
}
