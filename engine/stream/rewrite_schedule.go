package stream

import "time"

// A rewriteSchedule limits how often a large updating result is written in full. A full write takes
// time in proportion to the size of the result. The epochs between two rewrites only update the
// state.
type rewriteSchedule struct {
	stale bool      // the result has changed since it was last written
	due   time.Time // earliest time for the next rewrite
}

const (
	// cheapRewrite is a threshold for the duration of a rewrite. A rewrite that takes at most this
	// long does not delay the next rewrite.
	cheapRewrite = 100 * time.Millisecond
	// rewritePause is the ratio of the pause after a rewrite to the duration of that rewrite.
	rewritePause    = 2
	maxRewritePause = time.Minute
	// maxPausePerRow limits the pause in proportion to the size of the result. Without this limit,
	// a long epoch that reads a backlog would delay even a small result.
	maxPausePerRow = 5 * time.Microsecond
)

func (r *rewriteSchedule) allows(now time.Time) bool { return !now.Before(r.due) }

// record records an epoch that wrote the given number of rows. The arguments named began and now
// are the epoch's start and end times.
func (r *rewriteSchedule) record(rewrote bool, rows int64, began, now time.Time) {
	pause := min(rewritePause*now.Sub(began), time.Duration(rows)*maxPausePerRow, maxRewritePause)
	if r.stale = !rewrote; rewrote && pause > rewritePause*cheapRewrite {
		r.due = now.Add(pause)
	}
}
