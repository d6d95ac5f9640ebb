package operators

import (
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
)

// columnReads tracks the columns that a set of expressions reads. For a batch with a selection,
// each expression would otherwise gather the same columns separately.
type columnReads struct {
	columns []int // distinct columns
	seen    map[int]bool
	again   bool // some column is read by more than one expression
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

// gatherRepeated returns the batch on which the expressions should be evaluated. This is either b
// itself or a new batch, which the caller must release.
func (r *columnReads) gatherRepeated(mem memory.Allocator, b *op.Batch) (*op.Batch, error) {
	if b.Sel == nil || !r.again {
		return b, nil
	}
	return b.Gather(mem, r.columns)
}
