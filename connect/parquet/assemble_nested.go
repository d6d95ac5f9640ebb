package parquet

import (
	"errors"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/vec"
)

var errShape = errors.New("a nested column has inconsistent repetition or definition levels")

// assembler builds nested arrays from the levels and values of their leaves.
type assembler struct {
	mem    memory.Allocator
	chunks map[*leaf]*chunk
	arrays map[*leaf]arrow.Array // decoded values of each leaf, with one value or NULL per slot
}

// listLevels holds the repetition and definition levels of the LIST that encloses a node.
type listLevels struct{ rep, def uint8 }

// firstLeaf returns the leaf whose levels are used to reconstruct a node.
func firstLeaf(n *node) *leaf {
	for n.leaf == nil {
		n = n.children[0]
	}
	return n.leaf
}

// build returns the array for a node, with one row for each position at which the node can occur.
func (a *assembler) build(n *node, in listLevels) (arrow.Array, error) {
	switch {
	case n.leaf != nil:
		arr := a.arrays[n.leaf]
		arr.Retain()
		return arr, nil
	case n.isList:
		return a.list(n, in)
	}
	return a.group(n, in)
}

func (a *assembler) list(n *node, in listLevels) (arrow.Array, error) {
	lv := &a.chunks[firstLeaf(n)].nested
	offs := make([]int32, 1, len(lv.defs)+1)
	var absent []int32
	elems := 0
	for i, d := range lv.defs {
		rep := lv.reps[i]
		if rep <= in.rep && d >= in.def { // start of a new list
			if d < n.def {
				absent = append(absent, int32(len(offs)-1))
			}
			offs = append(offs, int32(elems))
		}
		if rep <= n.rep && d >= n.elemDef { // another element of the current list
			if len(offs) == 1 || elems == math.MaxInt32 {
				return nil, errShape
			}
			elems++
			offs[len(offs)-1] = int32(elems)
		}
	}
	elem, err := a.build(n.children[0], listLevels{rep: n.rep, def: n.elemDef})
	if err != nil {
		return nil, err
	}
	defer elem.Release()
	if elem.Len() != elems {
		return nil, errShape
	}
	nulls := vec.NewNulls(a.mem, len(offs)-1)
	for _, row := range absent {
		nulls.Set(int(row))
	}
	return vec.NewList(a.mem, elem, offs, &nulls), nil
}

func (a *assembler) group(n *node, in listLevels) (arrow.Array, error) {
	lv := &a.chunks[firstLeaf(n)].nested
	rows := 0
	var absent []int32
	for i, d := range lv.defs {
		if lv.reps[i] <= in.rep && d >= in.def {
			if d < n.def {
				absent = append(absent, int32(rows))
			}
			rows++
		}
	}
	fields := make([]arrow.Array, 0, len(n.children))
	defer func() { vec.ReleaseAll(fields) }()
	for _, child := range n.children {
		f, err := a.build(child, in)
		if err != nil {
			return nil, err
		}
		fields = append(fields, f)
		if f.Len() != rows {
			return nil, errShape
		}
	}
	nulls := vec.NewNulls(a.mem, rows)
	for _, row := range absent {
		nulls.Set(int(row))
	}
	return vec.NewStruct(n.typ.Arrow().(*arrow.StructType), rows, fields, &nulls), nil
}
