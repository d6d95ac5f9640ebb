package main

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/listing"
)

// clusterEngine returns an engine whose queries run on a cluster. done ends it after
// the work; it takes the work's error, and returns it in the words for a user.
func (q *queryFlags) clusterEngine(ctx context.Context) (e *engine.Engine, done func(error) error, err error) {
	cl, r, err := q.cluster.store(ctx)
	if err != nil {
		return nil, nil, err
	}
	tasks, err := clusterTasks(ctx, cl)
	if err != nil {
		err = errors.Join(q.cluster.explain(ctx, err), r.Close())
		cl.Close()
		return nil, nil, err
	}
	e = engine.New(engine.Config{Files: r.Store, Remote: true, MaxTasks: state.MaxSlots, Run: queryclient.NewRunner(cl), Parallelism: tasks, Listings: q.cluster.listings(cl), Jobs: queryclient.ContinuousJobs{Client: cl}})
	return e, func(err error) error {
		err = errors.Join(q.cluster.explain(ctx, err), e.Close(), r.Close())
		cl.Close()
		return err
	}, nil
}

// listings gives SHOW the tables of the commands nodes, jobs and tasks.
func (f *clusterFlags) listings(cl *client.Client) engine.ClusterListing {
	return func(ctx context.Context, what string) (listing.Table, error) {
		switch what {
		case "NODES":
			return f.listNodes(ctx, cl)
		case "JOBS":
			return f.listJobs(ctx, cl)
		case "RING":
			return f.listRing(ctx, cl)
		case "BLOCKS":
			return listBlocks(ctx, cl)
		case "METRICS":
			return listMetrics(ctx, cl)
		}
		return listTasks(ctx, cl, 0)
	}
}

// perCore is how many slots a server has for each of its cores, if nothing else is said: queries are planned for the cores, so that
// several run side by side.
const perCore = 4

// clusterTasks is how many tasks a stage has on a cluster.
func clusterTasks(ctx context.Context, cl *client.Client) (int, error) {
	resp, err := cl.Read(ctx, &api.ReadRequest{Local: true, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		return 0, err
	}
	slots := 0
	for _, n := range resp.GetNodes() {
		if n.GetStatus() == state.Active.String() {
			slots += int(n.GetSlots())
		}
	}
	return tasksForSlots(slots), nil
}

// tasksForSlots returns how many tasks a stage has on servers with so many slots.
func tasksForSlots(slots int) int { return max(1, min(state.MaxSlots, slots/perCore)) }
