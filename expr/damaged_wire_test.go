package expr

import (
	"bytes"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/test/messages"
)

// TestDamagedWire corrupts each part of the JSON encoding of expressions and aggregates. The result
// must either be rejected or round-trip unchanged.
func TestDamagedWire(t *testing.T) {
	cols := []types.Field{
		{Name: "i", Type: types.INT}, {Name: "s", Type: types.STRING}, {Name: "l", Type: types.ListOf(types.INT)},
		{Name: "d", Type: types.DATE},
	}
	var wires [][]byte
	for _, src := range []string{
		"i + 1 > 2 AND s = 'x' OR NOT (i IN (1, 2))", "CASE WHEN i > 1 THEN s ELSE 'b' END", "CAST(s AS INT)",
		"TRY_CAST(s AS DATE)", "date_trunc('month', d)", "list_filter(l, x -> x > i)", "[i, 2]", "{'a': i, 'b': s}",
	} {
		e, err := tryParse(src, cols...)
		if err != nil {
			t.Fatalf("%s: %v", src, err)
		}
		wire, err := MarshalExpr(e)
		if err != nil {
			t.Fatal(err)
		}
		wires = append(wires, wire)
	}
	for _, src := range []string{"count(*)", "sum(DISTINCT i)", "list(s ORDER BY i DESC)", "quantile_cont(i, 0.5)"} {
		wire, err := MarshalAgg(parseAgg(t, src, cols...))
		if err != nil {
			t.Fatal(err)
		}
		wires = append(wires, wire)
	}
	refused, taken := 0, 0
	for _, wire := range wires {
		again := func(data []byte) ([]byte, error) {
			if bytes.HasPrefix(wire, []byte(`{"agg"`)) {
				c, err := UnmarshalAgg(data)
				if err != nil {
					return nil, err
				}
				return MarshalAgg(c)
			}
			e, err := UnmarshalExpr(data)
			if err != nil {
				return nil, err
			}
			return MarshalExpr(e)
		}
		r, n := messages.Damage(t, wire, 1, again)
		refused, taken = refused+r, taken+n
	}
	if refused < 100 || taken < 10 {
		t.Errorf("%d are refused, %d taken", refused, taken)
	}
}
