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
	_, g, err := cat.session.planQuery(ctx, cat, plan, nil)
	if err != nil {
		return nil, err
	}
	cat.budget.release(&cat.budget.collected)
	found := &firstColumnSink{reserve: cat.budget.reserver(&cat.budget.collected)}
	_, err = cat.session.runGraph(ctx, cat, g, found, discardingHandler{}, false)
	cat.wrongGuesses.planning = cat.wrongGuesses.planning || cat.recordWrongGuessOfPlanning(err)
	if errors.As(err, new(*op.ExhaustedError)) {
		err = cat.recordFault(err) // the analyzer keeps only the message
	}
	return found.values, err
}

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
			// Twice, because a recursion decodes the values while they are still held.
			if err := o.reserve(collectedValueBytes + 2*int64(len(value))); err != nil {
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
