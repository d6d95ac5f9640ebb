package follow

import (
	"cmp"
	"path/filepath"
	"time"
)

// A content is one generation of a file's data. A generation starts when the file is created or
// truncated. Only the follower modifies a content, and it holds its lock while doing so.
type content struct {
	id       uint64
	name     string // the file's name when it was first seen, in the same form as the glob
	home     string // path at which the glob first matched the file
	realHome string // the home path with symlinks resolved; rotated names are derived from it
	path     string // path at which the glob last matched the file
	file     string // the path field with symlinks resolved
	key      Key
	whole    bool // the file can be read only in its entirety

	read    int64           // offset up to which the caller has committed the data
	size    int64           // size at the last poll
	mod     int64           // modification time; compared only for equality
	meta    int64           // inode change time
	settled bool            // the modification time is old enough that another write would have changed it
	head    FileFingerprint // fingerprint of the first bytes; grows with the file
	tail    FileFingerprint // fingerprint of the bytes just before the read offset
	last    FileFingerprint // fingerprint of the final bytes at the time of the last listing

	first       []byte    // the first bytes, if this process has read them
	predecessor *content  // the previous content at this path; this content may turn out to be its continuation
	since       time.Time // time of the poll that first found the file
	deferredAt  uint64    // number of the last poll that held this content back because it may continue in another file

	round       uint64    // last poll in which the glob matched the file
	changed     time.Time // time of the last poll that saw a change
	away        time.Time // when the file was moved away from its home path; zero if it is still there
	missed      time.Time // when the glob stopped matching; zero if it still matches
	listed      int64     // size of the file when it was last reported to the caller
	retry       bool      // set if the caller could not read the bytes that were reported to it
	ended       bool      // no more data is expected
	endReported bool      // set once the caller has been notified that the content has ended
	resumed     bool      // the content was restored from a checkpoint, and its file has not been found yet
	removed     bool      // the file has been unlinked
	gone        bool      // the data is no longer accessible
	lostErr     error     // why the data is inaccessible
	late        int       // number of times the file grew after it appeared to end
}

// setPath records the path at which the glob matched the content's file.
func (c *content) setPath(path string, now time.Time) {
	if path == c.home {
		c.away = time.Time{}
	} else if c.away.IsZero() {
		c.away = now
	}
	if path == c.path {
		return
	}
	c.path, c.file = path, path
	if file, err := filepath.EvalSymlinks(path); err == nil {
		c.file = file
	}
	if c.realHome == "" {
		c.realHome = c.file
	}
}

// update records the result of a stat and reports whether the size or modification time changed.
func (c *content) update(s fileStat, now time.Time) bool {
	news := s.size != c.size || s.mod != c.mod
	c.removed, c.resumed, c.meta = s.removed, false, s.changed
	c.settled = isSettled(s, now)
	if news {
		if c.ended && !c.whole {
			c.late++
		}
		c.size, c.mod, c.changed = s.size, s.mod, now
		c.ended, c.endReported = false, false
	}
	return news
}

// markLost records that the unread data is no longer accessible.
func (c *content) markLost() { c.gone, c.ended, c.size = true, true, c.read }

// hasUpdates reports whether the content has new data or has ended since the caller was last
// notified.
func (c *content) hasUpdates() bool {
	if c.whole && !c.ended {
		return false
	}
	return c.size > max(c.listed, c.read) || c.retry && c.size > c.read || c.ended &&
		!c.endReported && (c.isReported() || c.size > c.read)
}

// endsAt returns the time at which the content will be considered ended unless it changes first.
// The ok result is false for a file that may grow indefinitely. The timeout increases each time the
// file grows after appearing to end.
func (c *content) endsAt(idleTime time.Duration) (at time.Time, ok bool) {
	idleTime <<= min(3*c.late, 12)
	switch {
	case c.whole:
		return c.changed.Add(Still), true
	case c.away.IsZero():
		return at, false
	case c.away.After(c.changed):
		return c.away.Add(idleTime), true
	}
	return c.changed.Add(idleTime), true
}

// isReported reports whether the content has ever been returned to the caller.
func (c *content) isReported() bool { return c.listed > 0 || c.read > 0 }

// canBeForgotten reports whether the follower can drop a content that no longer matches the glob.
// Such a content is retained for a while, for two reasons: compressed copies of it must be
// recognized, and a poll can miss a file that is being renamed.
func (c *content) canBeForgotten(now time.Time) bool {
	return c.ended && c.read >= c.size && now.Sub(c.changed) > endedFileTime &&
		now.Sub(cmp.Or(c.missed, c.away)) > endedFileTime
}
