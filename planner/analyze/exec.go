package analyze

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/setting"
)

// bindExec binds TRANSFORM USING EXEC 'program' ARGS (…) (options). Without the columns option, the
// program's output has the same columns as its input.
func (a *Analyzer) bindExec(t *boundTable, v *ast.Exec) {
	if a.rejectInView(v.Program, "run programs") {
		t.scope = &scope{poison: true}
		return
	}
	before := len(a.diags.List)
	p := connect.Program{Args: []string{}}
	path, ok := a.bindPath(v.Program)
	if ok {
		p.Path = path
		a.checkProgram(v.Program, path)
	}
	for _, arg := range v.Args {
		if name, ok := arg.(*ast.Ref); ok {
			a.errorf(arg, "strings must be enclosed in single quotes: '"+name.Name.Text+"'",
				"program arguments must be literals, not columns")
			a.markNeedsQuotes()
		} else if text, ok := a.constantText(arg); ok {
			p.Args = append(p.Args, text)
		}
	}
	p.Timeout = a.timeoutOption(v.Options)
	p.Options = a.bindOptions(withoutOption(v.Options, "timeout"), optionNames[forProgram])
	switch p.Options.Format = strings.ToLower(p.Options.Format); p.Options.Format {
	case "":
		p.Options.Format = "jsonl"
	case "jsonl", "csv", "tsv":
	default:
		a.errorf(v.Options, "use 'jsonl', 'csv' or 'tsv'", "format %s is not supported for programs", p.Options.Format)
	}
	if t.scope.poison || len(a.diags.List) > before {
		t.scope = &scope{poison: true}
		return
	}
	a.castUntypedNulls(t)
	p.In = t.scope.schema()
	if p.Out = p.Options.Columns; len(p.Out) == 0 {
		p.Out = p.In
	}
	p.Options.Columns = nil
	for _, f := range append(slices.Clone(p.In), p.Out...) {
		if f.Type.IsNested() && p.Options.Format != "jsonl" {
			a.errorf(v, "use format = 'jsonl'", "column %q has type %s, which %s cannot represent",
				f.Name, f.Type, p.Options.Format)
			t.scope = &scope{poison: true}
			return
		}
	}
	name := repeatedName(p.Out) // output columns are matched by name
	if name == "" && p.Options.Format == "jsonl" {
		name = repeatedName(p.In)
	}
	if name != "" {
		a.errorf(v, "use RENAME or AS to make the names unique",
			"a program requires unique column names, but %q appears more than once", name)
		t.scope = &scope{poison: true}
		return
	}
	n := &logical.Exec{Input: t.node, Program: p}
	n.Cols, _ = t.scope.columns()
	out := &scope{}
	for _, f := range p.Out {
		col := a.newColumn(f.Name, f.Type)
		n.Out = append(n.Out, col)
		out.entries = append(out.entries, scopeEntry{name: f.Name, col: col})
	}
	t.node, t.scope = n, out
}

// checkProgram reports an error if the program cannot be run.
func (a *Analyzer) checkProgram(at ast.Node, path string) {
	err := a.catalog.CheckProgram(path)
	var pe *connect.ProgramError
	switch {
	case errors.As(err, &pe):
		bare := *pe
		bare.Hint = ""
		a.errorf(at, pe.Hint, "%s", bare.Error())
	case err != nil:
		a.errorf(at, "", "%s", err)
	}
}

func repeatedName(s types.Schema) string {
	seen := map[string]bool{}
	for _, f := range s {
		if seen[f.Name] {
			return f.Name
		}
		seen[f.Name] = true
	}
	return ""
}

// timeoutOption returns the value of the timeout option, or 0 if it is missing or invalid.
func (a *Analyzer) timeoutOption(o *ast.Options) time.Duration {
	if o == nil {
		return 0
	}
	for _, opt := range o.List {
		if !strings.EqualFold(opt.Name.Text, "timeout") {
			continue
		}
		text, ok := a.optionText(opt)
		if !ok {
			return 0
		}
		d, err := setting.ParseDuration(text)
		if err != nil || d <= 0 {
			a.errorf(opt, "write a duration such as 30s or 5m", "timeout = %s is not a valid duration", text)
			return 0
		}
		return d
	}
	return 0
}

// withoutOption returns a copy of o without the named option.
func withoutOption(o *ast.Options, name string) *ast.Options {
	if o == nil {
		return nil
	}
	c := *o
	c.List = nil
	for _, opt := range o.List {
		if !strings.EqualFold(opt.Name.Text, name) {
			c.List = append(c.List, opt)
		}
	}
	return &c
}
