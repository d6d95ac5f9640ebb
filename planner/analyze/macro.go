package analyze

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A macro is a function defined by CREATE FUNCTION. Each call is replaced by the body, with the
// arguments substituted for the parameters.
type macro struct {
	name   string
	params []logical.Column // the body refers to parameters by these column IDs
	body   expr.Expr        // nil if the body had an error, already reported
}

// CreateFunction is a bound CREATE FUNCTION or DROP FUNCTION statement. Binding has already applied
// it, so there is nothing to run.
type CreateFunction struct{ Name string }

// bindCreateFunction binds CREATE FUNCTION f(x TYPE, …) = e. The body can refer only to its
// parameters and to previously defined functions.
func (a *Analyzer) bindCreateFunction(f *ast.CreateFunction) Statement {
	key := strings.ToLower(f.Name.Text)
	if (expr.IsFunction(key) || expr.IsAggregate(key)) && !expr.IsReplaceable(key) ||
		windowFunctions[key].usage != "" || eventWindows[key] != "" {
		a.errorf(f.Name, "choose another name", "%s is a built-in function", key)
		return nil
	}
	m := &macro{name: f.Name.Text}
	before := len(a.diags.List)
	s := &scope{source: "the parameters of " + f.Name.Text}
	seen := map[string]bool{}
	for _, p := range f.Params {
		t, _ := a.bindType(p.Type)
		if seen[strings.ToLower(p.Name.Text)] {
			a.errorf(p.Name, "", "parameter name %q is used more than once", p.Name.Text)
		}
		seen[strings.ToLower(p.Name.Text)] = true
		// Parameter IDs are negative so that they never collide with column IDs.
		a.env.paramIDs--
		col := logical.Column{ID: a.env.paramIDs, Name: p.Name.Text, Type: t}
		m.params = append(m.params, col)
		s.entries = append(s.entries, scopeEntry{name: p.Name.Text, col: col})
	}
	if len(a.diags.List) == before {
		m.body = (&exprBinder{a: a, scope: s, where: "CREATE FUNCTION"}).bind(f.Body)
	}
	a.reserve(definitionBytes)
	a.env.macros = a.env.macros.with(key, m)
	a.recordDefinition(f, nil)
	return &CreateFunction{Name: f.Name.Text}
}

// bindDropFunction binds DROP FUNCTION f.
func (a *Analyzer) bindDropFunction(n *ast.Name) Statement {
	key := strings.ToLower(n.Text)
	if a.env.macros.get(key) == nil {
		hint := ""
		if expr.IsFunction(key) || expr.IsAggregate(key) {
			hint = "built-in functions cannot be dropped"
		}
		a.report(errkind.UndefinedFunction, n, hint, "user-defined function %q does not exist", n.Text)
		return nil
	}
	a.env.macros = a.env.macros.without(key)
	return &CreateFunction{Name: n.Text}
}

// expandMacro replaces a call with the function's body.
func (b *exprBinder) expandMacro(c *ast.Call, m *macro) expr.Expr {
	switch {
	case c.Over != nil:
		b.a.errorf(c, "move OVER into the function's definition, after the built-in function it applies to",
			"OVER cannot be used with the user-defined function %s", m.name)
		return nil
	case c.Star, c.Distinct, len(c.OrderBy) > 0, c.Filter != nil:
		b.a.errorf(c, "", "%s is not an aggregate function, so it does not accept *, DISTINCT, ORDER BY or FILTER",
			m.name)
		return nil
	case len(c.Args) != len(m.params):
		b.a.errorf(c, "the signature is "+m.signature(), "%s takes %d arguments, not %d",
			m.name, len(m.params), len(c.Args))
		return nil
	}
	args, ok := b.bindAll(c.Args)
	if !ok || m.body == nil {
		return nil
	}
	by := map[int]expr.Expr{}
	for i, p := range m.params {
		x, err := expr.ConvertArgument(args[i], p.Type)
		if err != nil {
			b.a.errorf(c.Args[i], "cast the argument", "%s(%s): %s", m.name, p.Name, err)
			return nil
		}
		by[p.ID] = x
	}
	if m.expandedSize(by) > maxExpansion {
		b.a.errorf(c, "compute intermediate results with EXTEND", "%s expands to more than %d expression nodes",
			m.name, maxExpansion)
		return nil
	}
	b.a.reserveCopies(m.body, 1)
	return expr.Substitute(m.body, by)
}

// maxExpansion limits the number of nodes in an expanded macro, which can grow quickly when macros
// call each other.
const maxExpansion = 50_000

// expandedSize returns the number of nodes in the body after the arguments are substituted.
func (m *macro) expandedSize(by map[int]expr.Expr) int {
	sizes := map[int]int{}
	for id, arg := range by {
		sizes[id] = logical.CountNodes(arg, maxExpansion)
	}
	n := 0
	expr.Walk(m.body, func(e expr.Expr) bool {
		n++
		if p, ok := e.(*expr.Column); ok {
			n += sizes[p.ID]
		}
		return n <= maxExpansion
	})
	return n
}

func (m *macro) signature() string {
	list := make([]string, len(m.params))
	for i, p := range m.params {
		list[i] = p.Name + " " + p.Type.String()
	}
	return fmt.Sprintf("%s(%s)", m.name, strings.Join(list, ", "))
}
