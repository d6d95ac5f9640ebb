package recast

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestParseBigEndian compares the results with math/big for numbers of various lengths, including
// sign-extended ones.
func TestParseBigEndian(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 5000 {
		b := make([]byte, r.IntN(22))
		for i := range b {
			if b[i] = byte(r.Uint32()); i < r.IntN(20) {
				b[i] = []byte{0, 0xff}[len(b)&1]
			}
		}
		want := new(big.Int).SetBytes(b)
		if len(b) > 0 && b[0] >= 0x80 {
			want.Sub(want, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
		limit := new(big.Int).Lsh(big.NewInt(1), 127)
		fits := want.Cmp(limit) < 0 && want.Cmp(new(big.Int).Neg(limit)) >= 0
		if got, ok := ParseBigEndian(b); ok != fits || ok && got.BigInt().Cmp(want) != 0 {
			t.Fatalf("%x: %v, %t, want %v", b, got.BigInt(), ok, want)
		}
	}
}

// TestParseHalfFloat checks all 65,536 values against the IEEE 754 formula.
func TestParseHalfFloat(t *testing.T) {
	for n := range 1 << 16 {
		exponent, fraction := n>>10&31, float64(n&1023)/1024
		want := math.Ldexp(1+fraction, exponent-15)
		switch {
		case exponent == 0:
			want = math.Ldexp(fraction, -14)
		case exponent == 31 && fraction == 0:
			want = math.Inf(1)
		case exponent == 31:
			want = math.NaN()
		}
		if n>>15 == 1 {
			want = -want
		}
		got, ok := ParseHalfFloat(binary.LittleEndian.AppendUint16(nil, uint16(n)))
		if !ok || float64(got) != want && !math.IsNaN(want) || math.IsNaN(want) != math.IsNaN(float64(got)) ||
			math.Signbit(float64(got)) != (n>>15 == 1) {
			t.Fatalf("%016b: %v, want %v", n, got, want)
		}
	}
	if _, ok := ParseHalfFloat([]byte{1}); ok {
		t.Error("one byte is a number")
	}
}

func column(t *testing.T, mem memory.Allocator, typ types.Type, values string) arrow.Array {
	t.Helper()
	a, _, err := array.FromJSON(mem, typ.Arrow(), strings.NewReader(values))
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// TestCast casts columns to other types. In the failing cases, the error must identify the last
// value, which is the invalid one.
func TestCast(t *testing.T) {
	for _, c := range []struct{ from, values, to, want string }{
		{"INT", `[1, null, -300]`, "FLOAT", "1.0 ∅ -300.0"}, {"INT", `[1, null, -300]`, "INT16", "1 ∅ -300"},
		{"INT", `[1, -300]`, "INT8", `1: "-300" cannot be read as INT8`}, {"INT", `[1, 0]`, "BOOL", ""},
		{"INT", `[7, null]`, "STRING", "7 ∅"},
		{"INT", `[99999, 5]`, "DECIMAL(7,2)", "99999.00 5.00"},
		{"INT", `[5, 100000]`, "DECIMAL(7,2)", `1: "100000" cannot be read as DECIMAL(7,2)`},
		{"INT", `[1]`, "DATE", ""}, {"INT", `[1, null]`, "JSON", "1 ∅"},
		{"FLOAT32", `[1.5, null]`, "FLOAT", "1.5 ∅"}, {"FLOAT", `[1.5, 1e300]`, "FLOAT32", "1.5 inf"},
		{"FLOAT", `[1.5]`, "INT", ""}, {"FLOAT", `[1.5]`, "STRING", "1.5"},
		{"DECIMAL(5,2)", `["1.50"]`, "FLOAT", "1.5"},
		{"BOOL", `[true, null]`, "STRING", "true ∅"}, {"BOOL", `[true]`, "INT", ""},
		{"DATE", `["2026-01-31", null]`, "TIMESTAMP", "2026-01-31T00:00:00Z ∅"},
		{"TIMESTAMP", `[0]`, "STRING", "1970-01-01 00:00:00"}, {"TIMESTAMP", `[0]`, "INT", ""},
		{"STRING", `["yes", "F", null]`, "BOOL", "true false ∅"},
		{"STRING", `["yes", "maybe"]`, "BOOL", `1: "maybe" cannot be read as BOOL`},
		{"STRING", `["7", "x"]`, "INT32", `1: "x" cannot be read as INT32`},
		{"STRING", `["1.5", "x"]`, "FLOAT32", `1: "x" cannot be read as FLOAT32`},
		{"STRING", `["` + strings.Repeat("x", 70) + `"]`, "INT",
			`0: "` + strings.Repeat("x", 60) + `…" cannot be read as INT`}, {"STRING", `["a"]`, "BYTES", "a"},
		{"STRING", `["{}"]`, "LIST<INT>", ""}, {"STRING", `["2 days"]`, "INTERVAL", "2 days"},
		{"STRING", `["` + strings.Repeat("x", 60) + `"]`, "INT",
			`0: "` + strings.Repeat("x", 60) + `" cannot be read as INT`},
		{"LIST<INT>", `[[1, null], null, []]`, "LIST<FLOAT>", "[1.0,null] ∅ []"},
		{"LIST<INT>", `[[1], [300]]`, "LIST<INT8>", `1: "300" cannot be read as INT8`},
		{"LIST<INT>", `[[1, 2]]`, "STRING", "[1,2]"}, {"LIST<INT>", `[[1]]`, "INT", ""},
		{"LIST<INT>", `[[1]]`, "LIST<DATE>", ""}, {"LIST<INT>", `[[1]]`, "STRUCT<a INT>", ""},
		{"STRUCT<a INT, b INT>", `[{"a": 1, "b": 2}, null]`, "STRUCT<b FLOAT, a INT, c DATE>",
			`{"b":2.0,"a":1,"c":null} ∅`},
		{"STRUCT<a INT>", `[{"a": 300}]`, "STRUCT<a INT8>", `0: "300" cannot be read as INT8`},
		{"STRUCT<a INT>", `[{"a": 1}]`, "STRUCT<a DATE>", ""}, {"STRUCT<a INT>", `[{"a": 1}]`, "JSON", `{"a":1}`},
	} {
		from, err := types.Parse(c.from)
		to, wrong := types.Parse(c.to)
		if err != nil || wrong != nil {
			t.Fatal(err, wrong)
		}
		if CanCast(from, to) != (c.want != "") {
			t.Errorf("%s can be read as %s: %t", from, to, c.want == "")
			continue
		} else if c.want == "" {
			continue
		}
		mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
		a := column(t, mem, from, c.values)
		got := ""
		out, err := Cast(mem, a, from, to)
		if misfit, ok := errors.AsType[*Error](err); ok {
			got = fmt.Sprint(misfit.Row, ": ", misfit)
		} else if err != nil {
			got = err.Error()
		} else {
			for i := range out.Len() {
				if got += " "; out.IsNull(i) {
					got += "∅"
				} else {
					got += string(text.AppendValue(nil, out, i))
				}
			}
			got = got[1:]
			out.Release()
		}
		if got != c.want {
			t.Errorf("%s %s as %s: %s, want %s", c.from, c.values, c.to, got, c.want)
		}
		a.Release()
		mem.AssertSize(t, 0)
	}
}

// TestIsASCII puts a non-ASCII byte at each position of strings of various lengths, to cover the
// word-at-a-time loop.
func TestIsASCII(t *testing.T) {
	for length := range 20 {
		b := []byte(strings.Repeat("\x7f", length))
		if !IsASCII(b) {
			t.Errorf("%x is not ASCII", b)
		}
		for i := range b {
			if b[i] = 0x80; IsASCII(b) {
				t.Errorf("%x is ASCII", b)
			}
			b[i] = 0
		}
	}
}

// TestToJSON checks that valid JSON is preserved, null becomes NULL, and invalid JSON becomes a
// JSON string.
func TestToJSON(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	a := column(t, mem, types.STRING, `["{\"a\":1}", " [1] ", "null", "no JSON", null, "nu", "true", "\"x\""]`)
	out, err := ToJSON(mem, a)
	if err != nil {
		t.Fatal(err)
	}
	texts := vec.Strings(out)
	for i, want := range []string{`{"a":1}`, "[1]", "∅", `"no JSON"`, "∅", `"nu"`, "true", `"x"`} {
		got := "∅"
		if out.IsValid(i) {
			got = string(texts.At(i))
		}
		if got != want {
			t.Errorf("%d: %s, not %s", i, got, want)
		}
	}
	out.Release()
	a.Release()
	mem.AssertSize(t, 0)
}

// TestNoCastOfNull checks that the type of an untyped NULL cannot be cast to or from STRING.
func TestNoCastOfNull(t *testing.T) {
	null := types.Type{Kind: types.Null}
	if CanCast(null, types.STRING) || CanCast(types.STRING, null) {
		t.Error("there is a way between NULL and STRING")
	}
}
