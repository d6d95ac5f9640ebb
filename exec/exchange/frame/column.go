package frame

import (
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A layout is the memory layout of a type.
type layout uint8

const (
	nullLayout layout = iota // the NULL type, which has no buffers
	bitmap
	fixed
	text
	list
	structure
)

// Wire encodings of a string column.
const (
	asViews         = iota
	asCodes         // codes into a dictionary that the receiver has cached
	asCodesWithDict // codes into a dictionary included in this frame
)

// A columnLayout describes the physical layout of a plan type. It is immutable.
type columnLayout struct {
	name     string // for error messages
	typ      types.Type
	dt       arrow.DataType
	dict     *arrow.DictionaryType // dictionary type, for string columns
	layout   layout
	width    int // bytes per value, for fixed-width columns
	utf8     bool
	children []*columnLayout
}

func columnLayouts(ts []types.Type) ([]*columnLayout, error) {
	cols := make([]*columnLayout, len(ts))
	for i, t := range ts {
		c, err := newColumnLayout(fmt.Sprintf("column %d", i+1), t, 0)
		if err != nil {
			return nil, err
		}
		cols[i] = c
	}
	return cols, nil
}

func newColumnLayout(name string, t types.Type, depth int) (*columnLayout, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("%s: types are nested more than %d levels deep", name, maxDepth)
	}
	c := &columnLayout{name: name, typ: t}
	child := func(name string, t types.Type) error {
		k, err := newColumnLayout(name, t, depth+1)
		c.children = append(c.children, k)
		return err
	}
	switch t.Kind {
	case types.Null:
		c.layout = nullLayout
	case types.Bool:
		c.layout = bitmap
	case types.String, types.Bytes, types.Json:
		c.layout, c.utf8 = text, t.Kind != types.Bytes
	case types.List:
		if t.Elem == nil {
			return nil, fmt.Errorf("%s: list has no element type", name)
		}
		c.layout = list
		if err := child(name+"[]", *t.Elem); err != nil {
			return nil, err
		}
	case types.Struct:
		c.layout = structure
		for _, f := range t.Fields {
			if err := child(name+"."+f.Name, f.Type); err != nil {
				return nil, err
			}
		}
	default:
		c.layout = fixed
	}
	switch c.layout {
	case list:
		c.dt = arrow.ListOf(c.children[0].dt)
	case structure:
		c.dt = structType(t.Fields, func(i int) arrow.DataType { return c.children[i].dt })
	default:
		c.dt = t.Arrow()
	}
	if c.layout == fixed {
		if c.width = vec.Width(c.dt); c.width == 0 {
			return nil, fmt.Errorf("%s: unknown type %d", name, t.Kind)
		}
	}
	if c.layout == text {
		c.dict = &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: c.dt}
	}
	return c, nil
}

func structType(fields []types.Field, dt func(i int) arrow.DataType) arrow.DataType {
	fs := make([]arrow.Field, len(fields))
	for i, f := range fields {
		fs[i] = arrow.Field{Name: f.Name, Type: dt(i), Nullable: true}
	}
	return arrow.StructOf(fs...)
}

// A columnError is an error that identifies its column.
type columnError struct {
	c   *columnLayout
	err error
}

// Error implements error.
func (e *columnError) Error() string { return fmt.Sprintf("%s (%s): %v", e.c.name, e.c.typ, e.err) }

func (e *columnError) Unwrap() error { return e.err }

func (c *columnLayout) errorf(format string, args ...any) error {
	return &columnError{c: c, err: fmt.Errorf(format, args...)}
}

// wrapError wraps err in a columnError for this column, unless err already identifies a column.
func (c *columnLayout) wrapError(err error) error {
	var named *columnError
	if errors.As(err, &named) {
		return err
	}
	return &columnError{c: c, err: err}
}

// matchesType reports whether an Arrow type matches the column, ignoring the layout of strings and
// the types of nested values.
func (c *columnLayout) matchesType(dt arrow.DataType) bool {
	switch c.layout {
	case text:
		id := dt.ID()
		if id == arrow.DICTIONARY {
			id = dt.(*arrow.DictionaryType).ValueType.ID()
		}
		switch id {
		case arrow.STRING, arrow.LARGE_STRING, arrow.STRING_VIEW:
			return c.utf8
		case arrow.BINARY, arrow.LARGE_BINARY, arrow.BINARY_VIEW:
			return !c.utf8
		}
		return false
	case structure:
		s, ok := dt.(*arrow.StructType)
		return ok && s.NumFields() == len(c.children)
	}
	switch want := c.dt.(type) {
	case *arrow.Decimal128Type:
		d, ok := dt.(*arrow.Decimal128Type)
		return ok && d.Scale == want.Scale && d.Precision <= want.Precision
	case *arrow.TimestampType:
		t, ok := dt.(*arrow.TimestampType)
		return ok && t.Unit == want.Unit
	}
	return dt.ID() == c.dt.ID()
}
