package engine

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/setting"
)

// A timeLimit cancels a query that has run longer than time_limit. Time spent waiting for cluster
// slots does not count. A nil *timeLimit means no limit.
type timeLimit struct {
	end context.CancelCauseFunc
	err error

	mu      sync.Mutex
	left    time.Duration
	since   time.Time   // when the timer was started
	timer   *time.Timer // nil while the query is waiting
	stopped bool
}

// withTimeLimit applies the session's time_limit to ctx.
func (s *Session) withTimeLimit(ctx context.Context) (context.Context, *timeLimit, context.CancelFunc) {
	return withTimeLimitOf(ctx, s.settings["time_limit"])
}

// withTimeLimitOf is like withTimeLimit, but takes the value of the setting. An empty value means
// no limit.
func withTimeLimitOf(ctx context.Context, v string) (context.Context, *timeLimit, context.CancelFunc) {
	d, err := setting.ParseDuration(v)
	if err != nil || d == 0 {
		ctx, cancel := context.WithCancel(ctx)
		return ctx, nil, cancel
	}
	ctx, end := context.WithCancelCause(ctx)
	l := &timeLimit{end: end, err: &timeLimitError{v}, left: d}
	l.setWaiting(false)
	return ctx, l, l.stop
}

// timeLimitError is the error of a query that exceeded time_limit.
type timeLimitError struct{ limit string }

func (o *timeLimitError) Error() string { return "the query ran longer than time_limit = " + o.limit }

// ErrorKind implements errkind.Classified.
func (o *timeLimitError) ErrorKind() errkind.Kind { return errkind.TimeLimit }

// setWaiting pauses the timer while the query waits, and restarts it afterward.
func (l *timeLimit) setWaiting(waits bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.stopped || waits == (l.timer == nil):
	case waits:
		l.timer.Stop()
		l.left -= time.Since(l.since)
		l.timer = nil
	default:
		l.since = time.Now()
		l.timer = time.AfterFunc(max(l.left, 0), func() { l.end(l.err) })
	}
}

func (l *timeLimit) stop() {
	l.mu.Lock()
	l.stopped = true
	if l.timer != nil {
		l.timer.Stop()
	}
	l.mu.Unlock()
	l.end(nil)
}
