package stream

import "time"

// A rewriteSchedule limits how often a large updating result is written as a whole. Writing it
// takes time in proportion to its size, whereas the epochs in between only update its state.
type rewriteSchedule struct {
	stale bool      // the result has changed since it was last written
	due   time.Time // earliest time for the next rewrite
}

const (
	// cheapRewrite is the longest that an epoch may take to rewrite the result without delaying the
	// next rewrite.
	cheapRewrite = 100 * time.Millisecond
	// rewritePause is the ratio of the pause after a rewrite to the duration of that rewrite.
	rewritePause    = 2
	maxRewritePause = time.Minute
	// maxPausePerRow limits the pause according to the size of the result, so that a long epoch
	// that reads a backlog does not delay a small result.
	maxPausePerRow = 5 * time.Microsecond
)

func (r *rewriteSchedule) allows(now time.Time) bool { return !now.Before(r.due) }

// record records an epoch that wrote the given number of rows. The arguments began and now are its
// start and end times.
func (r *rewriteSchedule) record(rewrote bool, rows int64, began, now time.Time) {
	pause := min(rewritePause*now.Sub(began), time.Duration(rows)*maxPausePerRow, maxRewritePause)
	if r.stale = !rewrote; rewrote && pause > rewritePause*cheapRewrite {
		r.due = now.Add(pause)
	}
}
