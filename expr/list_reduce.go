package expr

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// ReduceParameter returns the type of the Element of a list_reduce lambda over elements of type
// elem. It is a STRUCT of the result so far and the next element.
func ReduceParameter(elem types.Type) types.Type {
	return types.StructOf(types.Field{Name: "result", Type: elem}, types.Field{Name: "element", Type: elem})
}

// A reduceNode evaluates list_reduce for all lists of a batch together. Each step consumes one more
// element of every list that has not ended.
type reduceNode struct {
	list, body node
	t          types.Type
}

func (r *reduceNode) close() {
	r.list.close()
	r.body.close()
}

func (r *reduceNode) eval(f *frame) (vector, error) {
	v, err := r.list.eval(f)
	if err != nil {
		return v, err
	}
	defer v.Release()
	lists := functions.NewListReader(v)
	defer lists.Release()
	f.ev.mem.Function = "list_reduce"

	rows, first := make([]int32, f.n), make([]int32, f.n)
	for i := range rows {
		from, to := lists.At(i)
		if rows[i], first[i] = int32(i), int32(from); from == to {
			first[i] = -1
		}
	}
	partial, err := vec.Take(f.ev.mem, lists.Elems, first) // has one value for each of rows
	if err != nil {
		return vector{}, err
	}
	var finished []arrow.Array
	defer func() { vec.ReleaseAll(finished) }()
	order, done := make([]int32, f.n), int32(0) // each row's position in the finished results
	kept := f.ev.mem.Requested()
	for step := 1; ; step++ {
		var ended, going, next []int32
		left := rows[:0]
		for k, row := range rows {
			if from, to := lists.At(int(row)); from+step < to {
				left, going, next = append(left, row), append(going, int32(k)), append(next, int32(from+step))
			} else {
				ended, order[row], done = append(ended, int32(k)), done, done+1
			}
		}
		if rows = left; len(ended) > 0 || len(rows) == 0 {
			results, err := vec.Take(f.ev.mem, partial, ended)
			if err != nil {
				partial.Release()
				return vector{}, err
			}
			finished, kept = append(finished, results), f.ev.mem.Requested()
		}
		if len(rows) == 0 {
			partial.Release()
			break
		}
		before := partial
		partial, err = r.step(f.sub(rows), before, going, lists.Elems, next, step+1)
		before.Release()
		if err != nil {
			return vector{}, err
		}
		f.ev.mem.KeepOnly(min(f.ev.mem.Requested(), kept+vec.Bytes(partial)))
	}
	all, err := vec.Concat(f.ev.mem, finished)
	if err != nil {
		return vector{}, err
	}
	defer all.Release()
	a, err := f.ev.checkMemory(vec.Take(f.ev.mem, all, order))
	return vector{Arr: a}, err
}

// step evaluates the body for the rows of f, which it releases. Row i combines partial[going[i]]
// with elems[next[i]], whose 1-based index in its list is given.
func (r *reduceNode) step(
	f *frame, partial arrow.Array, going []int32, elems arrow.Array, next []int32, index int,
) (arrow.Array, error) {
	defer f.release()
	if f.ev.env.IsStopped() {
		return nil, functions.ErrStopped
	}
	results, err := vec.Take(f.ev.mem, partial, going)
	if err != nil {
		return nil, err
	}
	defer results.Release()
	elements, err := vec.Take(f.ev.mem, elems, next)
	if err != nil {
		return nil, err
	}
	defer elements.Release()
	places, err := vec.FromLiteral(f.ev.mem, int64(index), types.INT, f.n)
	if err != nil {
		return nil, err
	}
	layout := arrow.StructOf(arrow.Field{Name: "result", Type: results.DataType(), Nullable: true},
		arrow.Field{Name: "element", Type: elements.DataType(), Nullable: true})
	own := lambdaElements{values: vec.NewStruct(layout, f.n, []arrow.Array{results, elements}, nil), places: places}
	defer own.release()
	f.elements = append(f.elements, own)
	v, err := r.body.eval(f)
	if err != nil {
		return nil, err
	}
	return f.ev.checkMemory(f.expand(v))
}
