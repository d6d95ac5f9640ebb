package ship

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/internal/human"
)

// setShipper ships the files of one set. Only its own goroutine uses it, except for backlog.
type setShipper struct {
	shipper *Shipper
	index   int // of its set in the configuration
	log     *zap.Logger

	backlog atomic.Int64

	follower *follow.Follower
	position position
	version  uint64 // of the file with at
	sources  []*source
	sizes    map[string]int64 // of the files in the store that lines may go to, by name; "" behind a log's folder: they are known
	pending  *batch           // that may not have been committed
	waiting  bool             // a source waits for something else than new lines
}

func (l *setShipper) set() Set { return l.shipper.cfg.Sets[l.index] }

// openFiles is how many files a set holds open at most.
const openFiles = 256

// Pauses after something has failed.
const (
	shortPause = time.Second
	longPause  = 15 * time.Second
)

func (l *setShipper) run(ctx context.Context) {
	if l.shipper.cfg.WaitReady(ctx) != nil {
		return // it is to end
	}
	for retry := 0; ctx.Err() == nil; retry++ {
		begun, err := l.resume(ctx)
		if begun {
			retry = 0
			err = l.shipBatches(ctx)
		}
		if ctx.Err() == nil {
			l.log.Warn("logs are not shipped for a moment", zap.Error(err))
			_ = backoff.Sleep(ctx, backoff.Exponential(retry, shortPause, longPause))
		}
	}
	l.closeSources()
}

func (l *setShipper) closeSources() {
	for _, src := range l.sources {
		src.close()
	}
	if l.follower != nil {
		_ = l.follower.Close() // only read
	}
	l.follower, l.sources, l.pending = nil, nil, nil
}

// resume continues from the position in the store.
func (l *setShipper) resume(ctx context.Context) (bool, error) {
	l.closeSources()
	at, version, err := l.loadPosition(ctx)
	if err != nil {
		return false, err
	}
	if at.Node != "" && at.Node != l.shipper.cfg.Self && l.shipper.cfg.IsAlive(at.Node) {
		return false, fmt.Errorf("the server %s, which has the same name, ships its logs under it; give this one another with --name", at.Node)
	}
	o := follow.Options{
		Whole: func(name string) bool { return compressionSuffix(name) != "" }, Quiet: l.shipper.cfg.Quiet, Open: openFiles,
		Notice: func(err error) { l.log.Warn("a log cannot be shipped", zap.Error(err)) },
		Truncated: func(name string, unread int64) {
			l.shipper.counts.truncated.Add(1)
			l.shipper.counts.lost.Add(unread)
			l.log.Warn("a log was truncated: lines written just before may not have been shipped; rotate it by renaming", zap.String("file", name), zap.Int64("lost_bytes", unread))
		},
	}
	l.follower, err = follow.Resume(l.set().Pattern, at.Follow, o)
	l.position, l.version, l.sizes = at, version, map[string]int64{}
	return err == nil, err
}

// pauseFactor is how much longer the loop pauses than it has worked on a full batch, so that queries have the machine; but it pauses no longer than Interval.
const pauseFactor = 5

// maxBusyWait is how long a batch waits for queries: at 4 MB in that time the loop keeps up with a log of ten thousand lines a second. busyPollInterval is how often it checks.
const (
	maxBusyWait      = 2 * time.Second
	busyPollInterval = 50 * time.Millisecond
)

// shipBatches runs until an error. If only the store cannot be reached it goes on, and keeps removed files open.
func (l *setShipper) shipBatches(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := l.findNewText(ctx); err != nil {
			return err
		}
		began, worked := time.Now(), time.Duration(0)
		if l.pending == nil {
			var err error
			if l.pending, err = l.nextBatch(ctx); err != nil {
				return err
			}
			worked = time.Since(began)
		}
		if l.pending == nil {
			wait := time.Minute
			if l.waiting {
				wait = numberPollInterval
			}
			_ = l.follower.Wait(ctx, wait) // the loop sees the end
			continue
		}
		full, position := l.pending.isFull(), time.Duration(len(l.pending.position)) // that of thousands of files is large, and written with each batch: 1 MB a second at most
		switch err := l.commit(ctx); {
		case errors.Is(err, errOtherShipper):
			return err
		case err != nil:
			if ctx.Err() == nil {
				l.log.Warn("logs wait to be shipped: the store does not take them", zap.Int64("backlog_bytes", l.backlog.Load()), zap.Error(err))
			}
			_ = backoff.Sleep(ctx, shortPause)
			continue
		}
		pause := l.shipper.cfg.Interval
		if full {
			pause = min(pauseFactor*worked, pause)
		}
		_ = backoff.Sleep(ctx, max(pause, position*time.Microsecond))
		for waited := time.Duration(0); full && waited < maxBusyWait && l.shipper.cfg.IsBusy() && ctx.Err() == nil; waited += busyPollInterval {
			_ = backoff.Sleep(ctx, busyPollInterval)
		}
	}
	return ctx.Err()
}

// findNewText finds new text in the files.
func (l *setShipper) findNewText(ctx context.Context) error {
	found, err := l.follower.FindChanges(ctx)
	if err != nil {
		return err
	}
	for _, f := range found {
		if l.belongsToEarlierSet(f.Name) {
			l.follower.Read(f.ID, f.Size)
			continue
		}
		l.addSource(f)
	}
	slices.SortFunc(l.sources, func(a, b *source) int { return cmp.Compare(a.file.ID, b.file.ID) }) // a log's older files first
	l.skipRemoved()
	return nil
}

// belongsToEarlierSet reports whether a file belongs to a set before this one.
func (l *setShipper) belongsToEarlierSet(name string) bool {
	for _, s := range l.shipper.cfg.Sets[:l.index] {
		if ok, _ := doublestar.PathMatch(s.Pattern, name); ok {
			return true
		}
	}
	return false
}

// addSource adds a file with new text after those found before.
func (l *setShipper) addSource(f follow.File) {
	for _, src := range l.sources {
		if src.file.ID == f.ID {
			src.file = f
			return
		}
	}
	at := l.position.Logs[f.ID]
	at.Log = l.logPath(f, at)
	l.position.Logs[f.ID] = at
	l.sources = append(l.sources, &source{file: f, offset: f.From, log: at.Log, foundAt: time.Now()})
}

// skipRemoved skips removed files, the oldest first, if more bytes wait than may, and counts those that wait.
func (l *setShipper) skipRemoved() {
	var all, removed int64
	if l.pending != nil {
		all = l.pending.read
	}
	for _, src := range l.sources {
		left := src.file.Size - src.offset
		all += left
		if src.file.Removed {
			removed += left
		}
	}
	limit := l.shipper.cfg.MaxBacklog
	for _, src := range l.sources {
		if limit == 0 || removed <= limit {
			break
		}
		if left := src.file.Size - src.offset; src.file.Removed && left > 0 {
			l.shipper.counts.lost.Add(left)
			l.log.Error("lines of a removed log are lost: more waits to be shipped than may", zap.String("file", src.file.Name), zap.Int64("lost_bytes", left))
			src.skipRest()
			l.follower.Read(src.file.ID, src.offset)
			all, removed = all-left, removed-left
		}
	}
	l.backlog.Store(all)
	if limit > 0 && all > limit {
		l.log.Warn("more logs wait to be shipped than should", zap.String("backlog", human.Bytes(all)), zap.String("limit", human.Bytes(limit)))
	}
}

// compressionSuffix is the ending of a compressed file's name, or "".
func compressionSuffix(name string) string {
	for _, ending := range []string{".gz", ".zst"} {
		if strings.HasSuffix(name, ending) {
			return ending
		}
	}
	return ""
}
