package follow

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"
	"time"
)

// missedLooks is the number of consecutive polls that may miss a matching file while the file is
// being renamed. The file must stay in the State during that time, or it would be read again.
const missedLooks = 3

// A State is the serializable position of a follower. It records the bytes that the caller has
// consumed. Its size is proportional to the number of files that currently exist, not to the number
// of files ever seen.
type State struct {
	Next  uint64 // last ID assigned
	Files []Position
	Old   []Key // rotated files that need not be read
}

// A Position records how far one file has been read.
type Position struct {
	ID         uint64
	Name       string // same as File.Name
	Home, Spot string // the file's original path, before and after resolving symlinks
	Path       string // current path
	Key        Key
	Read, Size int64
	Mod        int64 // modification time
	Head, Tail FileFingerprint
	Ended      bool // the caller has been notified of the end
	Gone       bool // the file was read and removed; its position is kept for a minute to recognize copies
}

// State returns the follower's current position. Its lists are in a deterministic order.
func (f *Follower) State() State {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer func() { f.look.siblings = nil }()
	s := State{Next: f.next}
	old := map[Key]bool{}
	for _, d := range f.dirs {
		for k := range d.old {
			old[k] = true
		}
	}
	last := map[string]*content{} // keyed by original, unrotated name
	for _, c := range f.all {
		if before := last[c.realHome]; before == nil || before.id < c.id {
			last[c.realHome] = c
		}
	}
	for _, c := range f.all {
		gone := c.gone || c.removed && c.read >= c.size
		switch {
		case gone && last[c.realHome] != c && !f.mayBeCompressedCopy(c):
		case !gone && !c.away.IsZero() && f.round-c.round > missedLooks && c.endReported && c.read >= c.size &&
			last[c.realHome] != c:
			old[c.key.local()] = true
		default:
			s.Files = append(s.Files, Position{
				ID: c.id, Name: c.name, Home: c.home, Spot: c.realHome, Path: c.file, Key: c.key,
				Read: c.read, Size: c.size, Mod: c.mod, Head: c.head, Tail: c.tail, Ended: c.endReported, Gone: gone,
			})
		}
	}
	slices.SortFunc(s.Files, func(a, b Position) int { return cmp.Compare(a.ID, b.ID) })
	s.Old = slices.SortedFunc(maps.Keys(old), func(a, b Key) int {
		return cmp.Or(cmp.Compare(a.Ino, b.Ino), cmp.Compare(a.Born, b.Born))
	})
	return s
}

// Resume returns a follower that continues from the State of an earlier follower with the same
// pattern. Bytes that the caller had not marked as consumed with Read are reported again.
func Resume(pattern string, s State, o Options) (*Follower, error) {
	f, err := New(pattern, o)
	if err != nil {
		return nil, err
	}
	f.next = s.Next
	for _, p := range s.Files {
		c := &content{
			id: p.ID, name: p.Name, home: p.Home, realHome: p.Spot, path: p.Home, file: p.Path, key: p.Key,
			whole: o.Whole != nil && o.Whole(p.Name), read: max(p.Read, 0), size: p.Size, mod: p.Mod,
			listed: max(p.Read, 0),
			head:   p.Head, tail: p.Tail, resumed: true, changed: time.Now(),
		}
		c.ended = p.Ended && c.read >= c.size
		c.endReported = c.ended
		f.next = max(f.next, c.id)
		f.all[c.id] = c
		if c.gone = p.Gone; c.gone {
			c.away, c.ended, c.endReported = time.Now(), true, true
		} else {
			f.current[c.key] = c
		}
		dir := filepath.Dir(c.realHome)
		if f.dirs[dir] == nil {
			f.dirs[dir] = &rotationDir{old: map[Key]int{}}
			for _, k := range s.Old {
				f.dirs[dir].ignoreFile(k)
			}
		}
	}
	return f, nil
}

// mayBeCompressedCopy reports whether a compressed file of the same log may still turn out to be a
// copy of content c.
func (f *Follower) mayBeCompressedCopy(c *content) bool {
	return slices.ContainsFunc(f.rotatedSiblings(c.realHome), func(other *content) bool {
		return compressionExt(other.path) != "" && !other.isReported()
	})
}

// Recognize reports whether the files that match the pattern are the files recorded in state s,
// even if their directory has moved. The result named certain is false if the files match only by
// content, as copies would.
func Recognize(ctx context.Context, pattern string, s State) (same, certain bool, err error) {
	f, err := Resume(pattern, s, Options{})
	if err != nil {
		return false, false, err
	}
	defer f.Close() //nolint:errcheck // read-only
	keys := map[*content]Key{}
	for _, c := range f.all {
		if c.read > 0 {
			keys[c] = c.key.local()
		}
	}
	if _, err := f.FindChanges(ctx); err != nil {
		return false, false, err
	}
	for c, before := range keys {
		if f.all[c.id] == c && !c.gone && c.round == f.round {
			same, certain = true, certain || c.key.local() == before
		}
	}
	return same, certain, nil
}
