package logical

import "fmt"

// Distinct keeps one row for each combination of values in the On columns. If Ordered is set, it
// keeps the first such row. If the Most field is also set, the Skip and Most fields act as an
// OFFSET and a LIMIT for each combination.
type Distinct struct {
	Input      Node
	On         []Column
	Ordered    bool
	Most, Skip int64
}

// Columns implements Node.
func (n *Distinct) Columns() []Column {
	if n.Ordered {
		return n.Input.Columns()
	}
	return n.On
}

// Inputs implements Node.
func (n *Distinct) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Distinct) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Distinct) describe() string {
	if n.Most > 0 {
		return fmt.Sprintf("limit %d%s of each %s", n.Most, offsetText(n.Skip), columnNames(n.On))
	}
	if n.Ordered {
		return "distinct: the first row for each " + columnNames(n.On)
	}
	return "distinct " + columnNames(n.On)
}
