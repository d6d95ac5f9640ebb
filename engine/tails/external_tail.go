package tails

import (
	"context"
	"errors"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/engine/places"
)

// An ExternalTail follows remote files, such as the objects in a bucket. These files appear
// atomically, so each is read once. A new version of a file counts as a new file. It implements
// Tail.
type ExternalTail struct {
	store   *places.Store
	path    string
	options connect.Options
	later   newFileChecker

	position ExternalPosition
	taken    []external.FileInfo
	unread   []external.FileInfo // files that were listed but not read yet
	pause    time.Duration       // delay before the next listing
}

// An ExternalPosition identifies the files that have been read: all files modified earlier than the
// Before field, plus those listed in Files.
type ExternalPosition struct {
	Before time.Time
	Files  map[string]ExternalFile `json:",omitempty"` // keyed by URL
}

// An ExternalFile identifies the version of a file that was read.
type ExternalFile struct {
	Version  string
	Modified time.Time
}

// lateFileTime is the maximum delay between a file's modification time and its first appearance in
// a listing. A large object's modification time is the start of its upload.
const lateFileTime = 7 * 24 * time.Hour

// Limits on the input of one epoch. An epoch always reads at least one file, however large.
const (
	maxEpochFiles = 1000
	maxEpochBytes = 1 << 30
)

// NewExternalTail returns a tail that follows the files that match path, starting at the given
// position.
func NewExternalTail(
	s *places.Store, path string, of connector.Table, from Positions, notice func(string),
) *ExternalTail {
	t := &ExternalTail{
		store: s, path: path, options: of.Options, later: newFileChecker{columns: of.Schema, notice: notice},
		position: from.External[path],
	}
	if t.position.Files == nil {
		t.position.Files = map[string]ExternalFile{}
	}
	return t
}

// FindNewRanges implements Tail.
func (t *ExternalTail) FindNewRanges(ctx context.Context) ([]FileRange, error) {
	if len(t.unread) == 0 {
		if err := t.list(ctx); err != nil {
			return nil, err
		}
	}
	t.taken = t.unread[:countEpochFiles(t.unread)]
	open, end, err := t.store.OpenExternal(ctx, t.taken)
	if err != nil {
		return nil, err
	}
	var ranges []FileRange
	for _, f := range t.taken {
		if f.Size == 0 {
			continue
		}
		r := FileRange{Name: f.Address, To: f.Size, Version: f.Version, Last: true}
		if err := t.check(ctx, r, open); err != nil {
			return nil, errors.Join(err, end())
		}
		ranges = append(ranges, r)
	}
	if len(ranges) == 0 {
		t.MarkRead() // empty files have nothing to read
	}
	return ranges, end()
}

// countEpochFiles returns how many of the leading files one epoch reads.
func countEpochFiles(files []external.FileInfo) int {
	bytes := int64(0)
	for i, f := range files {
		if bytes += f.Size; i == maxEpochFiles || i > 0 && bytes > maxEpochBytes {
			return i
		}
	}
	return len(files)
}

// list finds the unread files.
func (t *ExternalTail) list(ctx context.Context) error {
	found, err := t.store.ListExternal(ctx, t.path)
	if err != nil {
		return err
	}
	for _, f := range found {
		if known, ok := t.position.Files[f.Address]; f.Modified.Before(t.position.Before) ||
			ok && known.Version == f.Version {
			continue
		}
		t.unread = append(t.unread, f)
	}
	if len(t.unread) == 0 {
		t.forgetOld()
	}
	return nil
}

// forgetOld compacts the position by replacing old files with a cutoff time. All files before the
// cutoff must have been read.
func (t *ExternalTail) forgetOld() {
	latest := time.Time{}
	for _, f := range t.position.Files {
		if f.Modified.After(latest) {
			latest = f.Modified
		}
	}
	before := latest.Add(-lateFileTime)
	if !before.After(t.position.Before) {
		return
	}
	t.position.Before = before
	for address, f := range t.position.Files {
		if f.Modified.Before(before) {
			delete(t.position.Files, address)
		}
	}
}

// check verifies that a new file shares some columns with the earlier files.
func (t *ExternalTail) check(ctx context.Context, r FileRange, open func(address string) (scan.Input, error)) error {
	o, err := formats.ResolveOptions(r.Name, r.Name, t.options)
	if err != nil {
		return err
	}
	in, err := open(r.Name)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	return t.later.check(ctx, in, r, o)
}

// MarkRead implements Tail.
func (t *ExternalTail) MarkRead() {
	for _, f := range t.taken {
		t.position.Files[f.Address] = ExternalFile{f.Version, f.Modified}
	}
	t.unread = t.unread[len(t.taken):]
	if len(t.taken) > 0 {
		t.pause = 0
	}
	t.taken = nil
}

// SkipPresent implements Tail.
func (t *ExternalTail) SkipPresent(ctx context.Context) error {
	err := t.list(ctx)
	t.taken = t.unread
	t.MarkRead()
	return err
}

// The interval between listings grows while no new files appear, because each listing costs money.
const (
	minListInterval = time.Second
	maxListInterval = 10 * time.Second
)

// WaitForChange implements Tail.
func (t *ExternalTail) WaitForChange(ctx context.Context) error {
	t.pause = min(max(minListInterval, 2*t.pause), maxListInterval)
	return Sleep(ctx, t.pause)
}

// SavePosition implements Tail.
func (t *ExternalTail) SavePosition(path string, to Positions) { to.External[path] = t.position }

// Lag implements Tail.
func (t *ExternalTail) Lag() (bytes int64, files int) {
	for _, f := range t.unread {
		bytes += f.Size
	}
	return bytes, len(t.unread)
}

// Close implements Tail.
func (*ExternalTail) Close() error { return nil }
