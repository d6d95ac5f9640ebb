package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// The source of an INSERT is bound before its target. Two kinds of sources would change values if
// they chose their own types: VALUES, which converts a column to a common type, and the CSV file of
// COPY, whose types are inferred. This file gives them the types of the target instead.

// An insertSource is the VALUES list or the file that the current INSERT reads directly.
type insertSource struct {
	node    ast.Node
	columns types.Schema // the target of each column of the source
}

// noteInsertSource sets a.inserted for a pipeline that ends with v.
func (a *Analyzer) noteInsertSource(p *ast.Pipeline, v *ast.Insert) {
	a.inserted = insertSource{}
	var source ast.Node
	if values, ok := p.Verbs[0].(*ast.Values); ok && len(p.Verbs) == 2 && !v.ByName &&
		len(values.Rows)+len(values.Packed) > 1 {
		source = values
	} else if v.IsCopy {
		source = p.From.Path
	} else {
		return
	}
	defer func(n int) { a.diags.List = a.diags.List[:n] }(len(a.diags.List)) // bindInsert reports the errors
	file, ok := a.insertedFile(v)
	if !ok {
		return
	}
	stored, err := a.catalog.Table(a.ctx, file, connect.Options{})
	if err != nil {
		return
	}
	positions, _ := a.insertedPositions(&changedTable{schema: stored.Schema}, v.Columns)
	for _, at := range positions {
		a.inserted.columns = append(a.inserted.columns, stored.Schema[at])
	}
	a.inserted.node = source
}

// targetType returns the type of the column that receives column i of v. ok is false if v is not
// the source of an INSERT.
func (s insertSource) targetType(v *ast.Values, i int) (t types.Type, ok bool) {
	if s.node != ast.Node(v) || i >= len(s.columns) {
		return t, false
	}
	return s.columns[i].Type, true
}

// copyOptions returns the options with which COPY reads a file, so that text and numbers are stored
// exactly as they are written.
func (a *Analyzer) copyOptions(file string, o connect.Options) connect.Options {
	targets := a.inserted.columns
	found, err := a.catalog.Table(a.ctx, file, o)
	if err != nil || found.Options.Format != "csv" && found.Options.Format != "tsv" {
		return o
	}
	// If all values are text, a header can be recognized only by its names.
	isAmbiguous := !slices.ContainsFunc(found.Schema, func(f types.Field) bool {
		return f.Type.Kind != types.String ||
			slices.ContainsFunc(targets, func(t types.Field) bool { return strings.EqualFold(t.Name, f.Name) })
	})
	if o.Header == nil && (isAmbiguous || a.env.dialect == postgresDialect) {
		o.Header = new(false)
		if found, err = a.catalog.Table(a.ctx, file, o); err != nil {
			return o
		}
	}
	for i, f := range found.Schema[:min(len(found.Schema), len(targets))] {
		switch t := targets[i].Type; {
		case slices.Contains(o.Columns.Names(), f.Name):
		case t.Kind == types.String, t.Kind == types.Json, t.Kind == types.Decimal:
			o.Columns = append(slices.Clip(o.Columns), types.Field{Name: f.Name, Type: types.STRING})
		case t.IsInt():
			o.Columns = append(slices.Clip(o.Columns), types.Field{Name: f.Name, Type: types.INT})
		}
	}
	return o
}
