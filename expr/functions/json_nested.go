package functions

import (
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// readsNested reports whether JSON can be cast to the given type, including all of its element and
// field types.
func readsNested(to types.Type) bool {
	switch to.Kind {
	case types.List:
		return readsNested(*to.Elem)
	case types.Struct:
		return !slices.ContainsFunc(to.Fields, func(f types.Field) bool { return !readsNested(f.Type) })
	}
	return castKernel(types.JSON, to, false) != nil
}

// nestedJSONKernel returns the kernel that casts JSON to a LIST or STRUCT, or nil if there is no
// such cast.
func nestedJSONKernel(to types.Type, try bool) kernel {
	if !to.IsNested() || !readsNested(to) {
		return nil
	}
	return func(c *kernelCall) (arrow.Array, error) {
		return castNestedJSON(c.mem, c.args[0].Arr, to, try, c.args[0].zone)
	}
}

// nestedTextKernel returns the kernel that casts a JSON string to a LIST or STRUCT, or nil if there
// is no such cast.
func nestedTextKernel(to types.Type, try bool) kernel {
	if !readsNested(to) {
		return nil
	}
	parse := kernel(parseJSON)
	if try {
		parse = tryParseJSON
	}
	return func(c *kernelCall) (arrow.Array, error) {
		args := c.args
		if to.Kind == types.List && !to.Elem.IsNested() && to.Elem.Kind != types.Json && hasArrayLiteral(args[0].Arr) {
			texts, err := arrayLiteralsAsJSON(&kernelCall{mem: c.mem, n: c.n, args: args, t: types.STRING, env: c.env})
			if err != nil {
				return nil, err
			}
			defer texts.Release()
			args = []Vector{{Arr: texts}}
		}
		docs, err := parse(&kernelCall{mem: c.mem, n: c.n, args: args, t: types.JSON, env: c.env, memo: c.memo})
		if err != nil {
			return nil, err
		}
		defer docs.Release()
		return castNestedJSON(c.mem, docs, to, try, c.args[0].zone)
	}
}

// castNestedJSON converts a JSON column to a LIST or STRUCT. Extra keys are ignored and missing
// keys become NULL. If the try flag is set, an element or field that cannot be converted becomes
// NULL, as in DuckDB.
func castNestedJSON(mem memory.Allocator, docs arrow.Array, to types.Type, try bool, zone string) (arrow.Array, error) {
	if err := vec.RequestMemory(mem, 0); err != nil {
		return nil, err // a memory request failed while the column was built, so some of its strings are empty
	}
	if to.Kind == types.List {
		return jsonToList(mem, docs, to, try, zone)
	}
	return jsonToStruct(mem, docs, to, try, zone)
}

func jsonToList(mem memory.Allocator, docs arrow.Array, to types.Type, try bool, zone string) (arrow.Array, error) {
	texts, offs, nulls := vec.Strings(docs), make([]int32, 1, docs.Len()+1), vec.NewNulls(mem, docs.Len())
	defer nulls.Release()
	items := vec.NewViewBuilder(mem, types.JSON.Arrow(), docs.Len())
	defer items.Release()
	total := 0
	for i := range docs.Len() {
		switch {
		case docs.IsNull(i):
			nulls.Set(i)
		case texts.At(i)[0] == '[':
			eachJSON(texts.At(i), func(_, item []byte) bool {
				appendJSONValue(items, item)
				total++
				return true
			})
		case try:
			nulls.Set(i)
		default:
			return nil, &RowError{Row: i, Err: parseError(texts.At(i), to)}
		}
		offs = append(offs, int32(total))
	}
	raw := items.Finish()
	defer raw.Release()
	elems, err := Cast(mem, raw, types.JSON, *to.Elem, try, zone)
	if err != nil {
		var r *RowError
		if errors.As(err, &r) {
			row, _ := slices.BinarySearch(offs, int32(r.Row)+1) // find the first list that ends after the element
			err = &RowError{Row: row - 1, Err: r.Err}
		}
		return nil, err
	}
	defer elems.Release()
	return vec.NewList(mem, elems, offs, &nulls), nil
}

func jsonToStruct(mem memory.Allocator, docs arrow.Array, to types.Type, try bool, zone string) (arrow.Array, error) {
	texts, nulls := vec.Strings(docs), vec.NewNulls(mem, docs.Len())
	defer nulls.Release()
	members := make([]*vec.ViewBuilder, len(to.Fields))
	for k := range members {
		members[k] = vec.NewViewBuilder(mem, types.JSON.Arrow(), docs.Len())
		defer members[k].Release()
	}
	found := make([][]byte, len(to.Fields))
	for i := range docs.Len() {
		clear(found)
		switch {
		case docs.IsNull(i):
			nulls.Set(i)
		case texts.At(i)[0] == '{':
			eachJSON(texts.At(i), func(key, value []byte) bool {
				for k, f := range to.Fields {
					if isJSONKey(key, f.Name) {
						found[k] = value // the last duplicate key wins
					}
				}
				return true
			})
		case try:
			nulls.Set(i)
		default:
			return nil, &RowError{Row: i, Err: parseError(texts.At(i), to)}
		}
		for k, v := range found {
			if v == nil {
				members[k].AppendNull()
			} else {
				appendJSONValue(members[k], v)
			}
		}
	}
	fields, names := make([]arrow.Array, 0, len(members)), make([]arrow.Field, 0, len(members))
	defer func() { vec.ReleaseAll(fields) }()
	for k, m := range members {
		raw := m.Finish()
		x, err := Cast(mem, raw, types.JSON, to.Fields[k].Type, try, zone)
		raw.Release()
		if err != nil {
			return nil, err
		}
		fields, names = append(fields, x),
			append(names, arrow.Field{Name: to.Fields[k].Name, Type: x.DataType(), Nullable: true})
	}
	return vec.NewStruct(arrow.StructOf(names...), docs.Len(), fields, &nulls), nil
}
