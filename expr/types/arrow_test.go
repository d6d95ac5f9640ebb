package types_test

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
)

// TestFromArrow checks the logical type of each Arrow layout. An empty expected type means that the
// layout is not supported.
func TestFromArrow(t *testing.T) {
	p := arrow.PrimitiveTypes
	field := func(name string, dt arrow.DataType) arrow.Field {
		return arrow.Field{Name: name, Type: dt, Nullable: true}
	}
	for _, tt := range []struct {
		dt   arrow.DataType
		want string
	}{
		{arrow.Null, "NULL"}, {arrow.FixedWidthTypes.Boolean, "BOOL"},
		{p.Int8, "INT8"}, {p.Int16, "INT16"}, {p.Int32, "INT32"}, {p.Int64, "INT"}, {p.Uint8, "INT16"},
		{p.Uint16, "INT32"}, {p.Uint32, "INT"}, {p.Uint64, "DECIMAL(20,0)"},
		{arrow.FixedWidthTypes.Float16, "FLOAT32"}, {p.Float32, "FLOAT32"}, {p.Float64, "FLOAT"},
		{&arrow.Decimal128Type{Precision: 9, Scale: 4}, "DECIMAL(9,4)"},
		{arrow.BinaryTypes.String, "STRING"}, {arrow.BinaryTypes.LargeString, "STRING"},
		{arrow.BinaryTypes.StringView, "STRING"},
		{arrow.BinaryTypes.Binary, "BYTES"}, {arrow.BinaryTypes.LargeBinary, "BYTES"},
		{arrow.BinaryTypes.BinaryView, "BYTES"}, {&arrow.FixedSizeBinaryType{ByteWidth: 3}, "BYTES"},
		{p.Date32, "DATE"}, {p.Date64, "DATE"}, {&arrow.TimestampType{Unit: arrow.Second}, "DATETIME"},
		{&arrow.TimestampType{Unit: arrow.Second, TimeZone: "Europe/Berlin"}, "TIMESTAMP"},
		{arrow.FixedWidthTypes.MonthDayNanoInterval, "INTERVAL"}, {arrow.FixedWidthTypes.Duration_s, "INTERVAL"},
		{&arrow.DictionaryType{IndexType: p.Int32, ValueType: arrow.BinaryTypes.String}, "STRING"},
		{&arrow.DictionaryType{IndexType: p.Int32, ValueType: types.JSON.Arrow()}, "JSON"},
		{arrow.ListOf(p.Int16), "LIST<INT16>"}, {arrow.FixedSizeListOf(3, p.Int8), "LIST<INT8>"},
		{arrow.MapOf(p.Int8, p.Int16), "LIST<STRUCT<key INT8, value INT16>>"},
		{arrow.StructOf(field("a", p.Int8), field("b", arrow.ListOf(p.Date32))), "STRUCT<a INT8, b LIST<DATE>>"},
		{&arrow.Decimal256Type{Precision: 50}, ""}, {arrow.FixedWidthTypes.Time32s, ""},
		{arrow.ListOf(arrow.FixedWidthTypes.Time32s), ""},
		{arrow.StructOf(field("a", p.Int8), field("b", arrow.FixedWidthTypes.Time32s)), ""},
	} {
		got, err := types.FromArrow(tt.dt)
		if (err == nil) != (tt.want != "") || err == nil && got.String() != tt.want {
			t.Errorf("%s: %s, %v; want %q", tt.dt, got, err, tt.want)
		}
	}
}

// TestArrowAndBack checks that every type round-trips through its Arrow layout.
func TestArrowAndBack(t *testing.T) {
	for _, text := range []string{
		"NULL", "BOOL", "INT8", "INT16", "INT32", "INT", "FLOAT32", "FLOAT", "DECIMAL(7,3)", "STRING", "BYTES", "DATE",
		"TIMESTAMP", "DATETIME", "INTERVAL", "JSON",
		"LIST<DATETIME>", `STRUCT<a JSON, "b c" LIST<DECIMAL(38,1)>>`,
	} {
		typ, err := types.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if back, err := types.FromArrow(typ.Arrow()); err != nil || back.String() != text || !back.Equal(typ) {
			t.Errorf("%s comes back as %s, %v", text, back, err)
		}
		if got := types.IsJSON(typ.Arrow()); got != (text == "JSON") {
			t.Errorf("%s: JSON %v", text, got)
		}
	}
}
