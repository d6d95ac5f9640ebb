package block

import (
	"errors"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
)

// trashTimes records when each file was moved to the trash.
type trashTimes struct {
	emptyLock sync.Mutex // held while emptying the trash
	mu        sync.Mutex // guards addedAt
	addedAt   map[string]time.Time
	opened    time.Time // time assigned to the files already in the trash at Open
}

// add returns a unique name for a file moved to the trash at the given time. The name of a file
// that is still in the trash is not reused, so that removing the earlier file cannot remove the new
// one.
func (t *trashTimes) add(base string, at time.Time) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	name := base
	for n := 2; ; n++ {
		if _, taken := t.addedAt[name]; !taken {
			t.addedAt[name] = at
			return name
		}
		name = base + "." + strconv.Itoa(n)
	}
}

func (t *trashTimes) forget(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.addedAt, name)
}

// timeOf returns when a file was moved to the trash.
func (t *trashTimes) timeOf(name string) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if at, ok := t.addedAt[name]; ok {
		return at
	}
	return t.opened
}

// findTrash records the files that are in the trash when the store is opened.
func (s *Store) findTrash() error {
	s.trash.opened, s.trash.addedAt = s.opts.Now(), map[string]time.Time{}
	list, err := s.disk.List(trashDir)
	if err != nil && !isNotFound(err) {
		return err
	}
	for _, e := range list {
		s.trash.addedAt[e.Name] = s.trash.opened
	}
	return nil
}

// moveToTrash takes a file out of use. The move need not be durable, because a file that reappears
// is just unreferenced.
func (s *Store) moveToTrash(name string) error {
	to := s.trash.add(path.Base(name), s.opts.Now())
	err := s.disk.Rename(name, path.Join(trashDir, to))
	if err != nil {
		s.trash.forget(to)
	}
	if isNotFound(err) {
		return nil
	}
	return err
}

// EmptyTrash permanently removes all files in the trash. It may run concurrently with any other
// method.
func (s *Store) EmptyTrash() error {
	return s.emptyTrash(func(string) bool { return true })
}

// EmptyTrashBefore permanently removes the large blocks that were moved to the trash before t, as
// measured by Options.Now. Files that were already in the trash at Open count as moved at that
// time. It removes all segments regardless of age, because a job that constantly writes small files
// would fill the disk with them. It may run concurrently with any other method.
func (s *Store) EmptyTrashBefore(t time.Time) error {
	return s.emptyTrash(func(name string) bool {
		return strings.Contains(name, sealedSuffix) || strings.Contains(name, openSuffix) ||
			s.trash.timeOf(name).Before(t)
	})
}

func (s *Store) emptyTrash(due func(name string) bool) error {
	s.trash.emptyLock.Lock()
	defer s.trash.emptyLock.Unlock()
	list, err := s.disk.List(trashDir)
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range list {
		if !due(e.Name) {
			continue
		}
		if err := s.disk.Remove(path.Join(trashDir, e.Name)); err != nil && !isNotFound(err) {
			errs = append(errs, err)
			continue
		}
		s.trash.forget(e.Name)
	}
	return errors.Join(errs...)
}
