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

// streamOutput takes the rows of a continuous query that it does not write into a file.
type streamOutput struct {
	h      Output
	kept   bool // each epoch gives a whole table
	schema types.Schema
	sink   connect.Sink     // nil: none is open
	table  bool             // it is one table of many
	diff   *changedRowsSink // nil: all rows go to the sink
	open   bool             // rows of the epoch at hand have been handed on
	held   []connect.Batch  // those that wait for its end
}

// maxHeldEpochBytes bounds the bytes read by an epoch whose rows are held until all of it has succeeded. A larger one would take too much memory.
const maxHeldEpochBytes = 4 << 20

// bufferingSink keeps the rows of an epoch until it has succeeded.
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

// passThroughSink hands the rows of an epoch on as they come.
type passThroughSink struct {
	connect.Sink
	o *streamOutput
}

func (p *passThroughSink) Write(cols []arrow.Array, rows int) error {
	p.o.open = true
	return p.Sink.Write(cols, rows)
}

// newEpochSink gives the sink for the rows of an epoch that reads so many bytes.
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

// dropHeldRows forgets the rows that wait.
func (o *streamOutput) dropHeldRows() {
	for i := range o.held {
		o.held[i].Release()
	}
	o.held = nil
}

// nextSink returns the sink for the rows of the next epoch.
func (o *streamOutput) nextSink(schema types.Schema) (connect.Sink, error) {
	if o.schema != nil && !o.schema.Equal(schema) {
		return nil, errkind.Internal.New("internal: the columns of a continuous query have changed")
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

// flush shows all rows of an epoch.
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

// end is called after the last epoch. The rows of an interrupted epoch are not a whole table.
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

// changedRowsSink lets through the rows of a table that the one before did not have.
type changedRowsSink struct {
	connect.Sink
	before, next map[string]int // how many rows there are of each text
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
