package text

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// TestPrintedLayouts formats a value of each Arrow layout as text and as JSON. If a case has an
// empty json field, its JSON form equals its text form.
func TestPrintedLayouts(t *testing.T) {
	p, f, b := arrow.PrimitiveTypes, arrow.FixedWidthTypes, arrow.BinaryTypes
	field := func(name string, dt arrow.DataType) arrow.Field {
		return arrow.Field{Name: name, Type: dt, Nullable: true}
	}
	pair := arrow.StructOf(field("a", p.Int8), field("b", arrow.ListOf(b.String)))
	for _, tt := range []struct {
		dt                arrow.DataType
		value, text, json string
	}{
		{p.Int8, "-8", "-8", ""}, {p.Int16, "-16", "-16", ""}, {p.Int32, "-32", "-32", ""}, {p.Int64, "-64", "-64", ""},
		{p.Uint8, "200", "200", ""}, {p.Uint16, "60000", "60000", ""}, {p.Uint32, "4000000000", "4000000000", ""},
		{p.Uint64, "18446744073709551615", "18446744073709551615", ""},
		{f.Float16, "0.5", "0.5", ""}, {p.Float32, "0.1", "0.1", ""}, {p.Float64, "3", "3.0", ""},
		{p.Float64, "NaN", "nan", `"NaN"`}, {p.Float32, "-Inf", "-inf", `"-inf"`}, {f.Float16, "+Inf", "inf", `"inf"`},
		{f.Boolean, "true", "true", ""}, {&arrow.Decimal128Type{Precision: 9, Scale: 3}, "-1.5", "-1.500", ""},
		{b.String, `a"b`, `a"b`, `"a\"b"`}, {b.LargeString, "ä", "ä", `"ä"`},
		{b.String, "\x80\x7f", "\x80\x7f", "\"\uFFFD\x7f\""}, {b.StringView, "x\x7fy z", "x\x7fy z", "\"x\x7fy z\""},
		{types.JSON.Arrow(), `"a\"b"`, `a"b`, `"a\"b"`}, {types.JSON.Arrow(), `[1, "a"]`, `[1, "a"]`, ""},
		{p.Date32, "2026-01-31", "2026-01-31", `"2026-01-31"`},
		{&arrow.TimestampType{Unit: arrow.Second}, "2026-01-31 10:00:07", "2026-01-31T10:00:07",
			`"2026-01-31T10:00:07"`},
		{&arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: "UTC"}, "2026-01-31 10:00:07.25Z",
			"2026-01-31T10:00:07.25Z", `"2026-01-31T10:00:07.25Z"`},
		{&arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "Europe/Berlin"}, "2026-01-31 10:00:00Z",
			"2026-01-31T11:00:00+01:00", `"2026-01-31T11:00:00+01:00"`},
		{&arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "America/St_Johns"}, "2026-07-31 10:00:00Z",
			"2026-07-31T07:30:00-02:30", `"2026-07-31T07:30:00-02:30"`},
		// At that time, the zone's UTC offset was +00:53:28.
		{&arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "Europe/Berlin"}, "1890-01-01 00:00:00Z",
			"1890-01-01T00:00:00Z", `"1890-01-01T00:00:00Z"`},
		{&arrow.TimestampType{Unit: arrow.Nanosecond}, "1969-12-31 23:59:59.999999999", "1969-12-31T23:59:59.999999",
			`"1969-12-31T23:59:59.999999"`},
		{&arrow.DictionaryType{IndexType: p.Int32, ValueType: b.String}, "red", "red", `"red"`},
		{arrow.ListOf(p.Int16), "[1,null,3]", "[1,null,3]", ""},
		{arrow.FixedSizeListOf(2, p.Int8), "[4,5]", "[4,5]", ""},
		{pair, `{"a":1,"b":["x",null]}`, `{"a":1,"b":["x",null]}`, ""},
		{arrow.ListOf(arrow.Null), "[null]", "[null]", ""},
	} {
		builder := array.NewBuilder(memory.DefaultAllocator, tt.dt)
		if v, ok := builder.(*array.StringViewBuilder); ok {
			v.Append(tt.value)
		} else if err := builder.AppendValueFromString(tt.value); err != nil {
			t.Errorf("%s: %v", tt.dt, err)
			continue
		}
		builder.AppendNull()
		arr := builder.NewArray()
		if types.IsJSON(tt.dt) { // relabel the string array as JSON
			d := arr.Data()
			arr = array.MakeFromData(array.NewData(tt.dt, d.Len(), d.Buffers(), nil, d.NullN(), 0))
		}
		if tt.json == "" {
			tt.json = tt.text
		}
		if got := string(AppendValue([]byte("="), arr, 0)); got != "="+tt.text {
			t.Errorf("%s: %s, not %s", tt.dt, got, tt.text)
		}
		if got := string(AppendJSON(nil, arr, 0)); got != tt.json {
			t.Errorf("%s as JSON: %s, not %s", tt.dt, got, tt.json)
		}
		if got := string(AppendJSON(nil, arr, 1)); got != "null" {
			t.Errorf("%s: NULL is %s", tt.dt, got)
		}
		arr.Release()
		builder.Release()
	}
}

// TestPrintedBytes checks that nonprintable BYTES are escaped and that the result round-trips.
func TestPrintedBytes(t *testing.T) {
	for v, want := range map[string]string{
		"": "", " !~": " !~", "\x1f\x7f\x80\xff": `\x1F\x7F\x80\xFF`, `"'\`: `\x22\x27\x5C`, "\x00a": `\x00a`,
	} {
		if got := string(AppendBytes(nil, []byte(v))); got != want {
			t.Errorf("%q: %s, not %s", v, got, want)
		}
		if back := string(UnescapeBytes(nil, []byte(want))); back != v {
			t.Errorf("%s reads back as %q", want, back)
		}
	}
	for src, want := range map[string]string{
		`\x41`: "A", `\xaFb`: "\xafb", `a\x4`: `a\x4`, `\x4g`: `\x4g`, `\xg4`: `\xg4`, `\x`: `\x`, `\n`: `\n`,
		`\\x41`: `\A`, `\x5\x42`: `\x5B`, `\X41`: `\X41`, `\x@a\x1/\x:0\x0G\x0F\x0a`: `\x@a\x1/\x:0\x0G` + "\x0f\n",
	} {
		if got := string(UnescapeBytes(nil, []byte(src))); got != want {
			t.Errorf("%s: %q, not %q", src, got, want)
		}
		if got := HasByteEscape([]byte(src)); !got && src != want {
			t.Errorf("%s has no escape", src)
		}
	}
}

// TestHeldJSON checks that strings keep only the necessary escapes and that only values with
// newlines are minified.
func TestHeldJSON(t *testing.T) {
	for v, want := range map[string]string{
		`"a b"`: `"a b"`, `"\u0061\u0020\/\u007f"`: "\"a /\x7f\"", `"\u001f\u0022\u005C\b"`: `"\u001F\"\\\u0008"`,
		`"\t\r\n"`: `"\t\r\n"`, `"\ufffd"`: `"` + "\uFFFD" + `"`, `"\ud83dx\ude00"`: `"\ud83dx\ude00"`,
		`"\ud83d\ude00"`: `"😀"`,
		`[1, "\u0061"]`:  `[1, "\u0061"]`, "[1,\n \"a\\\" \"\r, {\t}]": `[1,"a\" ",{}]`, "[ 1\r]": "[1]", `1`: `1`,
	} {
		if got := string(AppendHeldJSON(nil, []byte(v))); got != want {
			t.Errorf("%s: %s, not %s", v, got, want)
		}
	}
	for v, want := range map[string]string{
		`"a\"b"`: `a"b`, `7`: "7", `["a"]`: `["a"]`, "": "", `"\ud83d"`: "\uFFFD", `"\ud83d\u0041"`: "\uFFFDA",
	} {
		if got := string(AppendJSONPlain(nil, []byte(v))); got != want {
			t.Errorf("%s as text: %s, not %s", v, got, want)
		}
	}
}
