package stream

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/planner/incremental"
)

// An eventClock tracks the progress of event time in a source. It tracks each file separately, so
// that a file that is further ahead does not make the rows of other files late.
type eventClock struct {
	incremental.Clock
	files  map[string]*fileEventClock
	latest int64 // latest event time across all files, in µs
	// active is the time when the source last had rows, or when the query started. Until the source
	// is idle, it holds back the watermark even if all of its files have ended, because its next
	// file may arrive later than the files of other sources.
	active time.Time
}

type fileEventClock struct {
	latest int64     // NoWatermark until a row with an event time is read
	active time.Time // when new data was last found
	ended  bool
	unread bool // new data has been found but not read yet
}

func newClock(c incremental.Clock) *eventClock {
	return &eventClock{Clock: c, files: map[string]*fileEventClock{}, latest: incremental.NoWatermark}
}

// markActiveFiles records which files have new data.
func (c *eventClock) markActiveFiles(found []connect.TableSplit, now time.Time) {
	if !c.Event {
		return
	}
	for _, p := range found {
		f := c.files[p.Partition]
		if f == nil && p.IsEmpty() && p.Last {
			continue
		}
		if f == nil {
			f = &fileEventClock{latest: incremental.NoWatermark}
			c.files[p.Partition] = f
		}
		f.active, f.ended, f.unread = now, p.Last, f.unread || !p.IsEmpty()
	}
}

// advance records the latest event time of a file's rows.
func (c *eventClock) advance(file string, latest int64) {
	c.latest = max(c.latest, latest)
	if f := c.files[file]; f != nil {
		f.latest = max(f.latest, latest)
	}
}

func (c *eventClock) markRead() {
	for _, f := range c.files {
		f.unread = false
	}
}

func (c *eventClock) isActive(now time.Time) bool {
	return !c.active.IsZero() && now.Sub(c.active) < c.Idle
}

// untilNextIdle returns the time until the next file becomes idle and stops holding back the
// watermark.
func (c *eventClock) untilNextIdle(now time.Time) (d time.Duration, ok bool) {
	if c.isActive(now) {
		d, ok = c.Idle-now.Sub(c.active), true
	}
	for _, f := range c.files {
		if left := c.Idle - now.Sub(f.active); left > 0 && !f.ended && (!ok || left < d) {
			d, ok = left, true
		}
	}
	return d, ok
}

// watermark returns the source's watermark, and reports whether any file is holding it back. Files
// that are idle or have ended never hold back the watermark.
func (c *eventClock) watermark(now time.Time) (at int64, waits bool) {
	least := c.latest
	for name, f := range c.files {
		switch {
		case f.ended && !f.unread || now.Sub(f.active) >= c.Idle:
			if f.ended && !f.unread {
				delete(c.files, name)
			}
		case !waits || f.latest < least:
			least, waits = f.latest, true
		}
	}
	if waits = waits || c.isActive(now); least == incremental.NoWatermark {
		return least, waits
	}
	return least - c.Delay.Microseconds(), waits
}

// readClockNotes reads the per-file event time statistics that the epoch wrote, and updates the
// clocks and counters.
func (st *continuousQuery) readClockNotes(ctx context.Context, readAt time.Time) error {
	var now clockNote     // totals over all clocks
	var aheadBefore int64 // future-dated rows seen by superseded clocks; those clocks mostly saw the same rows
	for _, c := range st.clocks {
		src, err := st.state.open(ctx, c.Notes)
		if err != nil {
			return err
		}
		err = forEachClockNote(src, func(n clockNote) {
			if c.Used {
				st.total.Used += n.rows - n.untimed
				return
			}
			if c.advance(n.file, n.latest); n.latest != incremental.NoWatermark {
				c.active = readAt
			}
			now.late, now.untimed = now.late+n.late, now.untimed+n.untimed
			if c.Event {
				now.furthest = max(now.furthest, n.furthest)
				if c.Superseded {
					aheadBefore += n.ahead
				} else {
					now.ahead += n.ahead
				}
			}
			if st.env.Job != nil {
				st.total.Read += int64(c.Read) * n.rows
			}
		})
		if err != nil {
			return err
		}
		c.markRead()
	}
	now.ahead = max(now.ahead, aheadBefore)
	st.held = st.info.Closes
	t := &st.total
	t.Late, t.Untimed, t.Ahead, t.Furthest = t.Late+now.late, t.Untimed+now.untimed, t.Ahead+
		now.ahead, max(t.Furthest, now.furthest)
	st.reportUnusedRows(now)
	return nil
}

// RecentRows counts a job's most recent rows, and how many of them were late or invalid.
type RecentRows struct{ Read, Late, Skipped int64 }

// maxRecentRows is the number of rows that count as recent.
const maxRecentRows = 1000

func (r *RecentRows) add(read, late, skipped int64) {
	share := 1.0
	if sum := r.Read + read; sum > maxRecentRows { // decay the weight of older rows
		share = float64(maxRecentRows) / float64(sum)
	}
	scaled := func(n int64) int64 { return int64(float64(n) * share) }
	r.Read, r.Late, r.Skipped = scaled(r.Read+read), scaled(r.Late+late), scaled(r.Skipped+skipped)
}

// reportedRowKinds records which notices have been emitted, so that each appears only once.
type reportedRowKinds struct{ late, untimed, ahead bool }

// reportUnusedRows emits notices about rows that appear in no result, and about rows that do not
// advance the watermark. Jobs only count such rows.
func (st *continuousQuery) reportUnusedRows(n clockNote) {
	notify := func(rows int64, reported *bool, format string, args ...any) {
		if rows > 0 && !*reported && st.cfg.report == nil {
			*reported = true
			st.h.Notice(human.Count(rows, "row") + " " + fmt.Sprintf(format, args...))
		}
	}
	late := "use LATE INTO to keep late rows, or a longer WATERMARK to wait for them"
	untimed := "use LATE INTO to keep such rows"
	if slices.ContainsFunc(st.clocks, func(c *eventClock) bool { return c.KeepsLate }) {
		untimed = "such rows go to the LATE INTO target"
		late = untimed + "; use a longer WATERMARK to wait for them"
	}
	lateReason, untimedReason := "arrived after the window closed",
		"had no event time and could not be assigned to a window"
	if st.info != nil && st.info.BoundsOthers {
		lateReason, untimedReason = "arrived too late for the watermark", "had no event time and could not be processed"
	}
	notify(n.late, &st.reported.late, "%s; %s", lateReason, late)
	notify(n.untimed, &st.reported.untimed, "%s; %s", untimedReason, untimed)
	ahead := time.UnixMicro(n.furthest).Sub(st.epoch.Time)
	notify(n.ahead, &st.reported.ahead,
		"had a timestamp in the future, up to %s, and did not advance the watermark; "+
			"use EVENT TIME … AHEAD %dd if such timestamps are correct",
		time.UnixMicro(n.furthest).UTC().Format("2006-01-02T15:04:05Z"), int64(ahead.Hours()/24)+1)
}

// A clockNote is one row of a clock's statistics; see logical.ClockSchema. Earlier releases wrote
// only the first four columns.
type clockNote struct {
	file                                         string
	latest, rows, late, untimed, ahead, furthest int64
}

// forEachClockNote calls f for each row of a clock's statistics, and then closes the source.
func forEachClockNote(src connect.Source, f func(clockNote)) (err error) {
	defer func() { err = errors.Join(err, src.Close()) }()
	return readAll(context.Background(), src, func(b *connect.Batch) error {
		decodeClockNotes(b, f)
		return nil
	})
}

func decodeClockNotes(b *connect.Batch, f func(clockNote)) {
	number := func(col, i int, none int64) int64 {
		if col >= len(b.Columns) || b.Columns[col].IsNull(i) {
			return none
		}
		return vec.Values[int64](b.Columns[col])[i]
	}
	for i := range b.Rows {
		f(clockNote{
			file: b.Columns[0].ValueStr(i), latest: number(1, i, incremental.NoWatermark), rows: number(2, i, 0),
			late:    number(3, i, 0),
			untimed: number(4, i, 0), ahead: number(5, i, 0), furthest: number(6, i, 0),
		})
	}
}
