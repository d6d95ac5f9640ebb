package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/participle/v2/lexer"
	"github.com/apache/arrow-go/v18/arrow"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/optimize"
)

// Run runs a script. Its errors that can be found before running come together,
// as *parser.Diagnostics, and then nothing has run; otherwise it stops at the
// first statement that fails. file names the text in messages.
func (s *Session) Run(ctx context.Context, file, src string, h Handler) error {
	return s.RunPart(ctx, lexer.Position{Filename: file, Line: 1, Column: 1}, src, h)
}

// RunPart is Run for a part of a script that begins at a line and column, which messages then name.
func (s *Session) RunPart(ctx context.Context, at lexer.Position, src string, h Handler) error {
	cat := newCatalog(s)
	defer cat.close()
	budget := cat.budget
	planCtx := budget.start(ctx, src)
	var (
		script *ast.Script
		wrong  error
		a      *analyze.Analyzer
		ready  []analyze.Statement
	)
	bindAll := func() (err error) {
		a, ready, err = s.bindUntilFilesStable(planCtx, cat, script, src, wrong)
		return err
	}
	err := budget.phase(func() (err error) {
		if script, wrong, err = budget.parse(at); err != nil {
			return err
		}
		if s.job != nil {
			if cat.resumed, err = (&storedState{here: cat.opener, folder: s.job.Folder}).readFrontier(planCtx); err != nil {
				return err
			}
			cat.changed = cat.resumed != nil && !cat.resumed.isFromQuery(src)
		}
		cat.canWait = s.canWaitForSources(script, h)
		cat.allowCachedFiles(script, h)
		return bindAll()
	})
	for err != nil {
		if budget.checking != nil && errors.As(err, new(*timeLimitError)) {
			return withStatementNumber(script, at, budget.checking, err)
		}
		waited, ended := cat.waitForFirstRows(ctx, err, h)
		switch {
		case errors.As(ended, new(*timeLimitError)):
			return nil // it was to wait for that time
		case !waited:
			return cmp.Or(ended, err)
		}
		err = budget.phase(bindAll)
	}
	planned := cat.opener.Seen
	for i, st := range script.Statements {
		meaning := ready[i]
		cat.opener.Seen = planned
		budget.useSessionLimits()
		bind := func() (m analyze.Statement, err error) { // once more, to the files as they are now
			err = budget.phase(func() error {
				m, err = cat.bindAgain(a, st, src)
				return err
			})
			return m, err
		}
		if q, ok := meaning.(*analyze.Query); ok && q.Stream != nil && !cat.isFollowing(q.Stream.Paths) {
			meaning = nil // an earlier statement has followed the same sources
		}
		if meaning == nil {
			if meaning, err = bind(); err != nil {
				return err
			}
		}
		cat.reportNotices(h)
		s.text = statementText(st, src)
		if q, ok := meaning.(*analyze.Query); ok && q.Stream != nil && !isExplaining(h) {
			budget.untimed = true
			err := s.runContinuousQuery(ctx, cat, q, s.streamConfig(q, len(cat.pipes) > 0), func(e analyze.Epoch) (analyze.Statement, error) {
				a.SetEpoch(e)
				return bind()
			}, h)
			budget.untimed = false
			if err != nil {
				return withStatementNumber(script, at, st, err)
			}
			continue
		}
		if err := s.runWithReplanning(ctx, cat, meaning, bind, h); err != nil {
			return withStatementNumber(script, at, st, err)
		}
		if x, ok := h.(*explainingHandler); ok && !x.analyze {
			cat.notePlannedFiles(meaning)
		}
	}
	return nil
}

// bindAgain binds a checked statement to the files as they are now.
func (cat *catalog) bindAgain(a *analyze.Analyzer, st *ast.Statement, src string) (m analyze.Statement, err error) {
	a.Reserve = cat.budget.reserver(&cat.budget.rebound)
	err = cat.planUntilFilesStable(func() error {
		for again := true; again; again = cat.takeReplanRequest() {
			if err := cat.forgetFiles(); err != nil {
				return err
			}
			cat.budget.release(&cat.budget.rebound)
			m, err = a.Bind(st)
		}
		if err != nil {
			return cmp.Or(cat.budget.exhausted, cat.withStoreError(err))
		}
		return cat.checkClusterResults(src, []*ast.Statement{st}, []analyze.Statement{m})
	})
	return m, err
}

// bindUntilFilesStable is bind, begun anew where a file was replaced meanwhile.
func (s *Session) bindUntilFilesStable(ctx context.Context, cat *catalog, script *ast.Script, src string, wrong error) (a *analyze.Analyzer, ready []analyze.Statement, err error) {
	err = cat.planUntilFilesStable(func() (err error) {
		a, ready, err = s.bindScript(ctx, cat, script, src, wrong)
		return err
	})
	return a, ready, err
}

// bindScript binds the statements that can be bound before any has run. wrong are the errors of the grammar.
func (s *Session) bindScript(ctx context.Context, cat *catalog, script *ast.Script, src string, wrong error) (a *analyze.Analyzer, ready []analyze.Statement, err error) {
	before := s.env
	defer func() {
		if err != nil {
			s.env = before // nothing has run: no name of it stays
		}
	}()
	for again := true; again; {
		s.env = before
		a = analyze.New(ctx, cat, &s.env, s.params, src)
		a.Zoned, a.Typed, a.Postgres = func() bool { return s.timeZone() != "" }, s.typed, s.postgres != nil
		a.SetEpoch(s.firstEpoch())
		cat.budget.release(&cat.budget.bound)
		a.Reserve = cat.budget.reserver(&cat.budget.bound)
		ready = s.checkScript(a, cat.budget, script, wrong)
		cat.budget.release(&cat.budget.collected)
		if ctx.Err() != nil {
			return nil, nil, context.Cause(ctx)
		}
		if cat.budget.exhausted != nil {
			return nil, nil, cat.budget.exhausted
		}
		if cat.takeReplanRequest() {
			if err := cat.forgetFiles(); err != nil {
				return nil, nil, err
			}
			continue
		}
		if cat.needsCurrentFiles(ready, errors.Join(wrong, a.Err())) {
			cat.notices, cat.faults = nil, nil
			if err := cat.forgetFiles(); err != nil {
				return nil, nil, err
			}
			continue
		}
		if again, err = s.hasStoppedQuery(ctx, cat, script, src); err != nil {
			return nil, nil, err
		}
	}
	if err := joinErrors(src, wrong, a.Err(), cat.checkClusterResults(src, script.Statements, ready)); err != nil {
		return nil, nil, cat.withStoreError(err)
	}
	return a, ready, nil
}

// withStatementNumber adds the place of the statement to an error where the script has, or had, several.
func withStatementNumber(script *ast.Script, begin lexer.Position, st *ast.Statement, err error) error {
	isOnly := len(script.Statements) == 1 && begin.Line == 1 && begin.Column == 1
	if isOnly || errors.As(err, new(*parser.Diagnostics)) {
		return err
	}
	return fmt.Errorf("%s:%d:%d: %w", st.Pos.Filename, st.Pos.Line, st.Pos.Column, err)
}

// statementText returns the text of a statement as others may see it.
func statementText(st *ast.Statement, src string) string {
	return secrets.Mask(strings.TrimSpace(src[st.Pos.Offset:st.EndPos.Offset]))
}

// checkScript binds every statement that can be bound before any has run. Errors of
// the grammar, which are in wrong, may turn out to be about names of columns.
func (s *Session) checkScript(a *analyze.Analyzer, budget *planningBudget, script *ast.Script, wrong error) []analyze.Statement {
	ready := make([]analyze.Statement, len(script.Statements))
	var diags *parser.Diagnostics
	var faults []*parser.Diagnostic
	if errors.As(wrong, &diags) {
		faults = slices.SortedStableFunc(slices.Values(diags.List), func(a, b *parser.Diagnostic) int { return cmp.Compare(a.Start.Offset, b.Start.Offset) })
	}
	hinted := 0 // later errors are not shown
	defer func() { s.checkedZone = "" }()
	for i, st := range script.Statements {
		budget.checking = st
		if ready[i], _ = a.Check(st); a.Stopped() != nil {
			break
		}
		if set, ok := ready[i].(*analyze.Setting); ok {
			budget.applySetting(set)
			if set.Name == "timezone" {
				s.checkedZone = set.Value
			}
		}
		for len(faults) > 0 && faults[0].Start.Offset < st.Pos.Offset {
			faults = faults[1:]
		}
		if n := countFaultsIn(faults, st); n > 0 && st.Broken && hinted < parser.MaxShownErrors {
			hinted += n
			a.AddQuotingHints(st, faults[:min(n, parser.MaxShownErrors)])
		}
	}
	return ready
}

// countFaultsIn returns how many of the faults, which are in order, begin in a statement.
func countFaultsIn(faults []*parser.Diagnostic, st *ast.Statement) int {
	if n := slices.IndexFunc(faults, func(d *parser.Diagnostic) bool { return d.Start.Offset > st.EndPos.Offset }); n >= 0 {
		return n
	}
	return len(faults)
}

// checkClusterResults refuses statements whose results a cluster could not return.
func (cat *catalog) checkClusterResults(src string, list []*ast.Statement, meanings []analyze.Statement) error {
	wrong := &parser.Diagnostics{Source: src}
	for i, st := range list {
		if !cat.opener.Store.Remote {
			break
		}
		if d := checkSingleResult(st, meanings[i]); d != nil {
			wrong.List = append(wrong.List, d)
		}
	}
	return wrong.Err()
}

// withStoreError lets errors.Is find the store's error in an error of planning, such
// as that it cannot be reached.
func (cat *catalog) withStoreError(err error) error {
	if len(cat.faults) == 0 {
		return err
	}
	return &errorWithCause{err, cat.faults}
}

// recordFault notes an error of the store for withStoreError, and returns it.
func (cat *catalog) recordFault(err error) error {
	cat.faults = append(cat.faults, err)
	return err
}

type errorWithCause struct {
	error
	cause []error
}

func (c *errorWithCause) Unwrap() []error { return append([]error{c.error}, c.cause...) }

// joinErrors joins the errors of the grammar and of the meaning.
func joinErrors(src string, errs ...error) error {
	all := &parser.Diagnostics{Source: src}
	for _, err := range errs {
		var d *parser.Diagnostics
		if errors.As(err, &d) {
			all.List = append(all.List, d.List...)
		}
	}
	return all.Err()
}

// runStatement runs one statement: the one place where meanings become actions.
func (s *Session) runStatement(ctx context.Context, cat *catalog, meaning analyze.Statement, h Handler) error {
	switch m := meaning.(type) {
	case *analyze.Query:
		if x, ok := h.(*explainingHandler); ok {
			if m.Stream != nil && x.analyze {
				return errors.New("a query that follows a source does not end, and so cannot be analyzed; leave FOLLOW out, or --analyze")
			}
			return s.explain(ctx, cat, &analyze.Explain{Plan: m.Plan, Analyze: x.analyze, Format: x.format}, h)
		}
		return s.runQuery(ctx, cat, m.Plan, h)
	case *analyze.Explain:
		return s.explain(ctx, cat, m, h)
	case *analyze.Describe:
		return s.describe(m.Schema, h)
	case *analyze.Summarize:
		return s.summarize(ctx, cat, m, h)
	case *analyze.Show:
		return s.show(ctx, m.What, h)
	case *analyze.Setting:
		return s.Set(m.Name, m.Value)
	case *analyze.Let, *analyze.CreateFunction:
		return nil
	case *analyze.CreateView:
		return s.createView(ctx, cat, m, h)
	case *analyze.DropTable:
		return s.dropTable(ctx, cat, m, h)
	case *analyze.CreateJob:
		return s.createJob(ctx, cat, m, h)
	case *analyze.ControlJob:
		return s.controlJob(ctx, cat, m, h)
	}
	return fmt.Errorf("internal: no action for %T", meaning)
}

// planQuery takes a query from its meaning to its stages.
func (s *Session) planQuery(
	ctx context.Context, cat *catalog, plan *logical.Sink, trace func(string, *logical.Sink),
) (optimized *logical.Sink, g *dag.Graph, err error) {
	err = cat.budget.phase(func() error {
		if cat.budget.endPhase != nil {
			ctx = cat.budget.ctx
		}
		optimized, g, err = s.optimizeAndBuild(ctx, cat, plan, trace)
		return err
	})
	return optimized, g, err
}

// reserveGraph accounts for optimizing a plan and building its graph, in place of the previous graph.
func (s *Session) reserveGraph(b *planningBudget, plan *logical.Sink) error {
	structure, data := logical.PlanBytes(plan)
	bytes := 2 * structure // a rule's input and output, or the optimized plan and the graph
	if s.engine.cfg.Remote {
		bytes += structure + 2*data // the encoded graph and the copy that is decoded from it
	}
	return b.reserve(&b.graph, bytes-b.graph)
}

func (s *Session) optimizeAndBuild(
	ctx context.Context, cat *catalog, plan *logical.Sink, trace func(string, *logical.Sink),
) (*logical.Sink, *dag.Graph, error) {
	if err := s.reserveGraph(cat.budget, plan); err != nil {
		return nil, nil, err
	}
	if zone := s.timeZone(); zone != "" {
		plan = optimize.InZone(plan, zone)
	}
	plan = optimize.ApplyRules(ctx, plan, s.disabledRules(cat), trace)
	if ctx.Err() != nil {
		return nil, nil, context.Cause(ctx)
	}
	if err := s.reserveGraph(cat.budget, plan); err != nil {
		return nil, nil, err
	}
	plan = cat.pruneShippedLogs(ctx, plan, s.engine.cfg.Now())
	cfg := dag.Config{Parallelism: s.parallelism(), SplitBytes: s.engine.cfg.SplitBytes, Memory: s.memoryLimit(), Expect: trace != nil}
	if s.engine.cfg.Remote {
		cfg.TaskValues = remoteTaskValues
	}
	g, err := dag.BuildContext(ctx, plan, cfg)
	return plan, g, err
}

func (s *Session) runQuery(ctx context.Context, cat *catalog, plan *logical.Sink, h Handler) error {
	own := analyze.OverwrittenSources(plan) // before the optimiser may find that a file need not be read
	kept := keptRows(plan)
	plan, g, err := s.planQuery(ctx, cat, plan, nil)
	if err != nil {
		return err
	}
	var out connect.Sink
	if plan.Target == nil {
		if err := s.out.begin(h, g.Schema); err != nil {
			return err
		}
		out = &s.out
	}
	done, err := s.runGraph(ctx, cat, g, out, h, false)
	done.notify(h)
	if err != nil {
		return err
	}
	if out != nil {
		if err := out.Commit(); err != nil && !errors.Is(err, connect.ErrEnough) {
			return err
		}
	}
	for _, path := range own {
		h.Notice(path + " is what the query read: its rows have been replaced")
	}
	done.RowsOut -= kept
	h.Done(done.Summary)
	return nil
}

// queryOutcome is the result of running a graph.
type queryOutcome struct {
	Summary
	report          *task.Report
	written         []task.WrittenFile
	skipped, nulled int64
}

// notify reports the files written, and the rows that were left out or changed on the way.
func (o *queryOutcome) notify(h Handler) {
	if o.skipped > 0 {
		h.Notice(fmt.Sprintf("%s skipped (on_error = 'skip')", human.Count(o.skipped, "row")))
	}
	if o.nulled > 0 {
		h.Notice(fmt.Sprintf("%s with values replaced by NULL (on_error = 'null')", human.Count(o.nulled, "row")))
	}
	for _, w := range o.written {
		text := fmt.Sprintf("wrote %s to %s", human.Count(w.Rows, "row"), secrets.Mask(w.Path))
		if connect.IsStored(w.Path) {
			text += " in the file store"
			if !strings.ContainsAny(w.Path, " '\"\\$`*?[]{}()&|;<>!#~") && !strings.HasSuffix(w.Path, "/") { // a shell takes the name as it is, and it names a file
				text += ": 'rainsql fs get " + w.Path + " .' copies it here"
			}
		}
		h.Notice(text)
	}
}

// runGraph runs a graph; rows of its result go to out.
func (s *Session) runGraph(ctx context.Context, cat *catalog, g *dag.Graph, out connect.Sink, h Handler, measure bool) (o queryOutcome, err error) {
	ctx, limit, cancel := s.withTimeLimit(ctx)
	defer cancel()
	begin := time.Now()
	var here *localTarget
	if s.engine.cfg.Remote {
		if g, here, err = cat.prepareForCluster(ctx, g); err != nil {
			return o, err
		}
	}
	mem := s.newQueryMemory()
	defer mem.Close()
	planning := cat.budget.timer // not nil if planning runs this graph
	pool := recycle.NewCleared(s.engine.cfg.Alloc, op.Recycled)
	defer pool.Close()
	stats := &task.Stats{}
	rt := &task.Runtime{
		Opener:     cat.opener,
		Env:        &op.Env{Alloc: mem.Allocator(pool), Memory: mem, Sorts: &stats.Sorts, Eval: &expr.Env{Now: s.engine.cfg.Now(), Stop: ctx.Done()}},
		SplitBytes: s.engine.cfg.SplitBytes,
		Measure:    measure,
		Text:       s.text, MemoryLimit: s.memoryLimit(), LowPriority: s.settings["priority"] == analyze.LowPriority,
		Validate: cat.opener.Seen.Unvalidated(),
		OnWaiting: func(waits bool) {
			stats.Waiting.Store(waits)
			limit.setWaiting(waits)
			planning.setWaiting(waits)
		},
	}
	if here == nil {
		rt.RowLimit = s.rowLimit() // for rows to the caller, not in files
	}
	var rows int64
	rt.Result = func(ctx context.Context, cols []arrow.Array, n int) (op.Flow, error) {
		if here != nil {
			return op.More, here.write(cols, n)
		}
		rows += int64(n)
		if out == nil {
			return op.More, nil
		}
		err := out.Write(cols, n)
		if errors.Is(err, connect.ErrEnough) {
			return op.Enough, nil
		}
		return op.More, err
	}
	done := startProgress(h, &Progress{begin: begin, stats: stats, mem: mem})
	o.report, err = s.engine.cfg.Run(ctx, g, rt, stats)
	done()
	if err == nil { // before, others tell of files that may never appear
		o.written = stats.WrittenFiles()
	}
	if here != nil {
		if err = here.commitOrAbort(err, g.Targets()); err == nil {
			o.written = append(o.written, task.WrittenFile{Path: here.path, Rows: here.rows})
		}
	}
	if err != nil {
		err = errors.Join(err, cat.opener.Abort())
	}
	s.logFailure(err)
	o.skipped, o.nulled = stats.Skipped.Load(), stats.Nulled.Load()
	for _, w := range o.written {
		rows += w.Rows
	}
	o.Summary = Summary{
		Elapsed: time.Since(begin), BytesRead: stats.Bytes.Load(), RowsRead: stats.Rows.Load(),
		RowsOut: rows, PeakMemory: mem.Peak(), Spilled: mem.Spilled(), GroupsPruned: stats.Pruned.Load(),
	}
	return o, err
}

// logFailure logs the part of an error that a user need not see: the stack of a fault of this program.
func (s *Session) logFailure(err error) {
	var internal *task.InternalError
	if errors.As(err, &internal) {
		s.engine.cfg.Log.Error("internal error", zap.String("reason", internal.Reason), zap.String("stack", internal.Stack))
	}
}
