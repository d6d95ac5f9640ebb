package tails

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/engine/places"
)

// An ExternalTail follows remote files, such as the objects in a bucket. These files appear
// atomically, so each is read once. If a new version of a file starts with the previous one, only
// the added rows are read. Any other new version counts as a new file. It implements Tail.
type ExternalTail struct {
	store   *places.Store
	path    string
	options connect.Options
	later   newFileChecker

	position ExternalPosition
	taken    []external.FileInfo
	// the contents of the files that are being read and can still grow, keyed by URL
	contents map[string]*ExternalContents
	unread   []external.FileInfo // files that were listed but not read yet
	pause    time.Duration       // delay before the next listing
}

// An ExternalPosition identifies the files that have been read: all files that were modified
// earlier than the time in the field named Before, plus those listed in the Files field.
type ExternalPosition struct {
	Before time.Time
	Files  map[string]ExternalFile `json:",omitempty"` // keyed by URL
}

// An ExternalFile identifies the version of a file that was read.
type ExternalFile struct {
	Version  string
	Modified time.Time
	// Contents is nil if the file cannot be read incrementally, or was read by an earlier release.
	Contents *ExternalContents `json:",omitempty"`
}

// ExternalContents identifies the bytes that were read, so that they can be recognized at the start
// of a later version.
type ExternalContents struct {
	Size       int64
	Head, Tail follow.FileFingerprint
}

// lateFileTime is the maximum delay between a file's modification time and its first appearance in
// a listing. The delay can be long, because the modification time of a large object is the start of
// its upload.
const lateFileTime = 7 * 24 * time.Hour

// Limits on the input of one epoch. An epoch always reads at least one file, no matter how large it
// is.
const (
	maxEpochFiles = 1000
	maxEpochBytes = 1 << 30
)

// NewExternalTail returns a tail that follows the files that match the path, starting at the given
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
	t.contents = map[string]*ExternalContents{}
	for _, f := range t.taken {
		if f.Size == 0 {
			continue
		}
		r := FileRange{Name: f.Address, To: f.Size, Version: f.Version, Last: true}
		if err := t.inspect(ctx, &r, open); err != nil {
			return nil, errors.Join(err, end())
		}
		if !r.Empty() {
			ranges = append(ranges, r)
		}
	}
	if len(ranges) == 0 {
		t.MarkRead() // the files are empty or have no new rows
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

// inspect moves the start of a range past the rows that were read from an earlier version of the
// file. It also verifies that a new file shares some columns with the earlier files.
func (t *ExternalTail) inspect(ctx context.Context, r *FileRange, open func(address string) (scan.Input, error)) error {
	o, err := formats.ResolveOptions(r.Name, r.Name, t.options)
	if err != nil {
		return err
	}
	in, err := open(r.Name)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	// the sizes differ if the server applies a content encoding to the file
	if formats.CanFollow(r.Name, o) && in.Size() == r.To {
		now, err := identifyContents(in)
		if before := t.position.Files[r.Name].Contents; err == nil && now != nil && before != nil {
			r.From, err = before.newRowsStart(in)
		}
		if err != nil {
			return err
		}
		t.contents[r.Name] = now
	}
	return t.later.check(ctx, in, *r, o)
}

// comparedObjectBytes is the number of bytes that are compared at each end of a remote file.
const comparedObjectBytes = 1024

// A window is an in-memory copy of part of a file. Fingerprints are computed from the copy rather
// than from the file, because the fingerprint functions cannot distinguish a failed request from
// different contents.
type window struct {
	from  int64
	bytes []byte
}

// windowBefore reads the bytes that precede an offset.
func windowBefore(in io.ReaderAt, end int64) (window, error) {
	w := window{from: max(0, end-comparedObjectBytes)}
	w.bytes = make([]byte, end-w.from)
	if n, err := in.ReadAt(w.bytes, w.from); n < len(w.bytes) {
		return w, cmp.Or(err, io.ErrUnexpectedEOF)
	}
	return w, nil
}

func (w window) ReadAt(p []byte, off int64) (int, error) {
	return bytes.NewReader(w.bytes).ReadAt(p, off-w.from)
}

// readEnds reads the start and the end of the first part of a file, up to the given size. It
// returns the fingerprints of both ends, and the trailing bytes. The fingerprints are nil unless
// the file is plain text.
func readEnds(in io.ReaderAt, size int64) (*ExternalContents, window, error) {
	head, err := windowBefore(in, min(size, comparedObjectBytes))
	if err != nil || bytes.IndexByte(head.bytes, 0) >= 0 { // the file is compressed or is UTF-16
		return nil, head, err
	}
	tail, err := windowBefore(in, size)
	if err != nil {
		return nil, tail, err
	}
	c := &ExternalContents{Size: size}
	c.Head, _ = follow.Fingerprint(head, int64(len(head.bytes)))
	c.Tail, _ = follow.Fingerprint(tail, size)
	return c, tail, nil
}

func identifyContents(in scan.Input) (*ExternalContents, error) {
	c, _, err := readEnds(in, in.Size())
	return c, err
}

// newRowsStart returns the offset of the first row in a file that was not part of the earlier
// version c. It returns 0 if the file does not start with that version.
func (c *ExternalContents) newRowsStart(in scan.Input) (int64, error) {
	// A new version that has the same size must have changed somewhere, even if its first and last
	// bytes are the same.
	if c.Size <= 0 || c.Size > in.Size() || c.Size == in.Size() && c.Size > 2*comparedObjectBytes {
		return 0, nil
	}
	prefix, tail, err := readEnds(in, c.Size)
	if err != nil || prefix == nil || *prefix != *c {
		return 0, err
	}
	if c.Size == in.Size() || bytes.HasSuffix(tail.bytes, []byte("\n")) {
		return c.Size, nil
	}
	// The earlier version had no final newline. If its last row has grown since, read that row
	// again.
	next := make([]byte, min(2, in.Size()-c.Size))
	if n, err := in.ReadAt(next, c.Size); n < len(next) {
		return 0, cmp.Or(err, io.ErrUnexpectedEOF)
	}
	if next[0] == '\n' || string(next) == "\r\n" {
		return c.Size + int64(bytes.IndexByte(next, '\n')) + 1, nil
	}
	for {
		if i := bytes.LastIndexByte(tail.bytes, '\n'); i >= 0 || tail.from == 0 {
			return tail.from + int64(i) + 1, nil
		}
		if tail, err = windowBefore(in, tail.from); err != nil {
			return 0, err
		}
	}
}

// MarkRead implements Tail.
func (t *ExternalTail) MarkRead() {
	for _, f := range t.taken {
		t.position.Files[f.Address] = ExternalFile{f.Version, f.Modified, t.contents[f.Address]}
	}
	t.unread = t.unread[len(t.taken):]
	if len(t.taken) > 0 {
		t.pause = 0
	}
	t.taken, t.contents = nil, nil
}

// SkipPresent implements Tail.
func (t *ExternalTail) SkipPresent(ctx context.Context) error {
	err := t.list(ctx)
	t.taken, t.contents = t.unread, map[string]*ExternalContents{}
	latest := slices.SortedFunc(slices.Values(t.taken), func(a, b external.FileInfo) int {
		return b.Modified.Compare(a.Modified)
	})
	latest = latest[:min(len(latest), maxSkippedFingerprints)]
	if err == nil {
		err = t.identifySkipped(ctx, latest)
	}
	t.MarkRead()
	return err
}

// maxSkippedFingerprints limits how many files SkipPresent opens. The most recently modified files
// are the most likely to grow.
const maxSkippedFingerprints = 100

// identifySkipped records a fingerprint of the contents of each skipped file. A file that cannot be
// inspected is still skipped.
func (t *ExternalTail) identifySkipped(ctx context.Context, files []external.FileInfo) error {
	files = slices.DeleteFunc(files, func(f external.FileInfo) bool {
		o, err := formats.ResolveOptions(f.Address, f.Address, t.options)
		return f.Size == 0 || err != nil || !formats.CanFollow(f.Address, o)
	})
	open, end, err := t.store.OpenExternal(ctx, files)
	if err != nil {
		return err
	}
	for _, f := range files {
		if in, err := open(f.Address); err == nil {
			if in.Size() == f.Size {
				t.contents[f.Address], _ = identifyContents(in)
			}
			_ = in.Close() // the file was only read
		}
	}
	return end()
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
func (t *ExternalTail) Lag() (size int64, files int) {
	for _, f := range t.unread {
		size += f.Size
	}
	return size, len(t.unread)
}

// Close implements Tail.
func (*ExternalTail) Close() error { return nil }
