package task

import (
	"context"
	"io"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// nexmarkLeaf yields generated Nexmark events. Each block of events is a split. Each leaf generates
// every nth block, where n is its step field.
type nexmarkLeaf struct {
	spec  *dag.Nexmark
	block int
	step  int
	mem   memory.Allocator
	stats *Stats

	begun bool
	done  int64 // rows generated from the current block
}

func (l *nexmarkLeaf) next(ctx context.Context) (exchange.Message, error) {
	if ctx.Err() != nil {
		return exchange.Message{}, context.Cause(ctx)
	}
	from := int64(l.block) * dag.NexmarkBlock
	rows := min(l.spec.Table.Rows()-from, dag.NexmarkBlock)
	switch {
	case rows <= 0:
		return exchange.Message{}, io.EOF
	case !l.begun:
		l.begun = true
		return exchange.Message{Split: l.block, Begins: true}, nil
	case l.done == rows:
		ended := l.block
		l.block, l.begun, l.done = l.block+l.step, false, 0
		return exchange.Message{Split: ended}, nil
	}
	n := min(rows-l.done, vec.MaxBatchRows)
	b := &op.Batch{Rows: int(n), Split: l.block, Cols: l.spec.Table.Columns(l.mem, l.spec.Chosen, from+l.done, int(n))}
	l.done += n
	l.stats.Made.Add(n)
	return exchange.Message{Batch: b, Split: l.block}, nil
}

func (*nexmarkLeaf) close() error { return nil }
