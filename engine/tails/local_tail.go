package tails

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/connect/formats"
)

// maxEpochBytesOfFile limits how much of one file an epoch reads, unless a single row is longer. It
// keeps epochs short while amortizing their fixed cost.
const maxEpochBytesOfFile = 256 << 20

// minBytesReadUnchecked is the amount of new data above which an epoch skips the preliminary scan
// for the last complete row. The scan is skipped only if the epoch's end position does not have to
// be known until after the epoch.
const minBytesReadUnchecked = 4 << 20

// A LocalTail follows local files. It implements Tail.
type LocalTail struct {
	path      string
	follower  *follow.Follower
	options   connect.Options
	exactEnds bool // set if an epoch's end offsets must be known before the epoch runs
	notice    func(string)
	keys      newKeyWatcher
	later     newFileChecker
	unread    []*unreadContent // files that may have complete unread rows, in read order
	taken     []*unreadContent // files for which the last FindNewRanges call returned ranges

	drainStart time.Time // when Drain was first called
}

// An unreadContent is a file with bytes that no epoch has read yet.
type unreadContent struct {
	file follow.File
	at   int64 // start of the next range
	to   int64 // end of the range from the last FindNewRanges

	mu   sync.Mutex
	rest int64 // start of the last row, if that row is incomplete
}

// Rest implements scan.GrowingInput.
func (n *unreadContent) Rest(off int64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.rest = min(n.rest, off)
}

// trailers maps each format to the bytes that mark the end of a complete file.
var trailers = map[string]string{"parquet": "PAR1", "arrow": "ARROW1"}

// NewLocalTail returns a tail that follows the files that match the path, starting at the given
// position. If exactEnds is set, an epoch's end offsets are determined before it runs.
func NewLocalTail(
	path string, of connector.Table, exactEnds bool, from Positions, notice func(string),
) (*LocalTail, error) {
	local, err := connect.LocalPath(path)
	if err != nil {
		return nil, err
	}
	t := &LocalTail{
		path: path, options: of.Options, exactEnds: exactEnds, notice: notice,
		keys:  newKeyWatcher{columns: of.Schema, notice: notice},
		later: newFileChecker{columns: of.Schema, notice: notice},
	}
	options := follow.Options{
		Whole:   func(name string) bool { return !formats.CanFollow(name, t.optionsOf(name)) },
		Trailer: func(name string) string { return trailers[t.optionsOf(name).Format] },
		Notice:  func(err error) { notice(err.Error()) },
	}
	if at, ok := from.Local[path]; ok {
		t.follower, err = follow.Resume(local, at.Follow, options)
	} else {
		t.follower, err = follow.New(local, options)
	}
	return t, err
}

// optionsOf returns the options for one file, whose extension determines its compression.
func (t *LocalTail) optionsOf(name string) connect.Options {
	o, err := formats.ResolveOptions(name, name, t.options)
	if err != nil {
		return t.options
	}
	return o
}

func (t *LocalTail) FindNewRanges(ctx context.Context) ([]FileRange, error) {
	found, err := t.follower.FindChanges(ctx)
	if err != nil {
		return nil, err
	}
	for _, x := range found {
		if i := slices.IndexFunc(t.unread, func(n *unreadContent) bool { return n.file.ID == x.ID }); i >= 0 {
			t.unread[i].file = x
			continue
		}
		t.unread = append(t.unread, &unreadContent{file: x, at: x.From})
	}
	var ended, ranges []FileRange
	t.taken = nil
	names := map[string]bool{}
	t.unread = slices.DeleteFunc(t.unread, func(n *unreadContent) bool {
		if err != nil || names[n.file.Name] {
			return false // preserve the write order of files with the same name
		}
		p, bad := t.readableRange(ctx, n)
		switch {
		case ctx.Err() != nil:
			err = context.Cause(ctx)
			return false
		case errors.Is(bad, follow.ErrTruncated):
			return true // any lost rows are picked up from a copy of the file, if one exists
		case errors.Is(bad, fs.ErrNotExist), errors.Is(bad, fs.ErrPermission):
			t.notice(bad.Error())
			return true
		case bad != nil:
			err = bad
			return false
		}
		if p.To == p.From {
			t.follower.Read(n.file.ID, p.To)
			if p.Last {
				ended = append(ended, p)
			}
			return true // the file is found again when it grows
		}
		names[p.Name] = true
		ranges, t.taken = append(ranges, p), append(t.taken, n)
		return false
	})
	return append(ended, ranges...), err
}

// readableRange returns the range of a file that is ready to read: its complete rows, or everything
// if the file has ended.
func (t *LocalTail) readableRange(ctx context.Context, n *unreadContent) (FileRange, error) {
	x := n.file
	p := FileRange{Name: x.Name, From: n.at, To: x.Size, Open: x.Open, Last: x.Ended}
	o := t.optionsOf(x.Name)
	if n.at == 0 && x.Size > 0 {
		if err := t.checkNewFile(ctx, p, o); err != nil {
			return p, err
		}
	}
	if x.Size <= n.at || !formats.CanFollow(x.Name, o) {
		n.to, n.rest = p.To, p.To
		return p, nil
	}
	if left := x.Size - n.at; !t.exactEnds && formats.LeavesRest(x.Name, o) && !x.Ended &&
		left > minBytesReadUnchecked && left <= maxEpochBytesOfFile*4 {
		n.to, n.rest, p.Growing = x.Size, x.Size, n
		return p, nil
	}
	in, err := x.Open()
	if err != nil {
		return p, err
	}
	defer in.Close() //nolint:errcheck // read-only
	if !x.Ended || x.Size-n.at > maxEpochBytesOfFile {
		p.To, err = formats.WholeRowsEnd(ctx, in, n.at, maxEpochBytesOfFile, x.Name, o)
		if p.To == n.at && x.Ended && err == nil {
			p.To = x.Size
		}
	}
	n.to, n.rest, p.Last = p.To, p.To, x.Ended && p.To == x.Size
	if err == nil {
		t.keys.checkFirstRows(in, p, o, time.Now())
	}
	return p, err
}

// checkNewFile checks the columns and layout of a newly found file.
func (t *LocalTail) checkNewFile(ctx context.Context, p FileRange, o connect.Options) error {
	in, err := p.Open()
	if err != nil {
		return err
	}
	return errors.Join(t.later.check(ctx, in, p, o), in.Close())
}

func (t *LocalTail) MarkRead() {
	for _, n := range t.taken {
		to := min(n.to, n.rest)
		if to == n.at {
			n.file.Size = n.at // incomplete row; the file is found again when it grows
		}
		n.at = to
		t.follower.Read(n.file.ID, to)
	}
	t.unread = slices.DeleteFunc(t.unread, func(n *unreadContent) bool { return n.at >= n.file.Size })
	t.taken = nil
}

// SkipPresent implements Tail. A file whose format can be read only in its entirety is listed only
// after it has been unchanged for a short time.
func (t *LocalTail) SkipPresent(ctx context.Context) error {
	known := t.exactEnds
	t.exactEnds = true // the last row of a large file may be incomplete
	defer func() { t.exactEnds = known }()
	for range 2 {
		if err := skipPresentRows(ctx, t); err != nil || formats.CanFollow(t.path, t.optionsOf(t.path)) {
			return err
		}
		if err := Sleep(ctx, 2*follow.Still); err != nil {
			return err
		}
	}
	return nil
}

func (t *LocalTail) SavePosition(path string, to Positions) {
	to.Local[path] = Position{Follow: t.follower.State()}
}

func (t *LocalTail) Lag() (bytes int64, files int) {
	for _, n := range t.unread {
		bytes += n.file.Size - n.at
	}
	return bytes, len(t.follower.State().Files)
}

// maxDrainWait limits how long a draining query waits for the files that are held back.
const maxDrainWait = 5 * time.Second

// Drain reports whether the query should poll again before it ends.
func (t *LocalTail) Drain() bool {
	t.drainStart = cmp.Or(t.drainStart, time.Now())
	return t.follower.IsHoldingBack() && time.Since(t.drainStart) < maxDrainWait
}

// pollInterval is the maximum time between polls when no change is reported.
const pollInterval = time.Minute

func (t *LocalTail) WaitForChange(ctx context.Context) error {
	return t.follower.Wait(ctx, pollInterval)
}
func (t *LocalTail) Close() error { return t.follower.Close() }
