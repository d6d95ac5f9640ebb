package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"testing"

	"golang.org/x/tools/go/analysis"
)

// stubPackages maps import paths to the source code of single-file packages. The packages are
// type-checked on demand.
type stubPackages map[string]string

func (s stubPackages) Import(path string) (*types.Package, error) {
	pass, err := s.load(path)
	return pass.Pkg, err
}

func (s stubPackages) load(path string) (*analysis.Pass, error) {
	pass := &analysis.Pass{
		Fset: token.NewFileSet(),
		TypesInfo: &types.Info{
			Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{},
			Types: map[ast.Expr]types.TypeAndValue{},
		},
	}
	f, err := parser.ParseFile(pass.Fset, "a.go", s[path], 0)
	if err == nil {
		pass.Files = []*ast.File{f}
		pass.Pkg, err = (&types.Config{Importer: s}).Check(path, pass.Fset, pass.Files, pass.TypesInfo)
	}
	return pass, err
}

func TestStorageKind(t *testing.T) {
	stubs := stubPackages{
		"strings":                    `package strings; func HasPrefix(s, prefix string) bool`,
		module + "/connect":          `package connect; func IsStored(string) bool; func HasPattern(string) bool`,
		module + "/connect/registry": `package registry; type D struct{ Shared bool }; var Store *D; func Lookup(string) *D`,
		module + "/engine/places":    `package places; type Local struct{}; type Store struct{}`,
	}
	const header = `package p
		import ("strings"; "` + module + `/connect"; "` + module + `/connect/registry"; "` + module + `/engine/places")
		var path, _, _, _, _ = "", strings.HasPrefix, connect.HasPattern, registry.Lookup, places.Store{}
		var _ = `
	for _, tc := range []struct {
		dir, code string
		reports   int
	}{
		{"engine", `connect.IsStored(path)`, 1},
		{"planner/dag", `connect.IsStored`, 1},
		{"engine", `registry.Lookup(path) == registry.Store`, 1},
		{"engine/stream", `any(nil).(places.Local)`, 1},
		{"engine", `strings.HasPrefix(path, "s3://")`, 1},
		{"connections", `connect.IsStored(path)`, 1},
		{"parser", `connect.IsStored(path)`, 1},
		{"parser", `strings.HasPrefix(path, "s3://")`, 0},
		{"engine", `registry.Lookup(path).Shared`, 0},
		{"engine", `strings.HasPrefix(path, "system/")`, 0},
		{"engine/tails", `connect.IsStored(path)`, 0},
		{"connect/s3", `strings.HasPrefix(path, "s3://")`, 0},
	} {
		stubs[module+"/"+tc.dir] = header + tc.code
		pass, err := stubs.load(module + "/" + tc.dir)
		if err != nil {
			t.Fatal(err)
		}
		reports := 0
		pass.Report = func(analysis.Diagnostic) { reports++ }
		if _, err := storageKind.Run(pass); err != nil || reports != tc.reports {
			t.Errorf("%s in %s: %d reports, %v; want %d", tc.code, tc.dir, reports, err, tc.reports)
		}
	}
}
