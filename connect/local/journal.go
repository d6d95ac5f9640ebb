package local

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/rainsql/rainsql/internal/vfs"
)

// A journal lists the files that a commit is about to rename into place. It is stored in their
// closest common directory and is locked by the committing process. If that process is killed, the
// next process that reads or writes under the directory finishes the commit.

// journalName is the file name of a journal.
const journalName = ".rainsql-commit"

// A journalEntry describes one file of a commit. Paths are relative to the journal's directory.
type journalEntry struct {
	// From is the path of the temporary file. It is empty for an append, because committing an
	// append only removes the target's mark.
	From  string `json:"from,omitempty"`
	To    string `json:"to"`
	Fresh bool   `json:"fresh,omitempty"` // if set, the file named by the To field must not exist yet
}

// A journal is the open journal file of a commit in progress. It is nil if the commit needs no
// journal.
type journal struct{ f *os.File }

// writeJournal writes a commit's journal, before any file is published. It returns nil if the
// commit has a single file, or if the common directory is not writable. In the latter case, a
// killed process may leave only some of the files updated.
func writeJournal(list []*Writer) (*journal, error) {
	if len(list) < 2 {
		return nil, nil
	}
	dir := filepath.Dir(ResolvedPath(list[0].target))
	for _, w := range list[1:] {
		dir = commonDir(dir, filepath.Dir(ResolvedPath(w.target)))
	}
	entries := make([]journalEntry, len(list))
	for i, w := range list {
		e := journalEntry{Fresh: w.fresh}
		var err error
		if !w.marked {
			if e.From, err = filepath.Rel(dir,
				filepath.Join(filepath.Dir(ResolvedPath(w.target)), filepath.Base(w.f.Name()))); err != nil {
				return nil, err
			}
		}
		if e.To, err = filepath.Rel(dir, ResolvedPath(w.target)); err != nil {
			return nil, err
		}
		entries[i] = e
	}
	text, err := json.Marshal(entries)
	if err != nil {
		return nil, err
	}
	name := filepath.Join(dir, journalName)
	removeOrphanedFiles(name)
	f, err := createBeside(name, 0o666)
	if err != nil {
		return nil, nil //nolint:nilerr // the directory is not writable
	}
	_, err = f.Write(text)
	for err = errors.Join(err, f.Sync()); err == nil; {
		if err = renameIfAbsent(f.Name(), name); !errors.Is(err, fs.ErrExist) {
			break
		}
		err = finishInterrupted(dir) // another commit's journal is in the way
	}
	if err == nil {
		err = syncDir(dir)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	return &journal{f: f}, nil
}

// commonDir returns the deepest directory that contains both a and b.
func commonDir(a, b string) string {
	for a != b && a != filepath.Dir(a) {
		if len(a) < len(b) {
			a, b = b, a
		}
		a = filepath.Dir(a)
	}
	return a
}

// remove deletes the journal after all files have been published.
func (j *journal) remove() error {
	if j == nil {
		return nil
	}
	return errors.Join(os.Remove(j.name()), j.f.Close())
}

func (j *journal) name() string { return filepath.Join(filepath.Dir(j.f.Name()), journalName) }

// close closes the journal but leaves it on disk, so that the next process finishes the commit.
func (j *journal) close() error {
	if j == nil {
		return nil
	}
	return j.f.Close()
}

// journalWait limits the wait for another process's commit, which normally takes milliseconds.
const journalWait = 10 * time.Second

// finishInterrupted waits for commits in progress in the given directories or their ancestors, and
// finishes any commit whose process was killed.
func finishInterrupted(dirs ...string) error {
	done := map[string]bool{}
	for _, dir := range dirs {
		for dir = ResolvedPath(dir); !done[dir]; dir = filepath.Dir(dir) {
			done[dir] = true
			if err := finishJournal(filepath.Join(dir, journalName)); err != nil {
				return err
			}
		}
	}
	return nil
}

func finishJournal(name string) error {
	begin := time.Now()
	for {
		f, err := openOptional(name, os.O_RDWR)
		if f == nil {
			return err
		}
		free, lockErr := vfs.TryLock(f, false)
		if free && isOwn(f) {
			return errors.Join(replayJournal(f, name), f.Close())
		}
		if err := f.Close(); err != nil {
			return err
		}
		if free || lockErr != nil || time.Since(begin) > journalWait {
			return nil //nolint:nilerr // another user's journal, or locking is not supported
		}
		time.Sleep(time.Millisecond)
	}
}

// replayJournal performs the renames that a killed process did not complete. The caller must hold
// the journal's lock.
func replayJournal(f *os.File, name string) error {
	now, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) { // another process already finished the commit
		return nil
	}
	if err != nil {
		return err
	}
	if mine, err := f.Stat(); err != nil || !os.SameFile(mine, now) {
		return err
	}
	text, err := io.ReadAll(f)
	if err != nil {
		return err
	}
	var entries []journalEntry
	if err := json.Unmarshal(text, &entries); err != nil {
		return os.Remove(name)
	}
	dir := filepath.Dir(name)
	dirs := map[string]bool{}
	for _, e := range entries {
		if !filepath.IsLocal(e.To) ||
			e.From != "" && (!filepath.IsLocal(e.From) || !temporaryName.MatchString(filepath.Base(e.From))) {
			continue
		}
		from, to := filepath.Join(dir, e.From), filepath.Join(dir, e.To)
		var err error
		switch {
		case e.From == "":
			err = removeMark(to)
		case e.Fresh:
			if err = renameIfAbsent(from, to); errors.Is(err, fs.ErrExist) {
				err = os.Remove(from)
			}
		default:
			err = renameBeside(from, to)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		dirs[filepath.Dir(to)] = true
	}
	for d := range dirs {
		if err := syncDir(d); err != nil {
			return err
		}
	}
	return os.Remove(name)
}
