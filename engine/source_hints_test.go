package engine_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// sourceHints finds the hints in the Go source of the given directories. It maps each hint's source
// position to its constant substrings.
func sourceHints(t *testing.T, folders ...string) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	for _, folder := range folders {
		files, err := filepath.Glob(folder + "/*.go")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			set := token.NewFileSet()
			file, err := parser.ParseFile(set, name, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(file, func(n ast.Node) bool {
				if e := hintOf(n); e != nil {
					if parts := constantParts(e); len(parts) > 0 {
						found[set.Position(e.Pos()).String()] = parts
					}
				}
				return true
			})
		}
	}
	return found
}

// hintOf returns the hint expression in an AST node, or nil.
func hintOf(n ast.Node) ast.Expr {
	switch n := n.(type) {
	case *ast.CallExpr:
		at := map[string]int{"errorf": 1, "At": 1, "diagAt": 3}[nameOf(n.Fun)]
		if at > 0 && len(n.Args) > at {
			return n.Args[at]
		}
	case *ast.KeyValueExpr: // this is an entry of the sqlVerbs map
		if lit, ok := n.Value.(*ast.CompositeLit); ok && lit.Type == nil && len(lit.Elts) == 2 {
			return lit.Elts[1]
		}
	case *ast.AssignStmt:
		if len(n.Lhs) == len(n.Rhs) {
			for i, l := range n.Lhs {
				if strings.EqualFold(nameOf(l), "hint") {
					return n.Rhs[i]
				}
			}
		}
	}
	return nil
}

func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

var verbs = regexp.MustCompile(`%(\[\d\])?[a-z]`)

// constantParts returns the string literals in an expression, split at format verbs.
func constantParts(e ast.Expr) (parts []string) {
	ast.Inspect(e, func(n ast.Node) bool {
		if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
			if s, err := strconv.Unquote(lit.Value); err == nil {
				for _, p := range verbs.Split(s, -1) {
					if strings.TrimSpace(p) != "" {
						parts = append(parts, p)
					}
				}
			}
		}
		return true
	})
	return parts
}
