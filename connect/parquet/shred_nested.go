package parquet

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// valueSlots lists the positions at which a field could have a value. For each position, it holds
// the levels so far and an index into the field's array. The index is -1 if an ancestor is NULL or
// empty.
type valueSlots struct {
	idx      []int32
	rep, def []uint8
}

// append writes rows of a column.
func (w *writtenField) append(a arrow.Array, rows int) error {
	s := valueSlots{idx: make([]int32, rows), rep: make([]uint8, rows), def: make([]uint8, rows)}
	for i := range s.idx {
		s.idx[i] = int32(i)
	}
	return w.shredField(a, s, 0)
}

// shredField splits a field into its leaves and writes them. It may modify the slots in s. The rep
// argument is the number of enclosing lists.
func (w *writtenField) shredField(a arrow.Array, s valueSlots, rep uint8) error {
	valid := vec.ValidityOf(a)
	for i, at := range s.idx {
		switch {
		case at < 0:
		case valid.Null(int(at)):
			s.idx[i] = -1
		default:
			s.def[i]++
		}
	}
	switch w.typ.Kind {
	case types.List:
		l, ok := a.(*array.List)
		if !ok {
			if a.DataType().ID() != arrow.NULL {
				return wrongLayout(a, w.typ)
			}
			return w.children[0].shredField(a, s, rep+1)
		}
		return w.children[0].shredField(l.ListValues(), elements(l, s, rep+1), rep+1)
	case types.Struct:
		st, ok := a.(*array.Struct)
		if !ok && a.DataType().ID() != arrow.NULL {
			return wrongLayout(a, w.typ)
		}
		for i, c := range w.children {
			own := valueSlots{idx: append([]int32(nil), s.idx...), rep: s.rep, def: append([]uint8(nil), s.def...)}
			field := a
			if ok {
				field = st.Field(i)
			}
			if err := c.shredField(field, own, rep); err != nil {
				return err
			}
		}
		return nil
	}
	return w.leaf.append(a, s)
}

func wrongLayout(a arrow.Array, t types.Type) error {
	return fmt.Errorf("got an array of type %s, expected %s", a.DataType(), t)
}

// elements converts the slots of lists to the slots of their elements. There is one slot per
// element, and one for each NULL or empty list.
func elements(l *array.List, s valueSlots, rep uint8) valueSlots {
	var out valueSlots
	add := func(idx int32, rep, def uint8) {
		out.idx, out.rep, out.def = append(out.idx, idx), append(out.rep, rep), append(out.def, def)
	}
	for i, at := range s.idx {
		if at < 0 {
			add(-1, s.rep[i], s.def[i])
			continue
		}
		from, to := l.ValueOffsets(int(at))
		if from == to {
			add(-1, s.rep[i], s.def[i])
		}
		first := s.rep[i]
		for k := from; k < to; k++ {
			add(int32(k), first, s.def[i]+1)
			first = rep
		}
	}
	return out
}
