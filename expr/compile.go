package expr

import (
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// compile converts an expression tree to nodes. The nodes own the arrays for their constants and
// release them when they are closed.
func (ev *Evaluator) compile(e Expr) (node, error) {
	if len(ev.lambdas) == ev.onceAt || !isEqualForList(e) {
		return ev.compileNode(e)
	}
	around := ev.onceAt
	ev.onceAt = len(ev.lambdas) // e itself runs once per list, so its subexpressions need no wrapping
	n, err := ev.compileNode(e)
	ev.onceAt = around
	if err != nil {
		return nil, err
	}
	return oncePerList{n}, nil
}

func (ev *Evaluator) compileNode(e Expr) (node, error) {
	switch e := e.(type) {
	case *Column:
		return &columnNode{id: e.ID, t: e.T}, nil
	case *Literal:
		a, err := vec.FromLiteral(ev.mem, e.Value, e.T, 1)
		if err != nil {
			return nil, fmt.Errorf("invalid constant in expression: %w", err)
		}
		return &constNode{arr: a}, nil
	case *Call:
		return ev.compileCall(e)
	case *Cast:
		arg, err := ev.compile(e.Arg)
		if err != nil {
			return nil, err
		}
		return &castNode{
			arg: arg, from: e.Arg.Type(), to: e.T, try: e.Try, zone: e.Zone, column: nameOfOnlyColumn(e.Arg),
		}, nil
	case *Case:
		args, err := ev.compileAll(children(e))
		if err != nil {
			return nil, err
		}
		c := &caseNode{t: e.T}
		if e.Else != nil {
			c.els = args[len(args)-1]
		}
		for i := range e.Whens {
			c.conditions, c.thens = append(c.conditions, args[2*i]), append(c.thens, args[2*i+1])
		}
		return c, nil
	case *Logic:
		args, err := ev.compileAll(e.Args)
		if err != nil {
			return nil, err
		}
		return &logicNode{or: e.Or, args: args}, nil
	case *In:
		return ev.compileIn(e)
	case *Lambda:
		return ev.compileLambda(e)
	case *Element:
		return ev.compileElement(e)
	}
	return nil, fmt.Errorf("cannot evaluate an expression of type %T", e)
}

func (ev *Evaluator) compileAll(es []Expr) ([]node, error) {
	out := make([]node, 0, len(es))
	for _, e := range es {
		n, err := ev.compile(e)
		if err != nil {
			closeAll(out)
			return nil, err
		}
		out = append(out, n)
	}
	return out, nil
}

func closeAll(nodes []node) {
	for _, n := range nodes {
		n.close()
	}
}

func (ev *Evaluator) compileCall(e *Call) (node, error) {
	f, o, err := overloadOf(e)
	if err != nil {
		return nil, err
	}
	operands, exact := exactOperands(e)
	if !exact {
		operands = e.Args
	}
	args, err := ev.compileAll(operands)
	if err != nil {
		return nil, err
	}
	if exact {
		return &callNode{name: f.Name, o: functions.DecimalQuotient, args: args, t: e.T, dict: -1}, nil
	}
	if f.Lazy {
		return lazyNode(f.Name, args, e.T), nil
	}
	c := &callNode{name: f.Name, o: o, args: args, t: e.T, zone: e.Zone, volatile: f.Volatile, dict: -1}
	if o.SharesList && len(ev.lambdas) > 0 && isListFromOutside(e.Args[0]) {
		c.listShared = true
		if once, ok := args[0].(oncePerList); ok {
			args[0] = once.node
		}
	}
	if i := onlyVariable(args); i >= 0 && !f.Volatile && (!o.CanFail || c.isSafeForAnyValue(i)) && !o.SeesNulls {
		if k := e.Args[i].Type().Kind; k == types.String || k == types.Bytes {
			c.dict = i
		}
	}
	if i := onlyColumn(args); i >= 0 {
		c.column = nameOfOnlyColumn(e.Args[i])
	}
	if n := newColumnFilter(f.Name, c, e); n != nil {
		return n, nil
	}
	return c, nil
}

// onlyColumn returns the index of the column if args consists of exactly one column and any number
// of constants. Otherwise it returns -1.
func onlyColumn(args []node) int {
	if at := onlyVariable(args); at >= 0 {
		if _, ok := args[at].(*columnNode); ok {
			return at
		}
	}
	return -1
}

// onlyVariable returns the index of the only argument that is not a constant, or -1.
func onlyVariable(args []node) int {
	at := -1
	for i, a := range args {
		if _, ok := a.(*constNode); ok {
			continue
		}
		if at >= 0 {
			return -1
		}
		at = i
	}
	return at
}

// A columnNode reads an input column.
type columnNode struct {
	id int
	t  types.Type
}

func (c *columnNode) eval(f *frame) (vector, error) {
	if err := f.check(c); err != nil {
		return vector{}, err
	}
	a, err := f.column(c.id)
	return vector{Arr: a}, err
}
func (c *columnNode) close() {}

type constNode struct {
	arr      arrow.Array
	repeated arrow.Array // cached result of the column method, or nil
}

// column returns a column that repeats the constant for each row. Batches of the same size share
// the column.
func (c *constNode) column(f *frame) (arrow.Array, error) {
	if c.repeated == nil || c.repeated.Len() != f.n {
		c.dropColumn()
		c.arr.Retain()
		a, err := f.expand(vector{Arr: c.arr, IsConstant: true})
		if dt := c.arr.DataType(); err != nil || f.n > vec.MaxBatchRows || vec.Width(dt) == 0 && !vec.IsText(dt) {
			return a, err
		}
		c.repeated = a
	}
	c.repeated.Retain()
	return c.repeated, nil
}

func (c *constNode) dropColumn() {
	if c.repeated != nil {
		c.repeated.Release()
		c.repeated = nil
	}
}

func (c *constNode) eval(*frame) (vector, error) {
	c.arr.Retain()
	return vector{Arr: c.arr, IsConstant: true}, nil
}

func (c *constNode) close() {
	c.dropColumn()
	if c.arr != nil {
		c.arr.Release()
		c.arr = nil
	}
}

type castNode struct {
	arg      node
	from, to types.Type
	try      bool
	zone     string
	column   string // column name for error messages; empty unless arg reads exactly one column
}

func (c *castNode) eval(f *frame) (vector, error) {
	v, err := c.arg.eval(f)
	if err != nil {
		return v, err
	}
	defer v.Release()
	if v.IsConstant && f.n == 0 {
		return emptyVector(f, c.to)
	}
	f.ev.mem.Function = "CAST"
	a, err := f.ev.checkMemory(functions.Cast(f.ev.mem, v.Arr, c.from, c.to, c.try, c.zone))
	if err != nil {
		return vector{}, addColumnToError(c.column, f.fail(err, v.IsConstant))
	}
	return vector{Arr: a, IsConstant: v.IsConstant}, nil
}
func (c *castNode) close() { c.arg.close() }

// emptyVector returns a vector with no rows. It is used for a constant expression that no row
// reaches, so that an error in the expression is not raised.
func emptyVector(f *frame, t types.Type) (vector, error) {
	a, err := vec.FromLiteral(f.ev.mem, nil, t, 0)
	return vector{Arr: a}, err
}

// nullVector returns a constant NULL vector of type t.
func nullVector(f *frame, t types.Type) (vector, error) {
	a, err := vec.FromLiteral(f.ev.mem, nil, t, 1)
	return vector{Arr: a, IsConstant: true}, err
}

// nameOfOnlyColumn returns the name of the column that e reads, or "" unless e reads exactly one
// column.
func nameOfOnlyColumn(e Expr) (name string) {
	id, several := -1, false
	Walk(e, func(e Expr) bool {
		if c, ok := e.(*Column); ok {
			several = several || id >= 0 && c.ID != id
			id, name = c.ID, c.Name
		}
		return true
	})
	if several {
		return ""
	}
	return name
}

func addColumnToError(name string, err error) error {
	var r *RowError
	if name == "" || !errors.As(err, &r) {
		return err
	}
	return &RowError{Row: r.Row, Err: fmt.Errorf("column %q: %w", name, r.Err)}
}
