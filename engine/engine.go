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

// remoteTaskValues is the number of values that one cluster task reads if the table's row count is
// known. Reading that many values takes about 50 ms. Distributing smaller amounts of work would
// cost about as much as it saves, and would take slots from other queries.
const remoteTaskValues = 16 << 20

// Config configures an Engine. The zero value of each field selects its default.
type Config struct {
	Log          *zap.Logger      // default: no logging
	Alloc        memory.Allocator // default: the Go heap
	Now          func() time.Time // default: time.Now
	Parallelism  int              // tasks per stage; default: the number of cores
	MaxTasks     int              // cap on tasks per stage, overriding sessions; 0 means no cap
	MemoryLimit  int64            // bytes per query; default: 80% of RAM, or unlimited if Remote is set
	SplitBytes   int64            // scan split size; default: DefaultSplitBytes
	DisableRules map[string]bool  // optimizer rules to skip, for tests
	NoPrograms   bool             // reject TRANSFORM USING EXEC, as servers do by default
	Run          GraphRunner      // runs graphs; default: task.RunGraph, in this process
	Store        sdfs.Config      // embedded file store, opened on first use; disabled if its Dir is empty
	Files        *sdfs.Store      // a file store to use instead of the embedded one; the caller closes it
	Remote       bool             // set if the Run function executes on other machines, which cannot read local files
	Listings     ClusterListing   // cluster listings for SHOW; nil without a cluster
	Jobs         Jobs             // the server's continuous jobs; nil without a server

	StoreOnly bool // set if queries come from other users; they may then write only to the store in Files

	// remote storage clients; by default all kinds are enabled, with secrets from the environment
	External *places.ExternalClients

	// SharedMemory is a budget for the whole process. Parsing and planning count against it, and so
	// does execution unless the engine is Remote. If it is nil, there is no shared budget.
	SharedMemory *op.Memory

	// OnPlanning is called at the start of each phase that parses, binds or optimizes a script. The
	// text argument is the start of the script, with secrets masked. If the returned context is
	// canceled, the phase stops with the context's cause. The values in that context are not used.
	// The returned function is called when the phase finishes. OnPlanning may be nil.
	OnPlanning func(ctx context.Context, text string) (context.Context, func())

	// The tails field overrides how sources are followed. It is used in tests.
	tails        func(path string, o connect.Options, from tails.Positions) tails.Tail
	previewBytes int64 // see stream.Env.PreviewBytes
}

// A ClusterListing lists the NODES, JOBS or TASKS of a cluster. If it returns both a listing and an
// error, the listing is still shown and the error describes what is missing.
type ClusterListing func(ctx context.Context, what string) (listing.Table, error)

// A GraphRunner runs a graph to completion, like task.RunGraph.
//
// If the engine is Remote, the graph's Inputs field lists the files to read, and the runtime's
// Validate field lists the files whose versions the runner must check first. The runner then writes
// only to the file store and does not use the runtime's Opener. The written files are visible once
// the runner returns without an error. The runner reports statistics and memory usage through
// Stats.Set and Memory.Report.
type GraphRunner func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error)

// DefaultSplitBytes is the default size of the splits in which tasks read a file. It is large
// enough to amortize the per-split overhead and small enough to fit in a core's cache.
const DefaultSplitBytes = 512 << 10

// An Engine runs queries in this process. It is safe for concurrent use, but each caller needs its
// own Session.
type Engine struct {
	cfg     Config
	store   *places.Store
	samples *connect.SampleCache // samples of the text files that queries have read
}

// New returns an engine. It does not open files or start goroutines. Call Close to release the
// resources that the engine's sessions open later.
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
	return &Engine{
		cfg: cfg, store: places.NewStore(cfg.Store, cfg.Files, cfg.Remote).Reach(cfg.External).Confine(cfg.StoreOnly),
		samples: connect.NewSampleCache(),
	}
}

// Store returns the embedded file store. The first call opens the store, creating it if necessary.
// The engine closes it.
func (e *Engine) Store(ctx context.Context) (*sdfs.EmbeddedStore, error) {
	return e.store.Embedded(ctx)
}

// Files returns the files in the store that match a glob, sorted by name. The glob supports *, ?,
// [a-z], {a,b} and **, which matches across slashes. An empty glob matches all files. Files does
// not create the store.
func (e *Engine) Files(ctx context.Context, pattern string) ([]sdfs.FileInfo, error) {
	return e.store.List(ctx, pattern)
}

// Close shuts down the engine. All sessions must have finished.
func (e *Engine) Close() error { return e.store.Close() }

// A Handler receives the rows and messages of a session. Its methods are never called concurrently.
type Handler interface {
	// Rows starts a result. The sink receives the rows while the query runs. Commit ends the
	// result, and Abort indicates that the query failed.
	Rows(schema types.Schema) (connect.Sink, error)
	// Text receives a plain-text result, such as a plan.
	Text(text string) error
	// Notice receives an informational message, for example about files written or rows skipped.
	Notice(text string)
	// Done is called after each statement has run.
	Done(stats Summary)
}

// Summary holds the statistics of a statement.
type Summary struct {
	Elapsed             time.Duration
	BytesRead, RowsRead int64
	RowsOut             int64
	PeakMemory          int64 // peak bytes held by operators
	Spilled             int64 // bytes written to temporary files
	GroupsPruned        int64 // Parquet row groups skipped based on their statistics
}

// A Session holds one caller's settings and LET definitions. It is not safe for concurrent use.
type Session struct {
	engine      *Engine
	params      map[string]string
	typed       *analyze.TypedParameters // nil if there are no typed parameters
	settings    map[string]string
	checkedZone string // the time zone from the script's last SET, if any; used while the script is being checked
	env         analyze.Env
	seen        completion.FileCache // cache of the files that were inspected for completion
	text        string               // text of the running statement
	job         *Job                 // the job that this session runs, or nil
	out         statementResult      // result of the running statement
	forbidden   restrictions
	stdinTaken  bool              // the script is read from standard input
	postgres    *pgcatalog.Client // nil unless the client uses the PostgreSQL protocol
	temp        *tempSchema
	ownsTemp    bool // Close drops the temporary tables, because no other session shares them
}

// NewSession starts a session. The params map holds the values of $name parameters.
func (e *Engine) NewSession(params map[string]string) *Session {
	return &Session{engine: e, params: params, settings: map[string]string{}, temp: &tempSchema{}, ownsTemp: true}
}

// Set changes a setting, as SET name = value does.
func (s *Session) Set(name, value string) error {
	if err := setting.Check(name, value); err != nil {
		return err
	}
	s.settings[name] = value
	return nil
}

// SetParam sets the value of $name for later statements.
func (s *Session) SetParam(name, value string) {
	if s.params == nil {
		s.params = map[string]string{}
	}
	s.params[name] = value
}

// ReserveStdin records that the script is read from standard input. FROM stdin is then rejected,
// because it would consume statements as data.
func (s *Session) ReserveStdin() { s.stdinTaken = true }

// SetPostgresClient identifies the session's client as using the PostgreSQL protocol. Type names
// and a few functions then have their PostgreSQL meaning; for example, int8 has 64 bits.
func (s *Session) SetPostgresClient(c *pgcatalog.Client) { s.postgres = c }

// Params returns the values of $name parameters. The caller must not modify the map.
func (s *Session) Params() map[string]string { return s.params }

// Files lists the files in the store. See [Engine.Files].
func (s *Session) Files(ctx context.Context, pattern string) ([]sdfs.FileInfo, error) {
	return s.engine.Files(ctx, pattern)
}

// OpenStore returns the file store, creating it if necessary. The engine closes it.
func (s *Session) OpenStore(ctx context.Context) (*sdfs.Store, error) {
	return s.engine.store.Open(ctx)
}

// Complete returns the completions at a byte offset in the text, which may contain several
// statements and may be incomplete or invalid. It does not modify the session. It returns no
// completions if the text is too large for the memory limits.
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
		Env:     s.env, Params: s.params, Settings: s.settings, Store: s.engine.store, Cache: &s.seen,
		Now: cfg.Now, Log: cfg.Log,
		Catalog: func() (analyze.Catalog, *places.SessionOpener) {
			cat := newCatalog(s)
			return cat, cat.opener
		},
	}, text, cursor)
}

// Lets returns the names defined by LET, in order.
func (s *Session) Lets() []string { return s.env.Lets() }

// timeZone returns the session's time zone, or "" for UTC. While a script is being checked, it
// returns the time zone that will be in effect for the current statement.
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
	if s.job != nil && s.job.Parallelism != nil {
		return min(s.job.Parallelism(), most)
	}
	return min(s.engine.cfg.Parallelism, most)
}

func (s *Session) memoryLimit() int64 {
	if v, ok := s.settings["memory_limit"]; ok {
		if n, err := setting.ParseSize(v); err == nil {
			return n
		}
	}
	if s.engine.cfg.MemoryLimit != 0 || s.engine.cfg.Remote { // each node determines its own default
		return s.engine.cfg.MemoryLimit
	}
	return defaultMemoryLimit()
}

// rowLimit returns the maximum number of rows that a query may return, or 0 for no limit.
func (s *Session) rowLimit() int64 {
	n, err := strconv.ParseInt(s.settings["row_limit"], 10, 64)
	if err != nil {
		return 0
	}
	return n
}
