package stream

import (
	"errors"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
)

// A streamOutput receives the rows of a continuous query that has no INTO target.
type streamOutput struct {
	h       Output
	schema  types.Schema
	sink    connect.Sink    // nil if no sink is open
	redraws bool            // set if each version of the result gets its own sink from Output.Table
	used    bool            // an epoch has been given a sink
	open    bool            // rows of the current epoch have been emitted
	held    []connect.Batch // rows buffered until the epoch ends
}

// maxHeldEpochBytes limits the buffering of results. If an epoch's input is at most this size, its
// result rows are buffered until the epoch succeeds. Buffering larger epochs would use too much
// memory.
const maxHeldEpochBytes = 4 << 20

// A bufferingSink buffers the rows of an epoch until the epoch has succeeded.
type bufferingSink struct {
	connect.Sink
	o     *streamOutput
	alloc memory.Allocator
}

func (h *bufferingSink) Write(cols []arrow.Array, rows int) error {
	b, err := places.CopyBatch(h.alloc, cols, rows)
	if err == nil {
		h.o.held = append(h.o.held, b)
	}
	return err
}

// A passThroughSink forwards the rows of an epoch as they arrive.
type passThroughSink struct {
	connect.Sink
	o *streamOutput
}

func (p *passThroughSink) Write(cols []arrow.Array, rows int) error {
	p.o.open = true
	return p.Sink.Write(cols, rows)
}

// newEpochSink returns the sink for an epoch that reads the given number of bytes.
func (o *streamOutput) newEpochSink(schema types.Schema, alloc memory.Allocator, bytes int64) (connect.Sink, error) {
	o.open = false
	o.dropHeldRows()
	to, err := o.nextSink(schema)
	if err != nil || o.redraws {
		return to, err
	}
	if bytes > maxHeldEpochBytes {
		return &passThroughSink{to, o}, nil
	}
	return &bufferingSink{to, o, alloc}, nil
}

// dropHeldRows releases the buffered rows.
func (o *streamOutput) dropHeldRows() {
	for i := range o.held {
		o.held[i].Release()
	}
	o.held = nil
}

// startRedrawing starts the first version of an updating result, and reports whether the output can
// redraw the entire result for each version.
func (o *streamOutput) startRedrawing(schema types.Schema) (bool, error) {
	t, err := o.h.Table(schema)
	if o.redraws = t != nil && err == nil; o.redraws {
		o.sink = t
	}
	return o.redraws, err
}

// nextSink returns the sink for the rows of the next epoch.
func (o *streamOutput) nextSink(schema types.Schema) (_ connect.Sink, err error) {
	if o.schema != nil && !o.schema.Equal(schema) {
		return nil,
			errors.New("a table that the query reads now has different columns, which would change the columns " +
				"of the result")
	}
	if o.schema = schema; o.redraws && o.used { // discard the sink of the previous attempt, which failed
		if err := o.abort(); err != nil {
			return nil, err
		}
	}
	switch o.used = true; {
	case o.sink != nil:
	case o.redraws:
		o.sink, err = o.h.Table(schema)
	default:
		o.sink, err = o.h.Stream(schema)
	}
	return o.sink, err
}

// flush emits all rows of an epoch.
func (o *streamOutput) flush() error {
	if o.redraws {
		t := o.sink
		o.sink = nil
		return t.Commit()
	}
	for _, b := range o.held {
		if err := o.sink.Write(b.Columns, b.Rows); err != nil {
			return err
		}
	}
	o.dropHeldRows()
	if f, ok := o.sink.(interface{ Flush() error }); ok {
		return f.Flush()
	}
	return nil
}

// end is called after the last epoch. It discards the partial result of an interrupted epoch.
func (o *streamOutput) end() error {
	o.dropHeldRows()
	if o.redraws {
		return o.abort()
	}
	if o.sink == nil {
		return nil
	}
	t := o.sink
	o.sink = nil
	return t.Commit()
}

func (o *streamOutput) abort() error {
	o.dropHeldRows()
	if o.sink == nil {
		return nil
	}
	t := o.sink
	o.sink = nil
	return t.Abort()
}
