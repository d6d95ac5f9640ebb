package follow

import (
	"errors"
	"io"
	"time"
)

// Resolution of file modification times. Some file systems store whole seconds, and FAT has a
// resolution of two seconds.
const (
	tick       = 20 * time.Millisecond
	coarseTick = 2 * time.Second
)

// isSettled reports whether a file's modification time is old enough that another write would be
// sure to change it.
func isSettled(s fileStat, now time.Time) bool {
	age := now.Sub(time.Unix(0, s.mod)).Abs()
	return age > coarseTick || age > tick && s.mod%int64(time.Second) != 0
}

// minSparseSize is the minimum file size at which a leading hole is skipped. Such a hole appears
// when a writer continues at its old offset after a copy-and-truncate rotation.
const minSparseSize = 1 << 20

// hasContent reports whether a file still starts with the known content c. It compares bytes rather
// than sizes, because a truncated file may have grown past the read offset since the last poll.
func (f *Follower) hasContent(c *content, s fileStat) bool {
	if s.size < c.read {
		return false
	}
	unchanged := s.size == c.size && s.mod == c.mod
	if unchanged && c.settled && s.changed == c.meta {
		return true
	}
	if c.whole && c.endReported && !unchanged {
		return false // the file was rewritten, possibly with the same first and last bytes
	}
	h, err := f.reopen(c)
	if err != nil {
		return true // assume that the content is unchanged
	}
	return c.isIntact(h.f)
}

// isIntact reports whether the input matches the fingerprints of content c. Bytes after the
// committed read offset may change, because some writers roll back an unfinished row.
func (c *content) isIntact(in io.ReaderAt) bool {
	return c.head.matches(in) && c.endFingerprint().matches(in)
}

func (c *content) endFingerprint() FileFingerprint {
	if c.tail.Len == 0 {
		return c.last
	}
	return c.tail
}

// takeFingerprints updates the fingerprints of content c and reports whether the content is
// readable.
func (f *Follower) takeFingerprints(c *content) bool {
	if c.gone {
		return true
	}
	h, err := f.reopen(c)
	if err != nil {
		f.notice(c.path, err)
		return false
	}
	if !c.isReported() && !c.whole && c.size >= minSparseSize {
		if c.read = endOfHole(h.f, c.size); c.read == c.size {
			c.read = 0
			return false // the file has no data yet
		}
	}
	head := c.head
	if head.Len < fingerprintBytes {
		sure := c.size // bytes after the read offset may still change
		if c.read > 0 {
			sure = c.read
		}
		if longer, ok := fingerprintAt(h.f, min(sure, fingerprintBytes)); ok {
			head = longer
		}
	}
	if c.first == nil {
		c.first = make([]byte, min(c.size, f.openingBytes()))
		n, _ := h.f.ReadAt(c.first, 0)
		c.first = c.first[:n]
	}
	last, ok := fingerprintAt(h.f, c.size)
	if !ok || !c.isIntact(h.f) || !head.matches(h.f) { // the file is unreadable, or was truncated after the stat call
		f.noticeUnreadable(c, h.f)
		c.settled = false
		f.pacing.pause = 0
		return false
	}
	delete(f.notified, c.path)
	c.head = head
	c.last = last
	return true
}

// noticeUnreadable issues a notice if reading the first or last byte of the file fails.
func (f *Follower) noticeUnreadable(c *content, in io.ReaderAt) {
	for _, at := range []int64{0, max(0, c.size-1)} {
		if _, err := in.ReadAt(make([]byte, 1), at); err != nil && !errors.Is(err, io.EOF) {
			f.notice(c.path, err)
			return
		}
	}
}

// advance moves the read offset of content c. If the file was truncated during the read, it keeps
// the old fingerprints so that the next poll detects the truncation.
func (f *Follower) advance(c *content, to int64) {
	to = min(to, c.listed)
	if c.gone {
		c.read = to
		return
	}
	h, err := f.reopen(c)
	if err == nil {
		tail, ok := fingerprintAt(h.f, to)
		if ok && c.isIntact(h.f) {
			c.tail = tail
			if c.head.End > to {
				c.head = tail // limit the head fingerprint to bytes that were read
			}
		} else {
			c.settled = false
			c.tail = c.endFingerprint()
		}
	}
	c.read = to
}
