package engine

import (
	"context"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/completion"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// Listings is the former name of ClusterListing.
//
// Deprecated: Use ClusterListing.
type Listings = ClusterListing

// Runner is the former name of GraphRunner.
//
// Deprecated: Use GraphRunner.
type Runner = GraphRunner

// Streamed is the former name of StreamCounts.
//
// Deprecated: Use StreamCounts.
type Streamed = StreamCounts

// Watcher is the former name of ProgressWatcher.
//
// Deprecated: Use ProgressWatcher.
type Watcher = ProgressWatcher

// Completion is the former name of completion.Completion.
//
// Deprecated: Use completion.Completion.
type Completion = completion.Completion

// Item is the former name of completion.Item.
//
// Deprecated: Use completion.Item.
type Item = completion.Item

// Find is the former name of places.FindInStore.
//
// Deprecated: Use places.FindInStore.
func Find(ctx context.Context, s *sdfs.Store, pattern string) ([]sdfs.FileInfo, error) {
	return places.FindInStore(ctx, s, pattern)
}

// Opener is places.WorkerOpener with its former method names.
//
// Deprecated: Use places.WorkerOpener.
type Opener struct{ *places.WorkerOpener }

// NewOpener is the former name of places.NewWorkerOpener.
//
// Deprecated: Use places.NewWorkerOpener.
func NewOpener(files *sdfs.Store, g *dag.Graph, programs bool) *Opener {
	return &Opener{places.NewWorkerOpener(files, g, programs)}
}

// Writers is the former name of TakeWriters.
//
// Deprecated: Use TakeWriters.
func (o *Opener) Writers() []*sdfs.Writer {
	return o.TakeWriters()
}

// NewShared is the former name of NewJoint.
//
// Deprecated: Use NewJoint.
func (o *Opener) NewShared(
	ctx context.Context, path string, schema types.Schema, options connect.Options, how connect.Sharing, tasks []int,
) (connect.JointTarget, error) {
	return o.NewJoint(ctx, path, schema, options, how, tasks)
}
