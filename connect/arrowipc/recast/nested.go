package recast

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// canNested implements CanCast for LIST and STRUCT types.
func canNested(from, to types.Type) bool {
	if from.Kind != to.Kind {
		return false
	}
	if from.Kind == types.List {
		return CanCast(*from.Elem, *to.Elem)
	}
	at, ok := types.FieldSources(from, to)
	for i, f := range to.Fields {
		ok = ok && (at[i] < 0 || CanCast(from.Fields[at[i]].Type, f.Type))
	}
	return ok
}

func castList(mem memory.Allocator, a arrow.Array, from, to types.Type) (arrow.Array, error) {
	l := a.(*array.List)
	part, offsets := vec.Elements(l)
	defer part.Release()
	elems, err := Cast(mem, part, *from.Elem, *to.Elem)
	if err != nil {
		return nil, err
	}
	defer elems.Release()
	return vec.WithElements(mem, l, elems, offsets), nil
}

func castStruct(mem memory.Allocator, a arrow.Array, from, to types.Type) (arrow.Array, error) {
	s := a.(*array.Struct)
	fields, names := make([]arrow.Array, 0, len(to.Fields)), make([]string, 0, len(to.Fields))
	defer func() { vec.ReleaseAll(fields) }()
	at, _ := types.FieldSources(from, to)
	for i, f := range to.Fields {
		x, err := castField(mem, s, at[i], from, f.Type)
		if err != nil {
			return nil, err
		}
		fields, names = append(fields, x), append(names, f.Name)
	}
	return vec.WithFields(mem, s, fields, names), nil
}

// castField converts field k of a struct. If k is -1, it returns a column of NULLs.
func castField(mem memory.Allocator, s *array.Struct, k int, of, to types.Type) (arrow.Array, error) {
	if k < 0 {
		return vec.FromLiteral(mem, nil, to, s.Len())
	}
	return Cast(mem, s.Field(k), of.Fields[k].Type, to)
}
