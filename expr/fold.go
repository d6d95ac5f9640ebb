package expr

import (
	"context"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Fold evaluates constant subexpressions and removes dead code: true AND x becomes x, false AND x
// becomes false, and unreachable CASE branches are dropped.
//
// A constant whose evaluation fails is left unchanged, so that it fails only if a row reaches it. A
// constant is also left unchanged if ctx is canceled or evaluation takes too much time or memory,
// because query limits apply only during execution.
func Fold(ctx context.Context, e Expr) (Expr, error) {
	f := &constantFolder{ctx: ctx}
	defer f.end()
	return Rewrite(e, f.node), nil
}

const (
	foldTime   = time.Second
	foldMemory = 16 << 20
)

// A constantFolder folds the constants of one expression.
type constantFolder struct {
	ctx    context.Context
	env    *Env // nil until the first constant is evaluated
	cancel context.CancelFunc
	made   int // total bytes of folded strings and lists
}

func (f *constantFolder) end() {
	if f.cancel != nil {
		f.cancel()
	}
}

// foldBudget limits the memory used to evaluate a constant.
type foldBudget struct{}

// Hold implements vec.Budget. Its error only prevents folding and is never shown to the user.
func (foldBudget) Hold(_ string, _, all int64) error {
	if all > foldMemory {
		return functions.ErrStopped
	}
	return nil
}

func (f *constantFolder) node(e Expr) Expr {
	switch x := e.(type) {
	case *Column, *Literal, *Element:
		return e
	case *Lambda:
		if _, ok := x.List.(*Literal); !ok {
			return e
		}
		return f.foldIfConstant(e)
	case *Logic:
		if e = foldLogic(x); e != x {
			return e
		}
	case *Case:
		if e = foldCase(x); e != x {
			return e
		}
	}
	for _, c := range children(e) {
		if _, ok := c.(*Literal); !ok {
			return e
		}
	}
	return f.foldIfConstant(e)
}

func (f *constantFolder) foldIfConstant(e Expr) Expr {
	if f.made > foldMemory || !IsConstant(e) {
		return e
	}
	v, err := f.evalConstant(e)
	if err != nil || valueSize(v.Value) > maxFoldedValue {
		return e
	}
	f.made += valueSize(v.Value)
	return v
}

// maxFoldedValue keeps large values, such as repeat('x', 1000000), out of plans.
const maxFoldedValue = 64 << 10

func valueSize(v any) int {
	switch v := v.(type) {
	case string:
		return len(v)
	case []byte:
		return len(v)
	case []any:
		return 16 * len(v)
	}
	return 0
}

func (f *constantFolder) evalConstant(e Expr) (*Literal, error) {
	if f.env == nil {
		var ctx context.Context
		ctx, f.cancel = context.WithTimeout(f.ctx, foldTime)
		f.env = &Env{Now: time.Now(), Stop: ctx.Done()}
	}
	ev, err := NewEvaluator(e, &vec.Limited{Allocator: memory.DefaultAllocator, Budget: foldBudget{}}, f.env)
	if err != nil {
		return nil, err
	}
	defer ev.Close()
	a, err := ev.Eval(Input{Rows: 1}, nil)
	if err != nil {
		return nil, err
	}
	defer a.Release()
	return &Literal{Value: vec.ValueAt(a, 0), T: e.Type()}, nil
}

// foldLogic drops constant arguments that cannot affect the result, and all arguments after a
// constant that determines it. Earlier arguments that can fail are kept, because they are evaluated
// first.
func foldLogic(l *Logic) Expr {
	var args []Expr
	for _, a := range l.Args {
		if isBool(a, !l.Or) {
			continue
		}
		if isBool(a, l.Or) {
			for len(args) > 0 && !CanFail(args[len(args)-1]) {
				args = args[:len(args)-1]
			}
			args = append(args, a)
			break
		}
		args = append(args, a)
	}
	switch {
	case len(args) == len(l.Args):
		return l
	case len(args) == 0:
		return &Literal{Value: !l.Or, T: types.BOOL}
	case len(args) == 1:
		return args[0]
	}
	return &Logic{Or: l.Or, Args: args}
}

func foldCase(c *Case) Expr {
	var whens []When
	els := c.Else
	for _, w := range c.Whens {
		if isFalse(w.If) || isNull(w.If) {
			continue
		}
		if isTrue(w.If) {
			els = w.Then
			break
		}
		whens = append(whens, w)
	}
	switch {
	case len(whens) == 0 && els == nil:
		return Null(c.T)
	case len(whens) == 0:
		return els
	case len(whens) == len(c.Whens):
		return c
	}
	return &Case{Whens: whens, Else: els, T: c.T}
}

func isNull(e Expr) bool {
	l, ok := e.(*Literal)
	return ok && l.Value == nil
}
