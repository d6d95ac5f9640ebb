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

// A Cursor runs a statement in the background and lets a protocol fetch its rows at the client's
// pace. The statement blocks until each batch is consumed, unless the cursor reads ahead or spills
// to disk (see Pause).
//
// A Cursor is not safe for concurrent use, except for Cancel. The caller must call Close.
type Cursor struct {
	// Batch is the current batch, and Row is the index of its first unsent row. The protocol
	// advances Row. Both are valid after Next, until the next call to Next, Pause or Close.
	Batch connect.Batch
	Row   int

	options CursorOptions
	ctx     context.Context
	cancel  context.CancelCauseFunc

	started chan struct{} // closed once schema and hasRows are set or the statement ends
	schema  types.Schema
	hasRows bool

	batches  chan connect.Batch // closed after the "ended" channel is closed
	consumed chan struct{}      // signals that the last batch is no longer needed
	ended    chan struct{}      // closed once the fields below are set
	err      error
	written  int64

	mu      sync.Mutex
	notices []string

	idle idleState
}

// CursorOptions configures a Cursor.
type CursorOptions struct {
	// Memory is the process's memory budget. A paused cursor spills early when the budget is under
	// pressure. It may be nil.
	Memory *op.Memory
	// ReadAhead lets the statement continue while one batch is waiting to be fetched. A short
	// statement can then finish and commit its files even if the client never fetches its rows.
	ReadAhead bool
	// SplitText returns a text result, such as a plan, as one row per line instead of a single row.
	SplitText bool
}

// StartCursor calls the given function in a new goroutine, passing it a handler that feeds the
// returned cursor.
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

// Schema waits until the result columns are known. If the statement has no result, Schema waits for
// it to finish and returns its error.
func (c *Cursor) Schema() (schema types.Schema, hasRows bool, err error) {
	if <-c.started; c.hasRows {
		return c.schema, true, nil
	}
	return nil, false, c.Wait()
}

// Wait waits for the statement to finish. Its rows, if any, must already have been fetched. It
// returns the statement's error, or the cancellation cause if the statement failed after being
// canceled.
func (c *Cursor) Wait() error {
	if <-c.ended; c.err == nil {
		return nil
	}
	return cmp.Or(context.Cause(c.ctx), c.err)
}

// RowsWritten returns the number of rows written or returned. It is valid only after the statement
// finishes.
func (c *Cursor) RowsWritten() int64 { return c.written }

// flushDelay is how long Next waits for more rows before it lets the protocol flush the previous
// ones.
const flushDelay = 5 * time.Millisecond

// Next waits until Batch has a row at index Row. At the end of the result, it returns false and the
// statement's error. If the flush callback is not nil, it is called when rows are not immediately
// available.
func (c *Cursor) Next(flush func() error) (bool, error) {
	if c.Row < c.Batch.Rows {
		return true, nil
	}
	// Keep Row if there is no current batch: it may then be a position in the first spilled batch.
	if c.Batch.Rows > 0 {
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
	default: // the statement is not waiting for the signal
	}
}

// TakeNotices returns the notices received since the last call.
func (c *Cursor) TakeNotices() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := c.notices
	c.notices = nil
	return list
}

// Cancel cancels the statement with the given cause.
func (c *Cursor) Cancel(cause error) { c.cancel(cause) }

// Canceled returns the cancellation cause, or nil if the statement was not canceled.
func (c *Cursor) Canceled() error { return context.Cause(c.ctx) }

// CancelWith cancels the statement if ctx is done before the returned function is called.
func (c *Cursor) CancelWith(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { c.cancel(context.Cause(ctx)) })
}

// Close cancels the statement, waits for it to finish, and discards any unfetched rows.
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

// cursorHandler is the engine's side of a Cursor. It implements engine.StreamHandler and
// connect.Sink.
type cursorHandler Cursor

func (h *cursorHandler) Rows(schema types.Schema) (connect.Sink, error) {
	if h.hasRows {
		return nil,
			errkind.Usage.New("only one statement in a request may return rows; end the other pipelines with INTO")
	}
	h.schema, h.hasRows = schema, true
	close(h.started)
	return h, nil
}

func (h *cursorHandler) Stream(schema types.Schema) (connect.Sink, error) { return h.Rows(schema) }

// Table returns nil so that the engine sends changed rows to the Stream method instead.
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

// maxNotices is the maximum number of undelivered notices kept for a client.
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

// HasResult reports whether any statement run with the cursor handler h has started a result.
func HasResult(h engine.Handler) bool { return h.(*cursorHandler).hasRows }
