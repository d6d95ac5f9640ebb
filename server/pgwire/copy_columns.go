package pgwire

import (
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// copyColumn accumulates one column of the rows that a client sends.
type copyColumn struct {
	types.Field
	isBinary bool
	texts    *array.StringViewBuilder // nil if values are parsed individually
	cast     *expr.Evaluator          // casts the collected strings to the column type; nil for STRING
	values   []any
}

// newCopyColumn returns an empty column. If the engine's cast parses the type the same way as
// PostgreSQL, values are collected as strings and cast in bulk.
func newCopyColumn(f types.Field, isBinary bool, zone string) (*copyColumn, error) {
	c := &copyColumn{Field: f, isBinary: isBinary}
	if isBinary && f.Type.Domain != types.NoDomain {
		return c, nil
	}
	switch f.Type.Kind {
	case types.String, types.Decimal, types.Json:
	case types.Bool, types.Bytes, types.List, types.Struct:
		return c, nil
	default:
		if isBinary {
			return c, nil
		}
	}
	c.texts = array.NewStringViewBuilder(memory.DefaultAllocator)
	if f.Type.IsPlainString() {
		return c, nil
	}
	cast, err := expr.NewAssignment(&expr.Column{T: types.STRING}, f.Type)
	if err != nil {
		return nil, err
	}
	c.cast, err = expr.NewEvaluator(expr.InZone(cast, zone), memory.DefaultAllocator, nil)
	return c, err
}

// add appends a value, or NULL if data is nil.
func (c *copyColumn) add(data []byte) error {
	switch {
	case c.texts != nil && data == nil:
		c.texts.AppendNull()
		return nil
	case c.texts != nil && c.isBinary && c.Type.Kind == types.Decimal:
		digits, err := numericText(data)
		c.texts.Append(digits)
		return err
	case c.texts != nil && c.isBinary && typeOf(c.Type).oid == oidJSONB:
		v, err := readBinary(oidJSONB, data)
		if err == nil {
			c.texts.Append(v.Value.(string))
		}
		return err
	case c.texts != nil:
		c.texts.Append(string(data))
		return nil
	case data == nil:
		c.values = append(c.values, nil)
		return nil
	}
	v, err := c.read(data)
	if err != nil {
		return fmt.Errorf("column %q: %w", c.Name, err)
	}
	c.values = append(c.values, v.Value)
	return nil
}

func (c *copyColumn) read(data []byte) (*expr.Literal, error) {
	if !c.isBinary {
		return readText(string(data), c.Type)
	}
	v, err := readBinary(typeOf(c.Type).oid, append([]byte(nil), data...))
	if err != nil || v.T.Equal(c.Type) {
		return v, err
	}
	x, err := expr.NewCast(v, c.Type, false)
	if fitting, ok := x.(*expr.Literal); ok {
		return fitting, err
	}
	return nil, errors.Join(err, newError(numericOutOfRange, "", "value out of range for type %s", c.Type))
}

// take returns the accumulated values and resets the column. Row numbers in errors are relative to
// these values.
func (c *copyColumn) take() (arrow.Array, error) {
	if c.texts == nil {
		list, err := vec.FromLiteral(memory.DefaultAllocator, c.values, types.ListOf(c.Type), 1)
		if err != nil {
			return nil, err
		}
		defer list.Release()
		c.values = c.values[:0]
		column := list.(array.ListLike).ListValues()
		column.Retain()
		return column, nil
	}
	texts := c.texts.NewArray()
	if c.cast == nil {
		return texts, nil
	}
	defer texts.Release()
	out, err := c.cast.Eval(expr.Input{Cols: []arrow.Array{texts}, Rows: texts.Len()}, nil)
	if err != nil {
		return nil, fmt.Errorf("column %q: %w", c.Name, err)
	}
	return out, nil
}

func (c *copyColumn) close() {
	if c.texts != nil {
		c.texts.Release()
	}
	if c.cast != nil {
		c.cast.Close()
	}
}
