package engine

import (
	"errors"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/expr/types"
)

// These constants limit how many result rows are held back, and for how long. A statement can be
// replanned only until it has returned its first row.
const (
	maxHeldBatches = 32
	maxHoldTime    = time.Second
)

// A statementResult receives the rows of the current statement. It uses a single sink even if the
// statement is replanned. It is not safe for concurrent use.
type statementResult struct {
	handler  Handler
	schema   types.Schema
	sink     connect.Sink // nil before the result starts and after it ends
	started  bool         // rows have been sent to the handler
	timeZone string       // time zone for displaying TIMESTAMPs; "" means UTC

	late    bool // if set, the sink is created with the first rows, since a cluster file's columns may still change
	holds   bool // hold back the first rows in case an inferred type is wrong
	waits   bool // the held rows wait for the end of the statement, regardless of maxHoldTime
	held    []heldRows
	spilled *spill.File // the waiting rows beyond maxHeldBatches
	since   time.Time
}

type heldRows struct {
	cols []arrow.Array
	rows int
}

// begin starts the result if it has not started yet.
func (r *statementResult) begin(h Handler, schema types.Schema) error {
	if r.started && !r.schema.Equal(schema) {
		return errors.New("an input file was replaced while the query was starting and now has different columns; " +
			"run the query again")
	}
	r.handler, r.schema = h, schema
	if r.holds || r.late {
		return nil
	}
	return r.createSink()
}

// Write implements connect.Sink.
func (r *statementResult) Write(cols []arrow.Array, rows int) error {
	if r.holds {
		if r.since.IsZero() {
			r.since = time.Now()
		}
		if len(r.held) < maxHeldBatches && (r.waits || time.Since(r.since) < maxHoldTime) {
			kept := heldRows{make([]arrow.Array, len(cols)), rows}
			for i, c := range cols {
				c.Retain()
				kept.cols[i] = c
			}
			r.held = append(r.held, kept)
			return nil
		}
		if r.waits {
			return r.spill(cols, rows)
		}
		if err := r.flushHeldRows(); err != nil {
			return err
		}
	}
	return r.write(cols, rows)
}

func (r *statementResult) spill(cols []arrow.Array, rows int) (err error) {
	if r.spilled == nil {
		if r.spilled, err = spill.New(); err != nil {
			return err
		}
	}
	return r.spilled.Append(memory.DefaultAllocator, spill.BatchTag{}, &op.Batch{Cols: cols, Rows: rows})
}

func (r *statementResult) write(cols []arrow.Array, rows int) error {
	if err := r.createSink(); err != nil {
		return err
	}
	r.started = true
	return r.sink.Write(cols, rows)
}

// createSink requests the sink from the handler.
func (r *statementResult) createSink() (err error) {
	if r.sink == nil {
		var sink connect.Sink
		if sink, err = r.handler.Rows(r.schema); err == nil {
			r.sink = withTimeZone(sink, r.schema, r.timeZone)
		}
	}
	return err
}

// flushHeldRows writes the held rows to the sink and stops holding rows back.
func (r *statementResult) flushHeldRows() error {
	r.holds = false
	defer r.dropHeldRows()
	for _, k := range r.held {
		if err := r.write(k.cols, k.rows); err != nil {
			return err
		}
	}
	for at := int64(0); r.spilled != nil && at < r.spilled.Size(); {
		_, b, next, err := r.spilled.Read(memory.DefaultAllocator, at)
		if err != nil {
			return err
		}
		err = r.write(b.Cols, b.Rows)
		if b.Release(); err != nil {
			return err
		}
		at = next
	}
	return nil
}

func (r *statementResult) dropHeldRows() {
	if r.spilled != nil {
		_ = r.spilled.Close() // the file is unlinked
		r.spilled = nil
	}
	for _, k := range r.held {
		for _, c := range k.cols {
			c.Release()
		}
	}
	r.held, r.since = nil, time.Time{}
}

// Bytes implements connect.Sink.
func (r *statementResult) Bytes() int64 {
	if r.sink == nil {
		return 0
	}
	return r.sink.Bytes()
}

// Commit completes the result.
func (r *statementResult) Commit() error {
	err := r.flushHeldRows()
	if err != nil && !errors.Is(err, connect.ErrEnough) {
		return err
	}
	if err := r.createSink(); err != nil {
		return err
	}
	sink := r.sink
	r.sink = nil
	return sink.Commit()
}

// Abort reports the statement's failure to the sink. It does nothing if the result has already
// ended or was never started.
func (r *statementResult) Abort() error {
	r.dropHeldRows()
	if r.sink == nil {
		return nil
	}
	sink := r.sink
	r.sink = nil
	return sink.Abort()
}
