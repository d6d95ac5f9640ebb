package task

import (
	"testing"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

func TestUpperLimitOf(t *testing.T) {
	column := &expr.Column{ID: 3, Name: "n", T: types.INT}
	five, half := expr.Constant(int64(5)), expr.Constant(5.5)
	for _, c := range []struct {
		fn    string
		args  []expr.Expr
		limit int64 // 0 if the condition sets no limit
	}{
		{"<", []expr.Expr{column, five}, 4}, {"<=", []expr.Expr{column, five}, 5}, {"=", []expr.Expr{column, five}, 5},
		{">", []expr.Expr{column, five}, 0}, {">=", []expr.Expr{column, five}, 0}, {"<>", []expr.Expr{column, five}, 0},
		{">", []expr.Expr{five, column}, 4}, {">=", []expr.Expr{five, column}, 5}, {"=", []expr.Expr{five, column}, 5},
		{"<", []expr.Expr{five, column}, 0}, {"<=", []expr.Expr{five, column}, 0},
		{"<", []expr.Expr{column, column}, 0}, {"<", []expr.Expr{five, five}, 0}, {"<", []expr.Expr{column, half}, 0},
		{"is_null", []expr.Expr{column}, 0},
	} {
		e := &expr.Call{Fn: c.fn, Args: c.args, T: types.BOOL}
		got, limit := upperLimitOf(e)
		if (got == column) != (c.limit > 0) || limit != c.limit {
			t.Errorf("%s sets the limit %d for %v, want %d", expr.String(e), limit, got, c.limit)
		}
	}
	if got, _ := upperLimitOf(column); got != nil {
		t.Errorf("a column sets a limit for %v", got)
	}
}
