package parquet

import (
	"fmt"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestPruningAtBounds uses constants that are equal or adjacent to the minimum and maximum of each
// row group. Each group contains every integer within its bounds, or a single value, or only NULLs.
// Its statistics are therefore exact, and a group must be skipped if and only if it has no matching
// row.
func TestPruningAtBounds(t *testing.T) {
	const groups, each = 6, 50
	mem := checked(t)
	schema := types.Schema{
		{Name: "dense", Type: types.INT}, {Name: "float", Type: types.FLOAT}, {Name: "same", Type: types.INT},
		{Name: "text", Type: types.STRING}, {Name: "decimal", Type: types.DecimalOf(9, 2)},
		{Name: "missing", Type: types.INT}, {Name: "same float", Type: types.FLOAT},
	}
	values := make([][]any, len(schema))
	for i := range groups * each {
		g := i / each
		values[0], values[1], values[2] = append(values[0], int64(i)), append(values[1], float64(i)),
			append(values[2], int64(g))
		values[3], values[4] = append(values[3], string(rune('b'+g))), append(values[4], decimal128.FromI64(int64(g)))
		values[6] = append(values[6], float64(g))
		if g%2 == 0 {
			values[5] = append(values[5], nil)
		} else {
			values[5] = append(values[5], int64(g))
		}
	}
	var cols []arrow.Array
	for i, f := range schema {
		var parts []arrow.Array
		for _, v := range values[i] {
			one, err := vec.FromLiteral(mem, v, f.Type, 1)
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
		cols = append(cols, col)
	}
	defer vec.ReleaseAll(cols)
	src := open(t, writeTable(t, schema, cols, each, each), connect.Options{})
	for i := range schema {
		tried := map[string]bool{}
		conditions := []connect.Condition{{Index: i, Op: connect.IsNull}, {Index: i, Op: connect.NotNull}}
		for at := 0; at < groups*each; at += each / 2 {
			for _, op := range []connect.Comparison{
				connect.Equal, connect.Less, connect.LessEqual, connect.Greater, connect.GreaterEqual,
			} {
				for _, v := range append(neighbours(values[i][at]),
					neighbours(values[i][min(at+each/2-1, groups*each-1)])...) {
					conditions = append(conditions, connect.Condition{Index: i, Op: op, Value: v})
				}
			}
		}
		for _, c := range conditions {
			if name := fmt.Sprint(c); tried[name] {
				continue
			} else {
				tried[name] = true
			}
			want := int64(0)
			for g := range groups {
				some := false
				for _, v := range values[i][g*each : (g+1)*each] {
					some = some || fulfils(v, c)
				}
				if !some {
					want++
				}
			}
			if _, st := selected(t, src, nil, []connect.Condition{c}, 0); st.Pruned != want {
				t.Errorf("%s %+v: %d of %d row groups are skipped, not %d", schema[i].Name, c, st.Pruned, groups, want)
			}
		}
	}
}

// neighbours returns a value together with the values just below and above it.
func neighbours(v any) []any {
	switch v := v.(type) {
	case int64:
		return []any{v - 1, v, v + 1}
	case float64:
		return []any{v - 1, v, v + 1}
	case string:
		return []any{string(v[0] - 1), v, string(v[0] + 1)}
	case decimal128.Num:
		one := decimal128.FromI64(1)
		return []any{v.Sub(one), v, v.Add(one)}
	}
	return nil
}
