package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/planner/logical"
)

// A carrier describes an operator that processes the rows of each key in time order, and carries
// some of them over to later epochs. See dag.Carry.
type carrier struct {
	state State
	keeps string // describes the state for EXPLAIN
	keys  []logical.Column

	// prepare, if not nil, computes the input that the output and keep bodies share. It receives a
	// key's kept rows together with its new rows, in the relation's order.
	prepare func(feed logical.Node) logical.Node
	output  func(prepared logical.Node) logical.Node
	// keep returns the rows to keep. They must have the columns of the feed.
	keep func(prepared logical.Node) logical.Node

	// timer, if not nil, is a column of the kept rows. When its value enters the closing range, the
	// row's key is processed again, even without new rows. A NULL value sets no timer. In the last
	// epoch, all keys are processed.
	timer   *logical.Column
	closing *logical.Closing
}

// carry returns the node for a carrier over the append-only stream r.
func (c *converter) carry(r relation, k carrier) *logical.Stateful {
	in := r.input(k.keys)
	n := &logical.Stateful{Rule: logical.Carry, What: k.state.What, Keeps: k.keeps, Timer: k.timer}
	if k.timer != nil {
		n.TimerState, n.Closing = c.newState(State{What: "the timers of " + k.state.What}), k.closing
		c.noteExpiry(n.TimerState, *k.timer, max(k.closing.Until, k.closing.Until+1))
		c.info.Flushed = append(c.info.Flushed, n.TimerState)
	}
	k.state.Columns += " of " + columnList(in.Cols) + orderText(in.Order)
	in.State = c.newState(k.state)
	c.info.Flushed = append(c.info.Flushed, in.State)
	prepared := &logical.Feed{Out: in.Cols}
	if k.prepare != nil {
		n.Prepare = k.prepare(prepared)
		prepared = &logical.Feed{Out: n.Prepare.Columns()}
	}
	n.From, n.Body, n.Merge = []logical.StateInput{in}, k.output(prepared), k.keep(prepared)
	n.Out = slices.Clone(n.Body.Columns())
	return n
}
