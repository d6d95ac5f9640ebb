package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
)

// visit inserts the mutants that apply to n.
func (e *editor) visit(n ast.Node) bool {
	if e.capacities[n] {
		return false
	}
	switch n := n.(type) {
	case *ast.GenDecl:
		return n.Tok != token.CONST && n.Tok != token.IMPORT
	case *ast.ForStmt:
		e.loops[n.Cond] = true
	case *ast.IfStmt:
		e.dropError(n)
	case *ast.BinaryExpr:
		e.binary(n)
	case *ast.AssignStmt:
		e.overwrite(n)
	case *ast.CallExpr:
		if e.source(n.Fun) == "make" && len(n.Args) == 3 {
			e.capacities[n.Args[2]] = true
		}
		e.swap(n)
	}
	return true
}

// variable reports whether x is a non-constant expression of a predeclared type, and returns that
// type.
func (e *editor) variable(x ast.Expr) (basic *types.Basic, ok bool) {
	t, known := e.info.Types[x]
	if !known || t.Value != nil || t.Type == nil {
		return nil, false
	}
	basic, ok = t.Type.(*types.Basic)
	return basic, ok && basic.Info()&types.IsUntyped == 0
}

// pure reports whether x can safely be evaluated twice.
func pure(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Ident, *ast.BasicLit:
		return true
	case *ast.SelectorExpr:
		return pure(x.X)
	case *ast.ParenExpr:
		return pure(x.X)
	case *ast.IndexExpr:
		return pure(x.X) && pure(x.Index)
	case *ast.CallExpr:
		name, ok := x.Fun.(*ast.Ident)
		return ok && name.Name == "len" && len(x.Args) == 1 && pure(x.Args[0])
	}
	return false
}

// binary mutates a binary expression. It negates equality tests, changes comparison boundaries,
// removes conditions, and introduces off-by-one errors. The inserted code calls mutant.On only for
// values where the mutation changes the result, so a test without such values does not count as
// reaching the mutant.
func (e *editor) binary(n *ast.BinaryExpr) {
	if t := e.info.Types[n]; t.Value != nil || t.Type == nil {
		return
	}
	switch n.Op {
	case token.EQL, token.NEQ:
		if !e.loops[n] && !isNil(n.Y) {
			e.wrap(n, fmt.Sprintf("(mutant.On(%d) != (", e.addMutant(n, "negated")), "))")
		}
	case token.LSS, token.GTR:
		// len(x) >= 0 is always true, so it is not a boundary mutation
		if pure(n.X) && pure(n.Y) && !(n.Op == token.GTR && e.isLength(n.X) && e.source(n.Y) == "0") {
			id := e.addMutant(n, n.Op.String()+"=")
			e.wrap(n, "(", fmt.Sprintf(" || %s == %s && mutant.On(%d))", e.source(n.X), e.source(n.Y), id))
		}
	case token.LEQ, token.GEQ:
		if pure(n.X) && pure(n.Y) {
			id := e.addMutant(n, n.Op.String()[:1])
			e.wrap(n, "(", fmt.Sprintf(" && !(%s == %s && mutant.On(%d)))", e.source(n.X), e.source(n.Y), id))
		}
	case token.LAND, token.LOR:
		if e.loops[n] {
			return
		}
		id := e.addMutant(n, "without "+e.source(n.Y))
		if n.Op == token.LAND {
			e.wrap(n.Y, fmt.Sprintf("(mutant.IsOn(%d) || ", id), fmt.Sprintf(" || mutant.On(%d))", id))
		} else {
			e.wrap(n.Y, fmt.Sprintf("(!mutant.IsOn(%d) && ", id), fmt.Sprintf(" && !mutant.On(%d))", id))
		}
	case token.ADD, token.SUB:
		lit, ok := n.Y.(*ast.BasicLit)
		if t, known := e.variable(n); known && t.Info()&types.IsInteger != 0 && ok && lit.Kind == token.INT {
			e.wrap(n.Y, "(", fmt.Sprintf(" - mutant.One[%s](%d))", t.Name(), e.addMutant(n, "off by one")))
		}
	}
}

func (e *editor) isLength(x ast.Expr) bool {
	call, ok := x.(*ast.CallExpr)
	return ok && e.source(call.Fun) == "len"
}

func isNil(x ast.Expr) bool {
	name, ok := x.(*ast.Ident)
	return ok && name.Name == "nil"
}

// dropError inserts a mutant that ignores an error.
func (e *editor) dropError(n *ast.IfStmt) {
	c, ok := n.Cond.(*ast.BinaryExpr)
	if ok && c.Op == token.NEQ && isNil(c.Y) && types.TypeString(e.info.TypeOf(c.X), nil) == "error" {
		e.wrap(c, "(", fmt.Sprintf(" && !mutant.On(%d))", e.addMutant(c, "error ignored")))
	}
}

// overwrite inserts a mutant that turns x += y or x |= y into x = y.
func (e *editor) overwrite(n *ast.AssignStmt) {
	if len(n.Lhs) != 1 || !pure(n.Lhs[0]) {
		return
	}
	op := n.Tok.String()
	if n.Tok != token.ADD_ASSIGN && n.Tok != token.OR_ASSIGN {
		return
	}
	if _, ok := e.variable(n.Lhs[0]); !ok {
		return
	}
	id, at := e.addMutant(n, "="), e.offset(n.TokPos)
	e.edits = append(e.edits, edit{
		at, at + len(op), fmt.Sprintf("= mutant.Keep(%d, %s) %s", id, e.source(n.Lhs[0]), op[:1]), 0,
	})
	e.wrap(n.Rhs[0], "(", ")")
}

// swap inserts a mutant that swaps two adjacent arguments of the same type.
func (e *editor) swap(n *ast.CallExpr) {
	if e.info.Types[n.Fun].IsType() || e.info.Types[n.Fun].IsBuiltin() || n.Ellipsis.IsValid() {
		return
	}
	switch e.source(n.Fun) {
	case "math.Max", "math.Min", "strings.EqualFold": // the order does not matter
		return
	}
	for i := 1; i < len(n.Args); i++ {
		a, b := n.Args[i-1], n.Args[i]
		t, ok := e.variable(a)
		u, both := e.variable(b)
		if !ok || !both || t != u || !pure(a) || !pure(b) || e.source(a) == e.source(b) {
			continue
		}
		id := e.addMutant(n, e.source(a)+" and "+e.source(b)+" swapped")
		x, y := e.source(a), e.source(b)
		e.wrap(a, fmt.Sprintf("mutant.Pick(%d, %s, ", id, y), ")")
		e.wrap(b, fmt.Sprintf("mutant.Pick(%d, %s, ", id, x), ")")
		return
	}
}
