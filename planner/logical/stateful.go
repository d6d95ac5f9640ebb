package logical

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
)

// The nodes in this file appear only in the plan of an epoch, which package incremental derives
// from an optimized plan. The optimizer never sees them.

// A Rule specifies how a Stateful node derives the changes in its output from the changes in its
// inputs. See dag.Rule for a description of each rule.
type Rule string

// The rules of a Stateful node.
const (
	Recompute Rule = "recompute"
	Fold      Rule = "fold"
	FirstRow  Rule = "first row"
	NewBits   Rule = "new bits"
	Hold      Rule = "hold"
	Release   Rule = "release"
	Carry     Rule = "carry"
	DeltaJoin Rule = "join"
	Update    Rule = "update"
	Snapshot  Rule = "snapshot"
	Diff      Rule = "diff"
)

// Stateful keeps rows between epochs. Its columns are Out followed by Weight, which is 1 for an
// inserted row and -1 for a deleted one. dag.Stateful describes the other fields.
type Stateful struct {
	Rule   Rule
	From   []StateInput
	Out    []Column
	Weight Column

	// The bodies are bounded plans over Feed nodes.
	Prepare, Body, Merge, PerLeft, PerRight Node

	OutputState int
	OutputKeys  []Column
	Total       bool
	Closing     *Closing
	Bound       expr.Expr
	Inclusive   bool
	Retract     bool
	Positive    bool
	Timer       *Column
	TimerState  int
	ByExistence bool
	Direct      *DirectJoin
	Replay      bool

	What  string // the operator that the node implements, for EXPLAIN
	Keeps string // describes the state and what limits its size, for EXPLAIN
}

// A DirectJoin holds the plans and parameters for a dag.DirectJoin.
type DirectJoin struct {
	Bodies   [2]Node // indexed by which input is the build side
	Earliest [2]*expr.Column
}

// A StateInput is an input of a Stateful node. dag.StateInput describes the fields.
type StateInput struct {
	Node     Node
	State    int
	Cols     []Column
	Weight   *Column // nil if rows are only inserted
	Keys     []Column
	NullSafe []bool
	Order    []SortKey
	Limit    int64
	Ties     bool
	Expiry   *Expiry
}

// Expiry holds the bounds below which the rows of a state have expired. See dag.Expiry.
type Expiry struct {
	Current int64
	Later   int64
}

// Closing specifies the windows that close in an epoch, namely those whose end is in the range
// (After, Until]. Both bounds are in microseconds since the Unix epoch.
type Closing struct {
	After int64
	Until int64
}

// Columns implements Node.
func (n *Stateful) Columns() []Column { return append(slices.Clip(n.Out), n.Weight) }

// Inputs implements Node.
func (n *Stateful) Inputs() []Node {
	inputs := make([]Node, len(n.From))
	for i, in := range n.From {
		inputs[i] = in.Node
	}
	return inputs
}

// With implements Node.
func (n *Stateful) With(in []Node) Node {
	c := *n
	c.From = slices.Clone(n.From)
	for i := range in {
		c.From[i].Node = in[i]
	}
	return &c
}

func (n *Stateful) describe() string {
	if n.Keeps == "" {
		return n.What
	}
	return n.What + "; state: " + n.Keeps
}

// Feed is a leaf of a Stateful node's body. It produces the rows that the node passes to the body.
type Feed struct{ Out []Column }

// Columns implements Node.
func (n *Feed) Columns() []Column { return n.Out }

// Inputs implements Node.
func (n *Feed) Inputs() []Node { return nil }

// With implements Node.
func (n *Feed) With([]Node) Node { return n }

func (n *Feed) describe() string { return "feed [" + columnNames(n.Out) + "]" }

// Chunked runs Body over arbitrary chunks of its input. Feed is the leaf of Body.
type Chunked struct {
	Input, Body Node
	Feed        *Feed
	What        string // describes Body for EXPLAIN
}

// Columns implements Node.
func (n *Chunked) Columns() []Column { return n.Body.Columns() }

// Inputs implements Node.
func (n *Chunked) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Chunked) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Chunked) describe() string { return "in chunks: " + n.What }

// StateFiles specifies where the Stateful nodes of a plan keep their state. See dag.StateFiles.
type StateFiles struct {
	Runs       []string
	Prefix     string
	EveryEpoch bool
}
