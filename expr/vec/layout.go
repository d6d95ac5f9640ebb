package vec

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
)

// HasLayoutOf reports whether dt is a layout of t that the kernels can read. Kernels do not check
// layouts themselves, so this check must reject untrusted plans that declare a wrong type.
func HasLayoutOf(dt arrow.DataType, t types.Type) bool {
	switch id := dt.ID(); t.Kind {
	case types.String, types.Bytes:
		return IsText(dt) && IsBytes(dt) == (t.Kind == types.Bytes) && !types.IsJSON(dt)
	case types.Json:
		return types.IsJSON(dt)
	case types.Decimal:
		d, ok := dt.(*arrow.Decimal128Type)
		return ok && int(d.Scale) == t.Scale && int(d.Precision) <= t.Precision
	case types.Timestamp, types.Datetime:
		ts, ok := dt.(*arrow.TimestampType)
		return ok && ts.Unit == arrow.Microsecond
	case types.List:
		l, ok := dt.(*arrow.ListType)
		return ok && HasLayoutOf(l.Elem(), *t.Elem)
	case types.Struct:
		s, ok := dt.(*arrow.StructType)
		if !ok || s.NumFields() != len(t.Fields) {
			return false
		}
		for i, f := range t.Fields {
			if !HasLayoutOf(s.Field(i).Type, f.Type) {
				return false
			}
		}
		return true
	default:
		return int(t.Kind) < len(layoutOf) && id == layoutOf[t.Kind]
	}
}

// IsBytes reports whether dt is a binary layout, whose values need not be valid UTF-8.
func IsBytes(dt arrow.DataType) bool {
	if d, ok := dt.(*arrow.DictionaryType); ok {
		dt = d.ValueType
	}
	switch dt.ID() {
	case arrow.BINARY, arrow.LARGE_BINARY, arrow.BINARY_VIEW:
		return true
	}
	return false
}

// layoutOf maps each kind that has a single, parameterless layout to that layout.
var layoutOf = [...]arrow.Type{
	types.Null: arrow.NULL, types.Bool: arrow.BOOL,
	types.Int8: arrow.INT8, types.Int16: arrow.INT16, types.Int32: arrow.INT32, types.Int64: arrow.INT64,
	types.Float32: arrow.FLOAT32, types.Float64: arrow.FLOAT64,
	types.Date: arrow.DATE32, types.Interval: arrow.INTERVAL_MONTH_DAY_NANO,
}
