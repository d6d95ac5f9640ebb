package engine

import (
	"cmp"
	"context"
	"math"
	"strconv"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/completion"
	"github.com/rainsql/rainsql/engine/pgcatalog"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec/offheap"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/internal/processors"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/setting"
	"github.com/rainsql/rainsql/sdfs"
)

// remoteTaskValues is how many values of a table with known rows one task reads on a cluster, in some 50 ms. To share less among servers costs about as much as
// it saves, and takes slots from others.
const remoteTaskValues = 16 << 20

// Config is the configuration of an engine. The zero value of every field is its default.
type Config struct {
	Log          *zap.Logger      // default: no log
	Alloc        memory.Allocator // default: Go's heap
	Now          func() time.Time // default: time.Now
	Parallelism  int              // tasks of a stage; default: the number of cores
	MaxTasks     int              // of a stage, whatever a session sets; 0: no bound
	MemoryLimit  int64            // bytes a query may hold; default: 80% of the machine's, and none if Remote
	SplitBytes   int64            // size of a scan's splits; default: DefaultSplitBytes
	DisableRules map[string]bool  // optimiser rules to leave out, for tests
	NoPrograms   bool             // refuse TRANSFORM USING EXEC, as a server does unless told otherwise
	Run          GraphRunner      // how graphs are run; default: task.RunGraph, in this process
	Store        sdfs.Config      // the file store behind bare names, opened when one is used; without Dir there is none
	Files        *sdfs.Store      // the file store behind bare names in place of that one, such as a cluster's; the caller closes it
	Remote       bool             // Run runs graphs on other machines: they read what Files has, and nothing of this machine
	Listings     ClusterListing   // what SHOW lists of a cluster; nil: there is none
	Jobs         Jobs             // its continuous jobs; nil: there is none

	StoreOnly bool // queries write into Files and nowhere else: who sends them is not who runs this process

	External *places.ExternalClients // what reaches systems outside; default: all, with the secrets of the environment

	// SharedMemory is a budget for the whole process. Parsing and planning count against it, and so does
	// execution unless the engine is Remote. nil means none.
	SharedMemory *op.Memory

	// OnPlanning is called at the start of each phase that parses, binds or optimizes a script. text is
	// the start of the script, with secrets masked. The phase stops with context.Cause when the returned
	// context ends (its values are not used), and calls the returned function when it is over.
	// nil means no hook.
	OnPlanning func(ctx context.Context, text string) (context.Context, func())

	tails func(path string, o connect.Options, from tails.Positions) tails.Tail // in tests: replaces the code that follows sources
}

// ClusterListing lists NODES, JOBS or TASKS of a cluster. A listing beside an error is shown all the same: the error names the missing part.
type ClusterListing func(ctx context.Context, what string) (listing.Table, error)

// GraphRunner runs a graph to its end, as task.RunGraph does. If the engine is Remote
// the graph says in Inputs what to read, and the runtime in Validate what must be
// current before; it writes files of the store alone, which are visible once the
// runner has returned without an error, and the runtime's Opener is of no use. Stats
// and memory are told by Stats.Set and Memory.Report.
type GraphRunner func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error)

// DefaultSplitBytes is the size of the pieces in which tasks read a file: large
// enough that a piece costs little beside its bytes, small enough for a core's cache.
const DefaultSplitBytes = 512 << 10

// Engine runs queries in this process. It is safe for concurrent use; each
// caller has a Session of its own.
type Engine struct {
	cfg     Config
	store   *places.Store
	samples *connect.SampleCache // of the text that its queries have read
}

// New returns an engine. It opens nothing and starts nothing; Close closes
// what its sessions needed.
func New(cfg Config) *Engine {
	if cfg.Log == nil {
		cfg.Log = zap.NewNop()
	}
	if cfg.Alloc == nil {
		cfg.Alloc = offheap.New(memory.DefaultAllocator, offheap.MinBytes)
	}
	if cfg.Run == nil {
		cfg.Run = task.RunGraph
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Parallelism == 0 {
		cfg.Parallelism = processors.Count()
	}
	if cfg.SplitBytes == 0 {
		cfg.SplitBytes = DefaultSplitBytes
	}
	return &Engine{cfg: cfg, store: places.NewStore(cfg.Store, cfg.Files, cfg.Remote).Reach(cfg.External).Confine(cfg.StoreOnly), samples: connect.NewSampleCache()}
}

// Store returns the embedded file store, which is opened, and made if need be,
// at the first call. The engine closes it.
func (e *Engine) Store(ctx context.Context) (*sdfs.EmbeddedStore, error) {
	return e.store.Embedded(ctx)
}

// Files lists the files of the store whose names match a pattern (* ? [a-z]
// {a,b}, ** across slashes), all for "", in name order. It makes no store.
func (e *Engine) Files(ctx context.Context, pattern string) ([]sdfs.FileInfo, error) {
	return e.store.List(ctx, pattern)
}

// Close ends the engine, after its sessions.
func (e *Engine) Close() error { return e.store.Close() }

// Handler is the caller's side of a session: where rows and messages go. Its
// methods are called one at a time.
type Handler interface {
	// Rows begins a result. The sink receives its rows while the query runs;
	// Commit ends it, Abort means that the query failed.
	Rows(schema types.Schema) (connect.Sink, error)
	// Text is a result that is text, such as a plan.
	Text(text string) error
	// Notice is a message to the user beside the result: files written, rows skipped.
	Notice(text string)
	// Done follows each statement that ran.
	Done(stats Summary)
}

// Summary has the figures of a statement.
type Summary struct {
	Elapsed             time.Duration
	BytesRead, RowsRead int64
	RowsOut             int64
	PeakMemory          int64 // bytes that its operators held
	Spilled             int64 // bytes written to temporary files
	GroupsPruned        int64 // row groups of Parquet that their statistics excluded
}

// Session is one caller's conversation: its settings, and the names LET gave.
// It is used by one goroutine at a time.
type Session struct {
	engine      *Engine
	params      map[string]string
	typed       *analyze.TypedParameters // nil: there is none
	settings    map[string]string
	checkedZone string // as a SET of the script that is being checked has it; "": the setting
	env         analyze.Env
	seen        completion.FileCache // what completion has looked at
	text        string               // of the statement that runs
	job         *Job                 // that the session runs; nil: none
	out         statementResult      // of the same
	forbidden   restrictions
	stdinTaken  bool              // standard input has the script
	postgres    *pgcatalog.Client // the client that speaks the protocol of PostgreSQL; nil: it is another
}

// NewSession begins a session. params are the values of $name.
func (e *Engine) NewSession(params map[string]string) *Session {
	return &Session{engine: e, params: params, settings: map[string]string{}}
}

// Set changes a setting, as SET name = value does.
func (s *Session) Set(name, value string) error {
	if err := setting.Check(name, value); err != nil {
		return err
	}
	s.settings[name] = value
	return nil
}

// SetParam gives $name a value, for later statements.
func (s *Session) SetParam(name, value string) {
	if s.params == nil {
		s.params = map[string]string{}
	}
	s.params[name] = value
}

// ReserveStdin notes that standard input has the script: FROM stdin would take statements for data.
func (s *Session) ReserveStdin() { s.stdinTaken = true }

// SetPostgresClient tells who asks by the protocol of PostgreSQL. Names of types and a few functions then mean what they do there: int8 has 64 bits.
func (s *Session) SetPostgresClient(c *pgcatalog.Client) { s.postgres = c }

// Params are the values of $name. The caller does not change them.
func (s *Session) Params() map[string]string { return s.params }

// Files lists the files of the store, as Engine.Files does.
func (s *Session) Files(ctx context.Context, pattern string) ([]sdfs.FileInfo, error) {
	return s.engine.Files(ctx, pattern)
}

// OpenStore returns the file store, made if it does not exist yet. The engine closes it.
func (s *Session) OpenStore(ctx context.Context) (*sdfs.Store, error) {
	return s.engine.store.Open(ctx)
}

// Complete returns what fits at a byte offset of a text, which may hold several statements, unfinished or wrong in any way. It leaves the session as it is.
// It offers nothing for a text that is too large for the memory limits.
func (s *Session) Complete(ctx context.Context, text string, cursor int) completion.Completion {
	cfg := s.engine.cfg
	budget := newPlanningBudget(s)
	defer budget.close()
	if budget.reserve(&budget.syntax, parser.MemoryEstimate(text)) != nil {
		cursor = min(max(cursor, 0), len(text))
		return completion.Completion{From: cursor, To: cursor}
	}
	return completion.At(ctx, completion.Session{
		Reserve: budget.reserver(&budget.bound),
		Env:     s.env, Params: s.params, Settings: s.settings, Store: s.engine.store, Cache: &s.seen, Now: cfg.Now, Log: cfg.Log,
		Catalog: func() (analyze.Catalog, *places.SessionOpener) {
			cat := newCatalog(s)
			return cat, cat.opener
		},
	}, text, cursor)
}

// Lets lists the names that LET has defined, in order.
func (s *Session) Lets() []string { return s.env.Lets() }

// timeZone is the one of the session, or "" for UTC. While a script is checked it is the one that the statement at hand will find.
func (s *Session) timeZone() string {
	name, err := expr.ZoneName(cmp.Or(s.checkedZone, s.settings["timezone"], "UTC"))
	if err != nil || name == "UTC" {
		return ""
	}
	return name
}

func (s *Session) parallelism() int {
	most := cmp.Or(s.engine.cfg.MaxTasks, math.MaxInt)
	if n, err := strconv.Atoi(s.settings["parallelism"]); err == nil {
		return min(n, most)
	}
	return min(s.engine.cfg.Parallelism, most)
}

func (s *Session) memoryLimit() int64 {
	if v, ok := s.settings["memory_limit"]; ok {
		if n, err := setting.ParseSize(v); err == nil {
			return n
		}
	}
	if s.engine.cfg.MemoryLimit != 0 || s.engine.cfg.Remote { // each node knows its own memory
		return s.engine.cfg.MemoryLimit
	}
	return defaultMemoryLimit()
}

// rowLimit is the most rows a query may hand out; 0 is without limit.
func (s *Session) rowLimit() int64 {
	n, err := strconv.ParseInt(s.settings["row_limit"], 10, 64)
	if err != nil {
		return 0
	}
	return n
}
