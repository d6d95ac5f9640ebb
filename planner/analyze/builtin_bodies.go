package analyze

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// parsedBodies caches the syntax trees of built-in bodies by their text.
var parsedBodies sync.Map

func parseBuiltinBody(text string) ast.Expr {
	body, ok := parsedBodies.Load(text)
	if !ok {
		script, err := parser.Parse("", "SELECT "+text+" AS x")
		if err != nil {
			panic("invalid built-in definition: " + err.Error())
		}
		body = script.Statements[0].Body.(*ast.Pipeline).Verbs[0].(*ast.Transform).Items[0].Expr
		parsedBodies.Store(text, body)
	}
	return body.(ast.Expr)
}

// maxCopiedNodes is the size of the largest argument that is copied to each place where a body uses
// it. Copying larger ones would make nested calls grow exponentially.
const maxCopiedNodes = 20

// bindBuiltinBody binds a function that is defined as an expression in the native dialect, in which
// $1 is the first argument and omitted arguments are NULL. Errors are reported at the call.
func (b *exprBinder) bindBuiltinBody(call ast.Expr, text string, args []expr.Expr) expr.Expr {
	inner := *b
	inner.whole, inner.group, inner.arguments = nil, nil, append([]expr.Expr{}, args...)
	// An argument that must be evaluated only once becomes the parameter of a lambda.
	var once []int
	for i, x := range args {
		if strings.Count(text, "$"+strconv.Itoa(i+1)) > 1 &&
			(expr.Volatile(x) || logical.CountNodes(x, maxCopiedNodes+1) > maxCopiedNodes) {
			inner.arguments[i] = &expr.Element{Name: "argument " + strconv.Itoa(b.a.newID()), T: x.Type()}
			once = append(once, i)
		}
	}
	before := len(b.a.diags.List)
	x := inner.bind(parseBuiltinBody(text))
	for _, d := range b.a.diags.List[before:] {
		d.Start, d.End = call.Extent()
	}
	for _, i := range slices.Backward(once) {
		if x == nil {
			break
		}
		names := []string{inner.arguments[i].(*expr.Element).Name}
		list := expr.MustBuild(expr.NewLambda("list_transform", expr.MustCall("list_value", args[i]), names, x))
		x = expr.MustCall("list_extract", list, expr.Constant(int64(1)))
	}
	return x
}

// argument returns the value of a parameter such as $1 in a built-in body.
func (b *exprBinder) argument(name string) expr.Expr {
	n, err := strconv.Atoi(name)
	if err != nil || n < 1 || n > len(b.arguments) {
		return expr.Null(types.NULL)
	}
	return b.arguments[n-1]
}
