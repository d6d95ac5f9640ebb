package block

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// An unreadable sector counts as damage, just like a checksum mismatch. Its bytes must come from
// another replica, and the local copy must not be counted as a replica.

// A readError records the offset at which a disk read failed, and the I/O error.
type readError struct {
	off int64
	err error
}

func (e *readError) Error() string { return fmt.Sprintf("%s at byte %d", e.reason(), e.off) }

func (e *readError) Unwrap() error { return e.err }

// reason returns the message without the path, which only some file systems include in their
// errors.
func (e *readError) reason() string {
	var errno syscall.Errno
	if errors.As(e.err, &errno) {
		return "disk read error: " + errno.Error()
	}
	return "disk read error: " + e.err.Error()
}

// isDiskError reports whether an error from reading an open file indicates a disk problem, such as
// EIO or another bad-sector error. Resource exhaustion and permission errors do not indicate
// damage.
func isDiskError(err error) bool {
	var errno syscall.Errno
	if !errors.As(err, &errno) || isNotFound(err) || errors.Is(err, fs.ErrPermission) {
		return false
	}
	switch errno {
	case syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.ENOBUFS, syscall.EINTR, syscall.EAGAIN, syscall.EBADF,
		syscall.EINVAL, syscall.EFAULT:
		return false
	}
	return true
}

// readFull fills p. It returns io.ErrUnexpectedEOF if the file is too short, and a *readError if
// the read fails twice with a disk error.
func readFull(f vfs.File, p []byte, off int64) error {
	n, err := f.ReadAt(p, off)
	if n < len(p) && isDiskError(err) {
		n, err = f.ReadAt(p, off)
	}
	switch {
	case n == len(p):
		return nil
	case errors.Is(err, io.EOF):
		return io.ErrUnexpectedEOF
	case isDiskError(err):
		return &readError{off + int64(n), err}
	}
	return err
}

// toCorruptError converts an error from readFull to a *CorruptError if it means that the data at
// off is lost. It returns other errors unchanged.
func toCorruptError(err error, id namespace.BlockID, path string, off int64) error {
	e := &CorruptError{Block: id, Chunk: -1, Path: path, Offset: off}
	var unread *readError
	switch {
	case errors.As(err, &unread):
		e.Offset, e.Reason, e.Err = unread.off, unread.reason(), unread.err
	case errors.Is(err, io.ErrUnexpectedEOF):
		e.Reason = "the disk file is truncated"
	default:
		return err
	}
	return e
}

// An unreadableRange, or hole, is a part of a segment that the disk cannot read.
type unreadableRange struct {
	segmentRange
	err *readError
}

// addHole records a hole that was found after Open. The store's mu must be held.
func (s *segment) addHole(h unreadableRange) {
	if firstHole(s.holes, h.start, h.end) == nil {
		at, _ := slices.BinarySearchFunc(s.holes, h.start, func(have unreadableRange, start int64) int {
			return cmp.Compare(have.start, start)
		})
		s.holes = slices.Insert(s.holes, at, h)
	}
}

// firstHole returns the first hole that overlaps the range [start, end), or nil.
func firstHole(holes []unreadableRange, start, end int64) *unreadableRange {
	for i := range holes {
		if holes[i].start < end && start < holes[i].end {
			return &holes[i]
		}
	}
	return nil
}

// pageBytes is the operating system's unit of file I/O. One bad sector makes its entire page
// unreadable.
var pageBytes = int64(os.Getpagesize())

// partialReader reads the readable parts of a file.
type partialReader struct {
	f     vfs.File
	data  []byte            // the entire file, with zeros in the holes
	holes []unreadableRange // sorted by offset
}

// read reads a range, recording unreadable pages as holes. Disk errors are not returned, but other
// errors are.
func (v *partialReader) read(from, to int64) error {
	for from < to {
		n, err := v.f.ReadAt(v.data[from:to], from)
		if from += int64(n); from == to {
			return nil
		}
		if errors.Is(err, io.EOF) {
			return io.ErrUnexpectedEOF
		}
		if !isDiskError(err) {
			return err
		}
		// A failed read either stopped just before the bad page, or returned no data at all for the
		// range that contains the page.
		page := from / pageBytes * pageBytes
		end := min(page+pageBytes, to)
		var unread *readError
		err = readFull(v.f, v.data[from:end], from)
		if errors.As(err, &unread) {
			v.addHole(page, end, unread)
			from = end
			continue
		}
		if err != nil {
			return err
		}
		half := min(to, (end+to)/2/pageBytes*pageBytes+pageBytes)
		if err := v.read(end, half); err != nil {
			return err
		}
		from = half
	}
	return nil
}

// addHole records that a page is unreadable.
func (v *partialReader) addHole(start, end int64, err *readError) {
	clear(v.data[start:end])
	if n := len(v.holes); n > 0 && v.holes[n-1].end == start {
		v.holes[n-1].end = end
		return
	}
	v.holes = append(v.holes, unreadableRange{segmentRange{start, end}, err})
}

// readSalvageable reads all readable parts of a file of known size. It skips the known holes,
// because a failing disk can take seconds to report each error.
func readSalvageable(f vfs.File, size int64, knownHoles []unreadableRange) ([]byte, []unreadableRange, error) {
	v := partialReader{f: f, data: make([]byte, size)}
	from := int64(0)
	for _, h := range knownHoles {
		if err := v.read(from, h.start); err != nil {
			return nil, nil, err
		}
		v.holes = append(v.holes, h)
		from = h.end
	}
	return v.data, v.holes, v.read(from, size)
}

// readSegment reads the readable parts of a segment that has no valid index. Unreadable parts are
// recorded as faults and mark the segment as damaged. It is called only while opening the store.
func (s *Store) readSegment(f vfs.File, seg *segment) ([]byte, error) {
	data, holes, err := readSalvageable(f, seg.size, seg.holes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.disk.Path(seg.name()), err)
	}
	for _, h := range holes {
		if firstHole(seg.holes, h.start, h.end) != nil {
			continue // the hole was already reported
		}
		seg.damaged = true
		s.faults = append(s.faults, s.holeFault(seg, h))
	}
	seg.holes = holes
	return data, nil
}

func (s *Store) holeFault(seg *segment, h unreadableRange) *CorruptError {
	return &CorruptError{
		Chunk: -1, Path: s.disk.Path(seg.name()), Offset: h.err.off, Reason: h.err.reason(), Err: h.err.err,
	}
}
