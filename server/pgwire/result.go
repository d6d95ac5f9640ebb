package pgwire

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
)

// result is a statement that the engine runs. The engine's goroutine hands over a batch of rows, and waits until the client's has sent them. The client's calls
// close also after an error: until then it may read the current batch.
type result struct {
	text   *engineText
	cancel context.CancelCauseFunc
	ctx    context.Context
	budget *op.Memory // of the process; may be nil

	known chan struct{} // closed when the columns are known, or there are none
	once  sync.Once
	given chan batch
	taken chan struct{}
	ended chan struct{} // closed at the end, when the fields below are set

	columns types.Schema
	rows    bool // there are columns, though maybe none of them
	err     error
	state   engine.SessionState
	summary engine.Summary

	mu      sync.Mutex
	notices []string

	turn   sync.Mutex  // held by putOnDisk; the client's goroutine uses the following fields between resume and pause
	now    batch       // the rows at hand
	at     int         // the next of them
	timer  *time.Timer // runs while the client fetches nothing
	since  time.Time   // when the timer was started
	paused *pausedRows // nil: the client has not paused for long
}

// batch has rows of a result. done follows when they are not needed any more.
type batch struct {
	columns []arrow.Array
	rows    int
	done    func()
}

// run begins a statement.
func (c *client) run(text *engineText, params []parameter) *result {
	r := &result{text: text, known: make(chan struct{}), given: make(chan batch), taken: make(chan struct{}), ended: make(chan struct{})}
	r.ctx, r.cancel = context.WithCancelCause(c.ctx)
	r.budget = c.budget
	state, identity := c.state, c.identity()
	go func() {
		defer close(r.ended)
		defer r.know()
		defer func() {
			if p := recover(); p != nil {
				r.err = &sqlError{code: internalError, message: fmt.Sprint("internal error: ", p), detail: string(debug.Stack())}
			}
		}()
		s, done, err := c.server.access.Open(r.ctx)
		if err != nil {
			r.err = err
			return
		}
		s.ReserveStdin() // it is that of the server
		s.SetState(state)
		s.SetPostgresClient(identity)
		text.set(s, params)
		r.err = errInterrupted // by a panic, unless the next line replaces it
		defer func() { r.err = done(r.err) }()
		r.err = s.Run(r.ctx, "query", text.sql, r)
		r.state = s.State()
	}()
	return r
}

var errInterrupted = errors.New("the statement was interrupted")

func (r *result) know() { r.once.Do(func() { close(r.known) }) }

// Rows implements engine.Handler.
func (r *result) Rows(schema types.Schema) (connect.Sink, error) {
	r.columns, r.rows = schema, true
	r.know()
	return (*resultSink)(r), nil
}

// Stream implements engine.StreamHandler.
func (r *result) Stream(schema types.Schema) (connect.Sink, error) { return r.Rows(schema) }

// Table implements engine.StreamHandler: the rows that have changed go to Stream.
func (*result) Table(types.Schema) (connect.Sink, error) { return nil, nil }

// Text implements engine.Handler: a plan is a table with a row for each line, as in PostgreSQL.
func (r *result) Text(text string) error {
	lines := newTextTable(engine.ExplainColumn, splitLines(text)...)
	defer lines.release()
	sink, err := r.Rows(lines.columns)
	if err != nil {
		return err
	}
	return sink.Write(lines.batch.columns, lines.batch.rows)
}

// maxNotices is how many notices of a statement are kept for its client.
const maxNotices = 100

// Notice implements engine.Handler.
func (r *result) Notice(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.notices) < maxNotices {
		r.notices = append(r.notices, text)
	}
}

// takeNotices returns the notices that have come since the last call.
func (r *result) takeNotices() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := r.notices
	r.notices = nil
	return list
}

// Done implements engine.Handler.
func (r *result) Done(s engine.Summary) { r.summary = s }

// resultSink is the side of a result that the engine writes to.
type resultSink result

// Write implements connect.Sink.
func (s *resultSink) Write(columns []arrow.Array, rows int) error {
	if rows == 0 {
		return nil
	}
	select {
	case s.given <- batch{columns, rows, func() { s.taken <- struct{}{} }}:
		<-s.taken
		return nil
	case <-s.ctx.Done():
		return context.Cause(s.ctx)
	}
}

// Commit implements connect.Sink.
func (*resultSink) Commit() error { return nil }

// Abort implements connect.Sink.
func (*resultSink) Abort() error { return nil }

// Bytes implements connect.Sink.
func (*resultSink) Bytes() int64 { return 0 }

// maxUnsent is how long rows may wait for others that go with them.
const maxUnsent = 5 * time.Millisecond

// next waits for a row. It returns false at the end of a statement that has succeeded. idle is called when rows do not come at once.
func (r *result) next(idle func() error) (bool, error) {
	if r.at < r.now.rows {
		return true, nil
	}
	r.release()
	if r.paused != nil {
		return r.nextFromDisk(idle)
	}
	timer := time.NewTimer(maxUnsent)
	defer timer.Stop()
	for {
		select {
		case r.now = <-r.given:
			return true, nil
		case <-r.ended:
			return false, r.failure()
		case <-timer.C:
			if err := idle(); err != nil {
				return false, err
			}
		}
	}
}

// nextFromDisk is next for a client that has paused.
func (r *result) nextFromDisk(idle func() error) (bool, error) {
	if err := idle(); err != nil {
		return false, err
	}
	var err error
	if r.now, err = r.paused.read(); err != nil || r.now.rows > 0 {
		return err == nil, err
	}
	<-r.ended
	return false, r.failure()
}

// release lets the engine go on behind the batch at hand.
func (r *result) release() {
	if r.now.rows > 0 {
		r.now.done()
		r.now, r.at = batch{}, 0
	}
}

// failure returns the error of the statement. If it was canceled, that is the cause of the cancellation.
func (r *result) failure() error {
	if r.err == nil {
		return nil
	}
	if cause := context.Cause(r.ctx); cause != nil {
		return cause
	}
	return explain(r.err, r.text)
}

// until has the end of ctx end the statement, until stop is called.
func (r *result) until(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { r.cancel(context.Cause(ctx)) })
}

// close ends the statement, if it still runs, and waits for that.
func (r *result) close() {
	r.resume()
	r.cancel(errCanceled)
	r.release()
	<-r.ended
	if r.paused != nil {
		_ = r.paused.close() // its rows are not needed any more
	}
}
