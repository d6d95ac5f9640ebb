package state_test

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// ascending lists sample values of each type as JSON. They are in strictly ascending SQL order,
// with NULL last.
var ascending = map[string]string{
	"BOOL":     `[false, true, null]`,
	"TINYINT":  `[-128, -1, 0, 1, 127, null]`,
	"SMALLINT": `[-32768, -257, -256, 255, 256, 32767, null]`,
	"INT": `["-9223372036854775808", -65537, -65536, -257, -256, -2, -1, 0, 1, 255, 256, 65536,
		"9223372036854775807", null]`,
	"FLOAT":     `["-Inf", -1e300, -1, -5e-324, 0, 5e-324, 1.5, 1e300, "+Inf", "NaN", null]`,
	"DATE":      `["1900-01-01", "1969-12-31", "1970-01-01", "2026-02-03", null]`,
	"TIMESTAMP": `["1969-12-31T23:59:59Z", "1970-01-01T00:00:00Z", "2026-01-01T00:00:00.000001Z", null]`,
	"DECIMAL(38, 0)": `["-99999999999999999999999999999999999999", "-9223372036854775809", "-9223372036854775808",
		"-1", "0", "9223372036854775807", "9223372036854775808", "18446744073709551616", null]`,
	"STRING": `["", "\u0000", "\u0000\u0000", "\u0000a", "\u0001", "\u0002", "a", "a\u0000", "a\u0001b", "ab", "é",
		null]`,
	"LIST<STRING>":            `[[], [""], ["", ""], ["a"], ["a", "b"], ["a", null], ["b"], [null], null]`,
	"LIST<LIST<INT>>":         `[[], [[]], [[], [1]], [[-1]], [[0]], [[0, 0]], [null], null]`,
	"STRUCT<a INT, b STRING>": `[{"a": 1, "b": "x"}, {"a": 1, "b": null}, {"a": 2, "b": ""}, {"b": ""}, null]`,
}

func column(t testing.TB, typeName, values string) (types.Type, arrow.Array) {
	t.Helper()
	typ, err := types.Parse(typeName)
	check(t, err)
	col, _, err := array.FromJSON(memory.DefaultAllocator, typ.Arrow(), strings.NewReader(values))
	check(t, err)
	return typ, col
}

func TestKeysCompareLikeTheirValues(t *testing.T) {
	for name, values := range ascending {
		_, col := column(t, name, values)
		null := col.Len() - 1
		for _, order := range []vec.SortOrder{{}, {Desc: true}, {NullsFirst: true}, {Desc: true, NullsFirst: true}} {
			encode := state.NewKeyEncoder(col, order)
			for i := range col.Len() {
				for j := range col.Len() {
					want := cmp.Compare(i, j)
					if isNull := i == null || j == null; isNull && order.NullsFirst || !isNull && order.Desc {
						want = -want
					}
					// The suffixes simulate a subsequent key, which must not affect the order.
					a, b := append(encode(nil, i), 0xff), append(encode(nil, j), 0)
					if got := bytes.Compare(a, b); i != j && got != want {
						t.Errorf("%s %+v: %s and %s compare as %d", name, order, col.ValueStr(i), col.ValueStr(j), got)
					}
				}
			}
		}
	}
}

func TestRowsRoundTrip(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	for name, values := range ascending {
		typ, whole := column(t, name, values)
		col := array.NewSlice(whole, 1, int64(whole.Len())) // encoding must respect the array's offset
		encode := state.NewRowEncoder(col)
		rows := make([][]byte, col.Len())
		for i := range rows {
			rows[i] = encode(encode(nil, i), i)
		}
		decoded, err := state.DecodeRows(mem, []types.Type{typ, typ}, rows)
		check(t, err)
		for _, got := range decoded {
			if !array.ApproxEqual(got, col, array.WithNaNsEqual(true), array.WithAbsTolerance(0)) {
				t.Errorf("%s: got %v, want %v", name, got, col)
			}
			got.Release()
		}
	}
}

func TestNegativeZeroIsTheSameKeyButAnotherRow(t *testing.T) {
	_, col := column(t, "FLOAT", `[0, "-0"]`)
	key, row := state.NewKeyEncoder(col, vec.SortOrder{}), state.NewRowEncoder(col)
	if !bytes.Equal(key(nil, 0), key(nil, 1)) || bytes.Equal(row(nil, 0), row(nil, 1)) {
		t.Errorf("keys %x and %x, rows %x and %x", key(nil, 0), key(nil, 1), row(nil, 0), row(nil, 1))
	}
}

// The expected bytes were worked out by hand from the format. Checkpoints depend on them.
func TestEncodingIsStable(t *testing.T) {
	for _, tc := range []struct{ typ, value, want string }{
		{"INT", `0`, "80"}, {"INT", `258`, "820102"}, {"INT", `-1`, "7f"}, {"INT", `-2`, "7efe"}, {"INT", `null`, "ff"},
		{"BOOL", `true`, "8101"}, {"FLOAT", `1`, "01bff0000000000000"}, {"STRING", `"a\u0000"`, "0161010100"},
		{"LIST<INT>", `[1, null]`, "018101ff00"}, {"DATE", `"1970-01-03"`, "8102"},
	} {
		_, col := column(t, tc.typ, "["+tc.value+"]")
		if got := hex.EncodeToString(state.NewRowEncoder(col)(nil, 0)); got != tc.want {
			t.Errorf("%s %s: got %s, want %s", tc.typ, tc.value, got, tc.want)
		}
	}
}

// Damaged rows cause an error rather than a panic.
func FuzzDecodeRows(f *testing.F) {
	var columns []types.Type
	var seed []byte
	for _, name := range []string{"LIST<STRING>", "INT", "STRUCT<a INT, b STRING>", "DECIMAL(38, 0)", "FLOAT"} {
		typ, col := column(f, name, ascending[name])
		columns, seed = append(columns, typ), state.NewRowEncoder(col)(seed, 2)
	}
	for n := range seed {
		f.Add(seed[:n+1])
	}
	f.Fuzz(func(t *testing.T, row []byte) {
		decoded, err := state.DecodeRows(memory.DefaultAllocator, columns, [][]byte{row})
		if err == nil && len(decoded) != len(columns) {
			t.Errorf("%d columns", len(decoded))
		}
	})
}

// A key is stored in the group that its hash selects, so a change to vec.Hash would hide the saved
// state of existing queries. The expected groups were recorded when the format was introduced.
func TestKeyGroupsAreStable(t *testing.T) {
	for name, want := range map[string]string{
		"BOOL":                    "38241a051035",
		"DATE":                    "38371a050d35",
		"DECIMAL(38, 0)":          "14171a180435",
		"FLOAT":                   "091a1a363d35",
		"INT":                     "020a1a201d35",
		"LIST<LIST<INT>>":         "24221a180835",
		"LIST<STRING>":            "03221a040835",
		"SMALLINT":                "192d1a331435",
		"STRING":                  "2a3d1a081c35",
		"STRUCT<a INT, b STRING>": "033e1a1e1635",
		"TIMESTAMP":               "38191a053535",
		"TINYINT":                 "240f1a103035",
	} {
		_, col := column(t, name, ascending[name])
		hashes, groups := make([]uint64, col.Len()), []byte{}
		for _, combine := range []bool{false, true} {
			vec.Hash(col, hashes, combine)
			for _, hash := range hashes[len(hashes)-3:] {
				groups = append(groups, state.KeyGroup(hash))
			}
		}
		if got := hex.EncodeToString(groups); got != want {
			t.Errorf("%s: got groups %s, want %s", name, got, want)
		}
	}
}
