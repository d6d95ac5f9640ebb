// Package jobfiles determines from the query text which files a continuous job follows and writes.
// It opens no files, so it is cheap enough to compare all jobs in a cluster whenever one is
// created.
package jobfiles

import (
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
	"github.com/rainsql/rainsql/planner/analyze"
)

// Files lists the paths that a job uses.
type Files struct {
	Follows  []string // paths that are followed as streams, which may be globs
	Writes   []string // targets of INTO, TEE INTO, LATE INTO and REJECTS INTO; directories end in "/"
	Replaces []string // subset of Writes that every epoch rewrites (updating results)
	Connects []string // URLs of sources and targets that are not files

	RunsProgram bool // the query uses TRANSFORM USING EXEC
}

// InText returns the files used by the job with the given query text. The result is empty if the
// text cannot be parsed.
func InText(text string, params map[string]string) Files {
	script, err := parser.Parse("", text)
	if err != nil || len(script.Statements) == 0 {
		return Files{}
	}
	r := fileCollector{params: params, lets: map[string]*ast.Pipeline{}, visited: map[*ast.Pipeline]rowFlow{}}
	r.files.RunsProgram = runsProgram(text)
	for _, st := range script.Statements {
		switch b := st.Body.(type) {
		case *ast.Let:
			r.lets[strings.ToLower(b.Name.Text)] = b.Value
		case *ast.Pipeline:
			r.pipeline(b)
		case *ast.CreateView:
			r.pipeline(b.Value)
			r.files.Writes = append(r.files.Writes, analyze.MaterializedViewPath(b.Name))
		}
	}
	return r.files
}

// runsProgram reports whether text uses USING EXEC. It scans tokens so that it also finds uses in
// subqueries and functions.
func runsProgram(text string) bool {
	tokens, _ := lex.Tokens("", text)
	tokens = slices.DeleteFunc(tokens, func(t lexer.Token) bool { return t.Type == lex.Comment })
	for i := 2; i < len(tokens); i++ {
		isWord := func(back int, word string) bool {
			return tokens[i-back].Type != lex.String && strings.EqualFold(tokens[i-back].Value, word)
		}
		if isWord(2, "USING") && isWord(1, "EXEC") && (tokens[i].Type == lex.String || tokens[i].Type == lex.Param) {
			return true
		}
	}
	return false
}

type fileCollector struct {
	visited map[*ast.Pipeline]rowFlow // cache that avoids revisiting a LET each time it is used

	params map[string]string
	lets   map[string]*ast.Pipeline
	depth  int // nesting depth of pipelines
	files  Files
}

// maxLetDepth limits the length of a chain of LETs that refer to each other.
const maxLetDepth = 200

// A rowFlow describes how the rows of a pipeline arrive. It approximates what package incremental
// derives from the plan.
type rowFlow struct {
	follows bool
	kept    bool     // each epoch yields the full result
	times   []string // lowercase names of the EVENT TIME columns
	windows []string // lowercase names of the columns that identify a window; empty if there is no window
}

func (r *fileCollector) pipeline(p *ast.Pipeline) rowFlow {
	if flow, ok := r.visited[p]; ok || r.depth >= maxLetDepth {
		return flow
	}
	r.visited[p] = rowFlow{} // stops recursion if a LET refers to itself
	r.depth++
	defer func() { r.depth-- }()
	now := r.source(p.From)
	for _, v := range p.Verbs {
		now = r.verb(v, now)
	}
	r.visited[p] = now
	return now
}

func (r *fileCollector) source(s *ast.Source) rowFlow {
	var of rowFlow
	switch {
	case s == nil:
		return of
	case s.Path != nil:
		if path := r.path(s.Path); path != "" && !registry.Lookup(path).Files {
			r.files.Connects = append(r.files.Connects, path)
		}
		if path := r.path(s.Path); s.Follow && path != "" {
			of.follows = true
			if of.kept = r.followsTable(path, s.Options); !of.kept {
				r.files.Follows = append(r.files.Follows, path)
			}
			of.kept = of.kept || r.option(s.Options, "key") != nil
		}
		if s.Rejects != nil {
			r.addSink(s.Rejects.Sink, false)
		}
	case s.Sub != nil:
		of = r.pipeline(s.Sub)
	case s.Call == nil:
		name := s.Name
		if s.Stdin != nil {
			name = s.Stdin
		}
		if let := r.lets[strings.ToLower(name.Text)]; let != nil {
			of = r.pipeline(let)
		}
	}
	if s.Event != nil {
		return r.verb(s.Event, of)
	}
	return of
}

func (r *fileCollector) verb(v ast.Verb, now rowFlow) rowFlow {
	switch v := v.(type) {
	case *ast.Emit:
		now.kept = now.kept || now.follows && v.On != "CLOSE"
	case *ast.EventTime:
		now.times = []string{strings.ToLower(v.Column.Text)}
		if v.Late != nil {
			r.addSink(v.Late, false)
		}
	case *ast.Tee:
		r.addSink(v.Sink, now.kept)
	case *ast.Into:
		r.addSink(v.Sink, now.kept)
	case *ast.Join:
		other, kind := r.source(v.Source), strings.ToUpper(v.Kind)
		onlyGrows := !v.Asof && (kind == "" || kind == "INNER" || kind == "CROSS" || kind == "SEMI")
		isBounded := now.hasTimeIn(v.On) && other.hasTimeIn(v.On)
		now.kept = now.kept || other.kept ||
			!isBounded && (other.follows && !onlyGrows || now.follows && (kind == "RIGHT" || kind == "FULL"))
		now.times = slices.Concat(now.times, other.times)
		now.follows = now.follows || other.follows
	case *ast.EmitChanges:
		now.kept = false
	case *ast.Sort:
		now.kept = now.kept || now.follows && len(now.windows) == 0 &&
			(v.Keys[0].Dir == "DESC" || !now.hasTimeIn(v.Keys[0].Expr))
	case *ast.SetOp:
		for _, in := range v.Inputs {
			other := r.pipeline(in)
			now.follows, now.kept = now.follows || other.follows, now.kept || other.kept
		}
	case *ast.Aggregate:
		if now = now.afterAggregate(append(slices.Clone(v.Keys), v.Alone...)); v.Emit != nil {
			return r.verb(v.Emit, now)
		}
	case *ast.Pivot, *ast.PivotTable:
		if now.follows && len(now.windows) == 0 {
			now.kept = true
		}
	case *ast.Distinct:
		if now.follows && len(v.On) == 0 && len(now.windows) == 0 {
			now.kept = true
		}
	case *ast.Select:
		if keys, grouped := keysOfSelect(v); grouped {
			now = now.afterAggregate(keys)
		}
		now.windows = now.windowColumnsKept(v.Items)
		if v.Distinct && now.follows && len(now.windows) == 0 {
			now.kept = true
		}
	case *ast.Transform:
		now.windows = now.windowColumnsKept(v.Items)
		if v.Distinct && now.follows && len(now.windows) == 0 {
			now.kept = true
		}
	case *ast.Extend:
		now.windows = append(slices.Clone(now.windows), now.windowColumnsKept(v.Items)...)
	case *ast.Rename:
		now.windows = slices.Clone(now.windows)
		for _, re := range v.List {
			if i := slices.Index(now.windows, strings.ToLower(re.From.Name.Text)); i >= 0 {
				now.windows[i] = strings.ToLower(re.To.Text)
			}
		}
	}
	return now
}

// hasTimeIn reports whether an expression refers to a column with a watermark. The expression may
// be nil.
func (now rowFlow) hasTimeIn(e ast.Expr) (found bool) {
	if e == nil {
		return false
	}
	ast.Walk(e, func(x ast.Expr) bool {
		var name string
		switch x := x.(type) {
		case *ast.Ref:
			name = strings.ToLower(x.Name.Text)
		case *ast.Field:
			name = strings.ToLower(x.Name.Text)
		}
		found = found || slices.Contains(now.times, name) || slices.Contains(now.windows, name)
		return !found
	})
	return found
}

// afterAggregate returns the flow after an AGGREGATE with the given keys.
func (now rowFlow) afterAggregate(keys []*ast.Item) rowFlow {
	if !now.follows || now.kept {
		return now
	}
	if slices.ContainsFunc(keys, now.isWindowKey) {
		now.windows = []string{"window_start", "window_end"}
	} else if len(now.windows) > 0 {
		now.windows = now.windowColumnsKept(keys)
	}
	now.kept = len(now.windows) == 0
	return now
}

// keysOfSelect returns the grouping keys of v and whether v aggregates its rows.
func keysOfSelect(v *ast.Select) (keys []*ast.Item, grouped bool) {
	if v.GroupBy != nil {
		for _, k := range v.GroupBy.Keys {
			keys = append(keys, &ast.Item{Span: k.Span, Expr: k.Expr})
		}
		return keys, true
	}
	for _, it := range v.Items {
		ast.Walk(it.Expr, func(e ast.Expr) bool {
			c, ok := e.(*ast.Call)
			grouped = grouped || ok && c.Over == nil && expr.IsAggregate(strings.ToLower(c.Name.Text))
			return !grouped
		})
	}
	return nil, grouped || v.Having != nil
}

// isWindowKey reports whether a key is a window that closes.
func (now rowFlow) isWindowKey(k *ast.Item) bool {
	c, ok := k.Expr.(*ast.Call)
	if !ok {
		return false
	}
	name := strings.ToLower(c.Name.Text)
	return name == "tumble" || name == "hop" || name == "cumulate" || name == "session" && len(now.times) > 0
}

// windowColumnsKept returns the output names of the items that pass through a window column.
func (now rowFlow) windowColumnsKept(items []*ast.Item) (names []string) {
	for _, it := range items {
		if it.Star != nil {
			names = append(names, now.windows...)
			continue
		}
		ref, ok := it.Expr.(*ast.Ref)
		if !ok || !slices.Contains(now.windows, strings.ToLower(ref.Name.Text)) {
			continue
		}
		name := ref.Name.Text
		if it.Alias != nil {
			name = it.Alias.Text
		}
		names = append(names, strings.ToLower(name))
	}
	return names
}

// addSink records the file that a sink writes. An updating result replaces the file unless the sink
// uses append mode.
func (r *fileCollector) addSink(s *ast.Sink, kept bool) {
	path := r.path(s.Path)
	if path != "" && !registry.Lookup(path).Files { // several jobs can write to a topic or a database table
		r.files.Connects = append(r.files.Connects, path)
		return
	}
	if path == "" || slices.Contains(r.files.Writes, path) {
		return
	}
	r.files.Writes = append(r.files.Writes, path)
	if kept && !strings.EqualFold(r.optionText(s.Options, "mode"), "append") || r.option(s.Options, "key") != nil {
		r.files.Replaces = append(r.files.Replaces, path)
	}
}

// followsTable reports whether a source with FOLLOW yields the changes of a table.
func (r *fileCollector) followsTable(path string, o *ast.Options) bool {
	if r.option(o, "snapshot") != nil {
		return strings.EqualFold(r.optionText(o, "snapshot"), "true")
	}
	return analyze.IsTableFormat(path, strings.ToLower(r.optionText(o, "format")))
}

// option returns the value of the named option, or nil.
func (r *fileCollector) option(o *ast.Options, name string) ast.Expr {
	if o == nil {
		return nil
	}
	for _, opt := range o.List {
		if opt.Name != nil && strings.EqualFold(opt.Name.Text, name) {
			return opt.Value
		}
	}
	return nil
}

func (r *fileCollector) optionText(o *ast.Options, name string) string {
	switch v := r.option(o, name).(type) {
	case *ast.StringLit:
		return v.Value
	case *ast.BoolLit:
		return strconv.FormatBool(v.Value)
	case *ast.Ref:
		return v.Name.Text
	case *ast.Param:
		return r.params[v.Name]
	}
	return ""
}

func (r *fileCollector) path(t *ast.Text) string {
	if t == nil {
		return ""
	}
	switch v := t.Value.(type) {
	case *ast.StringLit:
		return v.Value
	case *ast.Param:
		return r.params[v.Name]
	}
	return ""
}
