package flightsql

import (
	"context"
	"runtime/debug"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// fact is an answer to GetSqlInfo: a text, a bool, a number, a set of bits, texts or an empty map. Its ID is that of SqlInfo in FlightSql.proto.
type fact struct {
	id    uint32
	value any
}

// facts tells clients what the server can do.
func facts() []fact {
	version := "unknown"
	if b, ok := debug.ReadBuildInfo(); ok && b.Main.Version != "" {
		version = b.Main.Version
	}
	list := []fact{
		{0, "rainsql"}, {1, version}, {2, arrow.PkgVersion},
		{3, false},    // it is for reading only
		{4, true},     // SQL
		{5, false},    // Substrait
		{8, int32(1)}, // transactions are accepted
		{9, true},     // queries can be cancelled
		{10, true},    // CommandStatementIngest
		{11, false},
		{100, int32(0)}, {101, int32(0)}, // timeouts of statements and transactions
		{500, false}, {501, false}, {502, true}, // catalogs, schemas and tables can be made
		{503, int64(1)}, {504, `"`}, {505, int64(1)}, // names are found in any case
		{506, true},     // all tables can be read
		{507, int64(3)}, // NULLs come last
		{508, []string{}}, {509, functionsOf("number")}, {510, functionsOf("text")}, {511, []string{}}, {512, functionsOf("date")},
		{513, `\`}, {514, ""}, // the escape of patterns, and letters in names
		{515, true}, {516, true}, // aliases, and NULL + NULL is NULL
		{517, map[int32][]int32{}}, // conversions by the function CONVERT
		{518, true}, {519, false},  // aliases of tables
		{520, true}, {521, true}, // ORDER BY takes expressions, and columns that are not selected
		{522, int32(0b11)},        // GROUP BY takes columns that are not selected
		{523, true}, {524, false}, // LIKE has ESCAPE, and no column is without NULL
		{525, int32(0b11)}, {526, int32(0b1)}, {527, false}, // the core grammar, and the entry level of SQL 92
		{528, int32(0b110)}, // all outer joins
		{529, "schema"}, {530, "procedure"}, {531, "catalog"}, {532, true},
		{533, int32(0)}, {534, int32(0)}, {535, int32(0)}, // where statements may name schemas and catalogs, and cursors
		{536, false}, {537, false}, // SELECT FOR UPDATE, and procedures
		{538, int32(0b1111)}, {539, true}, // all subqueries
		{540, int32(0b11)}, // UNION and UNION ALL
		{556, true},
		{562, int64(0)}, {563, true}, {564, int32(0b1)}, {565, false}, {566, false}, // transactions without isolation
		{567, int32(0b10)}, {568, int32(0)}, {569, int32(0b10)}, {570, int32(0)}, {571, int32(0)}, // results are read forward
		{572, true}, {573, false}, {574, false}, {575, false}, {576, false},
	}
	for id := uint32(541); id <= 561; id++ { // the most of something in a statement: 0 is without limit
		if id != 556 {
			list = append(list, fact{id, int64(0)})
		}
	}
	return list
}

// functionsOf lists the functions of a category.
func functionsOf(category string) (names []string) {
	for _, f := range expr.Functions() {
		if f.Category == category {
			names = append(names, f.Name)
		}
	}
	return names
}

// serverInfo answers GetSqlInfo. It leaves out the numbers that it does not know.
func (c command) serverInfo() (listing, error) {
	var q messages.GetSQLInfo
	err := c.decode(&q)
	values := arrow.DenseUnionOf([]arrow.Field{
		column("string_value", arrow.BinaryTypes.String), column("bool_value", arrow.FixedWidthTypes.Boolean), column("bigint_value", arrow.PrimitiveTypes.Int64),
		column("int32_bitmask", arrow.PrimitiveTypes.Int32), column("string_list", arrow.ListOf(arrow.BinaryTypes.String)),
		column("int32_to_int32_list_map", arrow.MapOf(arrow.PrimitiveTypes.Int32, arrow.ListOf(arrow.PrimitiveTypes.Int32))),
	}, []arrow.UnionTypeCode{0, 1, 2, 3, 4, 5})
	return listing{newSchema(column("info_name", arrow.PrimitiveTypes.Uint32), column("value", values)), func(_ context.Context, _ *engine.Session, b *array.RecordBuilder) error {
		wanted := map[uint32]bool{}
		for _, id := range q.Info {
			wanted[id] = true
		}
		union := b.Field(1).(*array.DenseUnionBuilder)
		for _, f := range facts() {
			if len(wanted) > 0 && !wanted[f.id] {
				continue
			}
			b.Field(0).(*array.Uint32Builder).Append(f.id)
			switch v := f.value.(type) {
			case string:
				union.Append(0)
				union.Child(0).(*array.StringBuilder).Append(v)
			case bool:
				union.Append(1)
				union.Child(1).(*array.BooleanBuilder).Append(v)
			case int64:
				union.Append(2)
				union.Child(2).(*array.Int64Builder).Append(v)
			case int32:
				union.Append(3)
				union.Child(3).(*array.Int32Builder).Append(v)
			case []string:
				union.Append(4)
				list := union.Child(4).(*array.ListBuilder)
				list.Append(true)
				list.ValueBuilder().(*array.StringBuilder).AppendValues(v, nil)
			case map[int32][]int32:
				union.Append(5)
				union.Child(5).(*array.MapBuilder).Append(true)
			}
		}
		return nil
	}}, err
}
