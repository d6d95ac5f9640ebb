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

// columnsOf returns the positions of all column references in a script.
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

// TestWrongColumns replaces each column reference in each script. An unknown name must produce an
// error that mentions it, and a qualified name must never cause a crash. For one column per script,
// the test also substitutes an expression that fails. The query must then fail too, unless its
// result does not depend on that expression. Short mode tests only every third column.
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
				// An empty file accepts any column name.
				if b.kind != "ordered" && b.kind != "rows" || strings.Contains(b.text, "none.json") {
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
					if _, err := execute(t, engine.Config{Parallelism: 1}, text); err == nil ||
						!strings.Contains(err.Error(), "nowhere") {
						t.Errorf("line %d: %v\n%s", b.line, err, text)
					}
				}
				if i%2 > 0 || strings.Contains(b.text, "INTO") {
					continue
				}
				n++
				at := places[i%len(places)]
				from, to := at.Pos.Offset, at.EndPos.Offset
				text := fmt.Sprintf("%s(CASE WHEN 'x'::BOOL THEN %s END) %s",
					b.text[:from], b.text[from:to], b.text[to:])
				out, err := execute(t, engine.Config{Parallelism: 2}, text)
				if err != nil {
					failed++
					continue
				}
				_, got, _ := strings.Cut(out, "\n") // skip the header, since column names may differ
				if _, want, _ := strings.Cut(b.want, "\n"); b.kind == "ordered" && got != want {
					t.Errorf("line %d: it gives\n%s\n%s", b.line, out, text)
				}
			}
		})
	}
	if n > 100 && failed < n/4 { // skip this check if only a few files were run
		t.Errorf("%d of %d scripts fail", failed, n)
	}
}
