package engine

import (
	"context"
	"strings"

	"github.com/rainsql/rainsql/engine/explain"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
)

// explain shows a query's bound plan, optimized plan and stages. With ANALYZE it also runs the
// query and shows per-operator statistics. Result rows are discarded, but INTO and TEE still write
// their files.
func (s *Session) explain(ctx context.Context, cat *catalog, m *analyze.Explain, h Handler) error {
	bound := logical.String(m.Plan)
	var rules []string
	var (
		plan *logical.Sink
		g    *dag.Graph
		err  error
	)
	if m.Stream == nil {
		plan, g, err = s.planQuery(ctx, cat, m.Plan, func(rule string, _ *logical.Sink) { rules = append(rules, rule) })
	} else if plan, _, err = m.Stream.Plan.Epoch(incremental.Explained(incremental.Options{})); err == nil {
		g, err = s.buildGraph(ctx, plan, false)
	}
	if err != nil {
		return err
	}
	var done queryOutcome
	if m.Analyze {
		done, err = s.runGraph(ctx, cat, g, nil, h, true)
		done.notify(h)
		if err != nil {
			return err
		}
	}
	report, sum := done.report, explain.Totals(done.Summary)
	var text string
	show := h.Text
	switch m.Format {
	case "json":
		if text, err = explain.JSON(g, report, sum); err != nil {
			return err
		}
	case "dot":
		text = explain.Dot(g, report)
	default:
		optimised := "-- optimised plan"
		if m.Stream != nil {
			rules = []string{"incremental"}
		}
		if len(rules) > 0 {
			optimised += " (" + strings.Join(rules, ", ") + ")"
		}
		optimised += "\n" + logical.String(plan) + "\n"
		if m.Analyze {
			text = optimised + explain.Analysis(g, report, sum)
		} else {
			text = "-- logical plan\n" + bound + "\n" + optimised + "-- stages\n" + g.String()
		}
		show = func(text string) error { return showPlan(h, text) }
	}
	if err := show(secrets.Mask(text)); err != nil {
		return err
	}
	if m.Analyze {
		h.Done(done.Summary)
	}
	return nil
}

// A PlanHandler is a Handler that displays plans differently from other text. Plan is called once
// for each plan and may truncate long lines.
type PlanHandler interface {
	Handler
	Plan(text string) error
}

func showPlan(h Handler, text string) error {
	if p, ok := h.(PlanHandler); ok {
		return p.Plan(text)
	}
	return h.Text(text)
}

// ExplainScript explains every query in a script and runs the other statements.
func (s *Session) ExplainScript(ctx context.Context, file, src string, analyze bool, format string, h Handler) error {
	return s.Run(ctx, file, src, &explainingHandler{Handler: h, analyze: analyze, format: format})
}

// An explainingHandler makes its session explain queries instead of running them.
type explainingHandler struct {
	Handler
	analyze bool
	format  string
}

// isExplaining reports whether handler h makes the session explain queries instead of running them.
func isExplaining(h Handler) bool { _, ok := h.(*explainingHandler); return ok }

// Watch implements ProgressWatcher.
func (x *explainingHandler) Watch(p *Progress) (done func()) { return startProgress(x.Handler, p) }

// Plan implements PlanHandler.
func (x *explainingHandler) Plan(text string) error { return showPlan(x.Handler, text) }
