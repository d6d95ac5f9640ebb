package connector

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// Followable is a Connector whose tables can be read with FOLLOW.
type Followable interface {
	// Follow starts watching for new rows. It runs in the process that drives the stream.
	Follow(ctx context.Context, r FollowRequest) (Follower, error)
}

// A Position records how far a table has been read, encoded as JSON. Positions are stored in
// checkpoints, so later versions of the connector must be able to decode them.
type Position = json.RawMessage

// A FollowRequest specifies the table to follow and the position to start from.
type FollowRequest struct {
	Path    string
	Table   Table    // the result of Describe
	From    Position // position from the checkpoint; nil for a new stream
	FromEnd bool     // skip the rows that already exist; never set together with the From field
	// Checkpointed indicates that Advance and Position are called before an epoch reads its splits.
	Checkpointed bool
	Notice       func(string) // shows a warning to the user

	// The remaining fields apply only to connectors that are not file-based.
	Job    string   // name of the job that the stream runs as, or ""
	Needed []string // the columns that the query reads
	// Wait is a callback with which the connector reports why its Follow method has not returned
	// yet. It may be called only while Follow is running.
	Wait func(reason string)
	// IsReadOnly indicates that the follower must not create anything that persists in the source
	// system.
	IsReadOnly bool
	// Resource is a unique ID under which a job may create a resource, such as a replication slot,
	// in the source system. It is set only for a ResourceOwner, and is the same whenever the job
	// restarts.
	Resource string
	// InsertionsOnly indicates that the query keeps no copy of the table that a changelog
	// describes. The follower must then fail rather than resend rows that it has already sent.
	InsertionsOnly bool
}

// A ResourceOwner is a Followable that creates a resource in the source system for each job, such
// as a replication slot.
type ResourceOwner interface {
	// ReleaseResource removes the resource that was created under the given FollowRequest.Resource
	// ID. Once the job no longer exists, the method is called repeatedly until it succeeds. It must
	// succeed if there is nothing to remove.
	ReleaseResource(ctx context.Context, path, resource string) error
	// CheckResource returns the problems with the resource of a job that is not running.
	CheckResource(ctx context.Context, path, resource string) []Warning
}

// An Acknowledger is a Follower that reports its progress to the source system.
type Acknowledger interface {
	// Acknowledge is called after an epoch has committed, when the current position is final. It
	// must not block.
	Acknowledge()
}

// A Warner is a Follower that can report non-fatal problems.
type Warner interface {
	// Warnings returns the current problems.
	Warnings() []Warning
}

// A Warning describes a problem of a running stream that needs attention.
type Warning struct{ Text, Hint string }

// Follower finds the rows that are added to a table. Its methods are not called concurrently.
type Follower interface {
	// Next returns splits that cover the rows after the current position. It does not block or move
	// the position. It returns io.EOF if the table will never have more rows. An empty split
	// announces either a new partition or the end of a partition. An announced partition holds back
	// the watermark.
	Next(ctx context.Context) ([]connect.TableSplit, error)
	// Advance moves the position past the splits returned by the last call to Next. It must not
	// acknowledge them to the source system, because the epoch can still fail and the stream then
	// restarts from its last checkpoint.
	Advance()
	// Position returns the current position, for use as FollowRequest.From.
	Position() (Position, error)
	// Wait blocks until Next is likely to find rows or ctx is done.
	Wait(ctx context.Context) error
	// Lag returns the number of unread bytes and the number of active partitions, where known.
	Lag() (bytes int64, partitions int)
	Close() error
}

// StreamDescriber is a Followable that describes a table differently when it is read as a stream
// than when it is read by a bounded query.
type StreamDescriber interface {
	DescribeStream(ctx context.Context, path string, o connect.Options, earlier Resumed) (*Table, error)
}

// Resumed holds a checkpoint's information about a table. It is zero for a new stream.
type Resumed struct {
	Columns types.Schema
	Reading *connect.Reading
	Edited  bool // set if the query, and possibly its options, changed after the checkpoint was taken
}

// A Pinner is a Follower that passes the current splits to Open directly instead of through
// Options.Splits.
type Pinner interface {
	// Pin is called each time an epoch is planned.
	Pin()
}

// Drainer is a Follower that holds back incomplete rows.
type Drainer interface {
	// Drain makes Next also return incomplete rows. It reports whether Next should be called again.
	Drain() bool
}

// ResumeColumns returns the schema of a stream whose query was edited. It keeps the earlier
// columns, but explicitly declared columns take their types from the current schema. If an earlier
// column no longer exists, it returns the current schema unchanged.
func ResumeColumns(earlier, now, given types.Schema) types.Schema {
	if earlier == nil {
		return now
	}
	for _, c := range earlier {
		if _, ok, _ := now.Index(c.Name); !ok {
			return now
		}
	}
	out := slices.Clone(earlier)
	for _, g := range given {
		at, ok, _ := now.Index(g.Name)
		if !ok {
			continue
		}
		if i, ok, _ := out.Index(g.Name); ok {
			out[i].Type = now[at].Type
		} else {
			out = append(out, now[at])
		}
	}
	return out
}
