package flightsql

import (
	"bytes"
	"encoding/hex"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/prepared"
)

// maxBoundBytes limits the size of a statement together with its parameter values.
const maxBoundBytes = 4 * maxRequestBytes

// uuidExtension is the name of Arrow's canonical extension type for UUIDs.
const uuidExtension = "arrow.uuid"

func parseTemplate(text string) (*prepared.Template, error) {
	t, err := prepared.Parse(text)
	if err != nil {
		return nil, invalid("%v", err)
	}
	return t, nil
}

// columnsOf returns the column index for each parameter. Columns are matched by name if every
// parameter has a matching column, and by position otherwise.
func columnsOf(t *prepared.Template, schema *arrow.Schema) ([]int, error) {
	if n := schema.NumFields(); n != t.Len() {
		return nil, invalid("the statement has %d parameters, but %d values were supplied", t.Len(), n)
	}
	order, byName := make([]int, t.Len()), make([]int, t.Len())
	named := true
	for i, name := range t.Names() {
		order[i] = i
		if found := schema.FieldIndices(name); len(found) == 1 {
			byName[i] = found[0]
		} else {
			named = false
		}
	}
	if named {
		return byName, nil
	}
	return order, nil
}

// valuesOf returns a row's values, taking the columns in the given order. It recovers from panics
// because Arrow's reader does not fully validate its input.
func valuesOf(batch arrow.RecordBatch, order []int, row int) (values []prepared.Value, err error) {
	defer func() {
		if fault := recover(); fault != nil {
			err = invalid("malformed parameter values: %v", fault)
		}
	}()
	values = make([]prepared.Value, len(order))
	for i, col := range order {
		if values[i], err = valueAt(batch.Column(col), row); err != nil {
			return nil, err
		}
		// Arrow's reader keeps the name of an extension type in the metadata unless the type is
		// registered.
		name, _ := batch.Schema().Field(col).Metadata.GetValue(ipc.ExtensionTypeKeyName)
		if name == uuidExtension && values[i].Type == types.BYTES.String() {
			values[i] = prepared.Of(types.UUID, hex.EncodeToString(values[i].Data))
		}
	}
	return values, nil
}

func valueAt(a arrow.Array, row int) (prepared.Value, error) {
	if a.IsNull(row) {
		return prepared.Value{}, nil
	}
	as := func(t types.Type) (prepared.Value, error) { return prepared.Of(t, a.ValueStr(row)), nil }
	switch a := a.(type) {
	case *array.Null:
		return prepared.Value{}, nil
	case *array.Dictionary:
		return valueAt(a.Dictionary(), a.GetValueIndex(row))
	case *array.Boolean:
		return as(types.BOOL)
	case *array.Int8, *array.Int16, *array.Int32, *array.Int64, *array.Uint8, *array.Uint16, *array.Uint32:
		return as(types.INT)
	case *array.Uint64:
		if a.Value(row) >= 1<<63 {
			return as(types.DecimalOf(20, 0))
		}
		return as(types.INT)
	case *array.Float32:
		return as(types.FLOAT32)
	case *array.Float64, *array.Float16:
		return as(types.FLOAT)
	case *array.String, *array.LargeString, *array.StringView:
		return as(types.STRING)
	case *array.Time32, *array.Time64:
		return as(types.TIME)
	case array.ExtensionArray:
		if a.ExtensionType().ExtensionName() == uuidExtension {
			return as(types.UUID)
		}
	case interface{ Value(row int) []byte }:
		return prepared.Value{Type: types.BYTES.String(), Data: bytes.Clone(a.Value(row))}, nil
	case *array.Date32, *array.Date64:
		return as(types.DATE)
	case *array.Timestamp:
		dt := a.DataType().(*arrow.TimestampType)
		text := a.Value(row).ToTime(dt.Unit).Format("2006-01-02T15:04:05.999999999")
		if dt.TimeZone != "" {
			return prepared.Of(types.TIMESTAMP, text+"Z"), nil
		}
		return prepared.Of(types.DATETIME, text), nil
	case *array.Decimal32, *array.Decimal64, *array.Decimal128:
		dt := a.DataType().(arrow.DecimalType)
		return as(types.DecimalOf(int(dt.GetPrecision()), int(dt.GetScale())))
	}
	return prepared.Value{}, invalid("parameters of type %s are not supported; pass the value as a string",
		a.DataType())
}
