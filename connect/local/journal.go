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

// A journal lists the files of a commit that are about to get their names. It lies in the folder that all of them have in common, and
// is locked by the process that works on it. If that process is killed, the next one that reads or writes below the folder finishes its work.

// journalName is the name of a journal.
const journalName = ".rainsql-commit"

// journalEntry is one file of a commit. The paths are relative to the folder of the journal.
type journalEntry struct {
	From  string `json:"from,omitempty"` // the temporary file; "": the rows are there, and To only loses its mark
	To    string `json:"to"`
	Fresh bool   `json:"fresh,omitempty"` // To must be free
}

// journal is that of a commit at work; nil for a commit that needs none.
type journal struct{ f *os.File }

// writeJournal begins the visible part of a commit. There is no journal for a single file, nor where the common folder cannot be
// written: a process that is killed there may leave some of the files old.
func writeJournal(list []*Writer) (*journal, error) {
	if len(list) < 2 {
		return nil, nil
	}
	dir := filepath.Dir(ResolvedPath(list[0].target))
	for _, w := range list[1:] {
		dir = commonFolder(dir, filepath.Dir(ResolvedPath(w.target)))
	}
	entries := make([]journalEntry, len(list))
	for i, w := range list {
		e := journalEntry{Fresh: w.fresh}
		var err error
		if !w.marked {
			if e.From, err = filepath.Rel(dir, filepath.Join(filepath.Dir(ResolvedPath(w.target)), filepath.Base(w.f.Name()))); err != nil {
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
		return nil, nil //nolint:nilerr // a folder that cannot be written
	}
	_, err = f.Write(text)
	for err = errors.Join(err, f.Sync()); err == nil; {
		if err = renameIfAbsent(f.Name(), name); !errors.Is(err, fs.ErrExist) {
			break
		}
		err = finishInterrupted(dir) // that of another commit
	}
	if err == nil {
		err = syncDir(dir)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	return &journal{f: f}, nil
}

// commonFolder returns the deepest folder that has both.
func commonFolder(a, b string) string {
	for a != b && a != filepath.Dir(a) {
		if len(a) < len(b) {
			a, b = b, a
		}
		a = filepath.Dir(a)
	}
	return a
}

// remove ends a commit whose files are all there.
func (j *journal) remove() error {
	if j == nil {
		return nil
	}
	return errors.Join(os.Remove(j.name()), j.f.Close())
}

func (j *journal) name() string { return filepath.Join(filepath.Dir(j.f.Name()), journalName) }

// close leaves a commit to the next process.
func (j *journal) close() error {
	if j == nil {
		return nil
	}
	return j.f.Close()
}

// journalWait bounds the wait for a commit of another process, which takes milliseconds.
const journalWait = 10 * time.Second

// finishInterrupted waits for the commits that are at work on files of some folders, or of the folders above them, and goes on with
// those whose process was killed.
func finishInterrupted(folders ...string) error {
	done := map[string]bool{}
	for _, dir := range folders {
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
			return nil //nolint:nilerr // it is that of another user, or on a file system without locks
		}
		time.Sleep(time.Millisecond)
	}
}

// replayJournal gives the files of a journal their names, where its process was killed before it had. The journal is locked.
func replayJournal(f *os.File, name string) error {
	now, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) { // another process has finished it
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
	folders := map[string]bool{}
	for _, e := range entries {
		if !filepath.IsLocal(e.To) || e.From != "" && (!filepath.IsLocal(e.From) || !temporaryName.MatchString(filepath.Base(e.From))) {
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
		folders[filepath.Dir(to)] = true
	}
	for folder := range folders {
		if err := syncDir(folder); err != nil {
			return err
		}
	}
	return os.Remove(name)
}
