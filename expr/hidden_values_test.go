package expr

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// TestHiddenValues checks that the value stored in a NULL slot does not affect any result.
func TestHiddenValues(t *testing.T) {
	mem := checked(t)
	x := types.Field{Name: "x", Type: types.INT}
	clean := makeColumn(t, mem, types.INT, "1", "NULL", "3", "NULL")
	defer clean.Release()
	full := makeColumn(t, mem, types.INT, "1", "7", "3", "-7")
	defer full.Release()
	data := array.NewData(full.DataType(), 4, []*memory.Buffer{
		memory.NewBufferBytes([]byte{0b0101}), full.Data().Buffers()[1],
	}, nil, 2, 0)
	defer data.Release()
	hiding := array.MakeFromData(data)
	defer hiding.Release()
	columns := []arrow.Array{clean, hiding}
	for _, src := range append(aggregateExamples(), "count_if(x > 1)", "count_if(NOT x > 1)", "bool_and(x < 5)",
		"bool_or(x > 5)", "sum(x * 1e0)", "sum(x::DECIMAL(9,2))", "max(x::STRING)", "count(x) FILTER (WHERE x > 1)") {
		var got [2]string
		for i, col := range columns {
			c := parseAgg(t, src, x)
			acc := newAcc(t, c, mem, 1)
			feed(t, mem, acc, c, Input{Cols: []arrow.Array{col}, Rows: 4}, make([]uint32, 4))
			a, err := acc.Result()
			if err != nil {
				t.Fatalf("%s: %v", src, err)
			}
			got[i] = printed(mem, a)[0]
			a.Release()
			acc.Release()
		}
		if got[0] != got[1] {
			t.Errorf("%s: %s, and %s with values under the NULLs", src, got[0], got[1])
		}
	}
	for _, src := range []string{
		"x + 1", "x * 2 - 1", "-x", "x // 2", "x > 1", "x IS NULL", "NOT x > 1", "x > 1 AND x < 5", "x > 5 OR x < 0",
		"x IN (7, 1)", "x::STRING", "x::FLOAT / 2", "x::DECIMAL(9,2) + 0.5", "x::BOOL", "abs(x)", "coalesce(x, 0)",
		"CASE WHEN x > 1 THEN x ELSE 0 END", "greatest(x, 2)", "[x, 1]", "{a: x}", "list_sum([x, 1])", "repeat('a', x)",
		"hash(x)", "is_distinct(x, 7)", "to_json(x)", "concat(x, 'a')", "DATE '2026-01-01' + x",
	} {
		e := parse(t, src, x)
		var got [2][]string
		for i, col := range columns {
			var err error
			if got[i], err = show(t, mem, e, Input{Cols: []arrow.Array{col}, Rows: 4}, nil); err != nil {
				t.Fatalf("%s: %v", src, err)
			}
		}
		for i := range got[0] {
			if got[0][i] != got[1][i] {
				t.Errorf("%s: %v, and %v with values under the NULLs", src, got[0], got[1])
				break
			}
		}
	}
}
