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

// A Transaction collects the local files that one query writes and publishes them together. For
// rainsql readers, this is atomic even if the process is killed. If the query replaces a file that
// it also read, the commit fails if that file has changed since the read. The zero value is ready
// to use. A Transaction is safe for concurrent use.
type Transaction struct {
	mu       sync.Mutex
	read     map[string]fileVersion // by path
	writers  []*Writer              // writers whose content is complete
	prepared bool
}

// Open is like the package-level Open, but records the version of the file that the query reads.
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

// recordRead records the version of a file that the query read.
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

// HasRead reports whether the query has opened path.
func (t *Transaction) HasRead(path string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, ok := t.read[path]
	return ok
}

// Create is like the package-level Create, but the file is published with the transaction.
func (t *Transaction) Create(path, display string, mode connect.WriteMode) (*Writer, error) {
	w, err := Create(path, display, mode)
	if err == nil && w.target != "" {
		w.txn = t
	}
	return w, err
}

func (t *Transaction) add(w *Writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.writers = append(t.writers, w)
}

// Prepare performs the steps of the commit that can fail, without making anything visible. It must
// be followed by Publish or Abort.
func (t *Transaction) Prepare() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.prepared {
		return nil
	}
	// lock in a consistent order to avoid deadlock
	slices.SortStableFunc(t.writers, func(a, b *Writer) int { return cmp.Compare(a.target, b.target) })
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

// versionsRead returns the versions that the query read, by resolved path. It returns nil if the
// query replaces no files.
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
		if i == 0 || list[i-1].fresh { // only new files have been published so far, so they can be rolled back
			for _, before := range list[:i] {
				err = errors.Join(err, os.Remove(before.target))
			}
			return errors.Join(err, journal.remove(), abortAll(list[i:]), closeAll(list[:i]))
		}
		// the next process that uses the files will finish the commit
		return errors.Join(err, journal.close(), closeAll(list))
	}
	err = syncDirs(list)
	return errors.Join(err, journal.remove(), closeAll(list))
}

// publishOrder returns the file's priority in a commit. New files are published first, because
// another process may have taken their names.
func (w *Writer) publishOrder() int {
	if w.fresh && !w.tail {
		return 1
	}
	return 0
}

// Abort discards the files that were not published.
func (t *Transaction) Abort() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := t.writers
	t.writers, t.prepared = nil, false
	return abortAll(list)
}

// IsConsistent reports whether every file that the query read is still in place, that is, none has
// been replaced. In that case, the query has not mixed files from before and after a commit.
func (t *Transaction) IsConsistent() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.read) < 2 {
		return true
	}
	paths := slices.Collect(maps.Keys(t.read))
	if finishInterrupted(dirsOf(paths)...) != nil {
		return true // the error is reported when a file is opened
	}
	for path, v := range t.read {
		if info, err := os.Stat(path); err == nil && (v.several || versionOf(info).inode != v.inode) {
			return false
		}
	}
	return true
}

// ForgetReads clears the recorded reads. It is called before a query is planned or replanned.
func (t *Transaction) ForgetReads() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.read = nil
}

// forgetWritten drops the recorded versions of the written files, because later queries in the same
// script read the new versions.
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
