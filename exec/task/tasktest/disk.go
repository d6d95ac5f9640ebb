package tasktest

import (
	"context"

	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
)

// OnDisk runs a graph whose operators spill as much as possible.
func OnDisk(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
	own, env := *rt, *rt.Env
	env.SpillAt, own.Env = 1, &env
	return task.RunGraph(ctx, g, &own, stats)
}
