package engine

import (
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/planner/logical"
)

// TestPrunedLogTimes compares the time column with timestamps around both ends of a file's range.
// The file must be read if and only if some timestamp in its range passes the filter.
func TestPrunedLogTimes(t *testing.T) {
	file := shippedlogs.NewFile("n1", "/var/log/app.log", time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), shippedlogs.Day)
	first, last := file.From.UnixMicro(), file.End().UnixMicro()-1
	column := logical.Column{ID: 1, Name: "time", Type: types.TIMESTAMP}
	scan := &logical.Scan{
		Schema: shippedlogs.Schema, Out: []logical.ScanColumn{{Column: column, From: connect.Column{Index: 0}}},
	}
	call := func(fn string, args ...expr.Expr) expr.Expr {
		e, err := expr.NewCall(fn, args...)
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	for op, holds := range map[string]func(a, b int64) bool{
		"=":  func(a, b int64) bool { return a == b },
		"<":  func(a, b int64) bool { return a < b },
		"<=": func(a, b int64) bool { return a <= b },
		">":  func(a, b int64) bool { return a > b },
		">=": func(a, b int64) bool { return a >= b },
	} {
		for _, at := range []int64{first - 1, first, first + 1, last - 1, last, last + 1} {
			constant := expr.Constant(arrow.Timestamp(at))
			for _, columnFirst := range []bool{true, false} {
				filter := call(op, constant, column.Ref())
				if columnFirst {
					filter = call(op, column.Ref(), constant)
				}
				passes, fails := false, false
				for _, moment := range []int64{first, first + 1, last - 1, last} {
					a, b := at, moment
					if columnFirst {
						a, b = moment, at
					}
					passes, fails = passes || holds(a, b), fails || !holds(a, b)
				}
				for not, want := range map[bool]bool{false: passes, true: fails} {
					if scan.Filter = filter; not {
						scan.Filter = call("not", filter)
					}
					if got := canHaveMatchingLines(t.Context(), scan, file, time.Now()); got != want {
						t.Errorf("%s with %v, column first %v, negated %v: %v, not %v",
							op, time.UnixMicro(at).UTC(), columnFirst, not, got, want)
					}
				}
			}
		}
	}
}
