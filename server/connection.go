package server

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// SlotsPerCore is the default number of task slots per core. A query is planned with one task per
// core, so this many queries can run concurrently.
const SlotsPerCore = 4

// newClusterEngine returns an engine that plans queries over a cluster's store and executes them
// with the given callback. The slots argument is the total number of slots in the cluster.
func newClusterEngine(cfg engine.Config, store *sdfs.Store, run engine.GraphRunner, slots int) *engine.Engine {
	cfg.Files, cfg.Remote, cfg.Run = store, true, run
	cfg.MaxTasks, cfg.Parallelism = state.MaxSlots, parallelismOf(slots)
	return engine.New(cfg)
}

func parallelismOf(slots int) int { return max(1, min(state.MaxSlots, slots/SlotsPerCore)) }

// A Connection is an engine that runs queries on a cluster with the privileges of one client.
type Connection struct {
	Engine *engine.Engine
	client *client.Client
	store  *files.ClusterStore
}

// Connect returns a Connection to the cluster of a.Client, filling in the cluster-specific fields
// of cfg. It takes ownership of the client and the store, and closes them on error.
func Connect(ctx context.Context, a *admin.Admin, store *files.ClusterStore, cfg engine.Config) (*Connection, error) {
	resp, err := a.Client.Read(ctx, &api.ReadRequest{Local: true, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		defer a.Client.Close()
		return nil, errors.Join(err, store.Close())
	}
	slots := 0
	for _, n := range resp.GetNodes() {
		if n.GetStatus() == state.Active.String() {
			slots += int(n.GetSlots())
		}
	}
	cfg.Listings, cfg.Jobs = a.Listing, queryclient.ContinuousJobs{Client: a.Client}
	return &Connection{newClusterEngine(cfg, store.Store, queryclient.NewRunner(a.Client), slots), a.Client, store}, nil
}

// Close closes the engine, the store and the client.
func (c *Connection) Close() error {
	defer c.client.Close()
	return errors.Join(c.Engine.Close(), c.store.Close())
}
