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

// setShipper ships the files of one set. Its fields are accessed only by its own goroutine, except
// for the backlog field.
type setShipper struct {
	shipper *Shipper
	index   int // index into Config.Sets
	log     *zap.Logger

	backlog atomic.Int64

	follower *follow.Follower
	position position
	version  uint64 // version of the position file
	sources  []*source
	// sizes maps destination files to their sizes. Once the sizes of a log's files have been
	// loaded, the log's directory is added as a key too.
	sizes   map[string]int64
	pending *batch // batch that may not be committed yet
	waiting bool   // set if a source is waiting for something other than new lines
}

func (l *setShipper) set() Set { return l.shipper.cfg.Sets[l.index] }

// openFiles is the maximum number of open files per set.
const openFiles = 256

// Minimum and maximum backoff after a failure.
const (
	shortPause = time.Second
	longPause  = 15 * time.Second
)

func (l *setShipper) run(ctx context.Context) {
	if l.shipper.cfg.WaitReady(ctx) != nil {
		return // the shipper is shutting down
	}
	for retry := 0; ctx.Err() == nil; retry++ {
		begun, err := l.resume(ctx)
		if begun {
			retry = 0
			err = l.shipBatches(ctx)
		}
		if ctx.Err() == nil {
			l.log.Warn("log shipping is temporarily interrupted", zap.Error(err))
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
		_ = l.follower.Close() // the files were only read
	}
	l.follower, l.sources, l.pending = nil, nil, nil
}

// resume continues shipping from the stored position, and reports whether it succeeded.
func (l *setShipper) resume(ctx context.Context) (bool, error) {
	l.closeSources()
	at, version, err := l.loadPosition(ctx)
	if err != nil {
		return false, err
	}
	if at.Node != "" && at.Node != l.shipper.cfg.Self && l.shipper.cfg.IsAlive(at.Node) {
		return false, fmt.Errorf("server %s is already shipping logs under the same name; "+
			"choose another name with --name", at.Node)
	}
	o := follow.Options{
		Whole: func(name string) bool { return compressionSuffix(name) != "" }, Quiet: l.shipper.cfg.Quiet,
		Open:   openFiles,
		Notice: func(err error) { l.log.Warn("cannot ship a log", zap.Error(err)) },
		Truncated: func(name string, unread int64) {
			l.shipper.counts.truncated.Add(1)
			l.shipper.counts.lost.Add(unread)
			l.log.Warn("a log was truncated, so its most recent lines may not have been shipped; "+
				"rotate it by renaming instead", zap.String("file", name), zap.Int64("lost_bytes", unread))
		},
	}
	l.follower, err = follow.Resume(l.set().Pattern, at.Follow, o)
	l.position, l.version, l.sizes = at, version, map[string]int64{}
	return err == nil, err
}

// pauseFactor is the ratio of idle time to work time after a full batch, so that CPU time remains
// available for queries. The pause never exceeds Config.Interval.
const pauseFactor = 5

// maxBusyWait is the longest time that a batch is delayed while queries are running, and
// busyPollInterval is how often the shipper checks for such queries. With one 4 MB batch per wait,
// shipping still keeps up with 10,000 lines per second.
const (
	maxBusyWait      = 2 * time.Second
	busyPollInterval = 50 * time.Millisecond
)

// shipBatches ships batches until an error occurs. If the store is merely unreachable, it keeps
// retrying and holds removed files open.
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
			_ = l.follower.Wait(ctx, wait) // the loop condition checks ctx
			continue
		}
		// Limit writes of the position file to 1 MB/s. Each batch rewrites that file, which is
		// large if there are thousands of logs.
		full, position := l.pending.isFull(), time.Duration(len(l.pending.position))
		switch err := l.commit(ctx); {
		case errors.Is(err, errOtherShipper):
			return err
		case err != nil:
			if ctx.Err() == nil {
				l.log.Warn("log shipping is delayed: cannot write to the store",
					zap.Int64("backlog_bytes", l.backlog.Load()), zap.Error(err))
			}
			_ = backoff.Sleep(ctx, shortPause)
			continue
		}
		pause := l.shipper.cfg.Interval
		if full {
			pause = min(pauseFactor*worked, pause)
		}
		_ = backoff.Sleep(ctx, max(pause, position*time.Microsecond))
		for waited := time.Duration(0); full && waited < maxBusyWait && l.shipper.cfg.IsBusy() &&
			ctx.Err() == nil; waited += busyPollInterval {
			_ = backoff.Sleep(ctx, busyPollInterval)
		}
	}
	return ctx.Err()
}

// findNewText adds the files that have new data to l.sources.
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
	// older files of a log come first
	slices.SortFunc(l.sources, func(a, b *source) int { return cmp.Compare(a.file.ID, b.file.ID) })
	l.skipRemoved()
	return nil
}

// belongsToEarlierSet reports whether a file matches the pattern of an earlier set.
func (l *setShipper) belongsToEarlierSet(name string) bool {
	for _, s := range l.shipper.cfg.Sets[:l.index] {
		if ok, _ := doublestar.PathMatch(s.Pattern, name); ok {
			return true
		}
	}
	return false
}

// addSource appends a file with new data to l.sources, or updates its existing source.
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

// skipRemoved updates the size of the backlog. If files that were removed from disk push the
// backlog over its limit, it skips those files, oldest first.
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
			l.log.Error("the log shipping backlog exceeds its limit, so unshipped lines of a deleted log file "+
				"were lost",
				zap.String("file", src.file.Name), zap.Int64("lost_bytes", left))
			src.skipRest()
			l.follower.Read(src.file.ID, src.offset)
			all, removed = all-left, removed-left
		}
	}
	l.backlog.Store(all)
	if limit > 0 && all > limit {
		l.log.Warn("the log shipping backlog exceeds its limit", zap.String("backlog", human.Bytes(all)),
			zap.String("limit", human.Bytes(limit)))
	}
}

// compressionSuffix returns the extension of a compressed file, or "" for any other file.
func compressionSuffix(name string) string {
	for _, ext := range []string{".gz", ".zst"} {
		if strings.HasSuffix(name, ext) {
			return ext
		}
	}
	return ""
}
