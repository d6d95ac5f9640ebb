package main

import (
	"go/ast"
	"regexp"

	"golang.org/x/tools/go/analysis"
)

// questionName matches the names of predicate methods, which should have no side effects.
var questionName = regexp.MustCompile(`^(is|has|can|Is|Has|Can)\p{Lu}`)

// questions is the analyzer that reports predicate methods that assign to a field of their
// receiver.
var questions = &analysis.Analyzer{
	Name: "questions", Doc: "report predicate methods that modify their receiver",
	Run: func(pass *analysis.Pass) (any, error) {
		for _, f := range pass.Files {
			for _, d := range f.Decls {
				m, ok := d.(*ast.FuncDecl)
				if !ok || m.Recv == nil || m.Body == nil || len(m.Recv.List[0].Names) == 0 ||
					!questionName.MatchString(m.Name.Name) {
					continue
				}
				receiver := m.Recv.List[0].Names[0].Name
				check := func(target ast.Expr) {
					if isPartOf(target, receiver) {
						pass.Reportf(m.Name.Pos(), "%s is named like a predicate but modifies %s: "+
							"rename it to start with a verb that describes the change", m.Name.Name, receiver)
					}
				}
				ast.Inspect(m.Body, func(n ast.Node) bool {
					switch n := n.(type) {
					case *ast.AssignStmt:
						for _, target := range n.Lhs {
							check(target)
						}
					case *ast.IncDecStmt:
						check(n.X)
					}
					return true
				})
			}
		}
		return nil, nil
	},
}

// isPartOf reports whether e is a field or element of the named variable.
func isPartOf(e ast.Expr, variable string) bool {
	for part := false; ; part = true {
		switch x := e.(type) {
		case *ast.SelectorExpr:
			e = x.X
		case *ast.IndexExpr:
			e = x.X
		case *ast.Ident:
			return part && x.Name == variable
		default:
			return false
		}
	}
}
