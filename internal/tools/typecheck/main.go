// Command typecheck type-checks packages for another operating system, without compiling them. On a
// machine with an empty build cache, that takes a fraction of the time of a build.
//
// Usage:
//
//	typecheck GOOS PACKAGE...
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
)

// A listedPackage is the part of the output of go list that the check needs.
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string // the vendored paths of the standard library
	Standard        bool
}

type importerFunc func(path string) (*types.Package, error)

// Import implements types.Importer.
func (f importerFunc) Import(path string) (*types.Package, error) { return f(path) }

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: typecheck GOOS PACKAGE...")
		os.Exit(2)
	}
	if err := check(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func check(system string, patterns []string) error {
	list := exec.Command("go", append([]string{"list", "-deps", "-json"}, patterns...)...)
	list.Env, list.Stderr = append(os.Environ(), "GOOS="+system, "CGO_ENABLED=0"), os.Stderr
	listed, err := list.Output()
	if err != nil {
		return err
	}
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	for packages := json.NewDecoder(bytes.NewReader(listed)); packages.More(); { // dependencies come first
		var p listedPackage
		if err := packages.Decode(&p); err != nil {
			return err
		}
		if checked[p.ImportPath] == nil {
			if checked[p.ImportPath], err = checkPackage(p, checked); err != nil {
				return err
			}
		}
	}
	return nil
}

// fileSet holds the positions of all packages, because an error can refer to an imported one.
var fileSet = token.NewFileSet()

func checkPackage(p listedPackage, checked map[string]*types.Package) (*types.Package, error) {
	var files []*ast.File
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(fileSet, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	var problems []error
	config := types.Config{
		IgnoreFuncBodies: p.Standard,
		Error:            func(err error) { problems = append(problems, err) },
		Importer: importerFunc(func(path string) (*types.Package, error) {
			return checked[cmp.Or(p.ImportMap[path], path)], nil
		}),
	}
	result, _ := config.Check(p.ImportPath, fileSet, files, nil) // the Error function collects all errors
	return result, errors.Join(problems...)
}
