package follow

import (
	"bytes"
	"io"
	"os"
)

const maxRotationSet = 2000 // maximum number of rotated files per log; a larger set is not searched for copies

// rotatedSiblings returns the known files that were rotated from the same original name as the
// given path.
func (f *Follower) rotatedSiblings(path string) []*content {
	if f.look.siblings == nil {
		f.look.siblings = map[string][]*content{}
		for _, c := range f.all {
			stem, _ := splitRotatedName(c.realHome)
			f.look.siblings[stem] = append(f.look.siblings[stem], c)
			// after app.log is renamed to app.1.log, it may be compressed to app.1.log.gz
			if now, _ := splitRotatedName(c.path); now != stem {
				f.look.siblings[now] = append(f.look.siblings[now], c)
			}
		}
	}
	stem, _ := splitRotatedName(path)
	if all := f.look.siblings[stem]; len(all) <= maxRotationSet {
		return all
	}
	return nil
}

// isContinuedIn reports whether a file matches all fingerprints of content c, and can therefore be
// assumed to contain the rest of that content.
func (c *content) isContinuedIn(in io.ReaderAt, size int64) bool {
	return c.head.Len+c.endFingerprint().Len > 0 && size >= c.read && c.isIntact(in) &&
		(size < c.last.End || c.last.matches(in))
}

// isCopy reports whether file p is a copy of a followed file.
func (f *Follower) isCopy(p matchedFile) bool {
	file, _, err := f.openMoved(p.path, p.key)
	if err != nil {
		return false
	}
	defer file.Close() //nolint:errcheck // read-only
	for _, c := range f.rotatedSiblings(p.path) {
		if f.beginsWithFile(c, file, p.size) || c.isContinuedIn(file, p.size) {
			return true
		}
	}
	return false
}

// beginsWithFile reports whether the first bytes of the input, up to the given size, are a prefix
// of content c. It compares only the start and the end of that range.
func (f *Follower) beginsWithFile(c *content, in io.ReaderAt, size int64) bool {
	if c.gone || size == 0 || size > c.size || size >= c.head.End && !c.head.matches(in) {
		return false
	}
	h, err := f.reopen(c)
	if err != nil {
		return false
	}
	last, ok := fingerprintAt(in, size)
	return ok && last.matches(h.f)
}

// isHeldBack reports whether content c may be a copy of a file that was already read, and should
// therefore be skipped for now or permanently. A duplicate counts as a copy only if the original is
// removed at about the same time. Otherwise, identical files are treated as distinct.
func (f *Follower) isHeldBack(c *content) bool {
	all := f.rotatedSiblings(c.realHome)
	if len(all) < 2 {
		return false
	}
	h, err := f.reopen(c)
	if err != nil {
		return false
	}
	first := firstBytes(h.f, c.size, c.path)
	for _, other := range all {
		if other == c || !other.isReported() || other.home == c.path || !other.canBeginWith(first) {
			continue
		}
		removed := other.removed || other.gone
		until := c.changed.Add(f.o.Quiet)
		early := !removed && until.After(f.look.before) // give the previous poll time to see the truncation
		if !f.isCopyOf(h.f, c, other, removed) {
			if early && !f.isUnchanged(other) {
				f.pacing.lookBy(f.look.began) // the file was just truncated; the next poll will switch to the copy
				return true
			}
			continue
		}
		if early {
			f.pacing.lookBy(until)
			return true
		}
		if removed || c.round != f.round { // always skip a copy that does not match the glob
			f.markCopy(c)
			return true
		}
	}
	return false
}

// isUnchanged reports whether a file still has the known content.
func (f *Follower) isUnchanged(c *content) bool {
	h, err := f.reopen(c)
	return err == nil && c.isIntact(h.f)
}

// canBeginWith reports whether the given leading bytes are consistent with content c. They are
// consistent if either one could be a prefix of the other.
func (c *content) canBeginWith(first []byte) bool {
	return len(first) > 0 && (len(first) < c.head.Len || c.head.matches(bytes.NewReader(first)))
}

// isCopyOf reports whether a file is a copy of another content, given that their first bytes
// already match. A compressed file is checked only if the verify flag is set, because the check
// requires decompressing the file.
func (f *Follower) isCopyOf(file *os.File, c, other *content, verify bool) bool {
	if compressionExt(c.path) == "" {
		return f.beginsWithFile(other, file, c.size)
	}
	return !verify || other.isInCompressedFile(file, c.size, compressionExt(c.path))
}

// markCopy marks content c as a copy that must not be read.
func (f *Follower) markCopy(c *content) {
	f.takeFingerprints(c)
	c.listed, c.read, c.tail, c.ended, c.endReported = c.size, c.size, c.last, true, true
}
