package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// A Snapshot holds open the files of one table as of a single point in time, regardless of
// concurrent writes by other queries.
type Snapshot struct {
	files map[string]*File // by path
}

// maxSnapshotFiles is the maximum number of files in a snapshot. If a table has more, each file is
// read in whatever state it is in when opened.
const maxSnapshotFiles = 8192

// snapshotTries limits the retries of a snapshot when files are replaced or added concurrently.
// growthTries limits the retries when files have only grown. That limit is lower, because logs grow
// constantly.
const snapshotTries, growthTries = 20, 5

// Snapshot opens the files whose paths the given callback returns. The snapshot is nil if there are
// too many files, or if a file is missing on every attempt.
func (t *Transaction) Snapshot(list func() ([]string, error)) (*Snapshot, []string, error) {
	names, err := list()
	if err != nil || len(names) > min(maxSnapshotFiles, descriptorLimit()/4) {
		return nil, names, err
	}
	for try := 0; ; try++ {
		s, err := open(names)
		if err != nil {
			return nil, nil, err
		}
		// If only some of the open files include the changes of a commit, then either that commit
		// is still in progress, or it has since replaced one of the other open files.
		if err := finishInterrupted(dirsOf(names)...); err != nil {
			return nil, nil, errors.Join(err, s.Close())
		}
		now, err := list()
		if err != nil {
			return nil, nil, errors.Join(err, s.Close())
		}
		if s == nil && try == snapshotTries { // the reader of the missing file will report the error
			return nil, names, nil
		}
		if s != nil && slices.Equal(now, names) && s.isCurrent(try < growthTries) || try == snapshotTries {
			for path, f := range s.files {
				if info, err := f.f.Stat(); err == nil {
					t.recordRead(path, versionOf(info))
				}
			}
			return s, names, nil
		}
		if err := s.Close(); err != nil {
			return nil, nil, err
		}
		names = now
	}
}

// open opens the named files. It returns nil if any of them has been removed.
func open(names []string) (*Snapshot, error) {
	s := &Snapshot{files: make(map[string]*File, len(names))}
	for _, name := range names {
		removeKilledAppend(name)
		f, err := Open(name, name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, s.Close()
		}
		if err != nil || f.seq != nil { // the reader of the file will report the error
			continue
		}
		s.files[name] = f
	}
	return s, nil
}

func dirsOf(names []string) (list []string) {
	for _, name := range names {
		if dir := filepath.Dir(name); len(list) == 0 || list[len(list)-1] != dir {
			list = append(list, dir)
		}
	}
	return list
}

// isCurrent reports whether the paths still refer to the open files. If the argument named size is
// true, the files' sizes must also be unchanged.
func (s *Snapshot) isCurrent(size bool) bool {
	for path, f := range s.files {
		mine, err := f.f.Stat()
		if err != nil || size && mine.Size() != f.size {
			return false
		}
		if now, err := os.Stat(path); err != nil || !os.SameFile(mine, now) {
			return false
		}
	}
	return true
}

// File returns the snapshot's file for path, or nil if it has no such file. Closing the result does
// not close the underlying file.
func (s *Snapshot) File(path string) *File {
	if s == nil || s.files[path] == nil {
		return nil
	}
	f := *s.files[path]
	f.shared = true
	return &f
}

// Close closes the files. Their readers must already be closed.
func (s *Snapshot) Close() error {
	if s == nil {
		return nil
	}
	var errs []error
	for _, f := range s.files {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}
