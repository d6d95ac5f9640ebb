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

// maxExpansionNodes limits how many expression nodes expansion may add to a statement. Aliases,
// functions and CASE operands are expanded inline, so a short query can grow exponentially.
const maxExpansionNodes = 1_000_000

// maxPlanColumns limits the total number of columns across a statement's plan nodes. Each join,
// subquery, window and EXTEND passes along all earlier columns, so the total grows quadratically.
const maxPlanColumns = 2_000_000

// maxTypeFields limits the number of fields, at any depth, in the result type of a function. The
// limit is needed because each level of nesting two copies of a struct doubles the field count.
const maxTypeFields = 100_000

// usage tracks the resources that the binder has used so far. The binder restores an earlier value
// when it discards a result.
type usage struct {
	bytes   int64 // bytes passed to Analyzer.Reserve
	nodes   int   // expression nodes in this statement, minus the allowance from allowText
	columns int   // total columns of this statement's plan nodes
}

// stopPanic unwinds the binder to Check, Bind or Names. If errors were returned instead, each level
// of the recursion would go on to finish its work, which may take exponential time.
type stopPanic struct{ err error }

// Stopped returns the error that interrupted binding, which is either the context's cause or an
// error from Reserve. Once it is non-nil, the analyzer binds no more statements.
func (a *Analyzer) Stopped() error { return a.stopped }

// guard calls the given function and recovers from a stopPanic. It then restores any analyzer state
// that nested binding had temporarily replaced.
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
		if limit, ok := stop.err.(*parser.Diagnostic); ok { //nolint:errorlint // abortAtLimit never wraps it
			a.diags.List = append(a.diags.List, limit)
			return
		}
		a.stopped = stop.err
	}()
	bind()
}

// abortAtLimit aborts the statement because it exceeded a limit. The error points at the whole
// statement, since the limit may have been reached inside a view or an earlier LET.
func (a *Analyzer) abortAtLimit(hint, format string, args ...any) {
	panic(stopPanic{parser.At(a.statement, hint, format, args...)})
}

// reserve accounts for memory. It stops binding if the memory is not available or the context is
// done.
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

// releaseTo releases everything that was reserved since the mark was taken. The mark is an earlier
// value of a.used.
func (a *Analyzer) releaseTo(mark usage) {
	a.reserve(mark.bytes - a.used.bytes)
	a.used = mark
}

// allowText raises the maxExpansionNodes budget by the number of nodes that the text of n could
// produce without expansion.
func (a *Analyzer) allowText(n ast.Node) {
	const nodesPerByte = 2
	start, end := n.Extent()
	a.used.nodes -= nodesPerByte * max(0, end.Offset-start.Offset)
}

func (a *Analyzer) reserveExprNodes(n int) {
	if a.used.nodes += n; a.used.nodes > maxExpansionNodes {
		a.abortAtLimit("compute repeated expressions once, in a subquery or with EXTEND",
			"expanding aliases, functions and CASE operands adds more than %d expression nodes", maxExpansionNodes)
	}
	a.reserve(int64(n) * logical.ExprNodeBytes)
}

// parseArray calls text.ParseArray after reserving memory for the elements.
func (a *Analyzer) parseArray(s string) ([]*string, bool) {
	if strings.HasPrefix(strings.TrimSpace(s), "{") {
		a.reserve(int64(strings.Count(s, ",")) * logical.ExprNodeBytes)
	}
	return text.ParseArray(s)
}

// reserveCopies accounts for additional uses of x.
func (a *Analyzer) reserveCopies(x expr.Expr, copies int) {
	a.reserveExprNodes(copies * logical.CountNodes(x, maxExpansionNodes-a.used.nodes))
}

// bind converts a syntax tree expression to a typed expression and accounts for its size.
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
	// The result can have more nodes than were counted, because binding adds casts and may repeat
	// subexpressions.
	size := logical.CountNodes(x, maxExpansionNodes-before)
	a.reserveExprNodes(max(0, size-max(0, a.used.nodes-before)))
	return x
}

// checkTypeSize rejects a call whose result type is too large, unless one of its arguments was
// already that large.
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
		a.abortAtLimit("avoid nesting multiple copies of a struct", "a value has more than %d nested fields",
			maxTypeFields)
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
	if _, ok := n.(*logical.SetOp); ok { // a UNION chain only grows at the end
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
		a.abortAtLimit("select fewer columns earlier, or use fewer joins, subqueries, windows and EXTENDs",
			"query plan has more than %d columns in total across all steps", maxPlanColumns)
	}
	a.reserve(logical.NodeBytes(n))
}

// reserveInsteadOf transfers the reservation that reservePlan made for a node to the node's
// replacement.
func (a *Analyzer) reserveInsteadOf(old, replacement logical.Node) {
	a.used.columns -= a.widths[old]
	delete(a.widths, old)
	a.reserve(-logical.NodeBytes(old))
	a.reservePlan(replacement)
}
