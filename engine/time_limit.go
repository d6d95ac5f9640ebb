package engine

import (
	"context"
	"sync"
	"time"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/setting"
)

// timeLimit ends a query that has run longer than time_limit. A query that waits for its turn in a cluster does not run. nil is no limit.
type timeLimit struct {
	end context.CancelCauseFunc
	err error

	mu      sync.Mutex
	left    time.Duration
	since   time.Time   // when the timer was started
	timer   *time.Timer // nil: the query waits
	stopped bool
}

// withTimeLimit bounds a query by time_limit.
func (s *Session) withTimeLimit(ctx context.Context) (context.Context, *timeLimit, context.CancelFunc) {
	return withTimeLimitOf(ctx, s.settings["time_limit"])
}

// withTimeLimitOf is withTimeLimit for a given value of the setting; "" is no limit.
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

// timeLimitError is the end of a query by time_limit.
type timeLimitError struct{ limit string }

func (o *timeLimitError) Error() string { return "the query ran longer than time_limit = " + o.limit }

// ErrorKind implements errkind.Classified.
func (o *timeLimitError) ErrorKind() errkind.Kind { return errkind.TimeLimit }

// setWaiting notes whether the query waits.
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
