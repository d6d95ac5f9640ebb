package expr

import (
	"errors"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/types"
)

func TestString(t *testing.T) {
	for _, tt := range []struct{ src, want string }{
		{"(i + j) * 2", "(i + j::INT) * 2"},
		{"i - (i - 1)", "i - (i - 1)"},
		{"i - i - 1", "i - i - 1"},
		{"-i + 1", "-i + 1"},
		{"i * -1", "i * -1"},
		{"not (b and i > 1)", "NOT (b AND i > 1)"},
		{"b or (b and i > 1)", "b OR b AND i > 1"},
		{"(b or b) and b", "(b OR b) AND b"},
		{"s not like 'it''s'", "s NOT LIKE 'it''s'"},
		{"i not in (1, 2)", "i NOT IN (1, 2)"},
		{"(i + 1) is null", "i + 1 IS NULL"},
		{"(i is null) = b", "(i IS NULL) = b"},
		{"s ~ 'a'", "s ~ 'a'"},
		{"try_cast(s as INT) + 1", "TRY_CAST(s AS INT) + 1"},
		{"(i + 1)::STRING", "(i + 1)::STRING"},
		{"d > '2026-01-01'", "d > DATE '2026-01-01'"},
		{"f > 1", "f > 1.0e0"},
		{"case when b then 1 else 2 end", "CASE WHEN b THEN 1 ELSE 2 END"},
		{"[i, 2]", "[i, 2]"},
		{"i < 2.5", "i < 3"},
		{"is_distinct(i, 1)", "i IS DISTINCT FROM 1"},
		{"is_not_distinct(i, 1)", "i IS NOT DISTINCT FROM 1"},
		{"i >= 2.5", "i >= 3"}, {"i <= 2.5", "i <= 2"}, {"i > 2.5", "i > 2"}, {"i < -2.5", "i < -2"},
		{"i <= -2.5", "i <= -3"}, {"i > -2.5", "i > -3"}, {"i >= -2.5", "i >= -2"}, {"i >= 2.0", "i >= 2"},
		{"(i < 2) = b", "(i < 2) = b"}, {"b = (i < 2)", "b = (i < 2)"},
		{"is_distinct(i, 1) = b", "(i IS DISTINCT FROM 1) = b"}, {"b <> (s ~ 'a')", "b <> (s ~ 'a')"},
		{"(i in (1, 2)) = b", "(i IN (1, 2)) = b"},
		{"i * (i + 1)", "i * (i + 1)"}, {"(i * i) // 2", "i * i // 2"}, {"i // (i * i)", "i // (i * i)"},
		{"-(i + 1)", "-(i + 1)"}, {"-(-i)", "-(-i)"}, {"(-i)::STRING", "(-i)::STRING"},
		{"i::STRING::BYTES", "i::STRING::BYTES"},
		{"i - -5", "i - -5"}, {"(i + 1) in (1, 2)", "i + 1 IN (1, 2)"}, {"s || ('a' || s)", "s || ('a' || s)"},
		{"(s || 'a') || s", "s || 'a' || s"}, {"s || 'a' = 'b'", "s || 'a' = 'b'"}, {"(i & 3) + 1", "(i & 3) + 1"},
		{"i & 3 + 1", "i & 3 + 1"},
		{"s ilike 'a'", "s ILIKE 'a'"}, {"s not ilike 'a'", "s NOT ILIKE 'a'"},
		{"like(s, 'a', '!')", "like(s, 'a', '!')"}, {"regexp_matches(s, 'a', 'i')", "regexp_matches(s, 'a', 'i')"},
		{"i between 1 and 2", "i >= 1 AND i <= 2"},
		{"case when b then 1 when i = 1 then 2 end", "CASE WHEN b THEN 1 WHEN i = 1 THEN 2 END"},
		{"{a: i, b: [i, 2]}", "{a: i, b: [i, 2]}"}, {"b and (b or b) and i = 1", "b AND (b OR b) AND i = 1"},
		{"list_filter([i], x -> x > 1)", "list_filter([i], x -> x > 1)"},
		{"list_filter([i], (x, y) -> y > 1)", "list_filter([i], (x, y) -> y > 1)"},
	} {
		if got := String(parse(t, tt.src, testCols...)); got != tt.want {
			t.Errorf("%s prints as %s, want %s", tt.src, got, tt.want)
		}
	}
}

// TestLiteralsAsText checks that a constant of each type is formatted so that it parses with the
// same type.
func TestLiteralsAsText(t *testing.T) {
	fields := types.StructOf(types.Field{Name: "a", Type: types.INT},
		types.Field{Name: "b c", Type: types.ListOf(types.DATE)})
	for _, tt := range []struct {
		v    any
		t    types.Type
		want string
	}{
		{nil, types.INT, "NULL"}, {true, types.BOOL, "true"}, {int64(-5), types.INT, "-5"}, {1.5, types.FLOAT, "1.5e0"},
		{1e300, types.FLOAT, "1e+300"}, {math.NaN(), types.FLOAT, "'nan'::FLOAT"},
		{math.Inf(-1), types.FLOAT32, "'-inf'::FLOAT32"},
		{decimal128.FromI64(-150), types.DecimalOf(5, 2), "-1.50"},
		{decimal128.FromI64(12), types.DecimalOf(5, 0), "12::DECIMAL(5,0)"}, {"it's", types.STRING, "'it''s'"},
		{[]byte("a'\x00"), types.BYTES, `'a\x27\x00'::BYTES`},
		{arrow.Date32(1), types.DATE, "DATE '1970-01-02'"},
		{arrow.Timestamp(1_500_000), types.TIMESTAMP, "TIMESTAMP '1970-01-01 00:00:01.5'"},
		{arrow.MonthDayNanoInterval{Months: 14}, types.INTERVAL, "INTERVAL '1 year 2 months'"},
		{[]any{int64(1), nil}, types.ListOf(types.INT), "[1, NULL]"},
		{[]any{int64(1), []any{arrow.Date32(0)}}, fields, `{a: 1, "b c": [DATE '1970-01-01']}`},
		{[]any{}, types.ListOf(types.INT), "[]"}, {[]any{int64(1)}, types.INT, "?"},
	} {
		if got := String(&Literal{Value: tt.v, T: tt.t}); got != tt.want {
			t.Errorf("%v is written %s, not %s", tt.v, got, tt.want)
		}
	}
}

func TestFold(t *testing.T) {
	for _, tt := range []struct{ src, want string }{
		{"1 + 2 * 3", "7"},
		{"i + (1 + 2)", "i + 3"},
		{"b and true", "b"},
		{"b and false", "false"},
		{"b or true", "true"},
		{"1 // i = 1 and false", "1 // i = 1 AND false"},
		{"1 // 0", "1 // 0"},
		{"b and 1 // 0 = 1", "b AND 1 // 0 = 1"},
		{"case when 1 > 2 then i when true then j else 3 end", "j::INT"},
		{"case when false then i end", "NULL"},
		{"upper('a') || s", "'A' || s"},
		{"random() < 2", "random() < 2.0e0"},
		{"now() > d", "now() > d::TIMESTAMP"},
		{"'x'::INT", "'x'::INT"},
		{"1 in (1, 2)", "true"},
		{"true and false", "false"},
	} {
		e, err := Fold(t.Context(), parse(t, tt.src, testCols...))
		if err != nil || String(e) != tt.want {
			t.Errorf("%s folds to %s, %v, want %s", tt.src, String(e), err, tt.want)
		}
	}
}

func TestProperties(t *testing.T) {
	for _, tt := range []struct {
		src             string
		fails, volatile bool
	}{
		{"i + 1", true, false},
		{"f + 1", false, false},
		{"i > 1 and s like 'a%'", false, false},
		{"s::INT", true, false},
		{"try_cast(s as INT)", false, false},
		{"j::INT + 0.5e0", false, false},
		{"random() < 0.5", false, true},
		{"d > now()", false, false},
	} {
		e := parse(t, tt.src, testCols...)
		if CanFail(e) != tt.fails || Volatile(e) != tt.volatile {
			t.Errorf("%s: can fail %v, volatile %v", tt.src, CanFail(e), Volatile(e))
		}
	}
}

func TestRewriteShares(t *testing.T) {
	e := parse(t, "i + 1 > 2 and s like 'a%'", testCols...)
	moved := Rewrite(e, func(e Expr) Expr {
		if c, ok := e.(*Column); ok && c.ID == 0 {
			return &Column{ID: 7, Name: c.Name, T: c.T}
		}
		return e
	})
	if got := Columns(moved); !slices.Equal(got, []int{3, 7}) {
		t.Errorf("columns %v", got)
	}
	if got := Columns(e); !slices.Equal(got, []int{0, 3}) {
		t.Errorf("the original has columns %v", got)
	}
	if moved.(*Logic).Args[1] != e.(*Logic).Args[1] {
		t.Error("what did not change was copied")
	}
	if !Equal(e, parse(t, "i + 1 > 2 and s like 'a%'", testCols...)) || Equal(e, moved) {
		t.Error("Equal is wrong")
	}
}

// TestNamesInQuotes checks identifier quoting with each ASCII character in the first and second
// position.
func TestNamesInQuotes(t *testing.T) {
	plain := regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	for c := range 128 {
		for _, name := range []string{string(rune(c)) + "a", "a" + string(rune(c))} {
			want := name
			if !plain.MatchString(name) {
				want = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
			}
			if got := String(&Column{Name: name, T: types.INT}); got != want {
				t.Errorf("%q is written %s, want %s", name, got, want)
			}
		}
	}
}

// TestEqual checks that each expression equals a separately parsed copy of itself and no other
// expression.
func TestEqual(t *testing.T) {
	sources := []string{
		"i", "j", "1", "2", "1.0", "1e0", "0e0", "'nan'::FLOAT", "NULL", "'a'", "'b'", "true", "DATE '1970-01-02'",
		"TIMESTAMP '1970-01-02'", "[1, NULL]", "[1, 2]",
		"i + 1", "i - 1", "1 + i", "i + j", "upper(s)", "lower(s)", "s::INT", "try_cast(s as INT)", "s::FLOAT",
		"i = 1 and b", "i = 1 or b", "b and i = 1", "i = 1 and b and b", "i in (1, 2)", "i not in (1, 2)",
		"i in (1, 2, 3)", "i in (2, 1)",
		"case when b then 1 end", "case when b then 1 else 2 end", "case when b then 1 when b then 1 end",
		"case when b then 2 end",
		"list_transform([i], x -> x > 1)", "list_filter([i], x -> x > 1)", "list_filter([i], (x, y) -> y > 1)",
		"list_filter([i], x -> i > 1)",
		"list_filter([b], x -> x)", "list_transform([b], x -> x)",
		"list_transform([i], x -> list_transform([i], y -> x))",
		"list_transform([i], x -> list_transform([i], y -> y))",
	}
	for i, a := range sources {
		for j, b := range sources {
			if got := Equal(parse(t, a, testCols...), parse(t, b, testCols...)); got != (i == j) {
				t.Errorf("%s and %s are equal: %v", a, b, got)
			}
		}
	}
	zoned := func(zone string) Expr { return &Cast{Arg: Constant("x"), T: types.TIMESTAMP, Zone: zone} }
	if Equal(zoned("UTC"), zoned("Asia/Tokyo")) || Equal(Constant(0.0), Constant(math.Copysign(0, -1))) ||
		!Equal(Constant(math.NaN()), Constant(math.Float64frombits(0x7ff8000000000002))) {
		t.Error("zones, signs of zeros or kinds of NaN are confused")
	}
	if hour := parse(t, "hour(now())"); Equal(InZone(hour, "Europe/Berlin"), InZone(hour, "Asia/Tokyo")) {
		t.Error("calls in two zones are equal")
	}
	list := func(values ...any) Expr { return &Literal{Value: values, T: types.ListOf(types.INT)} }
	if Equal(list(int64(1)), list(int64(2))) || !Equal(list(int64(1), nil), list(int64(1), nil)) {
		t.Error("constant lists are confused")
	}
}

// TestTextForNumber checks that TextForNumber finds a string passed in place of a number, and
// returns -1 if the error could have another cause.
func TestTextForNumber(t *testing.T) {
	for src, want := range map[string]int{
		"s + 1": 0, "1 * s": 1, "s + s": -1, "sqrt(s)": 0, "round(s, 1)": 0, "round(1.5, s)": 1, "s = 1": 0, "1 < s": 1,
		"s = b": -1, "s + b": -1, "i + d": -1, "lpad(1, 2, 3)": -1, "upper(b)": -1, "nothing(s)": -1, "year(s)": -1,
		"s > d": -1, "i + b": -1,
	} {
		_, err := tryParse(src, testCols...)
		var fe *FuncError
		if !errors.As(err, &fe) {
			if want >= 0 {
				t.Errorf("%s: %v", src, err)
			}
			continue
		}
		if got := fe.TextForNumber(); got != want {
			t.Errorf("%s: %d, not %d", src, got, want)
		}
	}
}

func TestFuncErrors(t *testing.T) {
	_, err := NewCall("=", &Column{T: types.DATE}, Constant("yesterday"))
	var fe *FuncError
	if !errors.As(err, &fe) || fe.Arg != 1 {
		t.Errorf("got %#v, want a fault of argument 1", err)
	}
	_, err = NewAgg("uper", nil, false, nil, nil)
	if !errors.As(err, &fe) || fe.Suggest != "upper" {
		t.Errorf("got %v", err)
	}
	_, err = NewAgg("upper", nil, false, nil, nil)
	if err == nil || err.Error() != "upper is a scalar function, not an aggregate function" {
		t.Errorf("got %v", err)
	}
}
