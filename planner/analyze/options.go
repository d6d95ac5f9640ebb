package analyze

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
)

type optionTarget int

const (
	forSource optionTarget = iota
	forSink
	forProgram
)

// otherOptions maps the option names of other tools to their rainsql equivalents, for hints.
var otherOptions = map[string]string{
	"delim": "delimiter", "fieldsep": "delimiter", "sep": "delimiter", "separator": "delimiter",
	"na": "null", "na_values": "null", "null_value": "null", "nullstr": "null", "nullvalue": "null",
	"charset": "encoding", "dtypes": "columns", "dtype": "columns", "schema": "columns", "types": "columns",
	"comments": "comment", "quotechar": "quote", "escapechar": "escape", "skip_rows": "skip", "skiprows": "skip",
}

var optionNames = map[optionTarget][]string{
	forSource: {"format", "header", "delimiter", "quote", "null", "columns", "on_error", "skip", "comment", "escape",
		"encoding", "sheet", "member", "key", "delete", "snapshot"},
	forSink: {"format", "header", "delimiter", "quote", "null", "mode", "partition_by", "key", "delete", "roll",
		"sheet", "escape_formulas"},

	forProgram: {"columns", "format", "header", "delimiter", "quote", "null", "on_error", "timeout"},
}

// acceptedOptions returns the names of the options that are valid for path.
func acceptedOptions(path string, use optionTarget) []string {
	switch d := registry.Lookup(path); {
	case d.Files:
		return optionNames[use]
	case use == forSink:
		return d.SinkOptions
	default:
		return d.SourceOptions
	}
}

// bindOptions binds the options of a source or sink.
func (a *Analyzer) bindOptions(o *ast.Options, known []string) connect.Options {
	var out connect.Options
	if o == nil {
		return out
	}
	seen := map[string]bool{}
	for _, opt := range o.List {
		name := strings.ToLower(opt.Name.Text)
		if seen[name] {
			a.errorf(opt, "", "option %q is specified more than once", name)
			continue
		}
		seen[name] = true
		a.bindOption(&out, opt, name, known)
	}
	return out
}

func (a *Analyzer) bindOption(out *connect.Options, opt *ast.Option, name string, known []string) {
	if !slices.Contains(known, name) {
		hint := "valid choices are " + strings.Join(known, ", ")
		if near := cmp.Or(otherOptions[name], suggest.Nearest(name, known)); slices.Contains(known, near) {
			hint = fmt.Sprintf("did you mean %q?", near)
		} else if len(known) == 0 {
			hint = ""
		}
		a.errorf(opt.Name, hint, "unknown option %q", opt.Name.Text)
		return
	}
	if name == "columns" {
		a.bindColumnsOption(out, opt)
		return
	}
	switch name {
	case "partition_by":
		out.PartitionBy = a.columnNamesOption(opt, "country")
		return
	case "key":
		out.Key = a.columnNamesOption(opt, "id")
		return
	case "delete", "snapshot": // these affect the plan, and the connector does not see them
		return
	}
	text, ok := a.optionText(opt)
	if !ok {
		return
	}
	switch name {
	case "format":
		out.Format = strings.ToLower(text)
	case "header", "escape_formulas":
		b := strings.EqualFold(text, "true")
		if !b && !strings.EqualFold(text, "false") {
			a.errorf(opt, "write true or false", "invalid value: %s = %s", name, text)
		}
		if name == "header" {
			out.Header = &b
		} else {
			out.EscapeFormulas = b
		}
	case "delimiter":
		out.Delimiter = &text
	case "quote":
		out.Quote = &text
	case "null":
		out.Null = &text
	case "escape":
		out.Escape = &text
	case "comment":
		out.Comment = &text
	case "skip":
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			a.errorf(opt, "specify the number of lines before the header, such as skip = 3",
				"invalid value: skip = %s", text)
		}
		out.Skip = &n
	case "encoding":
		out.Encoding = strings.ToLower(text)
		if !slices.Contains(connect.Encodings(), out.Encoding) {
			a.errorf(opt, "valid choices are "+strings.Join(connect.Encodings(), ", ")+
				"; convert other encodings with iconv -f NAME -t UTF-8", "unknown encoding '%s'", text)
		}
	case "on_error":
		out.OnError = strings.ToLower(text)
		if _, err := out.ErrorPolicy(); err != nil {
			a.errorf(opt, "", "%s", err)
		}
	case "sheet":
		out.Sheet = text
	case "member":
		out.Member = text
	case "roll":
		out.Roll = text
		if _, _, err := ParseRoll(text); err != nil {
			a.errorf(opt, "", "%s", err)
		}
	case "mode":
		out.Mode = strings.ToLower(text)
		if _, err := out.WriteMode(); err != nil {
			a.errorf(opt, "", "%s", err)
		}
	default:
		if out.Custom == nil {
			out.Custom = map[string]string{}
		}
		out.Custom[name] = text
	}
}

// columnNamesOption returns the value of an option that is a list of column names.
func (a *Analyzer) columnNamesOption(opt *ast.Option, example string) (names []string) {
	for _, n := range opt.Names {
		names = append(names, n.Text)
	}
	if n, ok := opt.Value.(*ast.Ref); ok {
		names = []string{n.Name.Text}
	}
	if len(names) == 0 {
		a.errorf(opt, "write "+strings.ToLower(opt.Name.Text)+" = ("+example+")", "%s requires a list of column names",
			strings.ToLower(opt.Name.Text))
	}
	return names
}

func (a *Analyzer) bindColumnsOption(out *connect.Options, opt *ast.Option) {
	if opt.Columns == nil {
		a.errorf(opt, "write columns = (name TYPE, …)", "the columns option requires a list of names and types")
		return
	}
	for _, c := range opt.Columns {
		t, ok := a.bindType(c.Type)
		if !ok {
			continue
		}
		if _, dup, _ := out.Columns.Index(c.Name.Text); dup {
			a.errorf(c.Name, "", "column %q is specified more than once", c.Name.Text)
			continue
		}
		out.Columns = append(out.Columns, types.Field{Name: c.Name.Text, Type: t})
	}
}

func (a *Analyzer) bindType(t *ast.TypeName) (types.Type, bool) {
	text, _ := cutPrecision(t.Text)
	if a.usesPostgresNames() {
		text = postgresTypeText(text)
	}
	got, err := types.Parse(text)
	if err != nil {
		hint := ""
		if near := suggest.Nearest(t.Text, types.Names()); near != "" {
			hint = fmt.Sprintf("did you mean %s?", near)
		}
		msg := fmt.Sprintf("unknown type %s", t.Text)
		if strings.ContainsAny(t.Text, "(<[") {
			msg = err.Error()
		}
		a.errorf(t, hint, "%s", msg)
		return types.Type{}, false
	}
	return got, true
}

// optionText returns the value of an option as a string. The value may be written as a string, a
// number or a word.
func (a *Analyzer) optionText(o *ast.Option) (string, bool) {
	if o.Value == nil {
		a.errorf(o, "", "option %q takes a single value", o.Name.Text)
		return "", false
	}
	return a.constantText(o.Value)
}

// constantText returns a literal or parameter as a string. It is used for options, settings and
// durations.
func (a *Analyzer) constantText(e ast.Expr) (string, bool) {
	switch e := e.(type) {
	case *ast.StringLit:
		return e.Value, true
	case *ast.NumberLit:
		return strings.ReplaceAll(e.Text, "_", ""), true
	case *ast.UnitLit:
		return e.Text, true
	case *ast.BoolLit:
		return fmt.Sprint(e.Value), true
	case *ast.Ref:
		return e.Name.Text, true
	case *ast.IntervalLit:
		return e.Value + " " + e.Unit, true
	case *ast.Param:
		return a.paramValue(e)
	case *ast.Unary:
		if n, ok := e.X.(*ast.NumberLit); ok && e.Op == "-" {
			return "-" + n.Text, true
		}
	case *ast.Cast: // as in LIMIT $1::INT
		return a.constantText(e.X)
	case *ast.Paren:
		return a.constantText(e.X)
	}
	a.errorf(e, "write a literal", "expected a constant, found an expression")
	return "", false
}

func (a *Analyzer) paramValue(p *ast.Param) (string, bool) {
	v, ok := a.params[p.Name]
	if !ok {
		v, ok = a.Typed.constant(p.Name)
	}
	if !ok {
		hint := fmt.Sprintf("pass --param %s=VALUE, or \\set $%s VALUE at the prompt", p.Name, p.Name)
		if near := suggest.Nearest(p.Name, slices.Sorted(maps.Keys(a.params))); near != "" {
			hint = fmt.Sprintf("did you mean $%s? Otherwise, %s", near, hint)
		}
		a.report(errkind.UndefinedParameter, p, hint, "no value for parameter $%s", p.Name)
	}
	return v, ok
}

// bindPath evaluates a path and reports an error if it is empty.
func (a *Analyzer) bindPath(t *ast.Text) (string, bool) {
	v, ok := a.constantText(t.Value)
	if ok && strings.TrimSpace(v) == "" {
		a.errorf(t, "", "path is empty")
		return "", false
	}
	return v, ok
}

// pathText is like bindPath, but reports no errors.
func (a *Analyzer) pathText(t *ast.Text) string {
	switch e := t.Value.(type) {
	case *ast.StringLit:
		return e.Value
	case *ast.Param:
		return a.params[e.Name]
	}
	return ""
}
