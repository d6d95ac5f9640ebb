package stream

import (
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A streamOutput receives the rows of a continuous query that has no INTO target.
type streamOutput struct {
	h      Output
	kept   bool // each epoch produces a full result
	schema types.Schema
	sink   connect.Sink     // nil if no sink is open
	table  bool             // the sink came from Output.Table
	diff   *changedRowsSink // nil if all rows go to the sink
	open   bool             // rows of the current epoch have been emitted
	held   []connect.Batch  // rows buffered until the epoch ends
}

// maxHeldEpochBytes is the largest input size for which an epoch's result rows are buffered until
// the epoch succeeds. Buffering larger epochs would use too much memory.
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
	if err != nil || o.table {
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

// nextSink returns the sink for the rows of the next epoch.
func (o *streamOutput) nextSink(schema types.Schema) (connect.Sink, error) {
	if o.schema != nil && !o.schema.Equal(schema) {
		return nil, errkind.Internal.New("internal: the columns of a continuous query changed")
	}
	o.schema = schema
	if o.kept && o.diff == nil {
		t, err := o.h.Table(schema)
		if t != nil || err != nil {
			o.sink, o.table = t, true
			return t, err
		}
	}
	if o.sink == nil {
		var err error
		if o.sink, err = o.h.Stream(schema); err != nil {
			return nil, err
		}
	}
	if !o.kept {
		return o.sink, nil
	}
	if o.diff == nil {
		o.diff = &changedRowsSink{}
	}
	o.diff.Sink = o.sink
	o.diff.next = map[string]int{}
	return o.diff, nil
}

// flush emits all rows of an epoch.
func (o *streamOutput) flush() error {
	if o.table {
		t := o.sink
		o.sink, o.table = nil, false
		return t.Commit()
	}
	to := o.sink
	if o.diff != nil {
		to = o.diff
	}
	for _, b := range o.held {
		if err := to.Write(b.Columns, b.Rows); err != nil {
			return err
		}
	}
	o.dropHeldRows()
	if o.diff != nil {
		o.diff.before = o.diff.next
	}
	if f, ok := o.sink.(interface{ Flush() error }); ok {
		return f.Flush()
	}
	return nil
}

// end is called after the last epoch. It discards the partial result of an interrupted epoch.
func (o *streamOutput) end() error {
	o.dropHeldRows()
	if o.table {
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

// A changedRowsSink forwards only the rows that were not in the previous version of the result.
type changedRowsSink struct {
	connect.Sink
	before, next map[string]int // row counts, keyed by the row's text
}

func (c *changedRowsSink) Write(cols []arrow.Array, rows int) error {
	var text strings.Builder
	from := 0
	pass := func(to int) error {
		if from == to {
			return nil
		}
		part := make([]arrow.Array, len(cols))
		for i, col := range cols {
			part[i] = array.NewSlice(col, int64(from), int64(to))
			defer part[i].Release()
		}
		return c.Sink.Write(part, to-from)
	}
	for i := range rows {
		text.Reset()
		for _, col := range cols {
			if col.IsNull(i) {
				text.WriteByte(1)
			}
			text.WriteString(col.ValueStr(i))
			text.WriteByte(0)
		}
		key := text.String()
		c.next[key]++
		if c.next[key] <= c.before[key] {
			if err := pass(i); err != nil {
				return err
			}
			from = i + 1
		}
	}
	return pass(rows)
}
