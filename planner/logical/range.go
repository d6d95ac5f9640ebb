package logical

import "fmt"

// Range is range(From, To, Step): one column of INT. To is excluded, unless Closed is set, which a
// range that ends at the largest INT needs.
type Range struct {
	From, To, Step int64
	Closed         bool
	Out            []Column // the column, or none where only rows count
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
