package analyze

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/setting"
)

// bindStatement binds one statement. It returns nil after an error.
func (a *Analyzer) bindStatement(body ast.Body) Statement {
	switch b := body.(type) {
	case *ast.Pipeline:
		if n := len(b.Verbs); n > 0 {
			if into, ok := b.Verbs[n-1].(*ast.Into); ok && into.Table != nil {
				return a.bindCreateTable(b, into)
			}
			if v, ok := b.Verbs[n-1].(*ast.Insert); ok {
				b = a.flagDefaults(b)
				a.noteInsertSource(b, v)
				a.Typed.findInserted(b)
			}
		}
		return a.bindQueryStatement(b)
	case *ast.Let:
		return a.bindDefinition(b, false)
	case *ast.CreateView:
		if b.Materialized {
			return a.bindCreateMaterializedView(b)
		}
		return a.bindCreateView(b)
	case *ast.Explain:
		return a.bindExplain(b)
	case *ast.Describe:
		if t := a.bindSource(b.Source); t != nil && !t.scope.poison {
			return &Describe{Schema: t.scope.schema()}
		}
	case *ast.Show:
		return a.bindShow(b)
	case *ast.Setting:
		return a.bindSetting(b)
	case *ast.Summarize:
		if m := a.bindSummarize(b); m != nil {
			return m
		}
	case *ast.CreateFunction:
		return a.bindCreateFunction(b)
	case *ast.CreateIndex:
		return a.bindCreateIndex(b)
	case *ast.Modify:
		return a.bindModify(b)
	case *ast.Alter:
		return a.bindAlter(b)
	case *ast.Refresh:
		return a.bindRefresh(b)
	case *ast.CreateSchema:
		return a.bindCreateSchema(b)
	case *ast.CreateSource:
		a.reportUnsupported(b, "CREATE SOURCE")
	case *ast.CreateJob:
		if m := a.bindCreateJob(b); m != nil {
			return m
		}
	case *ast.CreateSavepoint:
		if m := a.bindCreateSavepoint(b); m != nil {
			return m
		}
	case *ast.Control:
		return a.bindControl(b)
	}
	return nil
}

func (a *Analyzer) bindQueryStatement(p *ast.Pipeline) Statement {
	if plan := a.bindQuery(p); plan != nil {
		return &Query{Plan: plan, Stream: a.stream, Change: a.change}
	}
	return nil
}

// queryOf returns the statement that computes a bounded relation, or nil if it has an error.
func (a *Analyzer) queryOf(at ast.Node, t *boundTable) Statement {
	if plan := a.sinkOf(at, t); plan != nil {
		return &Query{Plan: plan, Change: a.change}
	}
	return nil
}

// bindDefinition defines a LET. It binds the pipeline at the definition so that errors are reported
// only once.
func (a *Analyzer) bindDefinition(body ast.Body, broken bool) Statement {
	b, ok := body.(*ast.Let)
	if !ok || b == nil || b.Name == nil {
		return nil
	}
	before := len(a.diags.List)
	if !broken {
		if t := a.bindPipeline(b.Value); t.target != nil {
			a.errorf(b.Value, "remove INTO, or use TEE INTO", "a LET that ends with INTO returns no rows to read")
		}
	}
	a.defineLet(&letDefinition{
		name: b.Name.Text, pipe: b.Value, src: a.src, env: a.env.lets, macros: a.env.macros,
		broken: broken || len(a.diags.List) > before,
	})
	a.recordDefinition(b, b.Value)
	return &Let{Name: b.Name.Text}
}

// noteWrittenFiles records the files that a statement writes, either directly or through the LETs
// and subqueries that it reads.
func (a *Analyzer) noteWrittenFiles(body ast.Body, meaning Statement) {
	if q, ok := meaning.(*Query); ok {
		for _, t := range Targets(q.Plan) {
			a.written[registry.Identity(t.Path)] = true
		}
	}
	if v, ok := meaning.(*CreateView); ok {
		a.written[v.Path] = true
	} else if v, ok := body.(*ast.CreateView); ok && a.defers && !v.Materialized {
		a.written[SchemaDirectory(a.schemaOf(v.Name))+v.Name.Text+ViewEnding] = true
	}
	a.hasChangedTables = a.hasChangedTables || changesTableNames(body) || a.defers && changesRows(body)
	pipe, ok := body.(*ast.Pipeline)
	if !ok {
		return
	}
	for _, v := range pipe.Verbs {
		switch v := v.(type) {
		case *ast.Into:
			if changesTableNames(body) {
				continue // the path in the syntax tree ignores the schema
			}
			a.written[registry.Identity(a.pathText(v.Sink.Path))] = true
		case *ast.Tee:
			a.written[registry.Identity(a.pathText(v.Sink.Path))] = true
		}
	}
}

// changesTableNames reports whether a statement can change which file a name refers to, in a way
// that the set of written files does not capture.
func changesTableNames(body ast.Body) bool {
	switch b := body.(type) {
	case *ast.Alter, *ast.CreateSchema:
		return true
	case *ast.CreateView:
		return b.Materialized
	case *ast.Control:
		return b.Object == "SCHEMA"
	case *ast.Pipeline:
		into, ok := lastVerb(b).(*ast.Into)
		return ok && into.Table != nil && (into.Table.Temporary || into.Table.Name.Schema != nil &&
			!strings.EqualFold(into.Table.Name.Schema.Text, PublicSchema))
	}
	return false
}

// changesRows reports whether a statement writes a table that is known only once it is bound.
func changesRows(body ast.Body) bool {
	switch b := body.(type) {
	case *ast.Modify, *ast.Refresh, *ast.CreateIndex:
		return true
	case *ast.Pipeline:
		_, ok := lastVerb(b).(*ast.Insert)
		return ok
	}
	return false
}

func lastVerb(p *ast.Pipeline) ast.Verb {
	if len(p.Verbs) == 0 {
		return nil
	}
	return p.Verbs[len(p.Verbs)-1]
}

// An Output is a file that a plan writes, together with its schema.
type Output struct {
	logical.Target
	Schema types.Schema
}

// Outputs returns the files that plan writes.
func Outputs(plan *logical.Sink) (list []Output) {
	if plan.Target != nil {
		list = append(list, Output{*plan.Target, plan.Schema()})
	}
	add := func(n logical.Node) {
		switch n := n.(type) {
		case *logical.Tee:
			list = append(list, Output{n.Target, n.Schema()})
		case *logical.Clock:
			if n.Into != nil {
				list = append(list, Output{Target: *n.Into})
			}
		}
	}
	logical.Walk(plan.Input, add)
	for _, sh := range plan.Shared {
		logical.Walk(sh.Input, add)
	}
	return list
}

// Targets is like Outputs, but omits the schemas.
func Targets(plan *logical.Sink) []logical.Target {
	var list []logical.Target
	for _, out := range Outputs(plan) {
		list = append(list, out.Target)
	}
	return list
}

// bindQuery binds a top-level pipeline and adds its sink.
func (a *Analyzer) bindQuery(p *ast.Pipeline) *logical.Sink { return a.bindQueryInto(p, nil) }

// bindQueryInto is like bindQuery for a query that maintains the given view, which may be nil.
func (a *Analyzer) bindQueryInto(p *ast.Pipeline, view *View) *logical.Sink {
	before := len(a.diags.List)
	sink := a.sinkOf(p, a.bindPipeline(p))
	if sink != nil && a.stream != nil {
		if a.stream.View = view; len(a.diags.List) > before || a.defers || !a.planStream(p, sink) {
			return nil
		}
	}
	return sink
}

// sinkOf returns the plan that delivers the rows of t, or nil after an error.
func (a *Analyzer) sinkOf(at ast.Node, t *boundTable) *logical.Sink {
	if t.scope.poison {
		return nil
	}
	for _, scan := range t.scope.all {
		scan.All = true
	}
	a.castUntypedNulls(t)
	if t.target == nil {
		a.returnRowsAsJSON(t)
	}
	if a.usesPostgresNames() {
		a.showOIDsAsNames(t)
	}
	sink := &logical.Sink{Input: t.node, Target: t.target, Shared: a.sharedInReadOrder()}
	sink.Cols, sink.Names = t.scope.columns()
	a.Typed.noteTypes(sink)
	if twice := fileWrittenTwice(sink); twice != "" {
		a.errorf(at, "use a different name for one of the outputs", "the query writes '%s' twice", twice)
		return nil
	}
	return sink
}

// fileWrittenTwice returns a file that a plan writes more than once, or "".
func fileWrittenTwice(plan *logical.Sink) (path string) {
	var seen []string
	for _, t := range Targets(plan) {
		clean := registry.Identity(t.Path)
		if slices.ContainsFunc(seen, func(other string) bool {
			return isWithinTarget(clean, other) || isWithinTarget(other, clean)
		}) {
			path = t.Path
		}
		seen = append(seen, clean)
	}
	return path
}

// OverwrittenSources returns the files and directories that the plan both reads and replaces, with
// their paths as written in the plan. It excludes targets whose existing rows are kept, as in an
// upsert.
func OverwrittenSources(plan *logical.Sink) []string {
	var targets []string
	for _, t := range Targets(plan) {
		if mode, err := t.Options.WriteMode(); err == nil && mode == connect.Replace && len(t.Options.Key) == 0 &&
			!t.KeepsRows {
			targets = append(targets, t.Path)
		}
	}
	if len(targets) == 0 {
		return nil
	}
	var list []string
	scans := func(n logical.Node) {
		s, ok := n.(*logical.Scan)
		if !ok {
			return
		}
		for _, path := range targets {
			if isWithinTarget(registry.Identity(s.Path), registry.Identity(path)) && !slices.Contains(list, path) {
				list = append(list, path)
			}
		}
	}
	logical.Walk(plan.Input, scans)
	for _, sh := range plan.Shared {
		logical.Walk(sh.Input, scans)
	}
	return list
}

// castUntypedNulls casts columns of type NULL to STRING, so that every result column has a type
// that file formats and clients support.
func (a *Analyzer) castUntypedNulls(t *boundTable) {
	var want []types.Type
	some := false
	for _, e := range t.scope.visible() {
		w := e.col.Type
		if w.Kind == types.Null {
			w, some = types.STRING, true
		}
		want = append(want, w)
	}
	if !some {
		return
	}
	var cols []logical.Column
	t.node, cols = a.castColumns(t, want)
	visible := t.scope.visible()
	for i := range visible {
		visible[i].col = cols[i]
	}
	t.scope = &scope{entries: visible, source: t.scope.source}
}

func (a *Analyzer) bindExplain(b *ast.Explain) Statement {
	e := &Explain{Analyze: b.Analyze, Format: "text"}
	if b.Options != nil {
		for _, o := range b.Options.List {
			v, _ := a.optionText(o)
			if !strings.EqualFold(o.Name.Text, "format") {
				a.errorf(o, "the only option of EXPLAIN is format", "unknown option %q", o.Name.Text)
			} else if e.Format = strings.ToLower(v); !slices.Contains([]string{"text", "json", "dot"}, e.Format) {
				a.errorf(o, "use 'text', 'json' or 'dot'", "unknown format '%s'", v)
			}
		}
	}
	if e.Plan = a.bindQuery(b.Value); e.Plan == nil {
		return nil
	}
	if e.Stream = a.stream; a.stream != nil && b.Analyze {
		a.errorf(b, "remove ANALYZE or FOLLOW", "EXPLAIN ANALYZE cannot run on an unbounded stream")
		return nil
	}
	return e
}

const nameCluster = "connect to a cluster with --connect or RAINSQL_CONNECT"

func (a *Analyzer) bindShow(b *ast.Show) Statement {
	what := strings.ToUpper(b.What.Text)
	switch what {
	case "TABLES":
		return a.bindShowTables()
	case "FUNCTIONS", "SETTINGS", "FILES":
		return &Show{What: what}
	case "NODES", "JOBS", "TASKS":
		if what == "JOBS" && !a.catalog.HasCluster() && !a.hasJobs() {
			a.errorf(b, nameCluster+", or send the statement to 'rainsql serve'", "SHOW JOBS requires a server")
			return nil
		}
		if what != "JOBS" && !a.catalog.HasCluster() {
			a.errorf(b, nameCluster, "SHOW %s requires a cluster", what)
			return nil
		}
		return &Show{What: what}
	}
	known := []string{"TABLES", "FILES", "NODES", "JOBS", "TASKS", "FUNCTIONS", "SETTINGS"}
	hint := "SHOW supports " + strings.Join(known, ", ")
	if near := suggest.Nearest(what, known); near != "" {
		hint = fmt.Sprintf("did you mean %s?", near)
	}
	a.errorf(b.What, hint, "cannot SHOW %q", b.What.Text)
	return nil
}

// bindShowTables binds SHOW TABLES as a query on the information schema.
func (a *Analyzer) bindShowTables() Statement {
	const query = `(SELECT if(table_schema = 'public' OR table_type = 'LOCAL TEMPORARY', '', table_schema || '.') ||
		table_name AS name FROM information_schema.tables
		WHERE table_schema NOT IN ('pg_catalog', 'information_schema') ORDER BY 1)`
	return a.bindQueryStatement(parseBuiltinBody(query).(*ast.Subquery).Sub)
}

func (a *Analyzer) bindSetting(b *ast.Setting) Statement {
	v, ok := a.constantText(b.Value)
	if !ok {
		return nil
	}
	s := &Setting{Name: strings.ToLower(b.Name.Text), Value: v}
	if err := setting.Check(s.Name, v); err != nil {
		a.errorf(b, "", "%s", err)
		return nil
	}
	if s.Name == "dialect" { // later statements are bound before this one runs
		a.env.SetDialect(v)
	}
	return s
}
