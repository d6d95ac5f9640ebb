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

// StoreTail follows files of the store. A file is its id, whatever its name is. The content before a replacement is read to the end, then the new
// content from the beginning; so is the content before a removal, or before a rename to a name outside the path. It implements tail.
type StoreTail struct {
	store   *places.Store
	path    string
	options connect.Options
	changed func(ctx context.Context) error // returns once the names of the store may have changed; nil: nothing tells
	notice  func(string)
	keys    newKeyWatcher
	later   newFileChecker

	known map[uint64]*StoreFilePosition // by id
	taken []*StoreFilePosition
	held  []*sdfs.File  // contents that no name leads to any more, while an epoch reads them
	pause time.Duration // until the next look
	ends  bool          // nothing more is waited for: a last row without a line end counts
}

// StoreFilePosition is the read position in a file of the store.
type StoreFilePosition struct {
	ID, Generation uint64
	Name           string                  `json:",omitempty"` // as last seen, as are version and size
	Version        uint64                  `json:",omitempty"`
	From           int64                   // where the next stretch begins
	Lines          int64                   // that end before; 0: not counted
	Tail           *follow.FileFingerprint `json:",omitempty"` // of the last bytes before From: they tell whether a file that was replaced has the same rows
	Away           bool                    `json:",omitempty"` // the path does not name it any more, and all of it was read: it is remembered in case that it comes back

	size   int64                   // 0: not seen yet
	halted uint64                  // the version without further whole rows
	to     int64                   // where the stretch ends that look gave
	toTail *follow.FileFingerprint // as Tail, of that place
}

// NewStoreTail follows the files of a path from a position on. watch is as engine.Job has it.
func NewStoreTail(s *places.Store, path string, of connector.Table, from Positions, watch func() func(context.Context) error, notice func(string)) *StoreTail {
	t := &StoreTail{store: s, path: path, options: of.Options, notice: notice, keys: newKeyWatcher{columns: of.Schema, notice: notice}, later: newFileChecker{columns: of.Schema, notice: notice}, known: map[uint64]*StoreFilePosition{}}
	if watch != nil {
		t.changed = watch()
	}
	for _, r := range from.Store[path] {
		t.known[r.ID] = &r
	}
	return t
}

// storePoll is the result of a look.
type storePoll struct {
	ended, stretches []FileRange
	names            map[string]bool // of the stretches: another file may have had the name before, and then one of them waits for the next look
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
			delete(t.known, r.ID) // an id is never used again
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
	return append(l.ended, l.stretches...), nil
}

// pollFile finds the next readable stretch of a file, and reports whether there is one. With last, no more rows are expected of the file.
func (t *StoreTail) pollFile(ctx context.Context, l *storePoll, r *StoreFilePosition, info sdfs.FileInfo, last bool) (more bool, err error) {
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
		l.stretches, t.taken = append(l.stretches, p), append(t.taken, r)
	}
	return true, nil
}

// missingFiles finds the files that the path does not name any more and that may have unread rows. Those that were removed have no generation.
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

// maxRenamedFiles is how many files are remembered that were renamed away.
const maxRenamedFiles = 1000

// nextRange returns the readable stretch of a file as it is.
func (t *StoreTail) nextRange(ctx context.Context, r *StoreFilePosition, info sdfs.FileInfo, last bool) (FileRange, error) {
	r.Name, r.Version, r.size = info.Name, info.Version, info.Size
	if r.From >= info.Size || r.halted == info.Version && !last {
		return FileRange{}, nil
	}
	p, err := t.readableRange(ctx, r, info, last)
	if errors.Is(err, fs.ErrNotExist) {
		return FileRange{}, nil // it was removed just now
	}
	if err == nil && p.Empty() {
		r.halted = info.Version
	}
	return p, err
}

// listFiles lists the files that there are now.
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

func (t *StoreTail) readableRange(ctx context.Context, r *StoreFilePosition, info sdfs.FileInfo, last bool) (FileRange, error) {
	p := FileRange{Name: info.Name, From: r.From, To: info.Size, Lines: r.Lines, ID: info.ID, Generation: info.Generation}
	o, err := formats.ResolveOptions(info.Name, info.Name, t.options)
	if err != nil {
		return p, err
	}
	in, err := t.store.Place(ctx).Open(info.Name, info.Name)
	if err != nil {
		return p, err
	}
	defer in.Close() //nolint:errcheck // only read
	if !formats.CanFollow(info.Name, o) {
		p.Last = true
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

// The wait between two looks if nothing reports changes. A look takes microseconds in this process, and a call if the store is elsewhere.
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
	return t.changed(ctx) // the pause was for a store that changes all the time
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

// EndFiles has the files end where they end now, and reports whether that is new.
func (t *StoreTail) EndFiles() (first bool) {
	first, t.ends = !t.ends, true
	return first
}

func (t *StoreTail) Close() error { return t.closeHeldFiles() }
