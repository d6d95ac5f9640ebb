package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/incremental"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// A frontier is the checkpoint of a continuous query. An epoch commits it atomically with its
// results, so that the query can resume from it. The event times of the epoch's own rows are stored
// separately, in the clocks' statistics files.
type frontier struct {
	Format    int    // 2 if Keyed is set; otherwise 1, which earlier releases can read
	Query     string // text of the query
	Dir       string `json:",omitempty"` // working directory for relative paths; empty for a job
	Epoch     int64
	Watermark int64 // watermark that closed the epoch's windows, in µs
	Given     int64 // rows emitted before this epoch
	Total     Counts
	// Columns maps the path of each source to its columns at the time when the query first started.
	Columns map[string]types.Schema     `json:",omitempty"`
	Reading map[string]*connect.Reading `json:",omitempty"` // each source's parsing settings, by path
	Keyed   *keyedState                 `json:",omitempty"` // nil if the query has no stateful operators
	Time    time.Time                   `json:",omitzero"`  // the value of now() in the epoch
	// Groups is never written; it is only read from the checkpoints of earlier releases.
	Groups []format1Group `json:",omitempty"`
	// States is false only in the checkpoints of release 80ec0ae, which saved raw rows for some
	// aggregates.
	States   bool           `json:",omitempty"`
	Clocks   []clockState   `json:",omitempty"`
	Outbox   *outboxState   `json:",omitempty"` // state of the rows awaiting delivery
	Delivery *deliveryState `json:",omitempty"` // used instead of the Outbox field if the target is not a file
	// SavepointFiles lists the other files of a savepoint, so that a missing file can be detected.
	// It is nil in the frontier of a job's own directory.
	SavepointFiles []string `json:",omitempty"`
	tails.SavedPositions
}

type clockState struct {
	Name   string `json:",omitempty"` // name of the clock's statistics file
	Used   bool   `json:",omitempty"`
	Read   *int   `json:",omitempty"` // same as incremental.Clock.Read; nil in frontiers from earlier releases
	Latest int64
	Files  map[string]fileState
}

type fileState struct {
	Latest int64
	Ended  bool `json:",omitempty"`
}

const (
	frontierName   = "frontier"
	frontierFormat = 2 // the latest format
)

// currentFrontier returns the frontier that the current epoch should write. It treats the epoch's
// input as already read.
func (st *continuousQuery) currentFrontier(e incremental.Epoch) (frontier, error) {
	f := frontier{
		Format: 1, Query: st.env.Text, Epoch: e.Number, Watermark: e.Watermark, Time: e.Time,
		Given: st.epoch.Given, Total: st.total, States: true,
		Columns: map[string]types.Schema{}, Reading: map[string]*connect.Reading{},
	}
	if keyed := st.keyed; len(keyed.States) > 0 {
		keyed.Runs, keyed.Stale, keyed.Views = st.runs.live, st.info.Rewrites && !e.Rewrite, st.tables.viewPositions()
		if e.Last {
			keyed.discard(st.planned.Flushed)
		}
		f.Format, f.Keyed = frontierFormat, &keyed
	}
	if st.env.Job == nil {
		f.Dir = workingDir()
	}
	if st.outbox != nil {
		state := st.outbox.state
		f.Outbox = &state
	}
	if st.deliverer != nil {
		f.Delivery = st.deliverer.savedState()
	}
	for _, c := range st.clocks {
		s := clockState{Name: c.Notes, Used: c.Used, Read: &c.Read, Latest: c.latest, Files: map[string]fileState{}}
		for name, file := range c.files {
			s.Files[name] = fileState{file.latest, file.ended}
		}
		f.Clocks = append(f.Clocks, s)
	}
	for _, path := range st.stream.Paths {
		fl := st.sources.follows[path]
		f.Columns[tails.SavedPath(path)] = fl.table.Schema
		if r := fl.table.Options.Reading; r != nil {
			f.Reading[tails.SavedPath(path)] = r
		}
		at, err := fl.follower.Position()
		if err != nil {
			return f, err
		}
		f.SetPosition(path, at)
	}
	return f, nil
}

// writeJSON returns a plan that writes a file along with the epoch's results. If the argument named
// over is not nil, the write is conditional on that version of the file.
func writeJSON(path string, value any, over *uint64) (*logical.Sink, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	line := logical.Column{ID: -1, Name: "line", Type: types.STRING}
	return &logical.Sink{
		Input: &logical.Project{
			Input: &logical.Values{Rows: 1}, Items: []logical.Item{{Column: line, Expr: expr.Constant(string(text))}},
		},
		Target: &logical.Target{
			Path: path, Options: connect.Options{
				Format: "text", PlanningNotes: connect.PlanningNotes{ReplacedVersion: over},
			},
		},
		Cols: []logical.Column{line}, Names: []string{"line"},
	}, nil
}

// readFrontier returns the frontier of the last epoch, or nil if no epoch has run.
func (k *storedState) readFrontier(ctx context.Context) (*frontier, error) {
	text, err := k.readFile(ctx, frontierName)
	if err != nil || text == nil {
		return nil, err
	}
	return k.parseFrontier(text)
}

func (k *storedState) parseFrontier(text []byte) (*frontier, error) {
	f := &frontier{}
	if err := json.Unmarshal(text, f); err != nil {
		return nil, fmt.Errorf("cannot read the query's checkpoint %s: %w", k.dir+frontierName, err)
	}
	if f.Format < 1 || f.Format > frontierFormat {
		return nil, fmt.Errorf("%s was written by a newer version of rainsql (format %d)", k.dir+frontierName, f.Format)
	}
	return f, nil
}

// replaceFrontier overwrites the stored frontier.
func (k *storedState) replaceFrontier(ctx context.Context, f frontier) error {
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	open, err := k.here.Store.Open(ctx)
	if err != nil {
		return err
	}
	path := k.dir + frontierName
	w, err := open.Create(ctx, path, sdfs.Replace)
	if err != nil {
		return places.ExplainError(err, path)
	}
	w.RequireVersion(k.infos[path].Version)
	if _, err := w.Write(text); err != nil {
		return errors.Join(places.ExplainError(err, path), w.Abort())
	}
	if err := w.Commit(ctx); err != nil {
		return places.ExplainError(err, path)
	}
	return k.commit(ctx)
}
