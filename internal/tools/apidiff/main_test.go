package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"testing"
)

func enginePackage(t *testing.T, declarations string) []*types.Package {
	t.Helper()
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "engine.go", "package engine\n"+declarations, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(types.Config).Check(modulePrefix+"engine", fset, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return []*types.Package{p}
}

func TestChangesSinceStoredRelease(t *testing.T) {
	file := filepath.Join(t.TempDir(), "v1"+extension)
	if err := writeRelease(file, enginePackage(t, "type Job struct{ Text string }")); err != nil {
		t.Fatal(err)
	}
	released, err := readRelease(file)
	if err != nil {
		t.Fatal(err)
	}
	for now, want := range map[string][]string{
		"type Job struct{ Text, Name string }":             nil,
		"type Task struct{ Text string }; type Job = Task": nil,
		"type Task struct{ Text string }":                  {"v1 engine: Job: removed"},
		"type Job struct{ Query string }":                  {"v1 engine: Job.Text: removed"},
	} {
		if got := incompatibleChanges("v1", released, enginePackage(t, now)); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", now, got, want)
		}
	}
	if got := incompatibleChanges("v1", released, nil); !slices.Equal(got, []string{"v1 engine: package removed"}) {
		t.Errorf("without the package: got %q", got)
	}
}

func TestExceptions(t *testing.T) {
	for exceptions, want := range map[string][]string{
		"":                    {"a", "b"},
		"# reason\na\n":       {"b"},
		"# reason\na\nb\n":    nil,
		"# reason\na\n\nb\n":  {"exception without a reason: b", "b"},
		"# reason\na\nb\nc\n": {"exception that no longer applies: c"},
	} {
		if got := applyExceptions([]string{"a", "b"}, exceptions); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", exceptions, got, want)
		}
	}
}
