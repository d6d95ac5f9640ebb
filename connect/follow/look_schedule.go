package follow

import (
	"context"
	"time"
)

const (
	minPause    = 5 * time.Millisecond   // minimum delay between polls
	idleBackoff = 100 * time.Millisecond // maximum delay after a write event; the event may be for an unrelated file
	maxPause    = time.Second            // maximum delay when there are no events

	maxLookShare     = 50               // slow polls are spaced to use at most 1/50 of the time
	slowWatchPause   = 10 * time.Second // upper bound on the delay caused by maxLookShare
	minPauseWhenBusy = 4                // minimum delay after an event, as a multiple of the last poll's duration
)

// A lookSchedule determines when to poll next.
type lookSchedule struct {
	pause time.Duration // delay before the next poll; reset on activity, grows while idle
	cost  time.Duration // duration of the last poll
	last  time.Time     // end time of the last poll
	due   time.Time     // when a file's quiet period ends; zero if none is pending
}

// setPause sets the delay between this poll and the next.
func (p *lookSchedule) setPause(began time.Time, news bool) {
	p.last = time.Now()
	p.cost = p.last.Sub(began)
	if news || p.pause == 0 {
		p.pause = minPause
	} else {
		p.pause = min(p.pause*2, maxPause)
	}
}

// lookBy schedules a poll no later than t.
func (p *lookSchedule) lookBy(t time.Time) {
	if p.due.IsZero() || t.Before(p.due) {
		p.due = t
	}
}

// A waitWindow specifies how long to wait before the next poll.
type waitWindow struct {
	least  time.Duration // minimum time to wait
	grown  time.Duration // time to wait if a file in a watched directory has grown
	latest time.Duration // time to wait if there are no events
}

func (p *lookSchedule) window(now time.Time) waitWindow {
	since := now.Sub(p.last)
	w := waitWindow{latest: max(p.pause, min(p.cost*maxLookShare, slowWatchPause))}
	if !p.due.IsZero() {
		w.latest = min(w.latest, p.due.Sub(now))
	}
	w.least = max(minPause, p.cost*minPauseWhenBusy) - since
	w.grown = max(w.least, min(p.pause, idleBackoff)-since)
	return w
}

// within returns a copy of the window with all durations capped at d.
func (w waitWindow) within(d time.Duration) waitWindow {
	return waitWindow{min(w.least, d), min(w.grown, d), min(max(w.latest, w.least), d)}
}

// sleep waits until d elapses or ctx is done, and returns ctx.Err().
func sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}
