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
	// Follow starts to look for new rows. It runs in the process that drives the stream.
	Follow(ctx context.Context, r FollowRequest) (Follower, error)
}

// Position is how far a table has been read, as JSON. Checkpoints store it, so later versions of
// the connector must be able to read it.
type Position = json.RawMessage

// FollowRequest specifies what to follow, and from where.
type FollowRequest struct {
	Path    string
	Table   Table    // from Describe
	From    Position // of the checkpoint; nil if the stream starts
	FromEnd bool     // skip the rows that exist now; never set together with From
	// Checkpointed means that Advance and Position are called before an epoch reads its splits.
	Checkpointed bool
	Notice       func(string) // shows a warning to the user
}

// Follower finds the rows that are added to a table. Its methods are not called concurrently.
type Follower interface {
	// Next returns splits with the rows after the position, without waiting and without moving the
	// position. It returns io.EOF if no more rows will ever come.
	Next(ctx context.Context) ([]connect.TableSplit, error)
	// Advance moves the position past the splits of the latest Next. It must not acknowledge them to
	// the system: the epoch can still fail, and the stream then restarts from its last checkpoint.
	Advance()
	// Position returns the position, for FollowRequest.From.
	Position() (Position, error)
	// Wait blocks until Next may find rows, or ctx ends.
	Wait(ctx context.Context) error
	// Lag returns the number of unread bytes and of active partitions, as far as they are known.
	Lag() (bytes int64, partitions int)
	Close() error
}

// StreamDescriber is a Followable that describes a stream differently from a bounded table.
type StreamDescriber interface {
	DescribeStream(ctx context.Context, path string, o connect.Options, earlier Resumed) (*Table, error)
}

// Resumed is what a checkpoint records about a table. It is zero if the stream starts.
type Resumed struct {
	Columns types.Schema
	Reading *connect.Reading
	Edited  bool // the query has changed since, and so may its options
}

// Pinner is a Follower that passes the current splits to Open by itself, not in Options.Splits.
type Pinner interface {
	// Pin is called each time an epoch is planned.
	Pin()
}

// Drainer is a Follower that holds back incomplete rows.
type Drainer interface {
	// Drain makes Next return those rows too. It reports whether Next should be called again.
	Drain() bool
}

// ResumeColumns returns the columns of a stream whose query was edited: the earlier ones, with the
// types of the columns that the options now declare. If one of them is gone, it returns now.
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
