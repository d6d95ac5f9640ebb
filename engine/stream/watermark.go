package stream

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/incremental"
)

// watermark returns the query's watermark in µs.
func (st *continuousQuery) watermark(now time.Time) int64 { return st.watermarkOf(st.clocks, now) }

func (st *continuousQuery) watermarkOf(clocks []*eventClock, now time.Time) int64 {
	least, latest, any := int64(incremental.NoWatermark), int64(incremental.NoWatermark), false
	for _, c := range clocks {
		if !c.Event {
			continue
		}
		w, waits := c.watermark(now)
		latest = max(latest, w)
		if waits && (!any || w < least) {
			least, any = w, true
		}
	}
	if !any { // all sources are idle
		least = max(latest, st.idleWatermark(now))
	}
	return max(least, st.epoch.Watermark) // the watermark never decreases
}

// idleWatermark returns the watermark that IDLE … ADVANCE derives from the system clock, or
// NoWatermark. The watermark moves in discrete steps, because each step requires an epoch.
func (st *continuousQuery) idleWatermark(now time.Time) int64 {
	at := int64(incremental.NoWatermark)
	for _, c := range st.clocks {
		if c.Advance && now.Sub(st.lastNewRows) >= max(c.Idle, 1) {
			at = max(at, now.Truncate(tickInterval).Add(-c.Delay).UnixMicro())
		}
	}
	return at
}

// untilIdleWatermarkMoves returns the time until idleWatermark should be checked again.
func (st *continuousQuery) untilIdleWatermarkMoves(now time.Time) (d time.Duration, ok bool) {
	return now.Truncate(tickInterval).Add(tickInterval).Sub(now),
		st.held && slices.ContainsFunc(st.clocks, func(c *eventClock) bool { return c.Advance })
}

const defaultPreviewBytes = 4 << 20

// previewWatermark returns the watermark that will result from the rows of the next epoch, or
// NoWatermark if computing it is not worthwhile. If an epoch knows this watermark, it need not
// store the rows that would expire right after the epoch. In a backlog, that applies to most rows.
func (st *continuousQuery) previewWatermark(ctx context.Context, now time.Time) (int64, error) {
	if !st.gainsFromPreview() || st.sources.readOnce ||
		st.bytesToRead() < cmp.Or(st.env.PreviewBytes, defaultPreviewBytes) || st.hasUnseenFiles() {
		return incremental.NoWatermark, nil
	}
	clocks := make([]*eventClock, len(st.clocks))
	for i, c := range st.clocks {
		clocks[i] = c.clone() // use a copy, because the epoch can fail and be retried
		plan := st.stream.Plan.Preview(ctx, c.Clock, epochInputs{st.sources, st.tables}, now)
		if plan == nil {
			continue
		}
		g, err := st.host.Build(ctx, plan)
		if err == nil {
			_, err = st.host.Run(ctx, g, previewSink{clocks[i]}, now)
		}
		if err != nil {
			return 0, err
		}
		clocks[i].markRead()
		clocks[i].active = now
	}
	return st.watermarkOf(clocks, now), nil
}

// gainsFromPreview reports whether a preview is likely to save more than it costs. A windowed
// aggregate stores only its groups, so a preview saves too little to justify parsing a text file
// twice.
func (st *continuousQuery) gainsFromPreview() bool {
	isText := func(path string) bool {
		format := st.sources.follows[path].table.Options.Format
		return format != "parquet" && format != "arrow"
	}
	return len(st.info.Expiry) > 0 || st.info.Closes && !slices.ContainsFunc(st.stream.Paths, isText)
}

// hasUnseenFiles reports whether a source may have files that the next epoch will not read. Such
// files would hold back the watermark once they are found.
func (st *continuousQuery) hasUnseenFiles() bool {
	return slices.ContainsFunc(st.stream.Paths, func(path string) bool {
		fl := st.sources.follows[path]
		bytes, files := fl.follower.Lag()
		return files > 1 && bytes > connect.SizeOf(fl.splits)
	})
}

func (c *eventClock) clone() *eventClock {
	out := *c
	out.files = maps.Clone(c.files)
	for name, f := range out.files {
		out.files[name] = new(*f)
	}
	return &out
}

// A previewSink receives the rows of a clock's statistics and advances the clock accordingly.
type previewSink struct{ clock *eventClock }

func (s previewSink) Write(cols []arrow.Array, rows int) error {
	decodeClockNotes(&connect.Batch{Columns: cols, Rows: rows}, func(n clockNote) { s.clock.advance(n.file, n.latest) })
	return nil
}

func (previewSink) Commit() error { return nil }
func (previewSink) Abort() error  { return nil }
func (previewSink) Bytes() int64  { return 0 }
