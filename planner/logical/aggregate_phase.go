package logical

// A Phase is one step of an aggregation that is computed from intermediate states.
type Phase string

// The phases of an aggregation.
const (
	Partial Phase = "partial" // from rows to states
	Combine Phase = "combine" // from states to one state per group
	Final   Phase = "final"   // from states to results
)

// AggregatePhase computes one phase of the aggregate given by its "Of" field. That aggregate's own
// input is ignored. States lists the columns that hold the states of all the aggregate calls, in
// order.
type AggregatePhase struct {
	Input  Node
	Phase  Phase
	Of     *Aggregate
	States []Column
	// Parallel lets several tasks merge states, each handling a subset of the keys. Grouped
	// indicates that the input has one row per group, so that it needs no exchange.
	Parallel, Grouped bool
}

// Columns implements Node.
func (n *AggregatePhase) Columns() []Column {
	if n.Phase == Final {
		return n.Of.Columns()
	}
	return n.StateColumns()
}

// StateColumns returns the keys followed by the states.
func (n *AggregatePhase) StateColumns() []Column { return append(itemColumns(n.Of.Keys), n.States...) }

// Inputs implements Node.
func (n *AggregatePhase) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *AggregatePhase) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *AggregatePhase) describe() string { return string(n.Phase) + " " + n.Of.describe() }
