package main

import (
	"go/ast"
	"go/constant"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
)

// connectorPackages lists the packages that may depend on which kind of storage a path refers to.
// Their subpackages may do so too.
var connectorPackages = []string{"connect", "engine/places", "engine/tails"}

// pathSyntaxPackages lists packages that are in layers below the connectors but must recognize URLs
// in order to mask, quote or reject them.
var pathSyntaxPackages = []string{"internal/secrets", "parser", "sdfs/namespace"}

// storageKinds lists, by package, the identifiers that refer to a specific kind of storage.
var storageKinds = map[string][]string{
	"connect":           {"IsLocal", "IsStored", "IsExternal"},
	"connect/registry":  {"Disk", "Store"},
	"connect/connector": {"Schemes", "FileSystem"},
	"engine/places":     {"Local", "StorePlace", "ExternalPlace"},
	"engine/tails":      {"LocalTail", "StoreTail", "ExternalTail", "PipeTail"},
}

// storageKind reports code outside the connectors that depends on a path's kind of storage. Such
// code would have to be revisited for every new connector.
var storageKind = &analysis.Analyzer{
	Name: "storagekind", Doc: "report code outside the connectors that depends on a path's kind of storage",
	Run: func(pass *analysis.Pass) (any, error) {
		if isWithin(pass.Pkg, connectorPackages) {
			return nil, nil
		}
		for _, f := range pass.Files {
			for n := range ast.Preorder(f) {
				if namesStorageKind(pass.TypesInfo, n) ||
					searchesForScheme(pass.TypesInfo, n) && !isWithin(pass.Pkg, pathSyntaxPackages) {
					pass.Reportf(n.Pos(), "code depends on the kind of storage: "+
						"use a capability from registry.Lookup or a method of the connector")
				}
			}
		}
		return nil, nil
	},
}

func isWithin(pkg *types.Package, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		return strings.HasPrefix(pkg.Path()+"/", module+"/"+dir+"/")
	})
}

func namesStorageKind(info *types.Info, n ast.Node) bool {
	name, _ := n.(*ast.Ident)
	used := info.Uses[name]
	return used != nil && used.Pkg() != nil &&
		slices.Contains(storageKinds[strings.TrimPrefix(used.Pkg().Path(), module+"/")], used.Name())
}

// searchesForScheme reports whether n is a call such as strings.HasPrefix(path, "s3://").
func searchesForScheme(info *types.Info, n ast.Node) bool {
	call, ok := n.(*ast.CallExpr)
	if !ok || len(call.Args) != 2 || !strings.HasPrefix(types.ExprString(call.Fun), "strings.") {
		return false
	}
	text := info.Types[call.Args[1]].Value
	return text != nil && text.Kind() == constant.String && strings.HasSuffix(constant.StringVal(text), "://") //nolint:storagekind // this code implements the check
}
