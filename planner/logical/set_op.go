package logical

// SetKind is the kind of a SetOp.
type SetKind string

// Set operation kinds.
const (
	UnionAll     SetKind = "union all"
	Intersect    SetKind = "intersect"
	IntersectAll SetKind = "intersect all"
	Except       SetKind = "except"
	ExceptAll    SetKind = "except all"
)

// SetOp combines its inputs, matching columns by position. Cols[i] lists the columns of input i,
// which have the same order and types as Out.
type SetOp struct {
	Kind  SetKind
	Parts []Node
	Cols  [][]Column
	Out   []Column
	Asof  bool // the union merges the inputs of an ASOF JOIN
	// Concurrent makes UNION ALL read its inputs at the same time, even in a single task.
	Concurrent bool
}

// Columns implements Node.
func (n *SetOp) Columns() []Column { return n.Out }

// Inputs implements Node.
func (n *SetOp) Inputs() []Node { return n.Parts }

// With implements Node.
func (n *SetOp) With(in []Node) Node { c := *n; c.Parts = in; return &c }

func (n *SetOp) describe() string { return string(n.Kind) + " [" + columnNames(n.Out) + "]" }
