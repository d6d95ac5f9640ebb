package dag

import (
	"reflect"

	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
)

// IsRepeatable reports whether the graph returns the same rows every time it runs. The graph must
// read fixed versions of its files, call no function such as random() or now(), and run no external
// program.
func (g *Graph) IsRepeatable() bool {
	for _, st := range g.Stages {
		for _, o := range st.Ops {
			switch s := o.Spec.(type) {
			case *Exec, *Stateful:
				return false
			case *Scan:
				in := g.Input(s.Path)
				if in == nil || slices.ContainsFunc(in.Files, mayChangeUnseen) {
					return false
				}
			}
			if hasChangingExpr(reflect.ValueOf(o.Spec)) {
				return false
			}
		}
	}
	return true
}

// mayChangeUnseen reports whether the file's content can change without a change in its version.
// This can happen with web servers that provide only a modification time.
func mayChangeUnseen(f InputFile) bool {
	return registry.Lookup(f.Name).Versioned && !connect.IsExactVersion(f.Version)
}

var exprType = reflect.TypeFor[expr.Expr]()

// hasChangingExpr reports whether v contains an expression whose value can differ between queries.
// It uses reflection so that new operators are covered automatically.
func hasChangingExpr(v reflect.Value) bool {
	if t := v.Type(); t == exprType || t.Kind() == reflect.Pointer &&
		t.Elem().PkgPath() == exprType.PkgPath() && t.Implements(exprType) {
		return !v.IsNil() && expr.ChangesBetweenQueries(v.Interface().(expr.Expr))
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return !v.IsNil() && hasChangingExpr(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() && hasChangingExpr(v.Field(i)) {
				return true
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			if hasChangingExpr(v.Index(i)) {
				return true
			}
		}
	}
	return false
}
