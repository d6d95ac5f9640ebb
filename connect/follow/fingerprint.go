package follow

import (
	"bytes"
	"io"

	"github.com/zeebo/xxh3"
)

const fingerprintBytes = 1024 // maximum number of bytes that a fingerprint covers

// FileFingerprint identifies a file by the checksum of the Len bytes that precede offset End.
type FileFingerprint struct {
	End int64
	Len int
	Sum uint64
}

// fingerprintAt returns the fingerprint of the bytes just before the end offset. It omits trailing
// NUL bytes, because a writer may preallocate space and fill it later. The ok result is false if
// the file ends before that offset.
func fingerprintAt(in io.ReaderAt, end int64) (p FileFingerprint, ok bool) {
	b := make([]byte, min(end, fingerprintBytes))
	if n, _ := in.ReadAt(b, end-int64(len(b))); n < len(b) {
		return FileFingerprint{}, false
	}
	full := len(b)
	b = bytes.TrimRight(b, "\x00")
	return FileFingerprint{End: end - int64(full-len(b)), Len: len(b), Sum: xxh3.Hash(b)}, true
}

// Fingerprint returns the fingerprint of the bytes just before the end offset. The ok result is
// false if the file ends before that offset.
func Fingerprint(in io.ReaderAt, end int64) (p FileFingerprint, ok bool) {
	return fingerprintAt(in, end)
}

// Matches reports whether the input contains the fingerprinted bytes at their original offset.
func (p FileFingerprint) Matches(in io.ReaderAt) bool { return p.Len > 0 && p.matches(in) }

// matches is like the Matches method, except that an empty fingerprint matches any file.
func (p FileFingerprint) matches(in io.ReaderAt) bool {
	if p.Len == 0 {
		return true
	}
	if p.Len < 0 || p.Len > fingerprintBytes || p.End < int64(p.Len) { // a checkpoint may contain invalid values
		return false
	}
	b := make([]byte, p.Len)
	n, _ := in.ReadAt(b, p.End-int64(p.Len))
	return n == p.Len && xxh3.Hash(b) == p.Sum
}
