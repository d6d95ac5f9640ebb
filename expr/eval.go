package expr

import (
	"errors"
	"fmt"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/vec"
)

// Env holds everything that an expression needs besides its input columns.
type Env = functions.Env

// A RowError is an error in a single row, such as an overflow. Row is an index into the input
// columns.
type RowError = functions.RowError

type vector = functions.Vector

// Input is a batch of rows. Column{ID: i} refers to Cols[i]. The evaluator does not take ownership
// of the columns.
type Input struct {
	Cols []arrow.Array
	Rows int
}

// An Evaluator evaluates one expression over batches of rows. It is not safe for concurrent use,
// but multiple evaluators may share an expression.
type Evaluator struct {
	root node
	mem  *vec.MeteredAllocator
	env  *Env
	old  [][]int32 // free list of position slices

	lambdas []*Lambda // enclosing lambdas during compilation
	onceAt  int       // lambda depth of the once-per-list subexpression being compiled
}

// positions returns an empty slice with capacity for n positions. The caller may recycle it with
// reusePositions.
func (ev *Evaluator) positions(n int) []int32 {
	if last := len(ev.old) - 1; last >= 0 {
		p := ev.old[last]
		ev.old = ev.old[:last]
		if cap(p) >= n {
			return p[:0]
		}
	}
	return make([]int32, 0, n)
}

func (ev *Evaluator) reusePositions(p []int32) { ev.old = append(ev.old, p) }

// NewEvaluator prepares e for evaluation by compiling constant patterns and converting constants to
// arrays. It returns an error if a constant argument is invalid for every row, such as a malformed
// regular expression. A nil env means an Env with the current time.
//
// Results are allocated from mem. If mem has a budget, the evaluator reserves memory before it
// produces output much larger than its input, and holds the reservation until the next batch or
// Close.
func NewEvaluator(e Expr, mem memory.Allocator, env *Env) (*Evaluator, error) {
	if env == nil {
		env = &Env{Now: time.Now()}
	}
	ev := &Evaluator{mem: vec.NewMeteredAllocator(mem, "expression"), env: env}
	root, err := ev.compile(e)
	if err != nil {
		return nil, err
	}
	ev.root = root
	if err := ev.mem.Err(); err != nil {
		ev.Close()
		return nil, err
	}
	return ev, nil
}

// Eval evaluates the expression for the input rows at the positions in sel, which must be
// ascending. A nil sel selects all rows. The result has one value per selected row, in the same
// order, and is owned by the caller. If the expression is a plain column and sel is nil, the column
// is shared rather than copied. An error in a row is returned as a *RowError.
func (ev *Evaluator) Eval(in Input, sel []int32) (arrow.Array, error) {
	f := ev.frame(in, sel)
	defer f.release()
	if c, ok := ev.root.(*constNode); ok {
		return ev.checkMemory(c.column(f))
	}
	v, err := ev.root.eval(f)
	if err != nil {
		return nil, err
	}
	return ev.checkMemory(f.expand(v))
}

// AllocatedBytes returns the number of bytes that functions have requested for the current batch.
func (ev *Evaluator) AllocatedBytes() int64 { return ev.mem.Requested() }

// checkMemory returns its arguments unchanged, unless a memory request failed while the array was
// being built. In that case it releases the array and returns the memory error.
func (ev *Evaluator) checkMemory(a arrow.Array, err error) (arrow.Array, error) {
	if short := ev.mem.Err(); short != nil {
		if err == nil {
			a.Release()
		}
		return nil, short
	}
	return a, err
}

// Filter appends to dst the rows in sel for which the BOOL expression is true, rather than false or
// NULL. A nil sel selects all rows.
func (ev *Evaluator) Filter(in Input, sel []int32, dst []int32) ([]int32, error) {
	f := ev.frame(in, sel)
	defer f.release()
	from := len(dst)
	dst, err := filter(ev.root, f, dst)
	if err != nil {
		return dst[:from], err
	}
	if sel != nil {
		for i, p := range dst[from:] {
			dst[from+i] = sel[p]
		}
	}
	return dst, nil
}

// Close frees the constants that the evaluator holds. It is idempotent; the
// evaluator must not be used afterwards.
func (ev *Evaluator) Close() {
	if ev.root != nil {
		ev.root.close()
		ev.root = nil
	}
	ev.mem.ReturnAll()
}

// node is a compiled expression.
type node interface {
	// eval evaluates the node for the rows of f. The caller must release the vector.
	eval(f *frame) (vector, error)
	close()
}

// A filterNode is a condition that can select rows without materializing a BOOL column. Its filter
// method appends positions in f in ascending order.
type filterNode interface {
	node
	filter(f *frame, dst []int32) ([]int32, error)
}

// expand converts v to a column of f.n rows. It takes ownership of v.
func (f *frame) expand(v vector) (arrow.Array, error) {
	if !v.IsConstant || f.n == 1 {
		return v.Arr, nil
	}
	defer v.Release()
	return vec.Take(f.ev.mem, v.Arr, make([]int32, f.n))
}

// A frame is the set of rows being evaluated: the whole input, a selection, or the rows that reach
// a CASE branch.
type frame struct {
	ev       *Evaluator
	in       Input
	sel      []int32 // input position of each row; nil selects all rows
	n        int
	gathered []arrow.Array    // input columns restricted to sel, built lazily
	elements []lambdaElements // elements of the enclosing lambdas, innermost last
}

func (ev *Evaluator) frame(in Input, sel []int32) *frame {
	ev.mem.ReturnAll() // the previous batch is no longer in use
	f := &frame{ev: ev, in: in, sel: sel, n: in.Rows}
	if sel != nil {
		f.n = len(sel)
	}
	return f
}

// sub returns a frame for the rows of f at the given positions. The new frame may retain the slice.
func (f *frame) sub(at []int32) *frame {
	var own []lambdaElements
	for _, e := range f.elements {
		own = append(own, e.of(at))
	}
	if f.sel != nil {
		sel := make([]int32, len(at))
		for i, p := range at {
			sel[i] = f.sel[p]
		}
		at = sel
	}
	return &frame{ev: f.ev, in: f.in, sel: at, n: len(at), elements: own}
}

func (f *frame) release() {
	vec.ReleaseAll(f.gathered)
	f.gathered = nil
}

// row returns the input position of row i.
func (f *frame) row(i int) int {
	if f.sel == nil {
		return i
	}
	return int(f.sel[i])
}

// fail converts the row number in a kernel's error to a position in the input.
func (f *frame) fail(err error, konst bool) error {
	var r *RowError
	if !errors.As(err, &r) {
		return err
	}
	row := 0
	if !konst || f.sel != nil && f.n > 0 {
		row = f.row(r.Row)
	}
	return &RowError{Row: row, Err: r.Err}
}

// check verifies that the input contains column c with the expected type.
func (f *frame) check(c *columnNode) error {
	if c.id < 0 || c.id >= len(f.in.Cols) {
		return fmt.Errorf("expression reads column %d, but the batch has %d columns", c.id, len(f.in.Cols))
	}
	if a := f.in.Cols[c.id]; a.Len() != f.in.Rows || !vec.HasLayoutOf(a.DataType(), c.t) {
		return fmt.Errorf("expression reads column %d as %s, but the column has %d rows of Arrow type %s",
			c.id, c.t, a.Len(), a.DataType())
	}
	return nil
}

// column returns the input column with the given ID, restricted to the frame's selection. The
// column must have been validated by the check method.
func (f *frame) column(id int) (arrow.Array, error) {
	if f.sel == nil {
		f.in.Cols[id].Retain()
		return f.in.Cols[id], nil
	}
	if f.gathered == nil {
		f.gathered = make([]arrow.Array, len(f.in.Cols))
	}
	if f.gathered[id] == nil {
		a, err := vec.Take(f.ev.mem, f.in.Cols[id], f.sel)
		if err != nil {
			return nil, err
		}
		f.gathered[id] = a
	}
	f.gathered[id].Retain()
	return f.gathered[id], nil
}
