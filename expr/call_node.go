package expr

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A callNode evaluates a function call.
type callNode struct {
	name     string
	o        *functions.Overload
	args     []node
	t        types.Type
	zone     string
	volatile bool
	// listShared is set for a call in a lambda body whose first argument is the same for all
	// elements of a list, provided that the kernel can read that argument without copying it for
	// each element.
	listShared bool
	// dict is the index of the call's only non-constant argument, if that argument is a string
	// column and the function can be evaluated once per dictionary value. Otherwise it is -1.
	dict int
	memo functions.Memo
	last *dictionaryMask
	// column is the column name to show in error messages. It is empty unless the only non-constant
	// argument is a column.
	column string
}

// A dictionaryMask caches the result of a condition for each value of a dictionary.
type dictionaryMask struct {
	dict arrow.Array
	mask []bool
}

func (c *callNode) close() {
	closeAll(c.args)
	c.dropMasks()
}

func (c *callNode) dropMasks() {
	if c.last != nil {
		c.last.dict.Release()
		c.last = nil
	}
}

func (c *callNode) eval(f *frame) (vector, error) {
	args := make([]vector, 0, len(c.args))
	defer func() {
		for _, a := range args {
			a.Release()
		}
	}()
	konst := !c.volatile
	for i, a := range c.args {
		v, err := c.evalArgument(f, i, a)
		if err != nil {
			return vector{}, err
		}
		args = append(args, v)
		konst = konst && v.IsConstant
	}
	n := f.n
	if konst {
		if n == 0 {
			return emptyVector(f, c.t)
		}
		n = 1
	}
	if !c.o.SeesNulls {
		for _, a := range args {
			if a.IsConstant && vec.ValidityOf(a.Arr).Null(0) {
				return nullVector(f, c.t)
			}
		}
	}
	if c.dict >= 0 {
		if d, ok := args[c.dict].Arr.(*array.Dictionary); ok && d.Dictionary().Len() <= n {
			a, err := c.runOnDictionary(f, d, args)
			return vector{Arr: a}, err
		}
	}
	a, err := c.runKernel(f, args, n)
	if err != nil {
		return vector{}, addColumnToError(c.column, f.fail(err, konst))
	}
	return vector{Arr: a, IsConstant: konst}, nil
}

func (c *callNode) evalArgument(f *frame, i int, a node) (vector, error) {
	if i == 0 && c.listShared {
		return evalOncePerList(a, f)
	}
	return a.eval(f)
}

func (c *callNode) runKernel(f *frame, args []vector, n int) (arrow.Array, error) {
	f.ev.mem.Function = c.name
	a, err := f.ev.checkMemory(c.o.Run(f.ev.mem, f.ev.env, &c.memo, args, n, c.t, c.zone))
	if err == nil && f.ev.env.IsStopped() { // the kernel may have stopped early
		a.Release()
		return nil, functions.ErrStopped
	}
	return a, err
}

// runOnValues runs the function on the values of a dictionary.
func (c *callNode) runOnValues(f *frame, dict arrow.Array, args []vector) (arrow.Array, error) {
	with := append([]vector(nil), args...)
	with[c.dict] = vector{Arr: dict}
	return c.runKernel(f, with, dict.Len())
}

// runOnDictionary evaluates the function once per dictionary value and maps the results to the
// rows. String results stay dictionary-encoded.
func (c *callNode) runOnDictionary(f *frame, d *array.Dictionary, args []vector) (arrow.Array, error) {
	vals, err := c.runOnValues(f, d.Dictionary(), args)
	if err != nil {
		return nil, err
	}
	defer vals.Release()
	valid := vec.ValidityOf(d)
	if vec.IsText(vals.DataType()) && vec.ValidityOf(vals).None() && vals.DataType().ID() != arrow.DICTIONARY {
		nulls := vec.NewNulls(f.ev.mem, d.Len())
		nulls.Merge(valid)
		return vec.NewDictionary(f.ev.mem, vec.Codes(d), vals, &nulls), nil
	}
	idx := make([]int32, d.Len())
	copy(idx, vec.Codes(d))
	if !valid.None() {
		for i := range idx {
			if valid.Null(i) {
				idx[i] = -1
			}
		}
	}
	return vec.Take(f.ev.mem, vals, idx)
}

// filter implements filterNode. For a dictionary-encoded column, it evaluates the condition once
// per dictionary value and selects rows by their codes.
func (c *callNode) filter(f *frame, dst []int32) ([]int32, error) {
	if c.dict < 0 || c.t.Kind != types.Bool {
		return filterByValue(c, f, dst)
	}
	col := c.args[c.dict].(*columnNode)
	if err := f.check(col); err != nil {
		return dst, err
	}
	d, ok := f.in.Cols[col.id].(*array.Dictionary)
	if !ok || d.Dictionary().Len() > max(f.n, 1) {
		return filterByValue(c, f, dst)
	}
	mask, err := c.dictionaryConditions(f, d.Dictionary())
	if err != nil {
		return dst, err
	}
	codes, valid := vec.Codes(d), vec.ValidityOf(d)
	if f.sel == nil && valid.None() {
		dst, out := grow(dst, f.n)
		j := 0
		for i, code := range codes {
			out[j] = int32(i)
			if mask[code] {
				j++
			}
		}
		return dst[:len(dst)+j], nil
	}
	for i := range f.n {
		r := f.row(i)
		if valid.Valid(r) && mask[codes[r]] {
			dst = append(dst, int32(i))
		}
	}
	return dst, nil
}

// dictionaryConditions evaluates the condition for each value of dict. The result is cached until
// the dictionary changes.
func (c *callNode) dictionaryConditions(f *frame, dict arrow.Array) ([]bool, error) {
	if c.last != nil && vec.SameValues(c.last.dict, dict) {
		return c.last.mask, nil
	}
	args := make([]vector, len(c.args))
	for i, a := range c.args {
		if i == c.dict {
			continue
		}
		v, err := a.eval(f) // evaluating a constant cannot fail
		if err != nil {
			return nil, err
		}
		defer v.Release()
		args[i] = v
		if vec.ValidityOf(v.Arr).Null(0) {
			return make([]bool, dict.Len()), nil
		}
	}
	out, err := c.runOnValues(f, dict, args)
	if err != nil {
		return nil, err
	}
	defer out.Release()
	mask := make([]bool, dict.Len())
	bits, valid := vec.BoolsOf(out), vec.ValidityOf(out)
	for i := range mask {
		mask[i] = bits.At(i) && valid.Valid(i)
	}
	c.dropMasks()
	dict.Retain()
	c.last = &dictionaryMask{dict: dict, mask: mask}
	return mask, nil
}
