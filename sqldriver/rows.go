package sqldriver

import (
	"cmp"
	"context"
	"database/sql/driver"
	"io"
	"reflect"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/server/session"
)

// rows is the result of a statement, which runs as the rows are read.
type rows struct {
	cursor *session.Cursor
	schema types.Schema
	closed func() // called after the statement has ended
}

// Columns implements driver.Rows.
func (r *rows) Columns() []string {
	names := make([]string, len(r.schema))
	for i, field := range r.schema {
		names[i] = field.Name
	}
	return names
}

// Next implements driver.Rows.
func (r *rows) Next(row []driver.Value) error {
	if ok, err := r.cursor.Next(nil); !ok {
		return cmp.Or(err, io.EOF)
	}
	for i, field := range r.schema {
		row[i] = valueAt(r.cursor.Batch.Columns[i], r.cursor.Row, field.Type)
	}
	r.cursor.Row++
	return nil
}

func (r *rows) drain() error {
	for {
		if ok, err := r.cursor.Next(nil); !ok {
			return err
		}
		r.cursor.Row = r.cursor.Batch.Rows
	}
}

// Close implements driver.Rows. It cancels the statement if it is still running.
func (r *rows) Close() error {
	r.close()
	return nil
}

func (r *rows) close() {
	r.cursor.Close(context.Canceled)
	r.closed()
}

func valueAt(column arrow.Array, row int, t types.Type) driver.Value {
	if t.Kind == types.Null || column.IsNull(row) {
		return nil
	}
	switch t.Kind {
	case types.List, types.Struct:
		return string(text.AppendJSON(nil, column, row))
	case types.Decimal, types.Interval, types.Json:
		return string(text.AppendValue(nil, column, row))
	}
	switch v := vec.ValueAt(column, row).(type) {
	case arrow.Date32:
		return v.ToTime()
	case arrow.Timestamp:
		return time.UnixMicro(int64(v)).UTC()
	default:
		return v
	}
}

// ColumnTypeDatabaseTypeName implements driver.RowsColumnTypeDatabaseTypeName.
func (r *rows) ColumnTypeDatabaseTypeName(i int) string {
	if r.schema[i].Type.Kind == types.Decimal {
		return "DECIMAL"
	}
	return r.schema[i].Type.String()
}

// ColumnTypePrecisionScale implements driver.RowsColumnTypePrecisionScale.
func (r *rows) ColumnTypePrecisionScale(i int) (precision, scale int64, ok bool) {
	t := r.schema[i].Type
	return int64(t.Precision), int64(t.Scale), t.Kind == types.Decimal
}

// ColumnTypeScanType implements driver.RowsColumnTypeScanType.
func (r *rows) ColumnTypeScanType(i int) reflect.Type {
	switch r.schema[i].Type.Kind {
	case types.Null:
		return reflect.TypeFor[any]()
	case types.Bool:
		return reflect.TypeFor[bool]()
	case types.Int8, types.Int16, types.Int32, types.Int64:
		return reflect.TypeFor[int64]()
	case types.Float32, types.Float64:
		return reflect.TypeFor[float64]()
	case types.Bytes:
		return reflect.TypeFor[[]byte]()
	case types.Date, types.Timestamp, types.Datetime:
		return reflect.TypeFor[time.Time]()
	}
	return reflect.TypeFor[string]()
}
