package types

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
)

var (
	timestampUTC = &arrow.TimestampType{Unit: arrow.Microsecond, TimeZone: "UTC"}
	wallClock    = &arrow.TimestampType{Unit: arrow.Microsecond}
)

// jsonLayout is the Arrow layout of JSON values: a string view with a distinct type.
type jsonLayout struct{ arrow.StringViewType }

var jsonTexts = &jsonLayout{}

func (*jsonLayout) Name() string        { return "json" }
func (*jsonLayout) String() string      { return "json" }
func (*jsonLayout) Fingerprint() string { return "json" }

// IsJSON reports whether dt is the layout of JSON or a dictionary of JSON values.
func IsJSON(dt arrow.DataType) bool {
	if d, ok := dt.(*arrow.DictionaryType); ok {
		dt = d.ValueType
	}
	_, ok := dt.(*jsonLayout)
	return ok
}

// Arrow returns the Arrow layout that the engine uses for t. Strings and bytes are views, DECIMAL
// has 128 bits, TIMESTAMP is in UTC microseconds, and DATETIME has no zone. A STRING column may
// also be a dictionary of views with INT32 codes.
func (t Type) Arrow() arrow.DataType {
	switch t.Kind {
	case Bool:
		return arrow.FixedWidthTypes.Boolean
	case Int8:
		return arrow.PrimitiveTypes.Int8
	case Int16:
		return arrow.PrimitiveTypes.Int16
	case Int32:
		return arrow.PrimitiveTypes.Int32
	case Int64:
		return arrow.PrimitiveTypes.Int64
	case Float32:
		return arrow.PrimitiveTypes.Float32
	case Float64:
		return arrow.PrimitiveTypes.Float64
	case Decimal:
		return &arrow.Decimal128Type{Precision: int32(t.Precision), Scale: int32(t.Scale)}
	case String:
		return arrow.BinaryTypes.StringView
	case Json:
		return jsonTexts
	case Bytes:
		return arrow.BinaryTypes.BinaryView
	case Date:
		return arrow.PrimitiveTypes.Date32
	case Timestamp:
		return timestampUTC
	case Datetime:
		return wallClock
	case Interval:
		return arrow.FixedWidthTypes.MonthDayNanoInterval
	case List:
		return arrow.ListOf(t.Elem.Arrow())
	case Struct:
		return arrow.StructOf(Schema(t.Fields).arrowFields()...)
	}
	return arrow.Null
}

func (s Schema) arrowFields() []arrow.Field {
	fields := make([]arrow.Field, len(s))
	for i, f := range s {
		fields[i] = arrow.Field{Name: f.Name, Type: f.Type.Arrow(), Nullable: true}
	}
	return fields
}

// Arrow returns the corresponding Arrow schema. Every field is nullable.
func (s Schema) Arrow() *arrow.Schema { return arrow.NewSchema(s.arrowFields(), nil) }

// FromArrow returns the logical type for an Arrow layout received from a file or a peer. It also
// accepts unsigned integers, other time units and large strings, which are cast on input. It
// returns an error for layouts that have no RQL type, such as unions.
func FromArrow(dt arrow.DataType) (Type, error) {
	switch dt := dt.(type) {
	case *jsonLayout:
		return JSON, nil
	case *arrow.NullType:
		return NULL, nil
	case *arrow.BooleanType:
		return BOOL, nil
	case *arrow.Int8Type:
		return INT8, nil
	case *arrow.Int16Type, *arrow.Uint8Type:
		return INT16, nil
	case *arrow.Int32Type, *arrow.Uint16Type:
		return INT32, nil
	case *arrow.Int64Type, *arrow.Uint32Type:
		return INT, nil
	case *arrow.Uint64Type:
		return DecimalOf(20, 0), nil
	case *arrow.Float16Type, *arrow.Float32Type:
		return FLOAT32, nil
	case *arrow.Float64Type:
		return FLOAT, nil
	case *arrow.Decimal128Type:
		return DecimalOf(int(dt.Precision), int(dt.Scale)), nil
	case *arrow.StringType, *arrow.LargeStringType, *arrow.StringViewType:
		return STRING, nil
	case *arrow.BinaryType, *arrow.LargeBinaryType, *arrow.BinaryViewType, *arrow.FixedSizeBinaryType:
		return BYTES, nil
	case *arrow.Date32Type, *arrow.Date64Type:
		return DATE, nil
	case *arrow.TimestampType:
		if dt.TimeZone == "" {
			return DATETIME, nil
		}
		return TIMESTAMP, nil
	case *arrow.MonthDayNanoIntervalType, *arrow.DayTimeIntervalType, *arrow.MonthIntervalType, *arrow.DurationType:
		return INTERVAL, nil
	case *arrow.DictionaryType:
		return FromArrow(dt.ValueType)
	case arrow.ListLikeType:
		elem, err := FromArrow(dt.Elem())
		return ListOf(elem), err
	case *arrow.StructType:
		fields := make([]Field, dt.NumFields())
		for i, f := range dt.Fields() {
			t, err := FromArrow(f.Type)
			if err != nil {
				return Type{}, err
			}
			fields[i] = Field{Name: f.Name, Type: t}
		}
		return StructOf(fields...), nil
	}
	return Type{}, fmt.Errorf("Arrow type %s has no RQL equivalent", dt)
}
