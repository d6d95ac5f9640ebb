package follow

import "os"

// findCopiesOfLost searches for copies of the contents that were just truncated or removed, so that
// their unread rows can be read from the copies.
func (f *Follower) findCopiesOfLost() {
	for _, c := range f.look.cut {
		truncated, size := c.lostErr == nil && f.o.Truncated != nil, c.size
		if f.findCopyOf(c) {
			if truncated {
				f.o.Truncated(c.name, 0)
			}
			continue
		}
		if truncated {
			f.o.Truncated(c.name, size-c.read)
		}
		if c.lostErr != nil && c.size > c.read {
			f.notice(c.path, c.lostErr)
		}
		c.markLost()
	}
}

func (f *Follower) findCopyOf(c *content) bool {
	for _, other := range f.rotatedSiblings(c.realHome) { // first try the files that match the glob
		if other == c || other.isReported() || other.gone || f.all[other.id] == nil ||
			other.path == c.home && !c.resumed {
			continue
		}
		h, err := f.reopen(other)
		switch {
		case err != nil:
		case compressionExt(other.path) != "":
			if f.continueInCompressed(c, h.f, other.size, compressionExt(other.path)) {
				f.markCopy(other)
				return true
			}
		case c.isContinuedIn(h.f, other.size):
			f.open.drop(other)
			delete(f.all, other.id)
			c.round = other.round
			f.switchToFile(c, matchedFile{
				path: other.path, fileStat: fileStat{key: other.key, size: other.size, mod: other.mod},
			})
			return true
		}
	}
	for _, p := range f.look.rotatedCopies(c.realHome) {
		if f.current[p.key] == nil && f.continueInCopy(c, p) {
			return true
		}
	}
	return false
}

func (f *Follower) continueInCopy(c *content, p matchedFile) bool {
	file, path, err := f.openMoved(p.path, p.key)
	if err != nil {
		return false
	}
	defer file.Close() //nolint:errcheck // read-only
	p.path = path
	if ending := compressionExt(p.path); ending != "" {
		return f.continueInCompressed(c, file, p.size, ending)
	}
	if c.isContinuedIn(file, p.size) {
		f.switchToFile(c, p)
		return true
	}
	return false
}

// continueInCompressed switches content c to the decompressed data of its compressed copy.
func (f *Follower) continueInCompressed(c *content, file *os.File, size int64, ending string) bool {
	if !c.isInCompressedFile(file, size, ending) {
		return false
	}
	rest, size, err := c.decompressUnread(file, size, ending)
	if err != nil {
		c.lostErr = f.readFailure(c, err)
		return false
	}
	c.gone, c.ended, c.size, c.changed = false, true, size, f.look.began
	f.open.put(c, rest).pinned = true
	return true
}

// switchToFile switches content c to file p, which is a copy of the content's original file.
func (f *Follower) switchToFile(c *content, p matchedFile) {
	c.key, c.path, c.gone, c.resumed = p.key, "", false, false
	f.current[c.key] = c
	c.setPath(p.path, f.look.began)
	f.update(c, p.fileStat)
}
