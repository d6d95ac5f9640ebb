// Package listing builds small result tables that do not come from a query, such as the output of
// SHOW FILES, so that they can be displayed in the same formats as query results.
package listing

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// A Table holds rows with named columns. The zero value is an empty table with no columns.
type Table struct {
	Schema types.Schema
	rows   [][]any
}

// NewTextTable returns an empty table of STRING columns.
func NewTextTable(names ...string) Table {
	var t Table
	for _, n := range names {
		t.Column(n, types.STRING)
	}
	return t
}

// Column adds a column. It must be called before any rows are added. The cells of a list column are
// given as JSON strings.
func (t *Table) Column(name string, typ types.Type) {
	t.Schema = append(t.Schema, types.Field{Name: name, Type: typ})
}

// Add adds a row. A cell that is nil or does not match its column's type becomes NULL. Numbers may
// be given as strings, and a TIMESTAMP must be a time.Time.
func (t *Table) Add(cells ...any) { t.rows = append(t.rows, cells) }

// WriteTo writes the rows to the output and commits it. If the write fails, it aborts the output
// instead.
func (t *Table) WriteTo(out connect.Sink) error {
	cols := make([]arrow.Array, len(t.Schema))
	for i, f := range t.Schema {
		b := array.NewBuilder(memory.DefaultAllocator, f.Type.Arrow())
		for _, r := range t.rows {
			if !add(b, r[i]) {
				b.AppendNull()
			}
		}
		cols[i] = b.NewArray()
		b.Release()
	}
	defer func() {
		for _, c := range cols {
			c.Release()
		}
	}()
	if len(t.rows) > 0 {
		if err := out.Write(cols, len(t.rows)); err != nil && !errors.Is(err, connect.ErrEnough) {
			return errors.Join(err, out.Abort())
		}
	}
	if err := out.Commit(); err != nil && !errors.Is(err, connect.ErrEnough) {
		return err
	}
	return nil
}

func add(b array.Builder, v any) bool {
	if v == nil {
		return false
	}
	switch b := b.(type) {
	case *array.Int64Builder:
		n, err := strconv.ParseInt(fmt.Sprint(v), 10, 64)
		if err == nil {
			b.Append(n)
		}
		return err == nil
	case *array.Float64Builder:
		x, err := strconv.ParseFloat(fmt.Sprint(v), 64)
		if err == nil {
			b.Append(x)
		}
		return err == nil
	case *array.TimestampBuilder:
		t, ok := v.(time.Time)
		if text, is := v.(string); is {
			var err error
			t, err = time.Parse(time.RFC3339Nano, text)
			ok = err == nil
		}
		if ok {
			b.Append(arrow.Timestamp(t.UnixMicro()))
		}
		return ok
	case *array.StringViewBuilder:
		b.AppendString(fmt.Sprint(v))
		return true
	}
	return b.AppendValueFromString(fmt.Sprint(v)) == nil
}
