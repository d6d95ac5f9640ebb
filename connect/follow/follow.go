package follow

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"sync"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect"
)

// Options configures a Follower. The zero value is suitable for log files.
type Options struct {
	// Whole reports whether the named file can be read only in its entirety. FindChanges returns
	// such a file once, after it has stopped changing. If Whole is nil, all files are read
	// incrementally.
	Whole func(name string) bool
	// Trailer returns the bytes that mark the end of a complete file of the named file's format, or
	// "" if the format has no such marker. FindChanges returns a file that ends with its trailer
	// right away, without waiting for the file to stop changing. Trailer may be nil.
	Trailer func(name string) string
	// Notice is called once for each non-fatal problem, such as an unreadable file or a missing
	// directory. It is called during FindChanges and must not call the follower.
	Notice func(error)
	// Truncated is called for each truncated file, and receives the number of unread bytes that
	// were lost. The number is 0 if those bytes still exist in a copy of the file, or if the
	// follower had not seen any unread bytes. It does not include bytes written since the last
	// poll. Truncated has the same restrictions as Notice, and may be nil.
	Truncated func(name string, unread int64)
	// Quiet is how long a rotated or removed file must go without growing before it is considered
	// ended, since its writer may not have noticed the rotation yet. A file that duplicates another
	// is held back for the same duration. It may be a copy, and the original may be about to be
	// truncated or removed. The default is 1 second.
	Quiet time.Duration
	// Open is the maximum number of files to keep open. The default is half of the process's limit.
	Open int
}

const (
	// how long a file must stay unchanged before it is read, if it can be read only in its entirety
	Still         = 200 * time.Millisecond
	endedFileTime = time.Minute // how long to track an ended file that no longer matches the glob
)

// A Follower follows the files that match one glob. It is safe for concurrent use.
type Follower struct {
	pattern string // the glob, after filepath.Clean
	base    string // leading directories of the pattern that contain no wildcards
	written string // the base directory as written by the caller
	o       Options
	alerts  *changeWatcher

	mu       sync.Mutex
	next     uint64              // last ID assigned
	all      map[uint64]*content // all followed contents, by ID
	current  map[Key]*content    // current content of each file
	round    uint64              // number of polls so far
	looked   time.Time           // start time of the last poll
	open     openFiles
	closed   bool
	notified map[string]string       // last notice issued for each subject
	dirs     map[string]*rotationDir // directories in which files may be rotated
	pacing   lookSchedule
	look     scanState
}

// New returns a follower of the files that match the pattern now or in the future. The caller must
// close it.
func New(pattern string, o Options) (*Follower, error) {
	clean := filepath.Clean(pattern)
	if pattern == "" || !doublestar.ValidatePathPattern(clean) {
		return nil, &connect.Error{
			File: pattern, Msg: "is not a valid glob",
			Hint: "check for unclosed brackets; *, ?, [a-z], {a,b} and ** are special",
		}
	}
	o.Quiet = cmp.Or(o.Quiet, time.Second)
	f := &Follower{
		pattern: clean, o: o, alerts: newChangeWatcher(),
		all: map[uint64]*content{}, current: map[Key]*content{}, notified: map[string]string{},
		dirs: map[string]*rotationDir{},
	}
	f.base, _ = doublestar.SplitPattern(filepath.ToSlash(clean))
	f.written, _ = doublestar.SplitPattern(filepath.ToSlash(pattern))
	f.open.limit = cmp.Or(o.Open, maxOpenFiles())
	return f, nil
}

// Read records that the caller has consumed a file up to the given offset. FindChanges does not
// list the remainder again until the file grows or ends. A caller that reads a file in several
// steps must therefore keep using the File value that it already has.
func (f *Follower) Read(id uint64, to int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if c := f.all[id]; c != nil && to > c.read {
		f.advance(c, to)
	}
}

// Unread returns the files that have unconsumed bytes, including files that FindChanges has not
// returned yet because they may still change or may be copies. Only the ID and Name fields are set.
func (f *Follower) Unread() (list []File) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.all {
		if !c.gone && c.size > c.read {
			list = append(list, File{ID: c.id, Name: c.name})
		}
	}
	return list
}

// IsHoldingBack reports whether a file has bytes that FindChanges has not reported yet, because the
// file may still change or may be a copy.
func (f *Follower) IsHoldingBack() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.all {
		if !c.gone && c.size > max(c.read, c.listed) {
			return true
		}
	}
	return false
}

// Wait blocks until it is worth polling again, the atMost duration elapses, or ctx is done. If ctx
// is done, it returns ctx.Err().
func (f *Follower) Wait(ctx context.Context, atMost time.Duration) error {
	f.mu.Lock()
	w := f.pacing.window(time.Now())
	f.mu.Unlock()
	return f.alerts.wait(ctx, w.within(atMost))
}

var errClosed = errors.New("the follower is closed")

// Close closes all files. Open inputs can no longer be read, but State can still be called.
func (f *Follower) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	f.open.closeAll()
	return f.alerts.close()
}
