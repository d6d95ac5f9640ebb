package engine

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/stream"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/setting"
)

// A StreamHandler is a Handler that can display the results of continuous queries.
type StreamHandler interface {
	Handler
	// Stream is like Rows, but for an unbounded result. If the sink has a Flush() error method,
	// that method is called when the rows written so far should become visible.
	Stream(schema types.Schema) (connect.Sink, error)
	// Table starts a result that replaces the previous result when it is committed. It returns nil
	// if the handler cannot display updating results. In that case, the changed rows are sent to
	// the sink from the Stream method.
	Table(schema types.Schema) (connect.Sink, error)
}

// StreamCounts holds the cumulative counters of a continuous query.
type StreamCounts stream.Counts

// Stopped is the error returned when a continuous query is stopped externally, for example by
// Ctrl-C. The result is complete up to that point.
type Stopped struct{ error }

// Unwrap returns the cause.
func (s *Stopped) Unwrap() error { return s.error }

// Follow implements analyze.Catalog.
func (cat *catalog) Follow(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	if err := cat.checkSource(path); err != nil {
		return nil, err
	}
	o.TimeZone = cat.session.timeZone()
	t, err := cat.sources.Describe(ctx, path, o)
	if err != nil {
		return nil, cat.recordFault(err)
	}
	cat.notices = append(cat.notices, t.Notices...)
	return t, nil
}

// CanFollowTable implements analyze.TableFollower.
func (cat *catalog) CanFollowTable(path string) bool {
	return places.HasTableVersions(path) && !cat.sources.FollowsAsStream(path)
}

// noteTable records that the statement reads a bounded table. The table's version is taken from the
// given file.
func (cat *catalog) noteTable(path, file string) {
	if cat.read.Files == nil {
		cat.read.Files = map[string]string{}
	}
	cat.read.Files[path] = file
}

// now returns the value of now() for the next graph.
func (cat *catalog) now() time.Time {
	if cat.epochTime.IsZero() {
		return cat.session.engine.cfg.Now()
	}
	return cat.epochTime
}

// epochInterval returns the minimum time between the starts of two epochs. A minimum is needed
// because each epoch has a fixed cost.
func (s *Session) epochInterval() time.Duration {
	if d, err := setting.ParseDuration(s.settings["checkpoint_interval"]); err == nil {
		return d
	}
	if s.engine.cfg.Remote {
		return 50 * time.Millisecond
	}
	return 20 * time.Millisecond
}

// runContinuousQuery runs a statement that has FOLLOW sources.
func (s *Session) runContinuousQuery(ctx context.Context, q *analyze.Query, host streamHost) error {
	ctx, _, cancel := s.withTimeLimit(ctx)
	defer cancel()
	defer host.cat.sources.Forget()
	if err := host.cat.checkNoTableFollowed(ctx, q.Stream.Paths); err != nil {
		return err
	}
	cfg := &s.engine.cfg
	env := stream.Env{
		Text: s.text, Params: s.params, Remote: cfg.Remote, Interval: s.epochInterval(), Alloc: cfg.Alloc,
		Now: cfg.Now, PreviewBytes: cfg.previewBytes, MemoryLimit: s.memoryLimit(), TimeZone: s.timeZone(),
	}
	env.IsReadOnly = cfg.StoreOnly || s.forbidden.changes != ""
	env.OutboxLimit, _ = setting.ParseSize(s.settings["outbox_limit"]) // the limit is 0 if the setting is absent
	env.MaxRejectedPercent, _ = strconv.ParseFloat(cmp.Or(s.settings["max_rejected_percent"], "5"), 64)
	if j := s.job; j != nil {
		env.Text, env.Job = j.Text, &stream.Job{Name: j.Name, Folder: j.Folder, Drain: j.Drain, Report: j.report}
		env.AllowStateLoss = j.Settings[stateLossSetting] != ""
		if j.Watch != nil {
			env.Job.Watch = j.Watch()
		}
	}
	host.cat.opener.UpsertScan = upsertScanOptions(q.Plan)
	r, err := stream.Run(ctx, q, host.cat.sources, env, host, host)
	switch {
	case r.Interrupted == nil || errors.As(r.Interrupted, new(*timeLimitError)):
		// reaching time_limit is a normal end for a stream
	case err == nil:
		return &Stopped{r.Interrupted}
	default:
		return errors.Join(r.Interrupted, err)
	}
	if err == nil {
		host.Done(Summary{Elapsed: r.Elapsed, RowsRead: r.RowsRead, RowsOut: r.RowsOut})
	}
	return err
}

// streamHost implements stream.Host and stream.Output. When used as a Handler, it does not report
// progress.
type streamHost struct {
	Handler
	cat  *catalog
	bind func() (analyze.Statement, error)
}

func (h streamHost) Rebind() (*analyze.Stream, error) {
	meaning, err := h.bind()
	if err != nil {
		return nil, err
	}
	q, ok := meaning.(*analyze.Query)
	if !ok || q.Stream == nil {
		return nil, errkind.Internal.New("internal: a continuous query was rebound as a different kind of statement")
	}
	h.cat.opener.UpsertScan = upsertScanOptions(q.Plan)
	return q.Stream, nil
}

func (h streamHost) Tables() stream.Tables { return h.cat.read }

func (h streamHost) Build(ctx context.Context, plan *logical.Sink) (*dag.Graph, error) {
	s := h.cat.session
	return s.buildGraph(ctx, h.cat.pruneShippedLogs(ctx, plan, s.engine.cfg.Now()), false)
}

func (h streamHost) Run(ctx context.Context, g *dag.Graph, out connect.Sink, now time.Time) (stream.Outcome, error) {
	h.cat.epochTime = now
	defer func() { h.cat.epochTime = time.Time{} }()
	o, err := h.cat.session.runGraph(ctx, h.cat, g, out, h, false)
	return stream.Outcome{
		RowsRead: o.RowsRead, RowsOut: o.RowsOut, Skipped: o.skipped, Nulled: o.nulled, Written: o.written,
	}, err
}

// Copy runs in a separate session, because the statement's catalog is in use by the epochs.
func (h streamHost) Copy(ctx context.Context, glob string, target logical.Target) error {
	s := h.cat.session.engine.NewSession(nil)
	s.settings = maps.Clone(h.cat.session.settings)
	h.cat = newCatalog(s)
	defer h.cat.close()
	text := "FROM '" + glob + "'"
	script, err := parser.Parse("", text)
	if err != nil {
		return errkind.Internal.Errorf("internal: %w", err)
	}
	_, ready, err := s.bindScript(ctx, h.cat, script, text, nil, h)
	if err != nil {
		return err
	}
	plan := ready[0].(*analyze.Query).Plan
	plan.Target = &target
	_, g, err := s.planQuery(ctx, h.cat, plan, nil)
	if err == nil {
		_, err = h.Run(ctx, g, nil, time.Time{})
	}
	return err
}

func (h streamHost) Stream(schema types.Schema) (connect.Sink, error) {
	begin := h.Rows
	if streams, ok := h.Handler.(StreamHandler); ok {
		begin = streams.Stream
	}
	sink, err := begin(schema)
	return withTimeZone(sink, schema, h.cat.session.timeZone()), err
}

func (h streamHost) Table(schema types.Schema) (sink connect.Sink, err error) {
	if streams, ok := h.Handler.(StreamHandler); ok {
		sink, err = streams.Table(schema)
	}
	return withTimeZone(sink, schema, h.cat.session.timeZone()), err
}

// canWaitForSources reports whether a script may wait for its FOLLOW sources to have rows before
// any statement runs. The script must consist of one query and, optionally, definitions and
// settings.
func (s *Session) canWaitForSources(script *ast.Script, h Handler) bool {
	queries := 0
	for _, st := range script.Statements {
		switch st.Body.(type) {
		case *ast.Let, *ast.CreateFunction, *ast.Setting:
		case *ast.Pipeline:
			queries++
		default:
			return false
		}
	}
	return queries == 1 && !isExplaining(h)
}

// errNoRowsInTime ends a stream that was still waiting for rows when it reached its time_limit or
// was drained.
var errNoRowsInTime = errors.New("the stream had no rows within the time limit")

// waitForFirstRows calls the given callback outside the planning phase, under a separate time
// limit.
func (s *Session) waitForFirstRows(
	ctx context.Context, cat *catalog, wait func(context.Context, func(string)) error, h Handler,
) error {
	defer cat.budget.suspend()()
	ctx, _, cancel := s.withTimeLimit(ctx)
	defer cancel()
	notice := h.Notice
	if s.job != nil {
		var stop func()
		ctx, stop = s.job.untilDrained(ctx)
		defer stop()
		notice = func(text string) { s.job.Report(JobStatus{WaitReason: text}) }
	}
	err := wait(ctx, notice)
	if errors.As(err, new(*timeLimitError)) {
		return errNoRowsInTime
	}
	if err == nil && s.job != nil {
		s.job.Report(JobStatus{})
	}
	return err
}

// hasStoppedQuery reports whether the last statement of a script resumes from a checkpoint that the
// binder has not seen yet.
func (s *Session) hasStoppedQuery(
	ctx context.Context, cat *catalog, script *ast.Script, src string, ready []analyze.Statement,
) (bool, error) {
	if s.job != nil || len(script.Statements) == 0 {
		return false, nil
	}
	st := script.Statements[len(script.Statements)-1]
	pipe, ok := st.Body.(*ast.Pipeline)
	if !ok || pipe == nil || len(pipe.Verbs) == 0 {
		return false, nil
	}
	if into, ok := pipe.Verbs[len(pipe.Verbs)-1].(*ast.Into); !ok || !s.isSharedSink(into.Sink) ||
		hasReplaceMode(into.Sink, src) {
		return false, nil
	}
	var tables []string
	if q, ok := ready[len(ready)-1].(*analyze.Query); ok && q.Stream != nil {
		tables = q.Stream.Tables
	}
	return cat.sources.ResumeStatement(ctx, statementText(st, src), s.params, tables)
}

// isSharedSink reports whether a sink names a target that all nodes can reach. It examines the
// syntax tree, before binding.
func (s *Session) isSharedSink(sink *ast.Sink) bool {
	if sink == nil || sink.Path == nil {
		return false
	}
	switch v := sink.Path.Value.(type) {
	case *ast.StringLit:
		return registry.Lookup(v.Value).Shared
	case *ast.Param:
		return registry.Lookup(s.params[v.Name]).Shared
	}
	return false
}

// hasReplaceMode reports whether a sink has mode = 'replace'.
func hasReplaceMode(sink *ast.Sink, src string) bool {
	return sink.Options != nil && slices.ContainsFunc(sink.Options.List, func(o *ast.Option) bool {
		if !strings.EqualFold(o.Name.Text, "mode") || o.Value == nil {
			return false
		}
		start, end := o.Value.Extent()
		return strings.EqualFold(strings.Trim(src[start.Offset:end.Offset], "' \t\r\n"), "replace")
	})
}
