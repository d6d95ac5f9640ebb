package analyze

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/gen/nexmark"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A TableFunction is a function that can be used as a source in FROM.
type TableFunction struct {
	Name string
	Call string // usage string

	bind func(*Analyzer, *ast.Source) *boundTable
}

// TableFunctions returns all table functions, most common first.
func TableFunctions() []TableFunction {
	return []TableFunction{
		{"range", "range(from, to [, step])", (*Analyzer).bindRange},
		{"generate_series", "generate_series(from, to [, step])", (*Analyzer).bindGenerateSeries},
		{"nexmark", "nexmark(events = n)", (*Analyzer).bindNexmark},
		{"read_csv", "read_csv(path)", readFunction("csv")},
		{"read_json", "read_json(path)", readFunction("json")},
		{"read_parquet", "read_parquet(path)", readFunction("parquet")},
		{"json_each", "json_each(json)", jsonRowFunction("json_extract")},
		{"json_each_text", "json_each_text(json)", jsonRowFunction("json_extract_string")},
	}
}

var tableFunctionAliases = map[string]string{
	"read_csv_auto": "read_csv", "read_json_auto": "read_json", "parquet_scan": "read_parquet",
	"jsonb_each": "json_each", "jsonb_each_text": "json_each_text",
}

func (a *Analyzer) bindTableFunction(s *ast.Source) *boundTable {
	if s.Schema != nil {
		if !catalogSchemas[strings.ToLower(s.Schema.Text)] {
			return a.bindNamedSource(s)
		}
		if len(s.Call.List) == 0 {
			if t, ok := a.bindCatalogTable(s, strings.ToLower(s.Name.Text)); ok {
				return t
			}
		}
		bare, name := *s, *s.Name
		name.Text = name.Text[len(s.Schema.Text)+1:]
		bare.Schema, bare.Name = nil, &name
		s = &bare
	}
	var names, calls []string
	for _, f := range TableFunctions() {
		if name := strings.ToLower(s.Name.Text); cmp.Or(tableFunctionAliases[name], name) == f.Name && !s.Ordinality {
			return f.bind(a, s)
		}
		names, calls = append(names, f.Name), append(calls, f.Call)
	}
	if t, ok := a.bindRowFunction(s, strings.ToLower(s.Name.Text)); ok {
		return t
	}
	if a.env.lets.get(s.Name.Text) != nil {
		a.errorf(s.Call, "move the options into the LET, after the path", "options can only follow a path, not a name")
		return unknownTable()
	}
	hint := "the table functions are " + strings.Join(calls[:len(calls)-1], ", ") + " and " + calls[len(calls)-1]
	if near := suggest.Nearest(s.Name.Text, names); near != "" {
		hint = fmt.Sprintf("did you mean %s?", near)
	}
	if strings.HasPrefix(strings.ToLower(s.Name.Text), "read_") { // DuckDB has more of these
		hint = "use the path as the table, as in FROM './file.csv'"
	}
	a.report(errkind.UndefinedFunction, s.Name, hint, "table function %q does not exist", s.Name.Text)
	return unknownTable()
}

// bindRange binds range(a, b [, step]), a series of numbers or timestamps that excludes its end.
func (a *Analyzer) bindRange(s *ast.Source) *boundTable {
	if slices.ContainsFunc(s.Call.List, func(arg *ast.Argument) bool { return a.isComputed(arg.Value) }) {
		return a.bindSeries(s, "range", "value")
	}
	return a.newRange(s, "range", "value", false)
}

// isComputed reports whether an argument of range is anything but the text of an integer.
func (a *Analyzer) isComputed(e ast.Expr) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ref:
		return a.hasOuterColumn("", e.Name.Text)
	case *ast.UnitLit, *ast.IntervalLit:
		return true
	case *ast.Cast:
		return e.Type.Text == "INTERVAL" || !isLiteralText(e)
	}
	return !isLiteralText(e)
}

// rangeArgumentNames lists the names accepted for each positional argument. Other names are
// rejected because they would suggest a different order.
var rangeArgumentNames = [][]string{{"start", "from"}, {"stop", "end", "to"}, {"step", "by"}}

// newRange binds the series of integers from the first argument to the second. The end is included
// if the "last" flag is set.
func (a *Analyzer) newRange(s *ast.Source, function, name string, last bool) *boundTable {
	args := []int64{0, 0, 1}
	given := s.Call.List
	if len(given) < 1 || len(given) > 3 {
		end := "excluded"
		if last {
			end = "included"
		}
		a.errorf(s.Call, fmt.Sprintf("write %s(from, to); the upper bound is %s", function, end),
			"%s takes 1 to 3 arguments, not %d", function, len(given))
		return unknownTable()
	}
	for i, arg := range given {
		at := i
		if len(given) == 1 {
			at = 1
		}
		if arg.Name != nil && !slices.Contains(rangeArgumentNames[at], strings.ToLower(arg.Name.Text)) {
			a.errorf(arg, "", "%s takes its arguments by position: from, to, step", function)
			return unknownTable()
		}
		n, ok := a.parseInteger(arg.Value, "each argument of "+function)
		if !ok {
			return unknownTable()
		}
		args[at] = n
	}
	if args[2] == 0 {
		a.errorf(given[2], "", "the step of %s cannot be 0", function)
		return unknownTable()
	}
	closed := false
	switch {
	case !last:
	case args[1] == math.MaxInt64, args[1] == math.MinInt64:
		closed = true
	case args[2] > 0:
		args[1]++
	default:
		args[1]--
	}
	col := a.newColumn(name, types.INT)
	return &boundTable{
		node: &logical.Range{From: args[0], To: args[1], Step: args[2], Closed: closed, Out: []logical.Column{col}},
		scope: &scope{
			source: function, entries: []scopeEntry{{table: function, name: name, synonym: function, col: col}},
		},
	}
}

// bindGenerateSeries binds generate_series(a, b [, step]), a series of numbers or timestamps that
// includes its end. The column is named after the source's alias.
func (a *Analyzer) bindGenerateSeries(s *ast.Source) *boundTable {
	name := "value"
	if s.Alias != nil {
		name = s.Alias.Text
	}
	if !slices.ContainsFunc(s.Call.List, func(arg *ast.Argument) bool {
		return arg.Name != nil || !isNumberLiteral(arg.Value)
	}) {
		return a.newRange(s, "generate_series", name, true)
	}
	return a.bindSeries(s, "generate_series", name)
}

// bindSeries binds range or generate_series by unnesting the list that the scalar function returns.
func (a *Analyzer) bindSeries(s *ast.Source, function, name string) *boundTable {
	args := make([]ast.Expr, len(s.Call.List))
	for i, arg := range s.Call.List {
		if arg.Name != nil {
			a.errorf(arg, "write "+function+"(from, to, step)", "%s does not accept named arguments", function)
			return unknownTable()
		}
		args[i] = arg.Value
	}
	if _, times := args[0].(*ast.TypedLit); times && len(args) == 2 {
		a.errorf(s.Call, "add a step: "+function+"(from, to, 1h)", "a series of dates or timestamps requires a step")
		return unknownTable()
	}
	t := &boundTable{node: &logical.Values{Rows: 1}, scope: &scope{}}
	before := len(a.diags.List)
	a.bindUnnest(t, &ast.Unnest{Span: s.Call.Span, Alias: &ast.Name{Text: name},
		Expr: &ast.Call{Span: s.Call.Span, Name: ast.Name{Span: s.Name.Span, Text: function}, Args: args}})
	if len(a.diags.List) > before {
		return unknownTable()
	}
	t.scope.source = function
	for i := range t.scope.entries {
		t.scope.entries[i].table, t.scope.entries[i].synonym = function, function
	}
	return t
}

// isNumberLiteral reports whether e is a numeric literal with an optional sign.
func isNumberLiteral(e ast.Expr) bool {
	if minus, ok := e.(*ast.Unary); ok {
		e = minus.X
	}
	_, ok := e.(*ast.NumberLit)
	return ok
}

// bindNexmark binds nexmark(events = …), which takes only named arguments.
func (a *Analyzer) bindNexmark(s *ast.Source) *boundTable {
	t := nexmark.Table{Events: -1, Rate: nexmark.Rate, Seed: 1}
	before := len(a.diags.List)
	seen := map[string]bool{}
	for _, arg := range s.Call.List {
		if arg.Name != nil && seen[strings.ToLower(arg.Name.Text)] {
			a.errorf(arg, "", "%s is specified more than once", arg.Name.Text)
			continue
		}
		a.bindNexmarkArgument(&t, arg, seen)
	}
	if len(a.diags.List) > before {
		return unknownTable()
	}
	if t.Events < 0 {
		a.errorf(s.Call, "write nexmark(events = 100000)", "nexmark requires the events argument")
		return unknownTable()
	}
	if err := t.Check(); err != nil {
		a.errorf(s.Call, "", "%s", err)
		return unknownTable()
	}
	n := &logical.Nexmark{Table: t}
	sc := &scope{source: "nexmark"}
	for i, f := range t.Schema() {
		col := a.newColumn(f.Name, f.Type)
		n.Out, n.Chosen = append(n.Out, col), append(n.Chosen, i)
		sc.entries = append(sc.entries, scopeEntry{table: "nexmark", name: f.Name, col: col})
	}
	return &boundTable{node: n, scope: sc}
}

func (a *Analyzer) bindNexmarkArgument(t *nexmark.Table, arg *ast.Argument, seen map[string]bool) {
	const known = "valid arguments are events, rate, seed and kind"
	if arg.Name == nil {
		a.errorf(arg, known, "nexmark only accepts named arguments")
		return
	}
	name := strings.ToLower(arg.Name.Text)
	seen[name] = true
	switch name {
	case "events", "rate", "seed":
		n, ok := a.parseInteger(arg.Value, name)
		switch {
		case !ok:
		case n < 0:
			a.errorf(arg, "", "%s cannot be negative", name)
		case name == "events":
			t.Events = n
		case name == "rate":
			t.Rate = n
		default:
			t.Seed = uint64(n)
		}
	case "kind":
		if text, ok := a.constantText(arg.Value); ok {
			t.Kind = strings.ToLower(text)
		}
	default:
		a.errorf(arg.Name, known, "nexmark has no argument %q", arg.Name.Text)
	}
}
