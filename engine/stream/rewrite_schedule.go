package stream

import "time"

// A rewriteSchedule limits how often a large updating result is written as a whole. Writing it
// takes time in proportion to its size, whereas the epochs in between only update its state.
type rewriteSchedule struct {
	stale bool      // the result has changed since it was last written
	due   time.Time // earliest time for the next rewrite
}

const (
	// cheapRewrite is the duration up to which an epoch that rewrites the result delays nothing.
	cheapRewrite = 100 * time.Millisecond
	// rewritePause is the factor by which the pause after a rewrite exceeds its duration.
	rewritePause    = 2
	maxRewritePause = time.Minute
	// maxPausePerRow keeps an epoch that reads a backlog from delaying a small result.
	maxPausePerRow = 5 * time.Microsecond
)

func (r *rewriteSchedule) allows(now time.Time) bool { return !now.Before(r.due) }

// record records an epoch that ran from began until now and wrote the given number of rows.
func (r *rewriteSchedule) record(rewrote bool, rows int64, began, now time.Time) {
	pause := min(rewritePause*now.Sub(began), time.Duration(rows)*maxPausePerRow, maxRewritePause)
	if r.stale = !rewrote; rewrote && pause > rewritePause*cheapRewrite {
		r.due = now.Add(pause)
	}
}
