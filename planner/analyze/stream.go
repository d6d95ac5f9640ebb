package analyze

import (
	"errors"
	"slices"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/setting"
)

// A query with FOLLOW is bound like a bounded query. The binder only marks the followed sources and
// records the event time. Package incremental decides how each operator runs.

// A Stream describes a continuous query.
type Stream struct {
	Plan *incremental.Plan
	*incremental.Description

	Paths   []string // followed streams, without duplicates
	NewOnly []string // subset of Paths whose existing rows are skipped
	Tables  []string // followed tables and materialized views
	Restart bool     // the query discards its checkpoint and replaces its target when it starts
	Appends []string // files that are appended to without an explicit mode
	View    *View    // the materialized view that the query maintains, or nil
	// MayRestart is like Restart, but applies only if the query cannot resume from its checkpoint.
	MayRestart bool

	sinks map[string]boundSink // keyed by path
}

// A boundSink is a target of a continuous query. It is checked a second time once the kind of rows
// that it receives is known.
type boundSink struct {
	at     *ast.Sink
	output Output
}

// flowKind describes how the rows of a relation depend on the followed sources.
type flowKind uint8

const (
	bounded     flowKind = iota // the relation reads no followed source
	sourceRows                  // each row comes from one row of a followed source, and can have an event time
	derivedRows                 // rows are aggregated, or combined from several followed sources
)

// A streamFlow holds what the binder must know about a relation in a continuous query.
type streamFlow struct {
	kind  flowKind
	time  string         // name of the column given in EVENT TIME
	event int            // ID of the event time column, or 0
	path  string         // source path; empty once sources are combined
	file  logical.Column // the _file column; survives TRANSFORM so that each file can have its own clock
}

// withColumns returns a copy of f with its column IDs mapped by the given function.
func (f streamFlow) withColumns(to func(id int) int) streamFlow {
	if f.event != 0 {
		f.event = to(f.event)
	}
	if f.file.ID != 0 {
		f.file.ID = to(f.file.ID)
	}
	return f
}

// joinedWith returns the flow of a join.
func (f streamFlow) joinedWith(other streamFlow) streamFlow {
	switch {
	case other.kind == bounded:
		return f
	case f.kind == bounded:
		return other
	}
	return streamFlow{kind: derivedRows}
}

// grouped returns the flow after an aggregate or DISTINCT.
func (f streamFlow) grouped() streamFlow {
	if f.kind == bounded {
		return f
	}
	return streamFlow{kind: derivedRows}
}

// flowOfSetOp returns the flow of a set operation with the given output columns.
func flowOfSetOp(t, other *boundTable, kind logical.SetKind, out []logical.Column) streamFlow {
	l, r := t.flow, other.flow
	both := streamFlow{kind: max(l.kind, r.kind)}
	if kind != logical.UnionAll || both.kind != sourceRows {
		return both.grouped()
	}
	if both.time = l.time; r.time != l.time {
		both.time += " or " + r.time
	}
	left, right := t.scope.visible(), other.scope.visible()
	for i, c := range out {
		if l.event != 0 && left[i].col.ID == l.event && right[i].col.ID == r.event {
			both.event = c.ID
		}
	}
	return both
}

// requireBounded reports an error and returns false if t is a stream.
func (a *Analyzer) requireBounded(t *boundTable, at ast.Node, what, hint string) bool {
	if t.flow.kind == bounded || t.scope.poison {
		return true
	}
	a.errorf(at, hint, "%s cannot run on an unbounded stream", what)
	t.scope = &scope{poison: true}
	return false
}

// useStream returns the current statement's Stream, creating it if necessary.
func (a *Analyzer) useStream() *Stream {
	if a.stream == nil {
		a.stream = &Stream{sinks: map[string]boundSink{}}
	}
	return a.stream
}

// isFollowed reports whether target matches one of the paths that the statement follows.
func (a *Analyzer) isFollowed(target string) bool {
	s := a.useStream()
	return slices.ContainsFunc(slices.Concat(s.Paths, s.Tables), func(path string) bool {
		found, err := doublestar.Match(registry.Identity(path), registry.Identity(target))
		return found && err == nil || registry.Identity(path) == registry.Identity(target)
	})
}

func (a *Analyzer) bindDuration(e ast.Expr) time.Duration {
	text, ok := a.constantText(e)
	if !ok {
		return 0
	}
	d, err := setting.ParseDuration(text)
	if err != nil {
		a.errorf(e, "", "%s", err)
	}
	return d
}

// noteGroups marks an aggregate over t as a streaming aggregate, unless t is bounded.
func noteGroups(t *boundTable, agg *logical.Aggregate, windows *aggregateContext) {
	if t.flow.kind != bounded {
		agg.Stream = logical.NewStreamGroups(agg, windows.closes)
		if s := windows.session; s != nil {
			agg.Stream.Session = &logical.SessionWindow{
				Text: "session(" + expr.String(s.time) + ", " + shortDuration(s.gap) + ")", Start: s.start.ID,
				End: s.end.ID, Gap: s.gap,
			}
		}
	}
	t.flow = t.flow.grouped()
}

// planStream completes the statement's Stream for its bound plan. It returns false after an error.
func (a *Analyzer) planStream(at ast.Node, plan *logical.Sink) bool {
	s := a.stream
	var cfg incremental.Config
	if a.StreamConfig != nil {
		cfg = a.StreamConfig()
	}
	cfg.View = s.View != nil
	var err error
	if s.Plan, err = incremental.New(a.ctx, plan, cfg); err == nil {
		s.Description, err = s.Plan.Describe(incremental.Options{})
	}
	if refusal, ok := errors.AsType[*incremental.Error](err); ok {
		a.errorf(at, refusal.Hint, "%s", refusal.Msg)
	} else if err != nil {
		a.errorf(at, "", "%s", err)
	}
	return err == nil &&
		!slices.ContainsFunc(s.Targets, func(t incremental.Target) bool { return !a.checkStreamTarget(t) })
}

// bindEmitChanges binds EMIT CHANGES, which adds the column _op.
func (a *Analyzer) bindEmitChanges(t *boundTable, v *ast.EmitChanges) {
	if t.scope.poison {
		return
	}
	if _, err := t.scope.lookup("", opColumn); err == nil {
		a.errorf(v, "use RENAME to give the column another name",
			"EMIT CHANGES adds the column %s, which already exists", opColumn)
		return
	}
	op := a.addChanges(t, nil)
	t.scope.entries = append([]scopeEntry{{name: opColumn, col: op}}, t.scope.visible()...)
	t.scope.index = nil
}

const opColumn = "_op"

// addChanges converts the changes of t to rows, and returns the column that holds each row's
// operation. The rows of a bounded relation are all insertions. See logical.Changes for the meaning
// of the key argument.
func (a *Analyzer) addChanges(t *boundTable, key []logical.Column) logical.Column {
	op := a.newColumn(opColumn, types.STRING)
	if t.flow.kind == bounded {
		t.node = extendNode(t.node, []logical.Item{{Column: op, Expr: expr.Constant(logical.InsertOp)}})
		return op
	}
	cols, _ := t.scope.columns()
	t.node = &logical.Changes{Input: t.node, Op: op, Cols: distinctColumns(cols), Key: key}
	t.flow, t.sorted = t.flow.grouped(), false
	return op
}
