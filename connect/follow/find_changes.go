package follow

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"
)

// scanState holds the state of one poll.
type scanState struct {
	began     time.Time
	before    time.Time // start time of the previous poll, or of this poll if it is the first
	changed   bool
	matched   map[Key]bool    // files that match the glob
	fresh     []matchedFile   // matching files that were not previously known
	moved     int             // number of files that moved or disappeared
	realHomes map[string]bool // original names, before any rotation, of all previously known files
	// contents whose files were truncated, or vanished while the follower did not have them open
	cut []*content

	// These caches are filled on demand, so that a directory is not read once per file when many
	// files disappear at the same time.
	siblings map[string][]*content               // all followed contents, by unrotated name
	files    map[string]map[Key]string           // file paths, by directory and key
	beside   map[string]map[string][]matchedFile // rotated files, by directory and unrotated name
}

// FindChanges returns the files that have grown or ended since FindChanges last returned them.
// Files that share a name are returned oldest first.
func (f *Follower) FindChanges(ctx context.Context) ([]File, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := ctx.Err(); err != nil { // cancellation is checked only here, so that a poll is never left half done
		return nil, err
	}
	if f.closed {
		return nil, errClosed
	}
	f.round++
	f.pacing.due = time.Time{}
	now := time.Now()
	f.look = scanState{began: now, before: cmp.Or(f.looked, now)}
	f.looked = now
	// make several passes, because one pass can miss a file that is being renamed
	for pass, known := 0, 0; pass < 3; pass++ {
		found, err := f.matchingFiles()
		if err != nil {
			return nil, err
		}
		f.compareFiles(found)
		f.checkMissingFiles()
		if known == f.look.moved+len(f.look.fresh) {
			break
		}
		known = f.look.moved + len(f.look.fresh)
	}
	fresh := append(f.findMissedFiles(), f.look.fresh...)
	slices.SortStableFunc(fresh, func(a, b matchedFile) int { return ByAge(a.path, b.path) })
	for _, p := range fresh {
		f.followContent(p)
	}
	f.look.siblings = nil // invalidate the cache, which lacks the new contents
	f.noteOlderRotated(fresh)
	f.findCopiesOfLost()
	f.alerts.watch(f.watchedDirs())
	list := f.changedFiles()
	f.pacing.setPause(f.look.began, f.look.changed || len(fresh)+len(list) > 0)
	f.look = scanState{}
	return list, nil
}

// compareFiles compares the known contents with the files that match the glob.
func (f *Follower) compareFiles(found []matchedFile) {
	at := make(map[string]Key, len(found))
	for _, p := range found {
		at[p.path] = p.key
	}
	f.look.fresh, f.look.matched = nil, make(map[Key]bool, len(found))
	for _, p := range found {
		c := f.current[p.key]
		if f.look.matched[p.key] || c != nil && p.path != c.path && at[c.path] == c.key {
			continue // a file with two names is read once, under its first name
		}
		f.look.matched[p.key] = true
		if c != nil && !f.hasContent(c, p.fileStat) {
			f.markEnded(c)
			c = nil
		}
		if c == nil {
			f.look.fresh = append(f.look.fresh, p)
			continue
		}
		c.round, c.missed = f.round, time.Time{}
		there := c.away.IsZero()
		c.setPath(p.path, f.look.began)
		if there && !c.away.IsZero() {
			f.look.moved++
		}
		f.update(c, p.fileStat)
	}
}

// checkMissingFiles updates the contents whose files no longer match the glob.
func (f *Follower) checkMissingFiles() {
	for _, c := range f.current {
		if c.round == f.round {
			continue
		}
		c.missed = cmp.Or(c.missed, f.look.began)
		if c.away.IsZero() {
			c.away = f.look.began
			f.look.moved++
		}
		var s fileStat
		h, err := f.reopen(c)
		if err == nil {
			s, err = statFile(h.f)
		}
		if err != nil || !f.hasContent(c, s) {
			c.lostErr = err
			f.markEnded(c)
		} else {
			f.update(c, s)
		}
	}
}

func (f *Follower) update(c *content, s fileStat) {
	if c.update(s, f.look.began) {
		f.look.changed = true
		f.open.markUsed(c)
	}
	if at, ends := c.endsAt(f.o.Quiet); ends && !c.ended {
		if c.ended = !at.After(f.look.began) || c.whole && f.hasTrailer(c); !c.ended {
			f.pacing.lookBy(at)
		}
	}
}

// hasTrailer reports whether a file ends with the trailer of its format. The file must be more than
// twice as long as the trailer, because such formats also start with the same bytes.
func (f *Follower) hasTrailer(c *content) bool {
	if f.o.Trailer == nil {
		return false
	}
	want := f.o.Trailer(c.name)
	if want == "" || c.size <= 2*int64(len(want)) {
		return false
	}
	h, err := f.reopen(c)
	if err != nil {
		return false
	}
	got := make([]byte, len(want))
	_, err = h.f.ReadAt(got, c.size-int64(len(want)))
	return err == nil && string(got) == want
}

// followContent starts following a new content.
func (f *Follower) followContent(p matchedFile) {
	f.next++
	c := &content{id: f.next, name: p.name, home: cmp.Or(p.home, p.path), realHome: p.realHome, key: p.key}
	if f.look.matched[p.key] {
		c.round = f.round
	}
	c.whole = f.o.Whole != nil && f.o.Whole(p.name)
	c.setPath(p.path, f.look.began)
	c.predecessor, c.since = f.predecessorOf(c), f.look.began
	f.all[c.id], f.current[c.key] = c, c
	f.update(c, p.fileStat)
}

// markEnded records that a content has been removed from its file or has become inaccessible.
func (f *Follower) markEnded(c *content) {
	c.gone, c.away = true, f.look.began
	delete(f.current, c.key)
	f.open.drop(c)
	f.look.cut = append(f.look.cut, c)
	f.look.moved++
}

// changedFiles returns the files that have updates, and drops the files that are finished.
func (f *Follower) changedFiles() []File {
	var list []File
	// visit a file before its copies, which have older names
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(f.all))) {
		c := f.all[id]
		if !f.resolvePredecessor(c) || c.deferredAt == f.round {
			continue
		}
		if c.hasUpdates() && (c.isReported() || !f.isHeldBack(c)) && f.takeFingerprints(c) {
			list = append(list, File{
				ID: c.id, Name: c.name, From: c.read, Size: c.size, Ended: c.ended, Removed: c.removed, f: f, c: c,
			})
			c.listed, c.endReported, c.retry = c.size, c.ended, false
		}
		if c.round != f.round && c.canBeForgotten(f.look.began) {
			f.open.drop(c)
			delete(f.all, c.id)
			delete(f.notified, c.path)
			if f.current[c.key] == c {
				delete(f.current, c.key)
			}
		}
	}
	slices.Reverse(list)
	return list
}
