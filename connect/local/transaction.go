package local

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/rainsql/rainsql/connect"
)

// Transaction gathers the files that one query writes on this machine's disk. They appear together, to readers of this program also
// where the process is killed meanwhile. A file that the query has read and replaces must still be as it was read. The zero value is
// ready. Safe for concurrent use.
type Transaction struct {
	mu       sync.Mutex
	read     map[string]fileVersion // by path
	writers  []*Writer              // whose content is complete
	prepared bool
}

// Open is the function Open for a file that the query reads.
func (t *Transaction) Open(path, display string) (*File, error) {
	if err := finishInterrupted(filepath.Dir(path)); err != nil {
		return nil, openError(err, display)
	}
	removeKilledAppend(path)
	f, err := Open(path, display)
	if err != nil || f.seq != nil {
		return f, err
	}
	info, err := f.f.Stat()
	if err != nil {
		return nil, errors.Join(openError(err, display), f.Close())
	}
	t.recordRead(path, versionOf(info))
	return f, nil
}

// recordRead remembers the version of a file that is read.
func (t *Transaction) recordRead(path string, now fileVersion) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.read == nil {
		t.read = map[string]fileVersion{}
	}
	if before, ok := t.read[path]; ok && before != now {
		now.several = true
	}
	t.read[path] = now
}

// HasRead reports whether the query has opened a file by this path.
func (t *Transaction) HasRead(path string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, ok := t.read[path]
	return ok
}

// Create is the function Create for a file that appears with the others.
func (t *Transaction) Create(path, display string, mode connect.WriteMode) (*Writer, error) {
	w, err := Create(path, display, mode)
	if err == nil && w.target != "" {
		w.with = t
	}
	return w, err
}

func (t *Transaction) add(w *Writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.writers = append(t.writers, w)
}

// Prepare does all of the commit that may fail or be refused, and makes nothing visible. Publish or Abort follows.
func (t *Transaction) Prepare() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.prepared {
		return nil
	}
	slices.SortStableFunc(t.writers, func(a, b *Writer) int { return cmp.Compare(a.target, b.target) }) // all lock in one order
	read := t.versionsRead()
	for _, w := range t.writers {
		if err := finishInterrupted(filepath.Dir(w.target)); err != nil {
			return w.fail("write failed", err)
		}
		if err := w.prepare(read[ResolvedPath(w.target)]); err != nil {
			return w.fail("write failed", err)
		}
	}
	t.prepared = true
	return nil
}

// versionsRead returns what the query has read, by resolved path; nil if it replaces no file.
func (t *Transaction) versionsRead() map[string]*fileVersion {
	if !slices.ContainsFunc(t.writers, func(w *Writer) bool { return !w.tail && !w.fresh }) {
		return nil
	}
	list := make(map[string]*fileVersion, len(t.read))
	for path, v := range t.read {
		list[ResolvedPath(path)] = &v
	}
	return list
}

// Publish makes the prepared files visible and durable.
func (t *Transaction) Publish() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := t.writers
	t.writers, t.prepared = nil, false
	if len(list) == 0 {
		return nil
	}
	defer t.forgetWritten(list)
	journal, err := writeJournal(list)
	if err != nil {
		return errors.Join(list[0].fail("write failed", err), abortAll(list))
	}
	slices.SortStableFunc(list, func(a, b *Writer) int { return cmp.Compare(b.publishOrder(), a.publishOrder()) })
	for i, w := range list {
		err := w.publish()
		if err == nil {
			continue
		}
		err = w.fail("write failed", err)
		if i == 0 || list[i-1].fresh { // all that is visible can be taken back
			for _, before := range list[:i] {
				err = errors.Join(err, os.Remove(before.target))
			}
			return errors.Join(err, journal.remove(), abortAll(list[i:]), closeAll(list[:i]))
		}
		return errors.Join(err, journal.close(), closeAll(list)) // the next process that needs the files goes on with them
	}
	err = syncFolders(list)
	return errors.Join(err, journal.remove(), closeAll(list))
}

// publishOrder orders the files of a commit: those whose names another process may have taken are first.
func (w *Writer) publishOrder() int {
	if w.fresh && !w.tail {
		return 1
	}
	return 0
}

// Abort drops the files that were not published.
func (t *Transaction) Abort() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := t.writers
	t.writers, t.prepared = nil, false
	return abortAll(list)
}

// IsConsistent reports whether the files that were read are still there, so that none of them is older than another of the same load.
func (t *Transaction) IsConsistent() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.read) < 2 {
		return true
	}
	paths := slices.Collect(maps.Keys(t.read))
	if finishInterrupted(foldersOf(paths)...) != nil {
		return true // which is told where a file is opened
	}
	for path, v := range t.read {
		if info, err := os.Stat(path); err == nil && (v.several || versionOf(info).inode != v.inode) {
			return false
		}
	}
	return true
}

// ForgetReads is called when the query, or the next one, is planned anew: what was read before does not count.
func (t *Transaction) ForgetReads() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.read = nil
}

// forgetWritten drops the versions of files that have been written: a later query of the same script reads the new ones.
func (t *Transaction) forgetWritten(written []*Writer) {
	if len(t.read) == 0 {
		return
	}
	names := map[string]bool{}
	for _, w := range written {
		names[ResolvedPath(w.target)] = true
	}
	maps.DeleteFunc(t.read, func(path string, _ fileVersion) bool { return names[ResolvedPath(path)] })
}

func abortAll(list []*Writer) error {
	var errs []error
	for _, w := range list {
		errs = append(errs, w.drop())
	}
	return errors.Join(errs...)
}

func closeAll(list []*Writer) error {
	var errs []error
	for _, w := range list {
		errs = append(errs, w.close())
	}
	return errors.Join(errs...)
}
