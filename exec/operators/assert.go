package operators

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag"
)

// Assert passes all rows through, and fails the query if a condition is not true for some row.
type Assert struct {
	op.Base
	spec   *dag.Assert
	eval   *expr.Evaluator
	enough bool // the output wants no more rows
}

// NewAssert returns the operator that spec describes.
func NewAssert(spec *dag.Assert) *Assert { return &Assert{spec: spec} }

// Open implements op.Operator.
func (a *Assert) Open(_ context.Context, env *op.Env) (err error) {
	a.eval, err = expr.NewEvaluator(a.spec.Cond.Expr, env.Alloc, env.Eval)
	return err
}

// Push implements op.Operator.
func (a *Assert) Push(ctx context.Context, _ int, b *op.Batch, out op.Output) (op.Flow, error) {
	good, err := a.eval.Filter(b.Input(), b.Sel, make([]int32, 0, b.Len()))
	if err == nil && len(good) < b.Len() {
		err = a.assertionError(b, good)
	}
	if err != nil {
		return op.Enough, b.Locate(err)
	}
	if a.enough {
		return op.More, nil // a LIMIT must not hide a bad row
	}
	flow, err := out.Push(ctx, b)
	a.enough = flow == op.Enough
	return op.More, err
}

// maxShownRows limits the rows in the error message, and maxShownBytes limits the length of each
// value.
const maxShownRows, maxShownBytes = 5, 100

// assertionError describes the selected rows of b that failed the assertion. The passing slice
// lists the other rows and must be sorted.
func (a *Assert) assertionError(b *op.Batch, passing []int32) error {
	var lines []string
	first := -1
	for i := range b.Len() {
		row := b.Row(i)
		if _, found := slices.BinarySearch(passing, row); found {
			continue
		}
		if first < 0 {
			first = int(row)
		}
		if len(lines) == maxShownRows {
			lines = append(lines, "  …")
			break
		}
		lines = append(lines, "  "+a.describeRow(b, int(row)))
	}
	if a.spec.Kind != errkind.Unknown { // the row's line in a source file would be misleading for a table
		if len(a.spec.Columns) == 0 {
			return a.spec.Kind.New(a.spec.Message)
		}
		return a.spec.Kind.New(a.spec.Message + "\n" + strings.Join(lines, "\n"))
	}
	return &expr.RowError{
		Row: first, Err: errkind.Assertion.New("ASSERT failed: " + a.spec.Message + "\n" + strings.Join(lines, "\n")),
	}
}

func (a *Assert) describeRow(b *op.Batch, row int) string {
	parts := make([]string, len(a.spec.Columns))
	for i, at := range a.spec.Columns {
		value := "NULL"
		if col := b.Cols[at]; !col.IsNull(row) {
			if value = string(text.AppendValue(nil, col, row)); len(value) > maxShownBytes {
				value = strings.ToValidUTF8(value[:maxShownBytes], "") + "…"
			}
		}
		parts[i] = fmt.Sprintf("%s = %s", a.spec.Names[i], value)
	}
	return strings.Join(parts, ", ")
}

// Close implements op.Operator.
func (a *Assert) Close() error {
	if a.eval != nil {
		a.eval.Close()
		a.eval = nil
	}
	return nil
}
