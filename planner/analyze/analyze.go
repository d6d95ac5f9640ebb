// Package analyze gives meaning to an ast: it finds the tables, binds names and
// types, and makes a logical plan, or says what is wrong and where. Every error
// of a script comes in one go; what depends on a faulty thing is not reported again.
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
	"github.com/rainsql/rainsql/planner/logical"
)

// Catalog finds the sources of a pipeline and checks its targets. An error is
// shown to the user as it is; one that satisfies errors.As *connect.Error
// contributes its hint.
type Catalog interface {
	// Table opens the source at path far enough to know its columns. The
	// options it returns are complete: the format is decided.
	Table(ctx context.Context, path string, o connect.Options) (*Table, error)
	// Follow is Table for a source that is followed. Its size is that of the parts that the
	// current epoch reads.
	Follow(ctx context.Context, path string, o connect.Options) (*Table, error)
	// TablesOfName returns the paths that a name without quotes may mean: files, or folders of files, that have it but for their ending.
	TablesOfName(ctx context.Context, name string) ([]string, error)
	// TablesOfNameInAnyCase is TablesOfName that ignores case.
	TablesOfNameInAnyCase(ctx context.Context, name string) ([]string, error)
	// ReadsLocalFiles reports whether queries run on this machine, so that they can read its files.
	ReadsLocalFiles() bool
	// ReadView returns the text of a view in the file store.
	ReadView(ctx context.Context, path string) (string, error)
	// CheckTarget checks that path can be written as asked, and completes the
	// options. columns is nil where they are not known.
	CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error)
	// QueryValues runs a plan whose result is one column of texts, and returns them.
	QueryValues(ctx context.Context, plan *logical.Sink) ([]string, error)
	// QueryRows runs a plan whose columns are all STRING, and returns its rows. A nil cell is NULL.
	QueryRows(ctx context.Context, plan *logical.Sink) ([][]*string, error)
	// CheckProgram checks that an external program may be run here, and that it is there.
	CheckProgram(path string) error
	// HasCluster tells whether there are nodes and tasks to be listed, and jobs to be made.
	HasCluster() bool
	// SystemTable returns a table of the system, or the names of all of them if there is none of that name.
	SystemTable(ctx context.Context, name string) (*listing.Table, []string, error)
	// SystemTableFiles returns the files of a table of the system, if it consists of files; ok is false for all others.
	SystemTableFiles(name string) (path string, o connect.Options, ok bool)
	// BeginJobReplacement has Follow give the columns that the job of a name, if there is one, goes on with. done ends that.
	BeginJobReplacement(ctx context.Context, job string) (done func(), err error)
}

// Table is a Catalog's description of a source.
type Table = connector.Table

// Query is a pipeline ready to be optimised. Stream is set where it follows a
// source: Plan is then that of one epoch.
type Query struct {
	Plan   *logical.Sink
	Stream *Stream
}

// Explain asks for the plan of a query instead of its rows.
type Explain struct {
	Plan    *logical.Sink
	Analyze bool
	Format  string // text, json or dot
}

// Describe asks for the columns of a source.
type Describe struct{ Schema types.Schema }

// Show asks for a listing; What is upper case.
type Show struct{ What string }

// Setting is SET name = value.
type Setting struct{ Name, Value string }

// Let has defined a name; there is nothing to run.
type Let struct{ Name string }

// Statement is the meaning of a statement: *Query, *Explain, *Describe, *Summarize,
// *Show, *Setting, *Let, *CreateFunction, *CreateView, *DropTable, *Skipped, *CreateJob or *ControlJob.
type Statement any

// Env lasts for a session: it has the names that LET and CREATE FUNCTION define. Its zero value
// is ready, and a copy is one of its own. It is not safe for concurrent use.
type Env struct {
	lets     *definitions[letDefinition]
	macros   *definitions[macro]
	texts    []definitionText // of both, in order
	paramIDs int              // the last given to a parameter of a macro
}

type letDefinition struct {
	name      string
	columns   []*ast.Name // that take the place of those that pipe gives; none: they stay
	pipe      *ast.Pipeline
	src       string
	env       *definitions[letDefinition] // the names it can see: those defined before it
	macros    *definitions[macro]
	broken    bool
	unchecked bool // it stands in WITH, and is bound only where it is used
	outer     int  // how many tables around it can be seen where it stands
	recursive bool
	rows      *textRows // what a recursion has found so far; then there is no pipe
}

// Analyzer binds the statements of one text.
type Analyzer struct {
	ctx        context.Context
	catalog    Catalog
	params     map[string]string
	env        *Env
	src        string // of the text at hand; inside a LET, of its text
	diags      *parser.Diagnostics
	nextID     int
	nodes      int
	inLet      int
	viewDepth  int                        // how many views enclose the pipeline being bound
	outer      []*outerTable              // the tables around the subquery at hand
	shared     []*logical.Shared          // tables that the statement reads more than once
	letUses    map[*ast.Pipeline]*usedLet // the LETs that the statement has bound
	views      map[string]letDefinition   // by path: the views that it has read
	names      map[*ast.Statement]Env     // as each statement was checked with them
	written    map[string]bool            // files that earlier statements of the script write
	hasDropped bool                       // an earlier statement drops a table or view
	defers     bool                       // the statement reads one of them
	reads      map[int]textParsing        // by column of text: the expression that reads its numbers or dates, of the text that names it
	broken     bool                       // a statement before it has an error of the grammar
	assumed    map[string]types.Schema    // by path: the columns of a source without rows that the statement names
	mustRebind bool                       // it has named another one

	unsampledKeys []func(key string) bool // of the statement's sources: each tells whether it has a key behind the rows that planning has seen

	// Reserve is called with an estimate of the memory that binding is about to use, and with a negative
	// amount for memory that it no longer needs. An error stops binding. nil means no accounting.
	Reserve func(bytes int64) error
	// Warn receives warnings for the user, possibly more than once. nil discards them.
	Warn func(message string)
	// BestEffort lets binding continue after the context has ended, with what the catalog still
	// returns. Completion uses it to offer names when a file is slow to open.
	BestEffort bool

	statement ast.Node // being bound
	used      usage
	widths    map[logical.Node]int // of the plan nodes that used includes
	window    *windowBuilder       // of the latest window function
	exprDepth int                  // of nested calls of exprBinder.bind within the current pipeline
	stopped   error
	afterLet  bool            // the previous statement was a LET whose bound tables the next LET can reuse
	lastText  *definitionText // the last that this analyzer appended to Env.texts

	// Zoned reports whether the session has a time zone other than UTC, by which days begin; nil: it has not.
	Zoned func() bool
	// Postgres is set for clients of PostgreSQL, where names of types and a few functions mean what they do there.
	Postgres bool

	unfolded        map[*ast.Call]expr.Expr // calls whose rows are those of the table at hand: the column of each
	outerAggregates outerAggregates
	// Typed has the parameters whose types are known, or asked for; nil: there is none.
	Typed *TypedParameters

	epoch    Epoch
	stream   *Stream                        // of the statement at hand; nil: it follows no source
	kept     int                            // how many things it keeps between epochs
	lateRows map[string][]latenessCondition // by the notes of a clock
	timed    map[string]bool                // by the notes of a clock: its rows go into windows of their event time
}

// New returns an analyzer for the text src. params are the values of $name.
func New(ctx context.Context, catalog Catalog, env *Env, params map[string]string, src string) *Analyzer {
	return &Analyzer{
		ctx: ctx, catalog: catalog, params: params, env: env, src: src,
		diags: &parser.Diagnostics{Source: src}, written: map[string]bool{}, names: map[*ast.Statement]Env{}, reads: map[int]textParsing{},
		epoch: Epoch{Watermark: NoWatermark, First: true},
	}
}

// Check binds a statement while the script has not begun to run. deferred is
// true where the statement reads what an earlier one is going to write, so that
// it can only be bound when its turn has come, by Bind; its meaning is then nil.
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
		a.errorf(st, "", "this cannot be bound: what it reads has changed since its LET was checked")
	}
	return meaning, false
}

// beginCheck prepares for the next statement. Checking a LET binds the LETs that it reads, which is
// quadratic for a chain unless consecutive LETs keep the tables that are already bound.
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

// statementBytes estimates the memory of a statement's meaning and of its entry in Analyzer.names.
const statementBytes = 512

// Bind binds a statement that was checked, now that those before it have run: one that was deferred, or once more one that was not. It sees the
// names that it saw then, whatever later statements define.
func (a *Analyzer) Bind(st *ast.Statement) (Statement, error) {
	names, all := a.names[st], a.env
	a.env = &names
	defer func() { a.env = all }()
	a.written, a.hasDropped = map[string]bool{}, false
	a.resetStatement()
	a.diags = &parser.Diagnostics{Source: a.src}
	var meaning Statement
	if a.guard(func() { meaning = a.bindUntilColumnsKnown(st) }); a.stopped != nil {
		return nil, a.stopped
	}
	return meaning, a.Err()
}

// resetStatement forgets what belonged to the statement before.
func (a *Analyzer) resetStatement() {
	a.defers, a.afterLet, a.nodes = false, false, 0
	a.used, a.widths, a.window = usage{bytes: a.used.bytes}, nil, nil
	a.outer, a.shared, a.letUses = nil, nil, map[*ast.Pipeline]*usedLet{}
	a.stream, a.kept, a.lateRows, a.timed = nil, 0, nil, nil
	a.unsampledKeys, a.views = nil, nil
}

// rebindWithKey tells whether a source has a key behind the rows that planning has seen, so that planning begins anew.
func (a *Analyzer) rebindWithKey(key string) bool {
	return slices.ContainsFunc(a.unsampledKeys, func(has func(string) bool) bool { return has(key) })
}

// Err returns the errors found, or nil.
func (a *Analyzer) Err() error { return a.diags.Err() }

// diagnosticBytes estimates the memory of an error without its strings.
const diagnosticBytes = 512

// errorf reports an error at a node. If one of args is an error, the report has its kind.
func (a *Analyzer) errorf(n ast.Node, hint, format string, args ...any) {
	kind := errkind.Unknown
	for _, arg := range args {
		if cause, ok := arg.(error); ok {
			kind = errkind.Of(cause)
		}
	}
	a.report(kind, n, hint, format, args...)
}

// report is errorf with an explicit kind. Errors inside a LET are reported where it is defined, and
// not again where it is used.
func (a *Analyzer) report(kind errkind.Kind, n ast.Node, hint, format string, args ...any) {
	if a.inLet == 0 {
		d := parser.At(n, hint, format, args...)
		d.Kind = kind
		a.reserve(diagnosticBytes + int64(len(d.Msg)+len(d.Hint)))
		a.diags.List = append(a.diags.List, d)
	}
}

// markNeedsQuotes notes that single quotes would fix the error that was just reported.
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

// hasManyErrors reports whether further errors will only be counted. Their hints, which compare a
// name with all known names, are then not worth computing.
func (a *Analyzer) hasManyErrors() bool { return len(a.diags.List) >= parser.MaxShownErrors }

// reportUnsupported refuses syntax that the engine does not run yet.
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

// nodeText returns the user's text for a node, on one line: of an expression in its
// canonical form, so that formatting a script changes no column's name.
func (a *Analyzer) nodeText(n ast.Node) string {
	if e, ok := n.(ast.Expr); ok {
		return format.Expr(e)
	}
	start, end := n.Extent()
	return strings.Join(strings.Fields(a.src[start.Offset:end.Offset]), " ")
}
