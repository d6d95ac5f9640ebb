package operators

import (
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
)

// columnReads are the columns that several expressions read. Where rows are selected, each expression would gather its columns by itself.
type columnReads struct {
	columns []int // each once
	seen    map[int]bool
	again   bool // several expressions read one of them
}

func (r *columnReads) add(e expr.Expr) {
	if r.seen == nil {
		r.seen = map[int]bool{}
	}
	for _, c := range expr.Columns(e) {
		if r.seen[c] {
			r.again = true
		} else {
			r.columns, r.seen[c] = append(r.columns, c), true
		}
	}
}

// gatherRepeated returns the batch as the expressions are best computed from it: b itself, or one of its own, which the caller releases.
func (r *columnReads) gatherRepeated(mem memory.Allocator, b *op.Batch) (*op.Batch, error) {
	if b.Sel == nil || !r.again {
		return b, nil
	}
	return b.Gather(mem, r.columns)
}
