package analyze

import (
	"cmp"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// readOptions maps the options of DuckDB's read functions to the options of a path, where their
// names differ.
var readOptions = map[string]string{"delim": "delimiter", "sep": "delimiter", "nullstr": "null"}

// readFunction returns the binder of a function such as read_csv('path', option = value, …), which
// is another way to write a path with the given format.
func readFunction(format string) func(*Analyzer, *ast.Source) *boundTable {
	return func(a *Analyzer, s *ast.Source) *boundTable {
		args := s.Call.List
		if len(args) == 0 || args[0].Name != nil || !isPathArgument(args[0].Value) {
			a.errorf(s.Call, "to read several files, use a glob such as './{a,b}.csv'",
				"the first argument of %s must be a path in single quotes", s.Name.Text)
			return unknownTable()
		}
		file := *s
		file.Name, file.Call = nil, nil
		file.Path, file.Options = &ast.Text{Span: args[0].Span, Value: args[0].Value}, &ast.Options{Span: s.Call.Span}
		add := func(at ast.Span, name string, value ast.Expr) {
			file.Options.List = append(file.Options.List, &ast.Option{
				Span: at, Name: &ast.Name{Span: at, Text: name}, Value: value,
			})
		}
		for _, arg := range args[1:] {
			if arg.Name == nil {
				a.errorf(arg, "write name = value", "the options of %s must be named", s.Name.Text)
				return unknownTable()
			}
			add(arg.Span, cmp.Or(readOptions[strings.ToLower(arg.Name.Text)], arg.Name.Text), arg.Value)
		}
		// An extension of the same family is more specific: .tsv for CSV, or .jsonl for JSON.
		named := formatOf(a.pathText(file.Path))
		if !strings.HasPrefix(named, format) && (format != "csv" || named != "tsv") {
			add(s.Name.Span, "format", &ast.StringLit{Span: s.Name.Span, Value: format})
		}
		return a.bindFile(&file)
	}
}

func isPathArgument(e ast.Expr) bool {
	switch e.(type) {
	case *ast.StringLit, *ast.Param:
		return true
	}
	return false
}
