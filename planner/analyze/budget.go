package analyze

import (
	"context"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// maxExpansionNodes bounds the expression nodes of a statement beyond those that its text spells out.
// Aliases, functions and CASE operands are substituted, so a short text can double at each step.
const maxExpansionNodes = 1_000_000

// maxPlanColumns bounds the sum of the widths of a statement's plan nodes. Each join, subquery, window
// and EXTEND passes on the columns before it, so the sum is quadratic in their number.
const maxPlanColumns = 2_000_000

// maxTypeFields bounds the fields, at all levels, of a type that a function builds. A struct of two
// copies of a struct doubles it.
const maxTypeFields = 100_000

// usage is what the binder has used so far. It restores an earlier value when it discards a result.
type usage struct {
	bytes   int64 // passed to Analyzer.Reserve
	nodes   int   // of expressions in the current statement, less the allowance for its text
	columns int   // of plan nodes in the current statement
}

// stopPanic unwinds the binder to Check, Bind or Names. Returning errors level by level would let
// each level continue with its remaining, possibly exponential, work.
type stopPanic struct{ err error }

// Stopped returns the error that interrupted binding: the cause of the context's end or the error of
// Reserve. Once it is not nil, the analyzer binds nothing more.
func (a *Analyzer) Stopped() error { return a.stopped }

// guard runs one binding of a statement. If that is interrupted, it restores the state that the
// binder had replaced on its way down.
func (a *Analyzer) guard(bind func()) {
	if a.stopped != nil {
		return
	}
	env, src, params, diags := *a.env, a.src, a.params, a.diags
	defer func() {
		r := recover()
		if r == nil {
			return
		}
		stop, ok := r.(stopPanic)
		if !ok {
			panic(r)
		}
		*a.env, a.src, a.params, a.diags, a.inLet, a.exprDepth = env, src, params, diags, 0, 0
		a.viewDepth = 0
		if limit, ok := stop.err.(*parser.Diagnostic); ok { //nolint:errorlint // only refuse creates it, unwrapped
			a.diags.List = append(a.diags.List, limit)
			return
		}
		a.stopped = stop.err
	}()
	bind()
}

// refuse ends the statement with an error about a limit. It points at the whole statement, because
// the place where the limit was reached may be in the text of a view or an earlier LET.
func (a *Analyzer) refuse(hint, format string, args ...any) {
	panic(stopPanic{parser.At(a.statement, hint, format, args...)})
}

// reserve accounts for memory, and stops binding if none is left or the context has ended.
func (a *Analyzer) reserve(bytes int64) {
	if a.ctx.Err() != nil && !a.BestEffort {
		panic(stopPanic{context.Cause(a.ctx)})
	}
	if a.Reserve != nil {
		if err := a.Reserve(bytes); err != nil {
			panic(stopPanic{err})
		}
	}
	a.used.bytes += bytes
}

// releaseTo returns everything that was used after a.used had the given value.
func (a *Analyzer) releaseTo(mark usage) {
	a.reserve(mark.bytes - a.used.bytes)
	a.used = mark
}

// allowText exempts the expression nodes that a piece of text can spell out from maxExpansionNodes.
func (a *Analyzer) allowText(n ast.Node) {
	const nodesPerByte = 2
	start, end := n.Extent()
	a.used.nodes -= nodesPerByte * max(0, end.Offset-start.Offset)
}

func (a *Analyzer) reserveExprNodes(n int) {
	if a.used.nodes += n; a.used.nodes > maxExpansionNodes {
		a.refuse("compute repeated parts once, in a subquery or with EXTEND",
			"substituting aliases, functions and CASE operands adds more than %d expression nodes", maxExpansionNodes)
	}
	a.reserve(int64(n) * logical.ExprNodeBytes)
}

// parseArray is text.ParseArray. It accounts for the elements first.
func (a *Analyzer) parseArray(s string) ([]*string, bool) {
	if strings.HasPrefix(strings.TrimSpace(s), "{") {
		a.reserve(int64(strings.Count(s, ",")) * logical.ExprNodeBytes)
	}
	return text.ParseArray(s)
}

// reserveCopies accounts for further uses of an expression.
func (a *Analyzer) reserveCopies(x expr.Expr, copies int) {
	a.reserveExprNodes(copies * logical.CountNodes(x, maxExpansionNodes-a.used.nodes))
}

// bind converts an expression of the syntax tree to a typed one, and accounts for its size.
func (b *exprBinder) bind(e ast.Expr) expr.Expr {
	a := b.a
	before := a.used.nodes
	a.reserveExprNodes(1)
	a.exprDepth++
	x := b.bindNode(e)
	a.checkTypeSize(x)
	if b.table != nil { // subqueries and window functions add to the plan
		a.reservePlan(b.table.node)
	}
	if a.exprDepth--; a.exprDepth > 0 || x == nil {
		return x
	}
	// The result can be larger than what was bound: it has casts, and may use a part several times.
	size := logical.CountNodes(x, maxExpansionNodes-before)
	a.reserveExprNodes(max(0, size-max(0, a.used.nodes-before)))
	return x
}

// checkTypeSize refuses a call whose type is too large, unless an argument was already that large.
func (a *Analyzer) checkTypeSize(x expr.Expr) {
	call, ok := x.(*expr.Call)
	if !ok || !call.T.IsNested() {
		return
	}
	fields := countFields(call.T)
	if fields <= maxTypeFields+len(call.Args) {
		return
	}
	if !slices.ContainsFunc(call.Args, func(arg expr.Expr) bool { return countFields(arg.Type()) >= fields }) {
		a.refuse("put fewer copies of a struct into another", "a value has more than %d nested fields", maxTypeFields)
	}
}

func countFields(t types.Type) int {
	if t.Elem != nil {
		return countFields(*t.Elem)
	}
	n := len(t.Fields)
	for _, f := range t.Fields {
		n += countFields(f.Type)
	}
	return n
}

// reservePlan accounts for the nodes of a plan that have not been accounted for yet.
func (a *Analyzer) reservePlan(n logical.Node) {
	if _, known := a.widths[n]; known || n == nil {
		return
	}
	inputs := n.Inputs()
	if _, ok := n.(*logical.SetOp); ok { // a chain of unions grows at its end
		inputs = inputs[len(inputs)-2:]
	}
	for _, in := range inputs {
		a.reservePlan(in)
	}
	if a.widths == nil {
		a.widths = map[logical.Node]int{}
	}
	a.widths[n] = logical.Width(n, func(in logical.Node) int { return a.widths[in] })
	if a.used.columns += a.widths[n]; a.used.columns > maxPlanColumns {
		a.refuse("select fewer columns earlier, or use fewer joins, subqueries, windows and EXTENDs",
			"the steps of the query pass on more than %d columns in total", maxPlanColumns)
	}
	a.reserve(logical.NodeBytes(n))
}

// reserveInsteadOf accounts for a node that replaces one that reservePlan has accounted for.
func (a *Analyzer) reserveInsteadOf(old, replacement logical.Node) {
	a.used.columns -= a.widths[old]
	delete(a.widths, old)
	a.reserve(-logical.NodeBytes(old))
	a.reservePlan(replacement)
}
