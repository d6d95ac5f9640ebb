package main

import (
	"go/ast"
	"go/token"
	"strings"

	"github.com/golangci/misspell"
	"github.com/golangci/unconvert"
	"golang.org/x/tools/go/analysis"
	checkunused "honnef.co/go/tools/unused"
)

// unused is the analyzer that reports unused code.
var unused = &analysis.Analyzer{
	Name: "unused", Doc: "report unused code", Requires: []*analysis.Analyzer{checkunused.Analyzer.Analyzer},
	Run: func(pass *analysis.Pass) (any, error) {
		files := map[string]*token.File{}
		for _, f := range pass.Files {
			files[pass.Fset.Position(f.FileStart).Filename] = pass.Fset.File(f.FileStart)
		}
		for _, o := range pass.ResultOf[checkunused.Analyzer.Analyzer].(checkunused.Result).Unused {
			if f := files[o.Position.Filename]; f != nil {
				pass.Reportf(f.Pos(o.Position.Offset), "%s %s is unused", o.Kind, o.Name)
			}
		}
		return nil, nil
	},
}

// spelling is the analyzer that reports common misspellings.
var spelling = &analysis.Analyzer{
	Name: "misspell", Doc: "report misspelled words",
	Run: func(pass *analysis.Pass) (any, error) {
		words := misspell.New()
		for _, f := range pass.Files {
			for _, group := range f.Comments {
				for _, c := range group.List {
					if _, found := words.Replace(c.Text); len(found) > 0 {
						pass.Reportf(c.Pos(), "%q is a misspelling of %q", found[0].Original, found[0].Corrected)
					}
				}
			}
		}
		return nil, nil
	},
}

// conversions is the analyzer that reports conversions of a value to its own type.
var conversions = &analysis.Analyzer{
	Name: "unconvert", Doc: "report unnecessary conversions",
	Run: func(pass *analysis.Pass) (any, error) {
		for _, at := range unconvert.Run(pass) {
			for _, f := range pass.Files {
				if file := pass.Fset.File(f.FileStart); file.Name() == at.Filename {
					pass.Reportf(file.LineStart(at.Line)+token.Pos(at.Column-1), "unnecessary conversion")
				}
			}
		}
		return nil, nil
	},
}

// documented is the analyzer that reports exported declarations without a doc comment.
var documented = &analysis.Analyzer{
	Name: "documented", Doc: "report exported names without a comment",
	Run: func(pass *analysis.Pass) (any, error) {
		if pass.Pkg.Name() == "main" {
			return nil, nil
		}
		for _, f := range pass.Files {
			if strings.HasSuffix(pass.Fset.Position(f.FileStart).Filename, "_test.go") {
				continue
			}
			for _, d := range f.Decls {
				undocumented(pass, d)
			}
		}
		return nil, nil
	},
}

func undocumented(pass *analysis.Pass, d ast.Decl) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Doc == nil && d.Name.IsExported() && d.Recv == nil {
			pass.Reportf(d.Pos(), "%s has no comment", d.Name.Name)
		}
	case *ast.GenDecl:
		for _, s := range d.Specs {
			switch s := s.(type) {
			case *ast.TypeSpec:
				if d.Doc == nil && s.Doc == nil && s.Name.IsExported() {
					pass.Reportf(s.Pos(), "%s has no comment", s.Name.Name)
				}
			case *ast.ValueSpec:
				if d.Doc == nil && s.Doc == nil && s.Comment == nil && s.Names[0].IsExported() {
					pass.Reportf(s.Pos(), "%s has no comment", s.Names[0].Name)
				}
			}
		}
	}
}
