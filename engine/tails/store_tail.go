package tails

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/sdfs"
)

// A StoreTail follows stored files. It identifies files by ID rather than by name. When a file is
// replaced, it reads the old contents to the end and then the new contents from the start. It also
// finishes reading a file that no longer matches the path because it was removed or renamed. It
// implements Tail.
type StoreTail struct {
	store   *places.Store
	path    string
	options connect.Options
	changed func(ctx context.Context) error // blocks until the namespace may have changed; nil if unsupported
	notice  func(string)
	keys    newKeyWatcher
	later   newFileChecker

	known map[uint64]*StoreFilePosition // keyed by file ID
	taken []*StoreFilePosition
	held  []*sdfs.File  // replaced or removed generations that the epoch is reading
	pause time.Duration // delay before the next poll
	ends  bool          // the query is draining, so the last row needs no newline
}

// A StoreFilePosition is the read position in a stored file.
type StoreFilePosition struct {
	ID, Generation uint64
	// The Name, Version and size fields describe the file as it was last seen.
	Name    string `json:",omitempty"`
	Version uint64 `json:",omitempty"`
	From    int64  // start of the next range
	Lines   int64  // number of newlines before the From offset; 0 if they were not counted
	// Tail is the fingerprint of the bytes before the From offset. It is compared with any file
	// that replaces this one.
	Tail *follow.FileFingerprint `json:",omitempty"`
	// Away is set if the file was fully read and then renamed so that it no longer matches the
	// path. The position is kept in case the file is renamed back.
	Away bool `json:",omitempty"`

	size   int64                   // 0 if not seen yet
	halted uint64                  // a version of the file that is known to have no more complete rows
	to     int64                   // end of the range from the last FindNewRanges
	toTail *follow.FileFingerprint // fingerprint of the bytes before the end of that range
}

// NewStoreTail returns a tail that follows the files that match the path, starting at the given
// position. The watch argument corresponds to engine.Job.Watch.
func NewStoreTail(
	s *places.Store, path string, of connector.Table, from Positions, watch func() func(context.Context) error,
	notice func(string),
) *StoreTail {
	t := &StoreTail{
		store: s, path: path, options: of.Options, notice: notice, keys: newKeyWatcher{
			columns: of.Schema, notice: notice,
		}, later: newFileChecker{columns: of.Schema, notice: notice}, known: map[uint64]*StoreFilePosition{},
	}
	if watch != nil {
		t.changed = watch()
	}
	for _, r := range from.Store[path] {
		t.known[r.ID] = &r
	}
	return t
}

// A storePoll is the result of one poll.
type storePoll struct {
	ended, ranges []FileRange
	// names holds the file names that this poll already includes. A second file with the same name
	// waits for the next poll.
	names map[string]bool
}

func (t *StoreTail) FindNewRanges(ctx context.Context) ([]FileRange, error) {
	found, err := t.listFiles(ctx)
	if err != nil {
		return nil, err
	}
	t.taken = nil
	if err := t.closeHeldFiles(); err != nil {
		return nil, err
	}
	seen := map[uint64]bool{}
	for _, info := range found {
		if t.known[info.ID] == nil {
			t.known[info.ID] = &StoreFilePosition{ID: info.ID, Generation: info.Generation}
		}
		seen[info.ID], t.known[info.ID].Away = true, false
	}
	gone, err := t.missingFiles(ctx, seen)
	if err != nil {
		return nil, err
	}
	l := &storePoll{names: map[string]bool{}}
	for _, info := range gone {
		r := t.known[info.ID]
		more, err := t.pollFile(ctx, l, r, info, true)
		switch {
		case err != nil:
			return nil, err
		case more:
		case info.Generation == 0:
			delete(t.known, r.ID) // it is safe to forget the file, because IDs are never reused
			l.ended = append(l.ended, FileRange{Name: r.Name, Last: true})
		default:
			r.Away = true
		}
	}
	for _, info := range found {
		if _, err := t.pollFile(ctx, l, t.known[info.ID], info, t.ends); err != nil {
			return nil, err
		}
	}
	return append(l.ended, l.ranges...), nil
}

// pollFile finds the next readable range of a file and reports whether there is one. If the
// argument named last is true, no more rows are expected in the file.
func (t *StoreTail) pollFile(
	ctx context.Context, l *storePoll, r *StoreFilePosition, info sdfs.FileInfo, last bool,
) (more bool, err error) {
	p, err := t.unreadReplaced(ctx, r, info)
	if err == nil && p.Empty() && info.Generation != 0 {
		if r.Name != "" && r.Name != info.Name {
			l.ended = append(l.ended, FileRange{Name: r.Name, Last: true})
		}
		p, err = t.nextRange(ctx, r, info, last)
	}
	if err != nil || p.Empty() {
		return false, err
	}
	if !l.names[p.Name] {
		l.names[p.Name] = true
		r.to = p.To
		l.ranges, t.taken = append(l.ranges, p), append(t.taken, r)
	}
	return true, nil
}

// missingFiles returns the files that no longer match the path and may have unread rows. Removed
// files have generation 0.
func (t *StoreTail) missingFiles(ctx context.Context, seen map[uint64]bool) (list []sdfs.FileInfo, err error) {
	var left, away []uint64
	for id, r := range t.known {
		switch {
		case r.Away:
			away = append(away, id)
		case !seen[id]:
			left = append(left, id)
		}
	}
	slices.Sort(away)
	for _, id := range away[:max(0, len(away)-maxRenamedFiles)] {
		delete(t.known, id)
	}
	if len(left) == 0 {
		return nil, nil
	}
	slices.Sort(left)
	all, err := t.store.List(ctx, "")
	for _, id := range left {
		info := sdfs.FileInfo{ID: id}
		if i := slices.IndexFunc(all, func(info sdfs.FileInfo) bool { return info.ID == id }); i >= 0 {
			info = all[i]
		}
		list = append(list, info)
	}
	return list, err
}

// maxRenamedFiles limits how many renamed files are tracked.
const maxRenamedFiles = 1000

// nextRange returns the readable range of a file's current generation.
func (t *StoreTail) nextRange(
	ctx context.Context, r *StoreFilePosition, info sdfs.FileInfo, last bool,
) (FileRange, error) {
	r.Name, r.Version, r.size = info.Name, info.Version, info.Size
	if r.From >= info.Size || r.halted == info.Version && !last {
		return FileRange{}, nil
	}
	p, err := t.readableRange(ctx, r, info, last)
	if errors.Is(err, fs.ErrNotExist) {
		return FileRange{}, nil // the file was just removed
	}
	if err == nil && p.Empty() {
		r.halted = info.Version
	}
	return p, err
}

// listFiles lists the files that currently match the path.
func (t *StoreTail) listFiles(ctx context.Context) ([]sdfs.FileInfo, error) {
	if connect.HasPattern(t.path) {
		return t.store.List(ctx, t.path)
	}
	open, err := t.store.OpenExisting(ctx)
	if open == nil || err != nil {
		return nil, err
	}
	info, err := open.Stat(ctx, t.path)
	if errors.Is(err, sdfs.ErrNotFound) {
		return nil, nil
	}
	return []sdfs.FileInfo{info}, err
}

func (t *StoreTail) readableRange(
	ctx context.Context, r *StoreFilePosition, info sdfs.FileInfo, last bool,
) (FileRange, error) {
	p := FileRange{
		Name: info.Name, From: r.From, To: info.Size, Lines: r.Lines, ID: info.ID, Generation: info.Generation,
	}
	o, err := formats.ResolveOptions(info.Name, info.Name, t.options)
	if err != nil {
		return p, err
	}
	in, err := t.store.Place(ctx).Open(info.Name, info.Name)
	if err != nil {
		return p, err
	}
	defer in.Close() //nolint:errcheck // read-only
	if !formats.CanFollow(info.Name, o) {
		p.From, p.Lines, p.Last = 0, 0, true // an INSERT can extend a Parquet file, which is readable only as a whole
		return p, t.later.check(ctx, in, p, o)
	}
	p.To, err = formats.WholeRowsEnd(ctx, in, r.From, maxEpochBytesOfFile, info.Name, o)
	if p.To == p.From && last && err == nil {
		p.To, p.Last = info.Size, true
	}
	if err == nil {
		t.keys.checkFirstRows(in, p, o, time.Now())
		err = t.later.check(ctx, in, p, o)
	}
	r.toTail = nil
	if tail, ok := follow.Fingerprint(in, p.To); ok {
		r.toTail = &tail
	}
	return p, err
}

func (t *StoreTail) MarkRead() {
	for _, r := range t.taken {
		r.From, r.Tail = r.to, r.toTail
	}
	t.taken, t.pause = nil, 0
}

// SkipPresent implements Tail.
func (t *StoreTail) SkipPresent(ctx context.Context) error { return skipPresentRows(ctx, t) }

// Poll intervals when there are no change notifications. A poll takes microseconds for an embedded
// store, and an RPC for a remote one.
const (
	minPollInterval        = 2 * time.Millisecond
	maxPollInterval        = 20 * time.Millisecond
	maxClusterPollInterval = 200 * time.Millisecond
)

func (t *StoreTail) WaitForChange(ctx context.Context) error {
	latest := maxPollInterval
	if t.store.Remote && t.changed == nil {
		latest = maxClusterPollInterval
	}
	t.pause = min(max(minPollInterval, 2*t.pause), latest)
	if err := Sleep(ctx, t.pause); err != nil || t.changed == nil {
		return err
	}
	return t.changed(ctx) // the sleep above rate-limits polls of a busy store
}

func (t *StoreTail) SavePosition(path string, to Positions) {
	for _, r := range t.known {
		to.Store[path] = append(to.Store[path], *r)
	}
}

func (t *StoreTail) Lag() (bytes int64, files int) {
	for _, r := range t.known {
		if !r.Away {
			bytes, files = bytes+r.size-r.From, files+1
		}
	}
	return bytes, files
}

// EndFiles treats the current end of each file as final. It returns true only the first time that
// it is called.
func (t *StoreTail) EndFiles() (first bool) {
	first, t.ends = !t.ends, true
	return first
}

func (t *StoreTail) Close() error { return t.closeHeldFiles() }
