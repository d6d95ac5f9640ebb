package engine

import (
	"context"
	"errors"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// QueryValues implements analyze.Catalog: planning needs values of the data, which a query of its own finds.
func (cat *catalog) QueryValues(ctx context.Context, plan *logical.Sink) ([]string, error) {
	if cat.session == nil {
		return nil, nil
	}
	found := &firstColumnSink{reserve: cat.budget.reserver(&cat.budget.collected)}
	err := cat.runDuringPlanning(ctx, plan, found)
	return found.values, err
}

// QueryRows implements analyze.Catalog.
func (cat *catalog) QueryRows(ctx context.Context, plan *logical.Sink) ([][]*string, error) {
	if cat.session == nil {
		return nil, nil
	}
	found := &textRowSink{reserve: cat.budget.reserver(&cat.budget.collected)}
	err := cat.runDuringPlanning(ctx, plan, found)
	return found.rows, err
}

func (cat *catalog) runDuringPlanning(ctx context.Context, plan *logical.Sink, out connect.Sink) error {
	_, g, err := cat.session.planQuery(ctx, cat, plan, nil)
	if err != nil {
		return err
	}
	cat.budget.release(&cat.budget.collected)
	_, err = cat.session.runGraph(ctx, cat, g, out, discardingHandler{}, false)
	cat.wrongGuesses.planning = cat.wrongGuesses.planning || cat.recordWrongGuessOfPlanning(err)
	if errors.As(err, new(*op.ExhaustedError)) {
		err = cat.recordFault(err) // the analyzer keeps only the message
	}
	return err
}

// textRowSink collects the rows of a result as text. It implements connect.Sink.
type textRowSink struct {
	rows    [][]*string
	reserve func(bytes int64) error // nil: no accounting
}

// Write allocates each row separately: a recursion with UNION may keep only a few rows of a batch,
// and shared buffers would retain the others without accounting for them.
func (o *textRowSink) Write(cols []arrow.Array, rows int) error {
	var buf []byte
	ends := make([]int, len(cols))
	for i := range rows {
		buf = buf[:0]
		for c, col := range cols {
			if !col.IsNull(i) {
				buf = text.AppendValue(buf, col, i)
			}
			ends[c] = len(buf)
		}
		joined, start := string(buf), 0
		row, values := make([]*string, len(cols)), make([]string, len(cols))
		for c, col := range cols {
			if !col.IsNull(i) {
				values[c] = joined[start:ends[c]]
				row[c] = &values[c]
			}
			start = ends[c]
		}
		if o.reserve != nil {
			if err := o.reserve(logical.CellBytes(row)); err != nil {
				return err
			}
		}
		o.rows = append(o.rows, row)
	}
	return nil
}

func (*textRowSink) Commit() error { return nil }
func (*textRowSink) Abort() error  { return nil }
func (*textRowSink) Bytes() int64  { return 0 }

// firstColumnSink keeps the values of a result's first column as text. It implements connect.Sink.
type firstColumnSink struct {
	values  []string
	reserve func(bytes int64) error // nil: no accounting
}

// collectedValueBytes estimates the overhead of a collected value.
const collectedValueBytes = 128

func (o *firstColumnSink) Write(cols []arrow.Array, rows int) error {
	for i := range rows {
		value := string(text.AppendValue(nil, cols[0], i))
		if o.reserve != nil {
			if err := o.reserve(collectedValueBytes + int64(len(value))); err != nil {
				return err
			}
		}
		o.values = append(o.values, value)
	}
	return nil
}

func (*firstColumnSink) Commit() error { return nil }
func (*firstColumnSink) Abort() error  { return nil }
func (*firstColumnSink) Bytes() int64  { return 0 }

// discardingHandler is the Handler of a query that only planning sees.
type discardingHandler struct{}

func (discardingHandler) Rows(types.Schema) (connect.Sink, error) { return &firstColumnSink{}, nil }
func (discardingHandler) Text(string) error                       { return nil }
func (discardingHandler) Notice(string)                           {}
func (discardingHandler) Done(Summary)                            {}
