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

// A sqlInfo is one entry in a GetSqlInfo response. The id is a SqlInfo value from FlightSql.proto.
// The value is a string, bool, integer, bitmask, string list or empty map.
type sqlInfo struct {
	id    uint32
	value any
}

// sqlInfos returns the server's capabilities.
func sqlInfos() []sqlInfo {
	version := "unknown"
	if b, ok := debug.ReadBuildInfo(); ok && b.Main.Version != "" {
		version = b.Main.Version
	}
	list := []sqlInfo{
		{0, "rainsql"}, {1, version}, {2, arrow.PkgVersion},
		{3, false},    // whether the server is read-only
		{4, true},     // whether SQL is supported
		{5, false},    // whether Substrait is supported
		{8, int32(1)}, // transactions are accepted
		{9, true},     // queries can be canceled
		{10, true},    // bulk ingestion (CommandStatementIngest)
		{11, false},
		{100, int32(0)}, {101, int32(0)}, // statement and transaction timeouts
		{500, false}, {501, false}, {502, true}, // DDL for catalogs, schemas and tables
		{503, int64(1)}, {504, `"`}, {505, int64(1)}, // identifiers are case-insensitive
		{506, true},     // all tables are selectable
		{507, int64(3)}, // NULLs sort last
		{508, []string{}}, {509, functionsOf("number")}, {510, functionsOf("text")}, {511, []string{}},
		{512, functionsOf("date")},
		{513, `\`}, {514, ""}, // pattern escape character; extra identifier characters
		{515, true}, {516, true}, // column aliases; NULL + NULL is NULL
		{517, map[int32][]int32{}}, // conversions supported by CONVERT
		{518, true}, {519, false},  // table aliases
		{520, true}, {521, true}, // ORDER BY accepts expressions and unselected columns
		{522, int32(0b11)},        // GROUP BY accepts unselected columns
		{523, true}, {524, false}, // LIKE supports ESCAPE; no NOT NULL columns
		{525, int32(0b11)}, {526, int32(0b1)}, {527, false}, // core SQL grammar; SQL-92 entry level
		{528, int32(0b110)}, // all kinds of outer joins are supported
		{529, "schema"}, {530, "procedure"}, {531, "catalog"}, {532, true},
		{533, int32(0)}, {534, int32(0)}, {535, int32(0)}, // schema and catalog qualifiers; positioned commands
		{536, false}, {537, false}, // SELECT FOR UPDATE; stored procedures
		{538, int32(0b1111)}, {539, true}, // all kinds of subqueries are supported
		{540, int32(0b11)}, // UNION and UNION ALL
		{556, true},
		{562, int64(0)}, {563, true}, {564, int32(0b1)}, {565, false}, {566, false}, // transactions without isolation
		// forward-only result sets
		{567, int32(0b10)}, {568, int32(0)}, {569, int32(0b10)}, {570, int32(0)}, {571, int32(0)},
		{572, true}, {573, false}, {574, false}, {575, false}, {576, false},
	}
	for id := uint32(541); id <= 561; id++ { // size limits; 0 means unlimited
		if id != 556 {
			list = append(list, sqlInfo{id, int64(0)})
		}
	}
	return list
}

// functionsOf returns the names of the functions in a category.
func functionsOf(category string) (names []string) {
	for _, f := range expr.Functions() {
		if f.Category == category {
			names = append(names, f.Name)
		}
	}
	return names
}

// serverInfo handles GetSqlInfo. Unknown IDs are omitted from the result.
func (c command) serverInfo() (listing, error) {
	var q messages.GetSQLInfo
	err := c.decode(&q)
	values := arrow.DenseUnionOf([]arrow.Field{
		column("string_value", arrow.BinaryTypes.String), column("bool_value", arrow.FixedWidthTypes.Boolean),
		column("bigint_value", arrow.PrimitiveTypes.Int64),
		column("int32_bitmask", arrow.PrimitiveTypes.Int32),
		column("string_list", arrow.ListOf(arrow.BinaryTypes.String)),
		column("int32_to_int32_list_map",
			arrow.MapOf(arrow.PrimitiveTypes.Int32, arrow.ListOf(arrow.PrimitiveTypes.Int32))),
	}, []arrow.UnionTypeCode{0, 1, 2, 3, 4, 5})
	return listing{
		newSchema(column("info_name", arrow.PrimitiveTypes.Uint32), column("value", values)),
		func(_ context.Context, _ *engine.Session, b *array.RecordBuilder) error {
			wanted := map[uint32]bool{}
			for _, id := range q.Info {
				wanted[id] = true
			}
			union := b.Field(1).(*array.DenseUnionBuilder)
			for _, f := range sqlInfos() {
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
		},
	}, err
}
