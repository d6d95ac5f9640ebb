package incremental

import (
	"context"
	"slices"
	"time"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/optimize"
)

// Preview returns a query that computes the statistics that an event-time clock will record in an
// epoch (see logical.ClockSchema). It reads only the columns that the event time depends on. The
// result is nil if the source has no new rows, or if reading it twice could give different rows.
func (p *Plan) Preview(ctx context.Context, k Clock, inputs Inputs, now time.Time) *logical.Sink {
	if k.source == nil || !isRepeatableSource(k.source.Input) {
		return nil
	}
	node := *k.source
	node.Most = latestPossibleNow(now).Add(k.Ahead).UnixMicro()
	notes := node.NotesQuery()
	notes.Input = node.Input
	plan := &logical.Sink{Input: notes, Cols: notes.Columns()}
	for _, col := range plan.Cols {
		plan.Names = append(plan.Names, col.Name)
	}
	hasRows := true
	plan = optimize.ReplaceScans(optimize.ApplyRules(ctx, plan, optimize.DisabledForStreams(p.cfg.DisabledRules), nil),
		func(s *logical.Scan) logical.Node {
			rows := inputs.NewRows(s)
			if hasRows = rows != nil; !hasRows {
				return s
			}
			return rows
		})
	if !hasRows || ctx.Err() != nil {
		return nil
	}
	return plan
}

func isRepeatableSource(n logical.Node) bool {
	if slices.ContainsFunc(logical.Exprs(n), expr.ChangesBetweenQueries) {
		return false
	}
	switch n := n.(type) {
	case *logical.Scan: // the rows that a scan skips as invalid depend on which columns it reads
		return n.Follow && n.Options.OnError == ""
	case *logical.Filter, *logical.Project, *logical.Extend:
		return isRepeatableSource(n.Inputs()[0])
	}
	return false
}
