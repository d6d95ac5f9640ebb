package task

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/operators/stateful"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/planner/dag"
)

// A StateOpener is an Opener that can run the epochs of continuous queries and read materialized
// views. The files that it creates become visible in Opener.Commit.
type StateOpener interface {
	States() *state.Store
}

// An epochState is the state that the local tasks of an epoch share.
type epochState struct {
	stored  *state.Reader
	changes *state.RunWriter
}

func (r *execution) stateStore() (*state.Store, error) {
	opener, ok := r.rt.Opener.(StateOpener)
	if !ok {
		return nil, errors.New("continuous queries and materialized views require storage for their state, " +
			"but none is available")
	}
	return opener.States(), nil
}

func (r *execution) newStateful(ctx context.Context, st *dag.Stage, s *dag.Stateful, index int) (op.Operator, error) {
	if r.state == nil {
		store, err := r.stateStore()
		if err != nil {
			return nil, err
		}
		files := r.graph.State
		r.state = &epochState{store.NewReader(ctx, files.Runs), store.NewRunWriter(ctx, state.NewRunName(files.Prefix))}
	}
	return stateful.New(s, stateful.Task{
		Index: index, Count: st.Tasks, Stored: r.state.stored, Changes: r.state.changes, NewOperator: newPlainOperator,
	}), nil
}

func (r *execution) commitState() error {
	if r.state == nil {
		return nil
	}
	return r.state.changes.Commit(r.graph.State.EveryEpoch)
}

func (r *execution) closeState() error {
	if r.state == nil {
		return nil
	}
	return errors.Join(r.state.stored.Close(), r.state.changes.Abort())
}

// viewLeaf yields the rows of a materialized view.
type viewLeaf struct {
	rows  *stateful.ViewReader
	stats *Stats
}

func (r *execution) newViewLeaf(ctx context.Context, s *dag.ViewScan) (leaf, error) {
	store, err := r.stateStore()
	if err != nil {
		return nil, err
	}
	runs := store.NewReader(ctx, s.Runs)
	if err := runs.OpenAll(); err != nil { // open the runs now, because the view's job deletes them after merging
		return nil, errors.Join(err, runs.Close())
	}
	return &viewLeaf{stateful.NewViewReader(s, runs, r.env), r.stats}, nil
}

func (l *viewLeaf) next(ctx context.Context) (exchange.Message, error) {
	b, err := l.rows.Next(ctx)
	if err != nil {
		return exchange.Message{}, err
	}
	l.stats.Rows.Add(int64(b.Rows))
	return exchange.Message{Batch: b, Split: -1}, nil
}

func (l *viewLeaf) close() error { return l.rows.Close() }
