package expr

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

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
	// listShared applies to a call in a lambda body. It is set if the first argument is the same
	// for all elements of a list and the kernel can read that argument without copying it for each
	// element.
	listShared bool
	// dict is the index of the call's only non-constant argument, if that argument is a string and
	// the function can be evaluated once per dictionary value. Otherwise it is -1.
	dict int
	memo functions.Memo
	last dictionaryResults
	// column is the column name to show in error messages. It is empty unless the only non-constant
	// argument is a column.
	column string
}

func (c *callNode) close() {
	closeAll(c.args)
	c.last.release()
}

func (c *callNode) eval(f *frame) (vector, error) {
	args, err := c.evalArguments(f)
	if err != nil {
		return vector{}, err
	}
	defer releaseVectors(args)
	return c.apply(f, args)
}

func (c *callNode) evalArguments(f *frame) ([]vector, error) {
	args := make([]vector, 0, len(c.args))
	for i, a := range c.args {
		v, err := c.evalArgument(f, i, a)
		if err != nil {
			releaseVectors(args)
			return nil, err
		}
		args = append(args, v)
	}
	return args, nil
}

func releaseVectors(list []vector) {
	for _, v := range list {
		v.Release()
	}
}

// apply applies the function to its evaluated arguments.
func (c *callNode) apply(f *frame, args []vector) (vector, error) {
	konst := !c.volatile
	for _, a := range args {
		konst = konst && a.IsConstant
	}
	n := f.n
	if konst {
		if n == 0 {
			return emptyVector(f, c.t)
		}
		n = 1
	}
	if c.hasNullConstant(args) {
		return nullVector(f, c.t)
	}
	if d := c.dictionaryOf(args); d != nil {
		if values, err := c.resultsOfValues(f, d, args); err != nil {
			return vector{}, err
		} else if values != nil {
			defer values.Release()
			a, err := mapCodes(f, d, values)
			return vector{Arr: a}, err
		}
	}
	a, err := c.runKernel(f, args, n)
	if err != nil {
		return vector{}, addColumnToError(c.column, f.fail(err, konst))
	}
	return vector{Arr: a, IsConstant: konst}, nil
}

// hasNullConstant reports whether a constant NULL argument makes every result NULL.
func (c *callNode) hasNullConstant(args []vector) bool {
	return !c.o.SeesNulls &&
		slices.ContainsFunc(args, func(a vector) bool { return a.IsConstant && vec.ValidityOf(a.Arr).Null(0) })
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
