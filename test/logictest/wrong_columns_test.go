package logictest

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
)

// columnsOf returns where a script names columns.
func columnsOf(script *ast.Script) (places []ast.Span) {
	var visit func(v reflect.Value)
	visit = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer, reflect.Interface:
			if v.IsNil() {
				return
			}
			switch n := v.Interface().(type) {
			case *ast.Ref:
				places = append(places, n.Span)
			case *ast.Column:
				places = append(places, n.Span)
			default:
				visit(v.Elem())
			}
		case reflect.Struct:
			for i := range v.NumField() {
				if v.Type().Field(i).IsExported() {
					visit(v.Field(i))
				}
			}
		case reflect.Slice:
			for i := range v.Len() {
				visit(v.Index(i))
			}
		}
	}
	visit(reflect.ValueOf(script))
	return places
}

// TestWrongColumns changes each column of each script: an unknown name is an error that names it, wherever it stands, and a name with a table never ends the
// program. A value that cannot be computed is an error too, unless the rows do without it: that is tried with one column a script.
// Short runs leave out two of three columns.
func TestWrongColumns(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.test")
	if err != nil {
		t.Fatal(err)
	}
	n, failed := 0, 0
	for _, p := range paths {
		blocks, err := read(p)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(strings.TrimSuffix(filepath.Base(p), ".test"), func(t *testing.T) {
			t.Chdir(t.TempDir())
			for i := range blocks {
				b := &blocks[i]
				if b.kind == "file" {
					run(t, b)
				}
				if b.kind != "ordered" && b.kind != "rows" || strings.Contains(b.text, "none.json") { // a file without rows has any column
					continue
				}
				script, err := parser.Parse("test.rql", b.text)
				if err != nil {
					t.Fatal(err)
				}
				places := columnsOf(script)
				if len(places) == 0 {
					continue
				}
				for j, at := range places {
					if testing.Short() && (i+j)%3 != 0 {
						continue
					}
					text := b.text[:at.Pos.Offset] + "nowhere " + b.text[at.EndPos.Offset:]
					if _, err := execute(t, engine.Config{Parallelism: 1}, text); err == nil || !strings.Contains(err.Error(), "nowhere") {
						t.Errorf("line %d: %v\n%s", b.line, err, text)
					}
				}
				if i%2 > 0 || strings.Contains(b.text, "INTO") {
					continue
				}
				n++
				at := places[i%len(places)]
				from, to := at.Pos.Offset, at.EndPos.Offset
				text := fmt.Sprintf("%s(CASE WHEN 'x'::BOOL THEN %s END) %s", b.text[:from], b.text[from:to], b.text[to:])
				out, err := execute(t, engine.Config{Parallelism: 2}, text)
				if err != nil {
					failed++
					continue
				}
				_, got, _ := strings.Cut(out, "\n") // the names of columns may differ
				if _, want, _ := strings.Cut(b.want, "\n"); b.kind == "ordered" && got != want {
					t.Errorf("line %d: it gives\n%s\n%s", b.line, out, text)
				}
			}
		})
	}
	if n > 100 && failed < n/4 { // not of a few files
		t.Errorf("%d of %d scripts fail", failed, n)
	}
}
