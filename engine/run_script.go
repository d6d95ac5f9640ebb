package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/incremental"
)

// Run runs a script. Errors that can be detected before execution are returned together as
// *parser.Diagnostics, and in that case no statement has run. Otherwise Run stops at the first
// statement that fails. The file argument is the script's name in error messages.
func (s *Session) Run(ctx context.Context, file, src string, h Handler) error {
	return s.RunPart(ctx, lexer.Position{Filename: file, Line: 1, Column: 1}, src, h)
}

// RunPart is like Run, but for a fragment of a script that starts at the given position. Error
// messages report positions in the whole script.
func (s *Session) RunPart(ctx context.Context, at lexer.Position, src string, h Handler) error {
	cat := newCatalog(s)
	defer cat.close()
	if s.job != nil { // copying a large state must not count as planning time
		if err := cat.restoreSavepoint(ctx, s.job); err != nil {
			return err
		}
	}
	budget := cat.budget
	planCtx := budget.start(ctx, src)
	var (
		script *ast.Script
		a      *analyze.Analyzer
		ready  []analyze.Statement
	)
	err := budget.phase(func() (err error) {
		var wrong error
		if script, wrong, err = budget.parse(at); err != nil {
			return err
		}
		if s.job != nil {
			if _, err = cat.sources.ResumeJob(planCtx, s.job.Folder, src); err != nil {
				return err
			}
		}
		cat.sources.Files.CanWait = s.canWaitForSources(script, h)
		cat.allowCachedFiles(script, h)
		a, ready, err = s.bindScript(planCtx, cat, script, src, wrong, h)
		return err
	})
	switch {
	case errors.Is(err, errNoRowsInTime):
		return nil
	case budget.checking != nil && errors.As(err, new(*timeLimitError)):
		return withStatementNumber(script, at, budget.checking, err)
	case err != nil:
		return err
	}
	planned := cat.opener.Seen
	isForgotten := func(path string) bool { return !cat.sources.Has(path) }
	for i, st := range script.Statements {
		meaning := ready[i]
		cat.opener.Seen = planned
		budget.useSessionLimits()
		// this function binds the statement again, against the current files
		bind := func() (m analyze.Statement, err error) {
			err = budget.phase(func() error {
				m, err = cat.bindAgain(planCtx, a, st, src)
				return err
			})
			return m, err
		}
		if q, ok := meaning.(*analyze.Query); ok && q.Stream != nil &&
			slices.ContainsFunc(q.Stream.Paths, isForgotten) {
			meaning = nil // rebind, because an earlier statement followed the same sources
		}
		if meaning == nil {
			if meaning, err = bind(); err != nil {
				return err
			}
		}
		cat.reportNotices(h)
		s.text = statementText(st, src)
		if q, ok := meaning.(*analyze.Query); ok && q.Stream != nil && !isExplaining(h) {
			budget.untimed, a.Running = true, true
			err := s.runContinuousQuery(ctx, q, streamHost{h, cat, bind})
			budget.untimed, a.Running = false, s.job != nil
			if err != nil {
				return withStatementNumber(script, at, st, err)
			}
			continue
		}
		if err := s.runWithReplanning(ctx, cat, meaning, bind, h); err != nil {
			return withStatementNumber(script, at, st, err)
		}
		if x, ok := h.(*explainingHandler); ok && !x.analyze {
			cat.recordPlannedFiles(meaning)
		}
	}
	return nil
}

// bindAgain rebinds a checked statement against the current files.
func (cat *catalog) bindAgain(
	ctx context.Context, a *analyze.Analyzer, st *ast.Statement, src string,
) (m analyze.Statement, err error) {
	if err := cat.forgetFiles(); err != nil {
		return nil, err
	}
	a.Reserve, a.HasEarlierServers = cat.budget.reserver(&cat.budget.rebound), cat.forEarlierServers
	err = cat.bindStable(ctx, func() error {
		cat.budget.release(&cat.budget.rebound)
		if m, err = a.Bind(st); err != nil {
			return cmp.Or(cat.budget.exhausted, cat.withStoreError(err))
		}
		return cat.checkClusterResults(src, []*ast.Statement{st}, []analyze.Statement{m})
	})
	return m, err
}

// bindScript binds the statements that can be bound before any statement has run. The argument
// named wrong holds the syntax errors. The handler receives notices while bindScript waits for the
// first rows of a stream.
func (s *Session) bindScript(
	ctx context.Context, cat *catalog, script *ast.Script, src string, wrong error, h Handler,
) (a *analyze.Analyzer, ready []analyze.Statement, err error) {
	before := s.env
	err = cat.bindStable(ctx, func() error {
		s.env = before
		s.env.SetDialect(s.settings["dialect"])
		a = analyze.New(ctx, cat, &s.env, s.params, src)
		a.Zoned, a.Typed, a.Postgres = func() bool { return s.timeZone() != "" }, s.typed, s.postgres != nil
		a.Warn = func(message string) { cat.notices = append(cat.notices, message) }
		a.Running, a.StreamConfig = s.job != nil, func() incremental.Config {
			return incremental.Config{
				TimeZone: s.timeZone(), DisabledRules: s.disabledRules(cat), CountRows: s.job != nil,
			}
		}
		cat.budget.release(&cat.budget.bound)
		a.Reserve = cat.budget.reserver(&cat.budget.bound)
		ready = s.checkScript(a, cat.budget, script, wrong)
		cat.budget.release(&cat.budget.collected)
		awaited, wait := cat.sources.Files.TakeAwaited()
		if err := cmp.Or(context.Cause(ctx), cat.budget.exhausted); err != nil || cat.wrongGuesses.planning {
			return err // bindStable handles a wrongly inferred type
		}
		if cat.needsCurrentFiles(ready, errors.Join(wrong, a.Err())) {
			cat.notices, cat.faults = nil, nil
			return errReplan
		}
		if found, err := s.hasStoppedQuery(ctx, cat, script, src, ready); err != nil {
			return err
		} else if found {
			cat.notices, cat.faults = nil, nil
			return errReplan
		}
		err := joinErrors(src, wrong, a.Err(), cat.checkClusterResults(src, script.Statements, ready))
		if err == nil {
			return nil
		}
		// The only errors come from streams that have no rows yet.
		if all, ok := errors.AsType[*parser.Diagnostics](err); ok && len(all.List) == awaited {
			return cmp.Or(s.waitForFirstRows(ctx, cat, wait, h), errReplan)
		}
		return cat.withStoreError(err)
	})
	if err != nil {
		s.env = before // nothing ran, so discard the script's definitions
		return nil, nil, err
	}
	return a, ready, nil
}

// withStatementNumber prefixes err with the statement's position if the script has more than one
// statement or is a fragment of a larger script.
func withStatementNumber(script *ast.Script, begin lexer.Position, st *ast.Statement, err error) error {
	isOnly := len(script.Statements) == 1 && begin.Line == 1 && begin.Column == 1
	if isOnly || errors.As(err, new(*parser.Diagnostics)) {
		return err
	}
	return fmt.Errorf("%s:%d:%d: %w", st.Pos.Filename, st.Pos.Line, st.Pos.Column, err)
}

// statementText returns the text of a statement with its secrets masked.
func statementText(st *ast.Statement, src string) string {
	return secrets.Mask(strings.TrimSpace(src[st.Pos.Offset:st.EndPos.Offset]))
}

// checkScript binds every statement that can be bound before any statement has run. It also
// examines the given syntax errors, and adds a hint to those that an unquoted column name may have
// caused.
func (s *Session) checkScript(
	a *analyze.Analyzer, budget *planningBudget, script *ast.Script, wrong error,
) []analyze.Statement {
	ready := make([]analyze.Statement, len(script.Statements))
	var diags *parser.Diagnostics
	var faults []*parser.Diagnostic
	if errors.As(wrong, &diags) {
		faults = slices.SortedStableFunc(slices.Values(diags.List), func(a, b *parser.Diagnostic) int {
			return cmp.Compare(a.Start.Offset, b.Start.Offset)
		})
	}
	hinted := 0 // number of errors that were given hints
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

// countFaultsIn returns the number of diagnostics that start within statement st. The diagnostics
// must be sorted by position.
func countFaultsIn(faults []*parser.Diagnostic, st *ast.Statement) int {
	if n := slices.IndexFunc(faults, func(d *parser.Diagnostic) bool {
		return d.Start.Offset > st.EndPos.Offset
	}); n >= 0 {
		return n
	}
	return len(faults)
}

// checkClusterResults rejects statements whose results a cluster cannot return.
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

// withStoreError wraps a planning error so that errors.Is also finds the underlying store errors,
// such as an unreachable store.
func (cat *catalog) withStoreError(err error) error {
	if len(cat.faults) == 0 {
		return err
	}
	return &errorWithCause{err, cat.faults}
}

// recordFault records a store error for later use by withStoreError, and returns the error.
func (cat *catalog) recordFault(err error) error {
	cat.faults = append(cat.faults, err)
	return err
}

type errorWithCause struct {
	error
	cause []error
}

func (c *errorWithCause) Unwrap() []error { return append([]error{c.error}, c.cause...) }

// ErrorKind returns the kind of the first cause that is a permission error or a server failure.
func (c *errorWithCause) ErrorKind() errkind.Kind {
	for _, cause := range c.cause {
		if k := errkind.Of(cause); k == errkind.Denied || k.IsServerFault() {
			return k
		}
	}
	return errkind.Unknown
}

// joinErrors combines syntax errors and binding errors.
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

// runStatement executes one bound statement.
func (s *Session) runStatement(ctx context.Context, cat *catalog, meaning analyze.Statement, h Handler) error {
	switch m := meaning.(type) {
	case *analyze.Query:
		if x, ok := h.(*explainingHandler); ok {
			if m.Stream != nil && x.analyze {
				return errors.New("cannot analyze a query with FOLLOW because it never ends; " +
					"remove FOLLOW or --analyze")
			}
			return s.explain(ctx, cat, &analyze.Explain{
				Plan: m.Plan, Stream: m.Stream, Analyze: x.analyze, Format: x.format,
			}, h)
		}
		if m.Change != nil {
			return s.runTableChange(ctx, cat, m, h)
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
	case *analyze.Skipped:
		h.Notice(m.Notice)
		return nil
	case *analyze.CreateView:
		return s.createView(ctx, cat, m, h)
	case *analyze.DropTable:
		return s.dropTable(ctx, cat, m, h)
	case *analyze.RenameTable:
		return s.renameTable(ctx, cat, m, h)
	case *analyze.CreateSchema:
		return s.createSchema(ctx, cat, m, h)
	case *analyze.DropSchema:
		return s.dropSchema(ctx, cat, m, h)
	case *analyze.DropMaterializedView:
		return s.dropMaterializedView(ctx, cat, m, h)
	case *analyze.CreateJob:
		return s.createJob(ctx, cat, m, h)
	case *analyze.CreateSavepoint:
		return s.createSavepoint(ctx, cat, m, h)
	case *analyze.ControlJob:
		return s.controlJob(ctx, cat, m, h)
	}
	return errkind.Internal.Errorf("internal: no action for %T", meaning)
}
