// Package analyze performs semantic analysis. It resolves the tables, names and types in a syntax
// tree and builds a logical plan, or reports errors with their positions. It reports all errors in
// a script together and suppresses errors that merely follow from earlier ones.
package analyze

import (
	"context"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

// A Catalog resolves the sources of a pipeline and validates its targets. Its errors are shown to
// the user unchanged. If an error wraps a *connect.Error, that error's hint is shown too.
type Catalog interface {
	// Table opens the source at path just far enough to determine its columns. The returned options
	// are fully resolved, including the format.
	Table(ctx context.Context, path string, o connect.Options) (*Table, error)
	// Follow is like Table, but for a stream.
	Follow(ctx context.Context, path string, o connect.Options) (*Table, error)
	// TablesOfName returns the paths that an unquoted table name may refer to: the files or
	// directories that have this name, ignoring any extension.
	TablesOfName(ctx context.Context, name string) ([]string, error)
	// TablesOfNameInAnyCase is like TablesOfName, but ignores case.
	TablesOfNameInAnyCase(ctx context.Context, name string) ([]string, error)
	// ReadsLocalFiles reports whether queries run on this machine and can therefore read its files.
	ReadsLocalFiles() bool
	// ReadView returns the definition of a view in the file store.
	ReadView(ctx context.Context, path string) (string, error)
	// CheckTarget checks that path can be written with the given options and returns the fully
	// resolved options. The columns argument is nil if the schema is unknown.
	CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error)
	// QueryValues runs a plan that produces one STRING column and returns its values.
	QueryValues(ctx context.Context, plan *logical.Sink) ([]string, error)
	// QueryRows runs a plan whose columns are all STRING, and returns its rows. A nil cell is NULL.
	QueryRows(ctx context.Context, plan *logical.Sink) ([][]*string, error)
	// CheckProgram checks that an external program exists and is allowed to run here.
	CheckProgram(path string) error
	// HasCluster reports whether a cluster is available for listing nodes and tasks and for
	// creating jobs. See also JobCatalog.
	HasCluster() bool
	// SystemTable returns the named system table. If it does not exist, SystemTable returns the
	// names of all system tables instead.
	SystemTable(ctx context.Context, name string) (*listing.Table, []string, error)
	// SystemTableFiles returns the path and options of a system table that is backed by files. ok
	// is false for all other tables.
	SystemTableFiles(name string) (path string, o connect.Options, ok bool)
	// BeginJobReplacement prepares to replace the named job. If that job exists, Follow then
	// returns the columns that the job will use when it resumes. The effect lasts until the
	// returned function is called.
	BeginJobReplacement(ctx context.Context, job string) (done func(), err error)
}

// Table is a Catalog's description of a source.
type Table = connector.Table

// A Query is a bound pipeline that is ready to be optimized. For a continuous query, Stream is set
// and holds the plan that runs.
type Query struct {
	Plan   *logical.Sink
	Stream *Stream
	Change *TableChange // nil unless the statement changes a table
}

// Explain is a bound EXPLAIN statement, which returns the plan of a query instead of its rows.
type Explain struct {
	Plan    *logical.Sink
	Analyze bool
	Format  string  // text, json or dot
	Stream  *Stream // nil unless the query has FOLLOW
}

// Describe is a bound DESCRIBE statement, which lists the columns of a source.
type Describe struct{ Schema types.Schema }

// Show is a bound SHOW statement. The What field is uppercase.
type Show struct{ What string }

// Setting is SET name = value.
type Setting struct{ Name, Value string }

// Let is a bound LET statement. Binding has already defined the name, so there is nothing to run.
type Let struct{ Name string }

// A Statement is the result of binding a statement. It is one of *Query, *Explain, *Describe,
// *Summarize, *Show, *Setting, *Let, *CreateFunction, *CreateView, *DropTable, *RenameTable,
// *CreateSchema, *DropSchema, *Skipped, *CreateJob, *CreateSavepoint, *ControlJob or
// *DropMaterializedView.
type Statement any

// An Env holds the names that LET and CREATE FUNCTION define during a session. The zero value is
// ready to use, and a copy is independent of the original. An Env is not safe for concurrent use.
type Env struct {
	lets     *definitions[letDefinition]
	macros   *definitions[macro]
	texts    []definitionText // source text of the LETs and macros, in order
	paramIDs int              // last ID assigned to a macro parameter
	dialect  dialect
}

type letDefinition struct {
	name      string
	columns   []*ast.Name // new names for the pipeline's columns, if any
	pipe      *ast.Pipeline
	src       string
	env       *definitions[letDefinition] // the earlier LETs, which this definition may use
	macros    *definitions[macro]
	dialect   dialect
	broken    bool
	unchecked bool // defined in a WITH clause, so it is bound only when used
	outer     int  // number of outer tables visible at the definition
	recursive bool
	rows      *textRows // rows found so far by a recursive query; replaces the pipe field
}

// An Analyzer binds the statements of one script.
type Analyzer struct {
	ctx        context.Context
	catalog    Catalog
	params     map[string]string
	env        *Env
	src        string // source text being bound; inside a LET, this is the LET's own text
	diags      *parser.Diagnostics
	nextID     int
	nodes      int
	inLet      int
	viewDepth  int                        // number of views that enclose the current pipeline
	outer      []*outerTable              // outer tables of the current subquery
	shared     []*logical.Shared          // tables that the statement reads more than once
	letUses    map[*ast.Pipeline]*usedLet // LETs already bound in this statement
	views      map[string]letDefinition   // views read by this statement, by path
	names      map[*ast.Statement]Env     // environment in which each statement was checked
	written    map[string]bool            // files written by earlier statements in the script
	hasDropped bool                       // an earlier statement drops a table or view
	defers     bool                       // the statement depends on an earlier write or drop
	reads      map[int]textParsing        // suggested conversions for string columns, by column ID
	broken     bool                       // an earlier statement has a syntax error
	assumed    map[string]types.Schema    // columns inferred from usage for empty sources, by path
	// a column was added to the map of assumed columns, so binding must be repeated
	mustRebind bool

	// unsampledKeys has one function per source. Each reports whether a key occurs in rows beyond
	// the sample.
	unsampledKeys []func(key string) bool

	// Reserve is called with an estimate of the memory that binding is about to use, and with a
	// negative amount to release memory. If Reserve returns an error, binding stops. A nil Reserve
	// disables accounting.
	Reserve func(bytes int64) error
	// Warn receives warnings for the user and may receive the same warning more than once. If Warn
	// is nil, warnings are discarded.
	Warn func(message string)
	// BestEffort makes binding continue after the context is done, using whatever the catalog still
	// returns. Completion uses this to offer names when a file is slow to open.
	BestEffort bool

	statement ast.Node // statement being bound
	used      usage
	widths    map[logical.Node]int // column counts of the plan nodes already charged to the "used" field
	window    *windowBuilder       // builder for the most recent window function
	exprDepth int                  // depth of exprBinder.bind calls in the current pipeline
	stopped   error
	afterLet  bool            // the previous statement was a LET, so the next LET can reuse its bound tables
	lastText  *definitionText // last entry that this analyzer appended to Env.texts

	// Zoned reports whether the session's time zone differs from UTC. The zone determines when days
	// start. A nil Zoned means UTC.
	Zoned func() bool
	// Postgres is set for PostgreSQL clients. Type names and column names then follow PostgreSQL in
	// either dialect.
	Postgres bool

	unfolded        map[*ast.Call]expr.Expr // result column of each set-returning call already expanded
	expansions      map[ast.Verb]expansion
	countedTables   []string // tables in a count(t.*) of the current or an enclosing pipeline
	outerAggregates outerAggregates
	// Typed holds the parameters whose types are declared or need to be inferred. It may be nil.
	Typed *TypedParameters

	// StreamConfig returns the settings for planning a continuous query. It may be nil.
	StreamConfig func() incremental.Config

	// Running is set if the statement is a continuous query that has already been checked and
	// started.
	Running bool

	// HasEarlierServers is set if the plan must be one that the previous release can run.
	HasEarlierServers bool

	// hasChangedTables is set if an earlier statement changes tables that are not in the "written"
	// map, so that no table name can be resolved yet.
	hasChangedTables bool
	definesJob       bool         // the current statement creates a job
	change           *TableChange // nil unless the current statement changes a table
	inserted         insertSource
	defaultedColumns []int // see flagDefaults

	stream        *Stream // nil unless the current statement has FOLLOW
	streamQueries int     // number of subqueries bound so far that read a stream
}

// New returns an analyzer for the script src. params holds the values of $name parameters.
func New(ctx context.Context, catalog Catalog, env *Env, params map[string]string, src string) *Analyzer {
	return &Analyzer{
		ctx: ctx, catalog: catalog, params: params, env: env, src: src,
		diags: &parser.Diagnostics{Source: src}, written: map[string]bool{}, names: map[*ast.Statement]Env{},
		reads: map[int]textParsing{},
	}
}

// Check binds a statement before the script starts to run. If the statement reads something that an
// earlier statement will write, Check returns a nil statement and reports that it was deferred. The
// caller must then call Bind once the earlier statements have run.
func (a *Analyzer) Check(st *ast.Statement) (meaning Statement, deferred bool) {
	before := len(a.diags.List)
	a.names[st] = *a.env
	a.guard(func() {
		a.beginCheck(st)
		if st.Broken {
			a.broken = true
			a.bindDefinition(st.Body, true)
			return
		}
		meaning = a.bindUntilColumnsKnown(st)
	})
	if st.Broken || a.stopped != nil {
		return nil, false
	}
	_, isLet := st.Body.(*ast.Let)
	a.afterLet = isLet && len(a.diags.List) == before && !a.defers && a.stream == nil && a.assumed == nil
	a.noteWrittenFiles(st.Body, meaning)
	if a.defers {
		return nil, len(a.diags.List) == before
	}
	if meaning == nil && len(a.diags.List) == 0 && !a.broken {
		a.errorf(st, "", "cannot plan this statement: a source used by a LET has changed since the LET was defined")
	}
	return meaning, false
}

// beginCheck prepares to check the next statement. Checking a LET also binds the LETs that it
// reads, so consecutive LETs reuse the tables already bound to avoid quadratic time on long chains.
func (a *Analyzer) beginCheck(st *ast.Statement) {
	_, isLet := st.Body.(*ast.Let)
	afterLet := a.afterLet
	a.afterLet = false
	if isLet && afterLet {
		a.nodes, a.used = 0, usage{bytes: a.used.bytes}
	} else {
		a.resetStatement()
	}
	a.reserve(statementBytes)
}

// statementBytes estimates the memory used by a bound statement and its entry in Analyzer.names.
const statementBytes = 512

// Bind binds a previously checked statement after the statements before it have run. The statement
// may have been deferred, or may be bound for a second time. It sees the same names as it did in
// Check, regardless of what later statements define.
func (a *Analyzer) Bind(st *ast.Statement) (Statement, error) {
	names, all := a.names[st], a.env
	a.env = &names
	defer func() { a.env = all }()
	a.written, a.hasDropped, a.hasChangedTables = map[string]bool{}, false, false
	a.resetStatement()
	a.diags = &parser.Diagnostics{Source: a.src}
	var meaning Statement
	if a.guard(func() { meaning = a.bindUntilColumnsKnown(st) }); a.stopped != nil {
		return nil, a.stopped
	}
	return meaning, a.Err()
}

// resetStatement clears the per-statement state.
func (a *Analyzer) resetStatement() {
	a.defers, a.afterLet, a.nodes = false, false, 0
	a.used, a.widths, a.window = usage{bytes: a.used.bytes}, nil, nil
	a.outer, a.shared, a.letUses = nil, nil, map[*ast.Pipeline]*usedLet{}
	a.stream, a.change, a.definesJob, a.defaultedColumns = nil, nil, false, nil
	a.unsampledKeys, a.views, a.expansions, a.countedTables = nil, nil, nil, nil
}

// rebindWithKey reports whether a source has the given key in rows beyond the sample used for
// planning. If so, planning restarts.
func (a *Analyzer) rebindWithKey(key string) bool {
	return slices.ContainsFunc(a.unsampledKeys, func(has func(string) bool) bool { return has(key) })
}

// Err returns the errors found so far, or nil.
func (a *Analyzer) Err() error { return a.diags.Err() }

// diagnosticBytes estimates the memory used by a diagnostic, excluding its strings.
const diagnosticBytes = 512

// errorf reports an error at n. If one of args is an error, the diagnostic inherits its kind.
func (a *Analyzer) errorf(n ast.Node, hint, format string, args ...any) {
	kind := errkind.Unknown
	for _, arg := range args {
		if cause, ok := arg.(error); ok {
			kind = errkind.Of(cause)
		}
	}
	a.report(kind, n, hint, format, args...)
}

// report is like errorf, but takes an explicit kind. Errors inside a LET are reported only at its
// definition, not where it is used.
func (a *Analyzer) report(kind errkind.Kind, n ast.Node, hint, format string, args ...any) {
	if a.inLet == 0 {
		d := parser.At(n, hint, format, args...)
		d.Kind = kind
		a.reserve(diagnosticBytes + int64(len(d.Msg)+len(d.Hint)))
		a.diags.List = append(a.diags.List, d)
	}
}

// markNeedsQuotes records that single quotes would fix the most recently reported error.
func (a *Analyzer) markNeedsQuotes() {
	if a.inLet == 0 {
		a.diags.List[len(a.diags.List)-1].NeedsQuotes = true
	}
}

func (a *Analyzer) warn(message string) {
	if a.Warn != nil {
		a.Warn(message)
	}
}

// hasManyErrors reports whether further errors will be counted but not shown. Callers then skip
// computing expensive hints, such as spelling suggestions.
func (a *Analyzer) hasManyErrors() bool { return len(a.diags.List) >= parser.MaxShownErrors }

// reportUnsupported reports an error for valid syntax that the engine cannot run yet.
func (a *Analyzer) reportUnsupported(n ast.Node, what string) {
	a.report(errkind.Unsupported, n, "", "%s is not supported yet", what)
}

func (a *Analyzer) newColumn(name string, t types.Type) logical.Column {
	return logical.Column{ID: a.newID(), Name: name, Type: t}
}

func (a *Analyzer) newID() int {
	a.nextID++
	return a.nextID
}

// nodeText returns the source text of n on one line. Expressions are returned in canonical form, so
// that formatting a script does not change its column names.
func (a *Analyzer) nodeText(n ast.Node) string {
	if e, ok := n.(ast.Expr); ok {
		return format.Expr(e)
	}
	start, end := n.Extent()
	return strings.Join(strings.Fields(a.src[start.Offset:end.Offset]), " ")
}
