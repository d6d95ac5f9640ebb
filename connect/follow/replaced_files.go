package follow

import (
	"bytes"
	"path/filepath"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
)

const (
	manyOpenFiles = 10_000 // if more files than this are tracked, fewer leading bytes of each file are cached
	// how long to wait for a file that starts like its predecessor to become a complete copy
	copyTime  = time.Minute
	copyPause = 10 // how long such a copy may stop growing, as a multiple of Options.Quiet
)

// openingBytes returns how many leading bytes of each content are cached verbatim. These bytes show
// whether a file is being rewritten with the same rows or with different rows.
func (f *Follower) openingBytes() int64 {
	if len(f.all) > manyOpenFiles {
		return 64
	}
	return fingerprintBytes
}

// predecessorOf returns the content that was previously read at the same path as c, provided that
// the earlier content has lost its file. Otherwise it returns nil. A content loses its file if the
// file is truncated, removed or replaced, or if the file system changes the file's identity on the
// first write.
func (f *Follower) predecessorOf(c *content) (last *content) {
	for _, old := range f.rotatedSiblings(c.path) {
		if old != c && old.path == c.path && old.isReported() && (last == nil || old.id > last.id) {
			last = old
		}
	}
	if c.whole {
		if last != nil {
			f.notice(c.path, &connect.Error{File: c.name, Msg: "was rewritten, so all of its rows are read again"})
		}
		return nil
	}
	if last == nil || last.gone || last.removed {
		return last
	}
	if isBackup(f.look.findRenamed(filepath.Dir(last.file), last.key)) {
		return last
	}
	if h := f.open.get(last); h != nil {
		if s, err := statFile(h.f); err == nil && s.key == c.key { // this happens to files in a container image
			return last
		}
	}
	return nil
}

// isBackup reports whether path looks like a backup file created by an editor or sed.
func isBackup(path string) bool {
	ext := filepath.Ext(path)
	return strings.HasSuffix(path, "~") || ext == ".bak" || ext == ".orig" || ext == ".backup"
}

// resolvePredecessor reports whether c is new content that should be reported to the caller.
// Programs such as rsync and cp rewrite a file with its old rows plus new ones. In that case, c is
// not new, and the follower continues reading its predecessor from the new file. Neither content is
// reported as long as c could still turn out to be such a copy.
func (f *Follower) resolvePredecessor(c *content) (isSeparate bool) {
	old := c.predecessor
	if old == nil {
		return true
	}
	h, err := f.reopen(c)
	switch {
	case err != nil, old.path != c.path: // the predecessor has since been found under another name
	case old.head.Len > 0 && c.size >= old.read && old.isIntact(h.f):
		f.open.drop(c)
		delete(f.all, c.id)
		old.round, old.missed = f.round, c.missed
		f.replaceFile(old, matchedFile{
			path: c.path, fileStat: fileStat{key: c.key, size: c.size, mod: c.mod, removed: c.removed},
		})
		return false
	case c.size < old.read && old.beginsLike(h, c.size):
		until := c.since.Add(f.o.Quiet)
		if c.size >= old.head.End { // the entire known prefix matches
			until = earlier(c.since.Add(copyTime), c.changed.Add(copyPause*f.o.Quiet))
		}
		if until.After(f.look.began) {
			f.pacing.lookBy(until)
			old.deferredAt = f.round
			return false
		}
	}
	c.predecessor = nil
	return true
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// replaceFile switches content c to a copy of its file, which may contain additional rows.
func (f *Follower) replaceFile(c *content, p matchedFile) {
	f.open.drop(c)
	if f.current[c.key] == c {
		delete(f.current, c.key)
	}
	c.lostErr = nil
	f.switchToFile(c, p)
}

// copyOfRemoved returns the content that continues in the rotated file p, or nil if there is none.
// A content qualifies if its own file has been removed and its rows are a prefix of p.
func (f *Follower) copyOfRemoved(p matchedFile) *content {
	if compressionExt(p.path) != "" {
		return nil
	}
	for _, c := range f.rotatedSiblings(p.path) {
		if !c.removed || c.gone || c.whole || !c.isReported() || c.head.Len == 0 || p.size < c.read {
			continue
		}
		file, _, err := f.openMoved(p.path, p.key)
		if err != nil {
			return nil
		}
		same := c.isIntact(file)
		_ = file.Close() // the file was only read, so the error does not matter
		if same {
			return c
		}
	}
	return nil
}

// beginsLike reports whether the start of a file, up to the given size, may be a prefix of content
// c.
func (c *content) beginsLike(h *openFileHandle, size int64) bool {
	head := make([]byte, min(size, c.read, int64(len(c.first))))
	n, _ := h.f.ReadAt(head, 0)
	return n == len(head) && bytes.HasPrefix(c.first, head) && (size < c.head.End || c.head.matches(h.f))
}
