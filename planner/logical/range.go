package logical

import "fmt"

// Range produces the INT column of range(From, To, Step). To is excluded unless Closed is set,
// which is needed for a range that includes the largest INT.
type Range struct {
	From, To, Step int64
	Closed         bool
	Out            []Column // the column; empty if only the row count is needed
}

// Columns implements Node.
func (n *Range) Columns() []Column { return n.Out }

// Inputs implements Node.
func (n *Range) Inputs() []Node { return nil }

// With implements Node.
func (n *Range) With([]Node) Node { return n }

func (n *Range) describe() string {
	return fmt.Sprintf("range %d to %d step %d [%s]", n.From, n.To, n.Step, columnNames(n.Out))
}
