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

// collectedValueBytes estimates the overhead of a collected value.
const collectedValueBytes = 128

// QueryValues implements analyze.Catalog. It runs a separate query to fetch values that the planner
// needs.
func (cat *catalog) QueryValues(ctx context.Context, plan *logical.Sink) (values []string, err error) {
	err = cat.runDuringPlanning(ctx, plan, funcSink(func(cols []arrow.Array, rows int) error {
		for i := range rows {
			value := string(text.AppendValue(nil, cols[0], i))
			if err := cat.budget.reserve(&cat.budget.collected, collectedValueBytes+int64(len(value))); err != nil {
				return err
			}
			values = append(values, value)
		}
		return nil
	}))
	return values, err
}

// QueryRows implements analyze.Catalog.
func (cat *catalog) QueryRows(ctx context.Context, plan *logical.Sink) (rows [][]*string, err error) {
	err = cat.runDuringPlanning(ctx, plan, textRowSink(func(row []*string) error {
		rows = append(rows, row)
		return cat.budget.reserve(&cat.budget.collected, logical.CellBytes(row))
	}))
	return rows, err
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

// funcSink is a connect.Sink for a result that the engine consumes itself.
type funcSink func(cols []arrow.Array, rows int) error

func (f funcSink) Write(cols []arrow.Array, rows int) error { return f(cols, rows) }
func (funcSink) Commit() error                              { return nil }
func (funcSink) Abort() error                               { return nil }
func (funcSink) Bytes() int64                               { return 0 }

// textRowSink passes each row to the add callback as strings, with nil for NULL. It allocates each
// row separately, because a recursive query with UNION may keep only a few rows of a batch. With
// shared buffers, the other rows would stay in memory without being accounted for.
func textRowSink(add func(row []*string) error) funcSink {
	return func(cols []arrow.Array, rows int) error {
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
			if err := add(row); err != nil {
				return err
			}
		}
		return nil
	}
}

// discardingHandler is the Handler for queries that run during planning.
type discardingHandler struct{}

func (discardingHandler) Rows(types.Schema) (connect.Sink, error) {
	return funcSink(func([]arrow.Array, int) error { return nil }), nil
}

func (discardingHandler) Text(string) error { return nil }
func (discardingHandler) Notice(string)     {}
func (discardingHandler) Done(Summary)      {}
