package val

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
)

// FromArrow copies a value out of a column.
func FromArrow(arr arrow.Array, i int) any {
	if arr.IsNull(i) {
		return nil
	}
	switch a := arr.(type) {
	case *array.Boolean:
		return a.Value(i)
	case *array.Int8:
		return int64(a.Value(i))
	case *array.Int16:
		return int64(a.Value(i))
	case *array.Int32:
		return int64(a.Value(i))
	case *array.Int64:
		return a.Value(i)
	case *array.Float32:
		return float64(a.Value(i))
	case *array.Float64:
		return a.Value(i)
	case *array.Decimal128:
		return Dec{Unscaled: a.Value(i).BigInt(), Scale: int(a.DataType().(*arrow.Decimal128Type).Scale)}
	case *array.StringView:
		return string([]byte(a.Value(i)))
	case *array.String:
		return string([]byte(a.Value(i)))
	case *array.BinaryView:
		return Bytes(a.Value(i))
	case *array.Binary:
		return Bytes(a.Value(i))
	case *array.Date32:
		return Date(a.Value(i))
	case *array.Timestamp:
		return Time(a.Value(i))
	case *array.MonthDayNanoInterval:
		v := a.Value(i)
		if v.Nanoseconds%1000 != 0 {
			return fmt.Sprintf("interval of %d ns", v.Nanoseconds)
		}
		return Span{Months: v.Months, Days: v.Days, Micros: v.Nanoseconds / 1000}
	case *array.Dictionary:
		return FromArrow(a.Dictionary(), a.GetValueIndex(i))
	case array.ListLike:
		from, to := a.ValueOffsets(i)
		out := make([]any, 0, to-from)
		for k := from; k < to; k++ {
			out = append(out, FromArrow(a.ListValues(), int(k)))
		}
		return out
	case *array.Struct:
		return fromStruct(a, i)
	}
	return fmt.Sprintf("unknown array %T", arr)
}

func fromStruct(a *array.Struct, i int) any {
	fields := a.DataType().(*arrow.StructType).Fields()
	r := Row{}
	for k, f := range fields {
		at := len(r.Names)
		for at > 0 && r.Names[at-1] > f.Name {
			at--
		}
		r.Names = append(r.Names[:at], append([]string{f.Name}, r.Names[at:]...)...)
		r.Values = append(r.Values[:at], append([]any{FromArrow(a.Field(k), i)}, r.Values[at:]...)...)
	}
	return r
}
