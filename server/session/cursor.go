package session

import (
	"cmp"
	"context"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Cursor runs a statement in the background, and lets a protocol fetch its rows at the pace of the
// client. The statement waits until its last batch has been consumed, unless the cursor reads ahead or is
// paused for long (see Pause).
//
// One goroutine at a time uses a cursor, except that any may call Cancel. Close must follow.
type Cursor struct {
	// Batch is the current batch, and Row the index of its first row that the client has not received.
	// The protocol advances Row. Both are valid from Next to the following Next, Pause or Close.
	Batch connect.Batch
	Row   int

	options CursorOptions
	ctx     context.Context
	cancel  context.CancelCauseFunc

	started chan struct{} // closed once schema and hasRows are set, or the statement has ended
	schema  types.Schema
	hasRows bool

	batches  chan connect.Batch // closed at the end, after ended
	consumed chan struct{}      // signals that the last batch is no longer needed
	ended    chan struct{}      // closed once the fields below are set
	err      error
	written  int64

	mu      sync.Mutex
	notices []string

	idle idleState
}

// CursorOptions adapt a cursor to a protocol.
type CursorOptions struct {
	// Memory is the budget of the process, under whose pressure a paused cursor spills. It may be nil.
	Memory *op.Memory
	// ReadAhead lets the statement continue while one batch waits to be fetched. A short statement then
	// ends, and commits its files, even if the client never fetches its rows.
	ReadAhead bool
	// SplitText returns a text, such as a plan, as one row per line instead of a single row.
	SplitText bool
}

// StartCursor calls run in a new goroutine, with the handler that takes its result.
func StartCursor(ctx context.Context, options CursorOptions, run func(context.Context, engine.Handler) error) *Cursor {
	c := &Cursor{
		options: options, started: make(chan struct{}), ended: make(chan struct{}),
		batches: make(chan connect.Batch, 1), consumed: make(chan struct{}, 1),
	}
	c.ctx, c.cancel = context.WithCancelCause(ctx)
	go func() {
		defer func() {
			if p := recover(); p != nil {
				c.err = errkind.Internal.Errorf("internal error: %v\n%s", p, debug.Stack())
			}
			close(c.ended)
			close(c.batches)
			if !c.hasRows {
				close(c.started)
			}
		}()
		c.err = run(c.ctx, (*cursorHandler)(c))
	}()
	return c
}

// Schema waits until the columns are known. If the statement returns no rows, it waits for its end,
// and returns its error.
func (c *Cursor) Schema() (schema types.Schema, hasRows bool, err error) {
	if <-c.started; c.hasRows {
		return c.schema, true, nil
	}
	return nil, false, c.Wait()
}

// Wait waits for the end of a statement whose rows, if any, have been fetched. It returns the
// statement's error or, if it failed after a cancellation, the cause of that.
func (c *Cursor) Wait() error {
	if <-c.ended; c.err == nil {
		return nil
	}
	return cmp.Or(context.Cause(c.ctx), c.err)
}

// RowsWritten returns how many rows the statement has written or returned. Call it after the end.
func (c *Cursor) RowsWritten() int64 { return c.written }

// flushDelay is how long Next waits for rows before it lets the protocol flush the previous ones.
const flushDelay = 5 * time.Millisecond

// Next waits until Batch has a row at Row. At the end it returns false and the statement's error.
// Unless flush is nil, it is called if the rows do not come at once.
func (c *Cursor) Next(flush func() error) (bool, error) {
	if c.Row < c.Batch.Rows {
		return true, nil
	}
	if c.Batch.Rows > 0 { // else Row may refer to the first spilled batch
		c.releaseBatch()
		c.Row = 0
	}
	if flush == nil {
		flush = func() error { return nil }
	}
	if c.idle.spilled != nil {
		return c.nextSpilled(flush)
	}
	timer := time.NewTimer(flushDelay)
	defer timer.Stop()
	for {
		select {
		case b, ok := <-c.batches:
			if c.Batch = b; !ok {
				return false, c.Wait()
			}
			return true, nil
		case <-timer.C:
			if err := flush(); err != nil {
				return false, err
			}
		}
	}
}

func (c *Cursor) releaseBatch() {
	if c.Batch.Rows > 0 {
		c.release(c.Batch)
	}
	c.Batch = connect.Batch{}
}

func (c *Cursor) release(b connect.Batch) {
	b.Release()
	select {
	case c.consumed <- struct{}{}:
	default: // the statement does not wait for it
	}
}

// TakeNotices returns the notices that have come since the last call.
func (c *Cursor) TakeNotices() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := c.notices
	c.notices = nil
	return list
}

// Cancel ends the statement with a cause.
func (c *Cursor) Cancel(cause error) { c.cancel(cause) }

// Canceled returns the cause of a cancellation, or nil.
func (c *Cursor) Canceled() error { return context.Cause(c.ctx) }

// CancelWith cancels the statement if ctx ends before stop is called.
func (c *Cursor) CancelWith(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { c.cancel(context.Cause(ctx)) })
}

// Close cancels the statement, waits for its end, and drops the rows that were not fetched.
func (c *Cursor) Close(cause error) {
	c.Resume()
	c.cancel(cause)
	c.releaseBatch()
	if c.idle.spilled != nil {
		c.idle.spilled.close()
	}
	for b := range c.batches {
		b.Release()
	}
}

// cursorHandler is the engine's side of a Cursor: an engine.StreamHandler, and the connect.Sink of the rows.
type cursorHandler Cursor

func (h *cursorHandler) Rows(schema types.Schema) (connect.Sink, error) {
	if h.hasRows {
		return nil, errkind.Usage.New("the text gives several results, and a client takes one: end each pipeline but the last with INTO")
	}
	h.schema, h.hasRows = schema, true
	close(h.started)
	return h, nil
}

func (h *cursorHandler) Stream(schema types.Schema) (connect.Sink, error) { return h.Rows(schema) }

// Table declines whole tables, so that the changed rows go to Stream.
func (*cursorHandler) Table(types.Schema) (connect.Sink, error) { return nil, nil }

func (h *cursorHandler) Text(text string) error {
	if _, err := h.Rows(types.Schema{{Name: engine.ExplainColumn, Type: types.STRING}}); err != nil {
		return err
	}
	rows := []string{text}
	if h.options.SplitText {
		rows = strings.Split(strings.TrimRight(text, "\n"), "\n")
	}
	b := array.NewStringViewBuilder(memory.DefaultAllocator)
	defer b.Release()
	b.AppendValues(rows, nil)
	column := b.NewArray()
	defer column.Release()
	return h.Write([]arrow.Array{column}, len(rows))
}

// maxNotices is how many notices are kept for a client that has not taken them.
const maxNotices = 100

func (h *cursorHandler) Notice(text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.notices) < maxNotices {
		h.notices = append(h.notices, text)
	}
}

func (h *cursorHandler) Done(s engine.Summary) { h.written += s.RowsOut }

func (h *cursorHandler) Write(columns []arrow.Array, rows int) error {
	if rows == 0 {
		return nil
	}
	b := connect.Batch{Columns: slices.Clone(columns), Rows: rows}
	for _, column := range columns {
		column.Retain()
	}
	select {
	case h.batches <- b:
	case <-h.ctx.Done():
		b.Release()
	}
	if !h.options.ReadAhead {
		select {
		case <-h.consumed:
		case <-h.ctx.Done():
		}
	}
	return context.Cause(h.ctx)
}

func (*cursorHandler) Commit() error { return nil }
func (*cursorHandler) Abort() error  { return nil }
func (*cursorHandler) Bytes() int64  { return 0 }

// HasResult reports whether the statements that ran with a cursor's handler have begun a result.
func HasResult(h engine.Handler) bool { return h.(*cursorHandler).hasRows }
