package stateful

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// An emitter decodes rows and pushes them to an Output in batches.
type emitter struct {
	env      *op.Env
	types    []types.Type
	to       op.Output
	tagged   bool // append a column with each row's tag
	weighted bool // append a column with each row's weight

	rows          [][]byte
	tags, weights []int64
	bytes         int
	total         int // rows added so far
	enough        bool
}

// add adds |weight| copies of a row. Each copy has weight 1 or -1.
func (e *emitter) add(ctx context.Context, row []byte, weight int64) error {
	return e.addTagged(ctx, row, weight, 0)
}

func (e *emitter) addTagged(ctx context.Context, row []byte, weight, tag int64) error {
	sign := int64(1)
	if weight < 0 {
		sign, weight = -1, -weight
	}
	for ; weight > 0 && !e.enough; weight-- {
		e.rows, e.weights, e.tags = append(e.rows, row), append(e.weights, sign), append(e.tags, tag)
		e.bytes, e.total = e.bytes+len(row), e.total+1
		if len(e.rows) >= min(e.env.BatchRows(), vec.RowsPerBatch(len(e.types))) || e.bytes >= maxEmittedBytes {
			if err := e.flush(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// addEntry returns a function that adds an entry's row with the entry's weight.
func (e *emitter) addEntry(ctx context.Context) func(state.Entry) error {
	return func(entry state.Entry) error { return e.add(ctx, entry.Row(), entry.Weight) }
}

const maxEmittedBytes = 1 << 20

func (e *emitter) flush(ctx context.Context) error {
	if len(e.rows) == 0 {
		return nil
	}
	b := &op.Batch{Rows: len(e.rows), Split: -1}
	defer b.Release()
	var err error
	if b.Cols, err = state.DecodeRows(e.env.Alloc, e.types, e.rows); err != nil {
		return err
	}
	if e.tagged {
		b.Cols = append(b.Cols, intColumn(e.env.Alloc, e.tags))
	}
	if e.weighted {
		b.Cols = append(b.Cols, intColumn(e.env.Alloc, e.weights))
	}
	clear(e.rows) // allow the rows' blocks to be garbage collected
	e.rows, e.tags, e.weights, e.bytes = e.rows[:0], e.tags[:0], e.weights[:0], 0
	if _, err := e.Push(ctx, b); err != nil {
		return err
	}
	return context.Cause(ctx)
}

// Push implements op.Output. It forwards a batch that already has all columns.
func (e *emitter) Push(ctx context.Context, b *op.Batch) (op.Flow, error) {
	if e.enough {
		return op.Enough, nil
	}
	flow, err := e.to.Push(ctx, b)
	e.enough = flow == op.Enough
	return flow, err
}

// withWeight returns an Output that appends the same weight to each row and forwards it.
func (e *emitter) withWeight(ctx context.Context, weight int64) op.Output {
	return op.OutputFunc(func(b *op.Batch) error {
		weights := vec.NewFixedBuilder[int64](e.env.Alloc, types.INT.Arrow(), b.Rows)
		for i := range weights.Values {
			weights.Values[i] = weight
		}
		column := weights.Finish()
		defer column.Release()
		weighted := *b
		weighted.Cols = append(b.Cols[:len(b.Cols):len(b.Cols)], column)
		_, err := e.Push(ctx, &weighted)
		return err
	})
}

func intColumn(mem memory.Allocator, values []int64) arrow.Array {
	b := vec.NewFixedBuilder[int64](mem, types.INT.Arrow(), len(values))
	copy(b.Values, values)
	return b.Finish()
}
