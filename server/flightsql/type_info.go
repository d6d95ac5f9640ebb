package flightsql

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// A sqlType describes a column type and its JDBC type number.
type sqlType struct {
	name   string
	number int32
	size   int32  // maximum digits or characters
	quote  string // prefix and suffix of literals
	radix  int32  // 0 for nonnumeric types
}

// sqlTypes returns the supported column types, sorted by JDBC type number.
func sqlTypes() []sqlType {
	return []sqlType{
		{"BOOL", -7, 1, "", 0}, {"INT8", -6, 3, "", 10}, {"INT", -5, 19, "", 10}, {"BYTES", -3, 0, "'", 0},
		{"DECIMAL", 3, 38, "", 10}, {"INT32", 4, 10, "", 10},
		{"INT16", 5, 5, "", 10}, {"FLOAT32", 7, 7, "", 10}, {"FLOAT", 8, 15, "", 10}, {"STRING", 12, 0, "'", 0},
		{"DATE", 91, 10, "'", 0}, {"TIMESTAMP", 93, 26, "'", 0},
	}
}

// typeInfo handles GetXdbcTypeInfo.
func (c command) typeInfo() (listing, error) {
	var q messages.GetXdbcTypeInfo
	err := c.decode(&q)
	text, number, yes := arrow.BinaryTypes.String, arrow.PrimitiveTypes.Int32, arrow.FixedWidthTypes.Boolean
	schema := newSchema(
		column("type_name", text), column("data_type", number), column("column_size", number, true),
		column("literal_prefix", text, true), column("literal_suffix", text, true),
		column("create_params", arrow.ListOfNonNullable(text), true), column("nullable", number),
		column("case_sensitive", yes), column("searchable", number),
		column("unsigned_attribute", yes, true), column("fixed_prec_scale", yes), column("auto_increment", yes, true),
		column("local_type_name", text, true),
		column("minimum_scale", number, true), column("maximum_scale", number, true), column("sql_data_type", number),
		column("datetime_subcode", number, true),
		column("num_prec_radix", number, true), column("interval_precision", number, true),
	)
	return listing{schema, func(_ context.Context, _ *engine.Session, b *array.RecordBuilder) error {
		for _, t := range sqlTypes() {
			if q.DataType != nil && *q.DataType != t.number {
				continue
			}
			for i, v := range []any{
				t.name, t.number, t.size, t.quote, t.quote, nil, int32(1), t.name == "STRING", int32(3), false, false,
				false, t.name, nil, nil, t.number, nil, t.radix, nil,
			} {
				switch f := b.Field(i).(type) {
				case *array.StringBuilder:
					f.Append(v.(string))
				case *array.BooleanBuilder:
					f.Append(v.(bool))
				case *array.Int32Builder:
					if n, ok := v.(int32); ok && (n != 0 || i != 17) {
						f.Append(n)
					} else {
						f.AppendNull()
					}
				default:
					f.AppendNull()
				}
			}
		}
		return nil
	}}, err
}
