package functions

import (
	"errors"
	"fmt"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

func structFunctions() []*Entry {
	return []*Entry{
		newEntry("struct_pack", "creates a struct from alternating constant field names and values; "+
			"also written {a: x, b: y}", "struct_pack('a', 1, 'b', 'x')", `{"a":1,"b":"x"}`).
			addNullOverload("any… -> any", makeStruct).setResultType(structType),
		newEntry("struct_extract", "extracts a struct field by name; also written s.name or s['name']",
			"struct_extract(struct_pack('a', 1), 'a')", "1").
			addOverload("STRUCT, STRING -> any", structField).setResultType(structFieldType).
			addOverload("JSON, STRING -> JSON", jsonField).
			addOverload("LIST<T>, STRING -> any", listField).setResultType(listFieldType),
	}
}

// structType returns the result type of struct_pack, whose arguments are alternating names and
// values.
func structType(args []Arg) (types.Type, error) {
	if len(args) == 0 || len(args)%2 != 0 {
		return types.Type{}, errors.New("a struct requires at least one field, given as alternating names and values")
	}
	fields := make([]types.Field, 0, len(args)/2)
	seen := map[string]bool{}
	for i := 0; i < len(args); i += 2 {
		name, ok := constantText(args[i])
		if !ok || args[i].T.Kind != types.String {
			return types.Type{}, errors.New("a struct field name must be a string constant")
		}
		low := strings.ToLower(name)
		if seen[low] {
			return types.Type{}, fmt.Errorf("duplicate struct field %q: field names are case-insensitive", name)
		}
		seen[low] = true
		fields = append(fields, types.Field{Name: name, Type: args[i+1].T})
	}
	return types.StructOf(fields...), nil
}

// makeStruct implements struct_pack. It shares the argument columns and copies only constants.
func makeStruct(c *kernelCall) (arrow.Array, error) {
	cols := make([]arrow.Array, 0, len(c.args)/2)
	defer func() { vec.ReleaseAll(cols) }()
	fields := make([]arrow.Field, 0, len(c.args)/2)
	for i := 1; i < len(c.args); i += 2 {
		col, err := c.fullColumn(c.args[i])
		if err != nil {
			return nil, err
		}
		cols = append(cols, col)
		fields = append(fields, arrow.Field{Name: c.t.Fields[i/2].Name, Type: col.DataType(), Nullable: true})
	}
	return vec.NewStruct(arrow.StructOf(fields...), c.n, cols, nil), nil
}

// fullColumn returns v as a column with a value for every row, expanding a constant. The caller
// must release the column.
func (c *kernelCall) fullColumn(v Vector) (arrow.Array, error) {
	if v.IsConstant {
		return vec.Take(c.mem, v.Arr, make([]int32, c.n))
	}
	v.Arr.Retain()
	return v.Arr, nil
}

// structFieldType returns the type of the field named by the constant second argument.
func structFieldType(args []Arg) (types.Type, error) {
	name, ok := constantText(args[1])
	if !ok {
		return types.Type{}, errors.New("struct_extract requires a constant field name")
	}
	t := args[0].T
	k := fieldOf(t, name)
	if k < 0 {
		return t, fmt.Errorf("field %q does not exist in %s", name, t)
	}
	return t.Fields[k].Type, nil
}

// fieldOf returns the index of the named field, or -1. An exact match takes precedence over a
// case-insensitive one.
func fieldOf(t types.Type, name string) int {
	for i, f := range t.Fields {
		if f.Name == name {
			return i
		}
	}
	for i, f := range t.Fields {
		if strings.EqualFold(f.Name, name) {
			return i
		}
	}
	return -1
}

func structField(c *kernelCall) (arrow.Array, error) {
	s := c.args[0].Arr.(*array.Struct)
	t, err := types.FromArrow(s.DataType())
	if err != nil {
		return nil, err
	}
	name := textIn(c.args[1])
	k := -1
	if c.n > 0 {
		k = fieldOf(t, name(0))
	}
	if k < 0 {
		return vec.FromLiteral(c.mem, nil, c.t, c.n)
	}
	null := c.anyNull()
	if null == nil && !c.args[0].IsConstant { // the field's column can be returned unchanged
		f := s.Field(k)
		f.Retain()
		return f, nil
	}
	idx, mask := make([]int32, c.n), c.args[0].Mask()
	for i := range idx {
		if idx[i] = int32(i & mask); null != nil && null(i) {
			idx[i] = -1
		}
	}
	return vec.Take(c.mem, s.Field(k), idx)
}

// listFieldType returns the type of l.name for a list l, which is a list of the field's type.
func listFieldType(args []Arg) (types.Type, error) {
	t, err := fieldTypeIn(*args[0].T.Elem, args[1])
	return types.ListOf(t), err
}

func fieldTypeIn(t types.Type, name Arg) (types.Type, error) {
	switch t.Kind {
	case types.List:
		inner, err := fieldTypeIn(*t.Elem, name)
		return types.ListOf(inner), err
	case types.Json:
		return t, nil
	case types.Struct:
		return structFieldType([]Arg{{T: t}, name})
	}
	return t, fmt.Errorf("cannot extract a field from list elements of type %s", t)
}

// listField extracts a field from each list element. The lengths of the lists do not change, so it
// only needs to process the elements.
func listField(c *kernelCall) (arrow.Array, error) {
	all, err := c.fullColumn(c.args[0])
	if err != nil {
		return nil, err
	}
	defer all.Release()
	l := all.(*array.List)
	lists := NewListReader(Vector{Arr: l})
	defer lists.Release()
	field := structField
	switch id := lists.Elems.DataType().ID(); {
	case id == arrow.LIST:
		field = listField
	case c.t.Elem.Kind == types.Json && id != arrow.STRUCT:
		field = jsonField
	}
	inner := &kernelCall{
		mem: c.mem, n: lists.Elems.Len(), args: []Vector{{Arr: lists.Elems}, c.args[1]}, t: *c.t.Elem,
		env: c.env, memo: c.memo,
	}
	if !inner.args[1].IsConstant { // a non-constant name would have one value per row, not per element
		return nil, fmt.Errorf("struct_extract requires a constant field name")
	}
	values, err := field(inner)
	if err != nil {
		return nil, err
	}
	defer values.Release()
	offs, nulls := make([]int32, 1, c.n+1), vec.NewNulls(c.mem, c.n)
	defer nulls.Release()
	for i := range c.n {
		_, to := l.ValueOffsets(i)
		offs = append(offs, int32(to-lists.base))
		if lists.IsNull(i) {
			nulls.Set(i)
		}
	}
	return vec.NewList(c.mem, values, offs, &nulls), nil
}

// HasField reports whether the STRUCT type t has a field with the given name, ignoring case.
func HasField(t types.Type, name string) bool { return fieldOf(t, name) >= 0 }
