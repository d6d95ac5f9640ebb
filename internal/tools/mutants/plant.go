package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// A mutant is a single change to the code. Its ID is also the number of its switch.
type mutant struct {
	id    int
	where token.Position
	what  string // the original and the mutated code
}

// String describes the mutant's location and change.
func (f mutant) String() string {
	return fmt.Sprintf("%s:%d: %s (number %d)", f.where.Filename, f.where.Line, f.what, f.id)
}

//go:embed switches.go.txt
var switches []byte

const switchesPath = "internal/mutant"

// plant inserts all mutants into the matching packages. It writes the modified sources, a file for
// the go command's -overlay flag, and a readable list of the mutants.
func plant(dir, tags string, patterns []string) (mutants []mutant, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedSyntax | packages.NeedTypes |
			packages.NeedTypesInfo | packages.NeedModule | packages.NeedImports | packages.NeedDeps,
		BuildFlags: []string{"-tags=" + tags},
	}, patterns...)
	if err != nil {
		return nil, err
	}
	root, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	replace := map[string]string{}
	write := func(path string, text []byte) error {
		name := filepath.Join(dir, fmt.Sprintf("%d.go", len(replace)))
		replace[path] = name
		return os.WriteFile(name, text, 0o600)
	}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		for i, file := range p.Syntax {
			path := p.GoFiles[i]
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			if ast.IsGenerated(file) {
				continue
			}
			e := &editor{
				info: p.TypesInfo, fset: p.Fset, text: text, loops: map[ast.Expr]bool{},
				capacities: map[ast.Node]bool{}, next: len(mutants),
			}
			ast.Inspect(file, e.visit)
			if len(e.mutants) == 0 {
				continue
			}
			name, _ := filepath.Rel(root, path)
			for k := range e.mutants {
				e.mutants[k].where.Filename = name
			}
			mutants = append(mutants, e.mutants...)
			if err := write(path, e.apply(file, p.Module.Path)); err != nil {
				return nil, err
			}
		}
	}
	if err := write(filepath.Join(root, switchesPath, "mutant.go"), switches); err != nil {
		return nil, err
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return nil, err
	}
	var all strings.Builder
	for _, f := range mutants {
		fmt.Fprintln(&all, f)
	}
	return mutants, errors.Join(os.WriteFile(filepath.Join(dir, "overlay.json"), list, 0o600),
		os.WriteFile(filepath.Join(dir, "faults.txt"), []byte(all.String()), 0o600))
}

// An edit replaces a range of bytes with text.
type edit struct {
	from, to int
	text     string
	order    int // order among edits at the same offset
}

// An editor inserts mutants into one file. Its insertions wrap whole expressions, so nested mutants
// do not conflict.
type editor struct {
	info    *types.Info
	fset    *token.FileSet
	text    []byte
	loops   map[ast.Expr]bool // loop conditions, where a mutant could cause an infinite loop
	next    int
	mutants []mutant
	edits   []edit

	capacities map[ast.Node]bool // capacity arguments of make, which do not affect behavior
}

func (e *editor) offset(p token.Pos) int { return e.fset.Position(p).Offset }

func (e *editor) source(n ast.Node) string {
	return string(e.text[e.offset(n.Pos()):e.offset(n.End())])
}

// addMutant registers a mutant and returns its ID.
func (e *editor) addMutant(n ast.Node, into string) int {
	e.next++
	was := e.source(n)
	if at := strings.IndexByte(was, '\n'); at >= 0 {
		was = was[:at] + "…"
	}
	e.mutants = append(e.mutants, mutant{id: e.next, where: e.fset.Position(n.Pos()), what: was + "  →  " + into})
	return e.next
}

// wrap inserts text before and after an expression.
func (e *editor) wrap(n ast.Node, before, after string) {
	depth := len(e.edits)
	from, to := e.offset(n.Pos()), e.offset(n.End())
	e.edits = append(e.edits, edit{from, from, before, depth}, edit{to, to, after, -depth})
}

// apply returns the source with all edits applied. It adds the required import on the line of the
// package clause, which preserves line numbers.
func (e *editor) apply(file *ast.File, module string) []byte {
	at := e.offset(file.Name.End())
	e.edits = append(e.edits, edit{at, at, "; import mutant " + fmt.Sprintf("%q", module+"/"+switchesPath), 0})
	slices.SortStableFunc(e.edits, func(a, b edit) int {
		if a.from != b.from {
			return a.from - b.from
		}
		return a.order - b.order
	})
	var out bytes.Buffer
	done := 0
	for _, c := range e.edits {
		out.Write(e.text[done:c.from])
		out.WriteString(c.text)
		done = c.to
	}
	out.Write(e.text[done:])
	return out.Bytes()
}
