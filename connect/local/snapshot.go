package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Snapshot holds files open that are read as one table: all are as they were at one moment, whatever other queries write meanwhile.
type Snapshot struct {
	files map[string]*File // by path
}

// maxSnapshotFiles bounds the files of a snapshot. Of more each is read as it is when its turn comes.
const maxSnapshotFiles = 8192

// snapshotTries is how often a snapshot is taken anew because files were replaced or added meanwhile, growthTries how often because
// they have grown: some are logs, which always do.
const snapshotTries, growthTries = 20, 5

// Snapshot opens the files whose paths list returns. It returns nil for too many, and if one is missing at each try.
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
		// A commit that some of the files show and others do not is either at work now, or has replaced one of these others.
		if err := finishInterrupted(foldersOf(names)...); err != nil {
			return nil, nil, errors.Join(err, s.Close())
		}
		now, err := list()
		if err != nil {
			return nil, nil, errors.Join(err, s.Close())
		}
		if s == nil && try == snapshotTries { // the error is told by the code that reads the missing file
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

// open opens the files; nil if one has been removed.
func open(names []string) (*Snapshot, error) {
	s := &Snapshot{files: make(map[string]*File, len(names))}
	for _, name := range names {
		removeKilledAppend(name)
		f, err := Open(name, name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, s.Close()
		}
		if err != nil || f.seq != nil { // the error is told by the code that reads the file
			continue
		}
		s.files[name] = f
	}
	return s, nil
}

func foldersOf(names []string) (list []string) {
	for _, name := range names {
		if dir := filepath.Dir(name); len(list) == 0 || list[len(list)-1] != dir {
			list = append(list, dir)
		}
	}
	return list
}

// isCurrent reports whether the paths still lead to the files that are open, and whether these have their size still if that matters.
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

// File returns a file of the snapshot, whose Close leaves it open; nil: it has none of this path.
func (s *Snapshot) File(path string) *File {
	if s == nil || s.files[path] == nil {
		return nil
	}
	f := *s.files[path]
	f.shared = true
	return &f
}

// Close closes the files, whose readers are closed by then.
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
