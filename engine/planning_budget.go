package engine

import (
	"context"
	"errors"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/setting"
)

const (
	// freePlanningBytes is the planning memory that does not count against memory_limit, so that
	// small statements run under any limit.
	freePlanningBytes = 1 << 20
	// sharedPlanningStep is the granularity of reservations in Config.SharedMemory. Reserving in
	// steps reduces the number of updates.
	sharedPlanningStep = 32 << 10
	// maxPlanningText limits the length of the text that Config.OnPlanning receives.
	maxPlanningText = 4 << 10
)

// A planningBudget limits the time and memory used to parse and plan one script. It is not safe for
// concurrent use.
type planningBudget struct {
	session  *Session
	src      string
	checking *ast.Statement // the latest statement that checkScript has started

	memoryLimit int64 // 0 means no limit
	exempt      int64 // bytes that do not count against memoryLimit
	used        int64 // the sum of the per-part fields below
	shared      *op.Memory
	sharedBytes int64 // bytes reserved in the shared budget; equal to the field named used, rounded up
	exhausted   error // the error from the first failed reservation

	syntax    int64 // tokens and syntax trees
	bound     int64 // plans of all statements, bound before the script runs
	rebound   int64 // the plan of the current statement, if it was bound again
	graph     int64 // the current optimized plan and its stage graph
	collected int64 // the latest result of QueryValues or QueryRows

	// The context in this field is canceled when a planning phase is interrupted. It is not
	// canceled when a phase finishes, because the analyzer and the files that it opens keep the
	// context for the whole script. It is nil if phases are not limited.
	ctx       context.Context
	interrupt context.CancelCauseFunc
	timeLimit string     // value of the time_limit setting
	timer     *timeLimit // timer of the current phase
	endPhase  func()     // nil outside a phase
	untimed   bool       // set while a continuous query is running; its epochs are planned without phases
}

func newPlanningBudget(s *Session) *planningBudget {
	return &planningBudget{
		session: s, memoryLimit: s.memoryLimit(), exempt: freePlanningBytes, timeLimit: s.settings["time_limit"],
	}
}

// start enables the limits on planning phases for a script and returns the context to plan with.
func (b *planningBudget) start(ctx context.Context, src string) context.Context {
	b.src = src
	b.ctx, b.interrupt = context.WithCancelCause(ctx)
	return b.ctx
}

func (b *planningBudget) close() {
	if b.interrupt != nil {
		b.interrupt(nil)
	}
	if b.shared != nil {
		b.shared.Close()
	}
}

// phase runs the given planning callback as one phase, subject to time_limit and Config.OnPlanning.
// A nested phase counts as part of the outer phase.
func (b *planningBudget) phase(plan func() error) error {
	if b.ctx == nil || b.endPhase != nil || b.untimed {
		return plan()
	}
	b.beginPhase()
	defer func() { b.endPhase() }() // b.suspend and b.applySetting may replace endPhase
	err := plan()
	if b.ctx.Err() != nil {
		return context.Cause(b.ctx)
	}
	return err
}

func (b *planningBudget) beginPhase() {
	hook := b.session.engine.cfg.OnPlanning
	if hook == nil && b.timeLimit == "" {
		b.endPhase = func() { b.endPhase = nil }
		return
	}
	ctx, done := b.ctx, func() {}
	if hook != nil {
		ctx, done = hook(ctx, planningText(b.src))
	}
	ctx, timer, stopTimer := withTimeLimitOf(ctx, b.timeLimit)
	forward := func() { b.interrupt(context.Cause(ctx)) }
	unlink := context.AfterFunc(ctx, forward)
	if ctx.Err() != nil {
		forward()
	}
	b.timer, b.endPhase = timer, func() {
		unlink()
		stopTimer()
		done()
		b.timer, b.endPhase = nil, nil
	}
}

// suspend ends the current phase, if there is one, and returns a function that starts a new one.
func (b *planningBudget) suspend() (resume func()) {
	if b.endPhase == nil {
		return func() {}
	}
	b.endPhase()
	return b.beginPhase
}

// useSessionLimits applies the session's current limits. It is called before each statement runs,
// because earlier statements may have changed the settings. The whole memory_limit is then
// available for planning the statement.
func (b *planningBudget) useSessionLimits() {
	b.memoryLimit, b.timeLimit = b.session.memoryLimit(), b.session.settings["time_limit"]
	b.exempt = freePlanningBytes + b.syntax + b.bound
}

// applySetting applies a limit from a SET statement early, because the later statements are bound
// before the SET runs.
func (b *planningBudget) applySetting(set *analyze.Setting) {
	switch set.Name {
	case "memory_limit":
		if n, err := setting.ParseSize(set.Value); err == nil {
			b.memoryLimit, b.exempt = n, freePlanningBytes+b.used
		}
	case "time_limit":
		resume := b.suspend()
		b.timeLimit = set.Value
		resume()
	}
}

// reserve adds bytes, which may be negative, to one part of the budget.
func (b *planningBudget) reserve(part *int64, bytes int64) error {
	used := b.used + bytes
	name := "planning"
	if part == &b.syntax {
		name = "parsing"
	}
	if bytes > 0 && b.memoryLimit > 0 && used-b.exempt > b.memoryLimit {
		b.exhausted = &op.ExhaustedError{Operator: name, Holds: used, Limit: b.memoryLimit}
		return b.exhausted
	}
	all := b.session.engine.cfg.SharedMemory
	if all != nil && (used > b.sharedBytes || used < b.sharedBytes-2*sharedPlanningStep) {
		if b.shared == nil {
			b.shared = all.Share(0, 0)
		}
		held := used + min(used, sharedPlanningStep)
		if err := b.shared.Hold(name, held-b.sharedBytes, used); err != nil {
			b.exhausted = err
			return err
		}
		b.sharedBytes = held
	}
	b.used, *part = used, *part+bytes
	return nil
}

// reserver returns the Reserve function for the parser or the analyzer.
func (b *planningBudget) reserver(part *int64) func(int64) error {
	return func(bytes int64) error { return b.reserve(part, bytes) }
}

func (b *planningBudget) release(part *int64) {
	_ = b.reserve(part, -*part) // releasing cannot fail
}

// parse parses the script. The syntax errors that it returns are reported later, together with any
// binding errors.
func (b *planningBudget) parse(at lexer.Position) (script *ast.Script, syntaxErrs, err error) {
	if err := b.reserve(&b.syntax, int64(len(b.src))); err != nil {
		return nil, nil, err
	}
	script, err = parser.ParseContext(b.ctx, at, b.src, parser.Options{Reserve: b.reserver(&b.syntax), PackRows: true})
	if errors.As(err, new(*parser.Diagnostics)) {
		return script, err, nil
	}
	return script, nil, err
}

// planningText returns the start of a script with its secrets masked.
func planningText(src string) string {
	if len(src) <= maxPlanningText {
		return secrets.Mask(src)
	}
	// Drop a truncated URL. Its password could not be masked, because a password is recognized only
	// if "@" follows it.
	text := src[:maxPlanningText]
	if word := strings.LastIndexAny(text, " \t\r\n'\"") + 1; strings.Contains(text[word:], "://") { //nolint:storagekind // only to mask it
		text = text[:word]
	}
	return strings.ToValidUTF8(secrets.Mask(text), "") + "…"
}

// newQueryMemory returns the budget for running one graph. The caller must close it.
func (s *Session) newQueryMemory() *op.Memory {
	if cfg := &s.engine.cfg; cfg.SharedMemory != nil && !cfg.Remote {
		return cfg.SharedMemory.Share(0, s.memoryLimit())
	}
	return op.NewMemory(s.memoryLimit())
}
