package tails

import (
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

// maxEpochBytesOfFile is how many bytes of a file an epoch reads at most, but for a longer row: an epoch is to end before long, and to be worth its cost.
const maxEpochBytesOfFile = 256 << 20

// minBytesReadUnchecked is how many bytes of a file are not looked through before an epoch reads them, if it may tell afterwards how far it came.
const minBytesReadUnchecked = 4 << 20

// LocalTail follows files of this machine. It implements tail.
type LocalTail struct {
	path      string
	follower  *follow.Follower
	options   connect.Options
	exactEnds bool // how far an epoch reads must be known before it runs
	notice    func(string)
	keys      newKeyWatcher
	later     newFileChecker
	news      []*unreadContent // contents that may have whole rows, in the order in which they are to be read
	taken     []*unreadContent // those with stretches from look
}

// unreadContent is a content with bytes that no epoch has read.
type unreadContent struct {
	file follow.File
	at   int64 // where the next stretch begins
	to   int64 // where the stretch ends that look gave

	mu   sync.Mutex
	rest int64 // where its last row begins, if that is not whole yet
}

// Rest implements scan.GrowingInput.
func (n *unreadContent) Rest(off int64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.rest = min(n.rest, off)
}

// NewLocalTail follows the files of a path from a position on. With exactEnds, it is known how far an epoch reads before it runs.
func NewLocalTail(path string, of connector.Table, exactEnds bool, from Positions, notice func(string)) (*LocalTail, error) {
	local, err := connect.LocalPath(path)
	if err != nil {
		return nil, err
	}
	t := &LocalTail{path: path, options: of.Options, exactEnds: exactEnds, notice: notice, keys: newKeyWatcher{columns: of.Schema, notice: notice}, later: newFileChecker{columns: of.Schema, notice: notice}}
	options := follow.Options{
		Whole:  func(name string) bool { return !formats.CanFollow(name, t.optionsOf(name)) },
		Notice: func(err error) { notice(err.Error()) },
	}
	if at, ok := from.Local[path]; ok {
		t.follower, err = follow.Resume(local, at.Follow, options)
	} else {
		t.follower, err = follow.New(local, options)
	}
	return t, err
}

// optionsOf are the options of one of the files: each name tells its own compression.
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
		if i := slices.IndexFunc(t.news, func(n *unreadContent) bool { return n.file.ID == x.ID }); i >= 0 {
			t.news[i].file = x
			continue
		}
		t.news = append(t.news, &unreadContent{file: x, at: x.From})
	}
	var ended, stretches []FileRange
	t.taken = nil
	names := map[string]bool{}
	t.news = slices.DeleteFunc(t.news, func(n *unreadContent) bool {
		if err != nil || names[n.file.Name] {
			return false // rows of a name come in the order in which they were written
		}
		p, bad := t.readableRange(ctx, n)
		switch {
		case ctx.Err() != nil:
			err = context.Cause(ctx)
			return false
		case errors.Is(bad, follow.ErrTruncated):
			return true // the lost rows are found again in a copy, if there is one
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
			return true // it is found again once it has grown
		}
		names[p.Name] = true
		stretches, t.taken = append(stretches, p), append(t.taken, n)
		return false
	})
	return append(ended, stretches...), err
}

// readableRange returns the readable stretch of a content: whole rows, and all of a content that has ended.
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
	if left := x.Size - n.at; !t.exactEnds && formats.LeavesRest(x.Name, o) && !x.Ended && left > minBytesReadUnchecked && left <= maxEpochBytesOfFile*4 {
		n.to, n.rest, p.Growing = x.Size, x.Size, n
		return p, nil
	}
	in, err := x.Open()
	if err != nil {
		return p, err
	}
	defer in.Close() //nolint:errcheck // only read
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

// checkNewFile checks how a file is written that was not there before.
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
			n.file.Size = n.at // a row that is not whole: it is found again once it has grown
		}
		n.at = to
		t.follower.Read(n.file.ID, to)
	}
	t.news = slices.DeleteFunc(t.news, func(n *unreadContent) bool { return n.at >= n.file.Size })
	t.taken = nil
}

// SkipPresent implements Tail. Files that are read whole are listed once they have been still for a moment.
func (t *LocalTail) SkipPresent(ctx context.Context) error {
	known := t.exactEnds
	t.exactEnds = true // the last row of a large file may not be whole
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
	for _, n := range t.news {
		bytes += n.file.Size - n.at
	}
	return bytes, len(t.follower.State().Files)
}

// pollInterval is the longest time between two looks while nothing happens.
const pollInterval = time.Minute

func (t *LocalTail) WaitForChange(ctx context.Context) error {
	return t.follower.Wait(ctx, pollInterval)
}
func (t *LocalTail) Close() error { return t.follower.Close() }
