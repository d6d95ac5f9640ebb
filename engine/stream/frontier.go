package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/sdfs"
)

// frontier is the progress of a continuous query. An epoch writes it in the step that makes its results visible, so the query can go on from there. The notes of
// the epoch's clocks have the event times of its rows.
type frontier struct {
	Format    int    // 1
	Query     string // the text that it belongs to
	Dir       string `json:",omitempty"` // the working folder, from which relative paths lead; a job has none
	Epoch     int64
	Watermark int64 // by which its windows were closed, µs
	Given     int64 // rows before it
	Total     Counts
	Columns   map[string]types.Schema     `json:",omitempty"` // by path: those that a source had when the query began
	Reading   map[string]*connect.Reading `json:",omitempty"` // by path: how the text of a source is read
	Groups    []analyze.Groups            `json:",omitempty"` // that are kept beside it
	States    bool                        `json:",omitempty"` // aggregates keep states of all groups; earlier versions kept the rows of some
	Clocks    []clockState                `json:",omitempty"`
	Outbox    *outboxState                `json:",omitempty"` // of rows that are on their way to another system
	tails.SavedPositions
}

type clockState struct {
	Name   string `json:",omitempty"` // of its notes
	Used   bool   `json:",omitempty"`
	Read   *int   `json:",omitempty"` // analyze.Clock.Read; nil in frontiers of earlier versions
	Latest int64
	Files  map[string]fileState
}

type fileState struct {
	Latest int64
	Ended  bool `json:",omitempty"`
}

const (
	frontierName   = "frontier"
	frontierFormat = 1
)

// currentFrontier returns the frontier that the current epoch writes. Its sources count as read.
func (st *continuousQuery) currentFrontier(watermark int64) (frontier, error) {
	f := frontier{
		Format: frontierFormat, Query: st.env.Text, Epoch: st.total.Epochs + 1, Watermark: watermark, Given: st.epoch.Given, Total: st.total, Groups: st.keptGroups(), States: true,
		Columns: map[string]types.Schema{}, Reading: map[string]*connect.Reading{},
	}
	if st.env.Job == nil {
		f.Dir = workingFolder()
	}
	if st.outbox != nil {
		state := st.outbox.state
		f.Outbox = &state
	}
	for _, c := range st.clocks {
		s := clockState{Name: c.Notes, Used: c.Used, Read: &c.Read, Latest: c.latest, Files: map[string]fileState{}}
		for name, file := range c.files {
			s.Files[name] = fileState{file.latest, file.ended}
		}
		f.Clocks = append(f.Clocks, s)
	}
	for _, path := range st.info.Paths {
		fl := st.sources.follows[path]
		f.Columns[path] = fl.table.Schema
		if r := fl.table.Options.Reading; r != nil {
			f.Reading[path] = r
		}
		at, err := fl.follower.Position()
		if err != nil {
			return f, err
		}
		f.SetPosition(path, at)
	}
	return f, nil
}

// writePlan writes the frontier beside the results of its epoch, in place of the version that the epoch goes on from: another session may run the same query.
func (f frontier) writePlan(path string, over uint64) (*logical.Sink, error) {
	text, err := json.Marshal(f)
	if err != nil {
		return nil, err
	}
	line := logical.Column{ID: -1, Name: "line", Type: types.STRING}
	return &logical.Sink{
		Input:  &logical.Project{Input: &logical.Values{Rows: 1}, Items: []logical.Item{{Column: line, Expr: expr.Constant(string(text))}}},
		Target: &logical.Target{Path: path, Options: connect.Options{Format: "text", PlanningNotes: connect.PlanningNotes{ReplacedVersion: &over}}},
		Cols:   []logical.Column{line}, Names: []string{"line"},
	}, nil
}

// readFrontier reads the frontier of the last epoch; nil: there was none.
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
		return nil, fmt.Errorf("what is kept of the query, %s, cannot be read: %w", k.folder+frontierName, err)
	}
	if f.Format != frontierFormat {
		return nil, fmt.Errorf("%s was written by a later rainsql, in format %d", k.folder+frontierName, f.Format)
	}
	return f, nil
}

// replaceFrontier puts a frontier in the place of the last.
func (k *storedState) replaceFrontier(ctx context.Context, f frontier) error {
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	open, err := k.here.Store.Open(ctx)
	if err != nil {
		return err
	}
	path := k.folder + frontierName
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
