package parquet

import (
	"fmt"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestApplyCondition compares columns of each type with constants that are equal to, below and
// above their values. Rows that were already excluded must stay excluded.
func TestApplyCondition(t *testing.T) {
	mem := checked(t)
	whole := []any{int64(-3), int64(5), int64(7), int64(9)}
	for _, c := range []struct {
		typ    types.Type
		values []any // in ascending order
	}{
		{types.INT8, whole}, {types.INT16, whole}, {types.INT32, whole}, {types.INT, whole}, {types.DATE, whole},
		{types.TIMESTAMP, whole},
		{types.FLOAT32, []any{-3.5, 0.0, 7.25, 9.0}}, {types.FLOAT, []any{-3.5, 0.0, 7.25, 9.0}},
		{types.BOOL, []any{false, true}}, {types.STRING, []any{"", "ab", "abc", "b"}},
		{types.BYTES, []any{"", "ab", "abc", "b"}},
		{types.DecimalOf(9, 2), []any{decimal128.FromI64(-3), decimal128.FromI64(5), decimal128.FromI64(7)}},
	} {
		var parts []arrow.Array
		for _, v := range append([]any{nil}, c.values...) {
			literal := v
			switch c.typ.Kind {
			case types.Date:
				if n, ok := v.(int64); ok {
					literal = arrow.Date32(n)
				}
			case types.Timestamp:
				if n, ok := v.(int64); ok {
					literal = arrow.Timestamp(n)
				}
			case types.Bytes:
				if s, ok := v.(string); ok {
					literal = []byte(s)
				}
			}
			one, err := vec.FromLiteral(mem, literal, c.typ, 2)
			if err != nil {
				t.Fatal(err)
			}
			parts = append(parts, one)
		}
		col, err := vec.Concat(mem, parts)
		if err != nil {
			t.Fatal(err)
		}
		vec.ReleaseAll(parts)
		conditions := []connect.Condition{{Op: connect.IsNull}, {Op: connect.NotNull}}
		for _, v := range c.values {
			for _, op := range []connect.Comparison{
				connect.Equal, connect.Less, connect.LessEqual, connect.Greater, connect.GreaterEqual,
			} {
				conditions = append(conditions, connect.Condition{Op: op, Value: v})
			}
			if c.typ.Kind == types.String {
				conditions = append(conditions, connect.Condition{Op: connect.Contains, Value: v})
			}
		}
		for _, condition := range conditions {
			got, want := make([]bool, col.Len()), make([]bool, col.Len())
			for i := range got {
				got[i] = i%2 == 0
				want[i] = i%2 == 0 && fulfils(append([]any{nil}, c.values...)[i/2], condition)
			}
			if applyCondition(col, condition, got); !slices.Equal(got, want) {
				t.Errorf("%s %s: %v, not %v", c.typ, fmt.Sprint(condition), got, want)
			}
		}
		col.Release()
	}
}
