package decode

import (
	"encoding/json"
	"math/big"
	"strconv"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// A connectSchema is a Kafka Connect schema, in the form that Kafka Connect's JSON converter
// writes.
type connectSchema struct {
	Type, Name, Field string
	Fields            []connectSchema
	Items             *connectSchema
	Parameters        map[string]string
}

// A temporalType describes a logical type of Kafka Connect that is encoded as an integer.
type temporalType struct {
	column types.Type
	unit   time.Duration
}

const day = 24 * time.Hour

func findTemporalType(name string) (temporalType, bool) {
	switch name {
	case "io.debezium.time.Date", "org.apache.kafka.connect.data.Date":
		return temporalType{types.DATE, day}, true
	case "io.debezium.time.Timestamp", "org.apache.kafka.connect.data.Timestamp":
		return temporalType{types.DATETIME, time.Millisecond}, true
	case "io.debezium.time.MicroTimestamp":
		return temporalType{types.DATETIME, time.Microsecond}, true
	case "io.debezium.time.NanoTimestamp":
		return temporalType{types.DATETIME, time.Nanosecond}, true
	case "io.debezium.time.Time", "org.apache.kafka.connect.data.Time":
		return temporalType{types.INTERVAL, time.Millisecond}, true
	case "io.debezium.time.MicroTime", "io.debezium.time.MicroDuration":
		return temporalType{types.INTERVAL, time.Microsecond}, true
	case "io.debezium.time.NanoTime":
		return temporalType{types.INTERVAL, time.Nanosecond}, true
	}
	return temporalType{}, false
}

const (
	zonedTimestampName  = "io.debezium.time.ZonedTimestamp"
	decimalName         = "org.apache.kafka.connect.data.Decimal"
	variableDecimalName = "io.debezium.data.VariableScaleDecimal"
)

// appendValue appends the date or time that an integer encodes. If the value is out of range, it
// appends text that is invalid for every temporal type.
func (t temporalType) appendValue(dst []byte, n int64) []byte {
	const maxMicros = 1 << 62
	if perUnit := int64(t.unit / time.Microsecond); perUnit > 0 && (n > maxMicros/perUnit || n < -maxMicros/perUnit) ||
		t.column.Kind == types.Interval && (n > maxMicros/int64(t.unit) || n < -maxMicros/int64(t.unit)) {
		return append(dst, `"out of range"`...)
	}
	switch {
	case t.column.Kind == types.Date:
		return appendQuoted(dst, text.AppendDate, arrow.Date32(n))
	case t.column.Kind == types.Interval:
		return appendDuration(dst, time.Duration(n)*t.unit)
	case t.unit == time.Nanosecond:
		return appendQuoted(dst, text.AppendDatetime, arrow.Timestamp(time.Unix(0, n).UnixMicro()))
	}
	return appendQuoted(dst, text.AppendDatetime, arrow.Timestamp(n*int64(t.unit/time.Microsecond)))
}

func appendDuration(dst []byte, d time.Duration) []byte {
	return appendQuoted(dst, text.AppendInterval, arrow.MonthDayNanoInterval{Nanoseconds: int64(d)})
}

// decimalType returns the column type for a decimal, which is STRING if DECIMAL cannot hold it.
func decimalType(precision, scale int) types.Type {
	if precision > types.MaxPrecision || scale < 0 || scale > precision {
		return types.STRING
	}
	return types.DecimalOf(precision, scale)
}

// maxScale is the largest scale of a PostgreSQL numeric.
const maxScale = 16383

// appendDecimal appends a number that is encoded as a big-endian two's complement integer.
func appendDecimal(dst, unscaled []byte, scale int) []byte {
	if scale < -maxScale || scale > maxScale {
		return append(dst, `"out of range"`...)
	}
	n := new(big.Int).SetBytes(unscaled)
	if len(unscaled) > 0 && unscaled[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(unscaled))))
	}
	factor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(scale, -scale))), nil)
	if scale < 0 {
		return n.Mul(n, factor).Append(dst, 10)
	}
	return append(dst, new(big.Rat).SetFrac(n, factor).FloatString(scale)...)
}

func (s *connectSchema) columnType() types.Type {
	if t, ok := findTemporalType(s.Name); ok {
		return t.column
	}
	switch {
	case s.Name == zonedTimestampName:
		return types.TIMESTAMP
	case s.Name == decimalName:
		precision, err := strconv.Atoi(s.Parameters["connect.decimal.precision"])
		if err != nil {
			precision = types.MaxPrecision
		}
		scale, _ := strconv.Atoi(s.Parameters["scale"])
		return decimalType(precision, scale)
	case s.Name == variableDecimalName:
		return types.STRING
	case s.Type == "array" && s.Items != nil:
		return types.ListOf(s.Items.columnType())
	case s.Type == "struct" && len(s.Fields) > 0:
		fields := make([]types.Field, len(s.Fields))
		for i, f := range s.Fields {
			fields[i] = types.Field{Name: f.Field, Type: f.columnType()}
		}
		return types.StructOf(fields...)
	}
	return primitiveType(s.Type)
}

// primitiveType returns the column type for the name of an Avro or Kafka Connect type.
func primitiveType(name string) types.Type {
	switch name {
	case "boolean":
		return types.BOOL
	case "int8", "int16", "int32", "int64", "int", "long":
		return types.INT
	case "float", "float32":
		return types.FLOAT32
	case "double", "float64":
		return types.FLOAT
	case "string", "enum":
		return types.STRING
	case "bytes", "fixed":
		return types.BYTES
	}
	return types.JSON
}

// convert takes a JSON value that conforms to the schema, and appends it in the form that its
// column type expects.
func (s *connectSchema) convert(dst []byte, value json.RawMessage) (_ []byte, err error) {
	temporal, isTemporal := findTemporalType(s.Name)
	var decoded struct {
		Scale int
		Value []byte
	}
	switch {
	case len(value) == 0 || string(value) == "null":
		return append(dst, "null"...), nil
	case isTemporal:
		var n int64
		err = json.Unmarshal(value, &n)
		dst = temporal.appendValue(dst, n)
	case s.Name == variableDecimalName:
		err = json.Unmarshal(value, &decoded)
		dst = appendDecimal(dst, decoded.Value, decoded.Scale)
	case s.Name == decimalName && value[0] == '"': // with decimal.format=NUMERIC, the value is a plain number instead
		err = json.Unmarshal(value, &decoded.Value)
		decoded.Scale, _ = strconv.Atoi(s.Parameters["scale"])
		dst = appendDecimal(dst, decoded.Value, decoded.Scale)
	case s.Type == "bytes" && value[0] == '"':
		err = json.Unmarshal(value, &decoded.Value)
		dst = appendBytes(dst, decoded.Value)
	case s.Type == "struct" && isObject(value):
		return s.convertStruct(dst, value)
	case s.Type == "array" && s.Items != nil && value[0] == '[':
		var items []json.RawMessage
		err = json.Unmarshal(value, &items)
		dst = append(dst, '[')
		for i := 0; i < len(items) && err == nil; i++ {
			dst, err = s.Items.convert(appendComma(dst), items[i])
		}
		return append(dst, ']'), err
	default:
		dst = append(dst, value...)
	}
	if err != nil {
		return dst, invalidf("field %q does not match the message's schema", s.Field)
	}
	return dst, nil
}

func (s *connectSchema) convertStruct(dst []byte, value json.RawMessage) (_ []byte, err error) {
	fields, _ := parseObject(value) // the syntax was already checked when the envelope was parsed
	dst = append(dst, '{')
	for i := 0; i < len(s.Fields) && err == nil; i++ {
		f := &s.Fields[i]
		dst, err = f.convert(appendName(dst, f.Field), fields[f.Field])
	}
	return append(dst, '}'), err
}
