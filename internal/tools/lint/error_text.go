package main

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/types/typeutil"
)

// errorText reports code that inspects the message of an error, which breaks when the message is
// reworded.
//
// There are two exceptions. Matching an error from a third-party library requires a nolint comment,
// and messages that are part of a released protocol are matched in files named
// released_messages.go.
var errorText = &analysis.Analyzer{
	Name: "errortext", Doc: "report matching on the text of errors",
	Run: func(pass *analysis.Pass) (any, error) {
		for _, f := range pass.Files {
			isHarness := strings.HasPrefix(pass.Pkg.Path(), module+"/test/")
			if !isHarness && filepath.Base(pass.Fset.Position(f.FileStart).Filename) != "released_messages.go" {
				ast.Inspect(f, (&errorTextFinder{pass, map[types.Object]bool{}}).visit)
			}
		}
		return nil, nil
	},
}

type errorTextFinder struct {
	pass  *analysis.Pass
	holds map[types.Object]bool // variables that were assigned an error message
}

func (f *errorTextFinder) visit(n ast.Node) bool {
	matches := false
	switch n := n.(type) {
	case *ast.AssignStmt:
		for i, to := range n.Lhs {
			if name, ok := to.(*ast.Ident); ok && len(n.Lhs) == len(n.Rhs) && f.isMessage(n.Rhs[i]) {
				f.holds[f.pass.TypesInfo.ObjectOf(name)] = true
			}
		}
	case *ast.CallExpr:
		matches = f.isSearch(n) && slices.ContainsFunc(n.Args, f.isMessage) && !slices.ContainsFunc(n.Args, f.isBlank)
	case *ast.BinaryExpr:
		isComparison := n.Op == token.EQL || n.Op == token.NEQ
		matches = isComparison && (f.isMessage(n.X) && f.isWording(n.Y) || f.isMessage(n.Y) && f.isWording(n.X))
	case *ast.SwitchStmt:
		matches = n.Tag != nil && f.isMessage(n.Tag)
	}
	if matches {
		f.pass.Reportf(n.Pos(), "code depends on the text of an error: use errors.Is, a field or errkind.Of")
	}
	return true
}

// isMessage reports whether a string is, or includes, the message of an error.
func (f *errorTextFinder) isMessage(e ast.Expr) bool {
	if t := f.pass.TypesInfo.TypeOf(e); t == nil || !types.Identical(t, types.Typ[types.String]) {
		return false
	}
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return f.holds[f.pass.TypesInfo.ObjectOf(e)]
	case *ast.BinaryExpr:
		return f.isMessage(e.X) || f.isMessage(e.Y)
	case *ast.SelectorExpr:
		return slices.Contains([]string{"Msg", "Hint", "Reason"}, e.Sel.Name)
	case *ast.CallExpr:
		method, ok := e.Fun.(*ast.SelectorExpr)
		return ok && len(e.Args) == 0 && slices.Contains([]string{"Error", "Message", "GetReason"}, method.Sel.Name)
	}
	return false
}

// isSearch reports whether call searches a string.
func (f *errorTextFinder) isSearch(call *ast.CallExpr) bool {
	fn := typeutil.StaticCallee(f.pass.TypesInfo, call)
	if fn == nil || fn.Pkg() == nil || fn.Pkg().Path() != "strings" && fn.Pkg().Path() != "regexp" {
		return false
	}
	prefixes := []string{
		"Contains", "Has", "Cut", "Index", "LastIndex", "TrimPrefix", "TrimSuffix", "EqualFold", "Split",
		"Match", "Find",
	}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(fn.Name(), prefix) })
}

// isBlank reports whether e is a string constant that contains only whitespace, such as the
// separator used to take the first line of a message.
func (f *errorTextFinder) isBlank(e ast.Expr) bool {
	v := f.pass.TypesInfo.Types[e].Value
	return v != nil && v.Kind() == constant.String && strings.TrimSpace(constant.StringVal(v)) == ""
}

// isWording reports whether e is a string constant that is not just whitespace, or is another error
// message.
func (f *errorTextFinder) isWording(e ast.Expr) bool {
	return f.pass.TypesInfo.Types[e].Value != nil && !f.isBlank(e) || f.isMessage(e)
}
