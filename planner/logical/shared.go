package logical

import "fmt"

// Shared is a table that a plan computes once and reads in several places: a
// LET, or a table that a correlated subquery looks back at.
type Shared struct {
	ID    int
	Name  string
	Input Node
}

// SharedColumn is a column of a SharedScan, and the ID of the shared table's column.
type SharedColumn struct {
	Column
	From int
}

// SharedScan reads a Shared, under column identities of its own. One that asks
// reads the table around a subquery to know for which values the subquery is
// computed: it needs only those of rows that some other place reads.
type SharedScan struct {
	ID   int // of the Shared
	Name string
	Out  []SharedColumn
	Asks bool
}

// Columns implements Node.
func (n *SharedScan) Columns() []Column {
	out := make([]Column, len(n.Out))
	for i, c := range n.Out {
		out[i] = c.Column
	}
	return out
}

// Inputs implements Node.
func (n *SharedScan) Inputs() []Node { return nil }

// With implements Node.
func (n *SharedScan) With([]Node) Node { return n }

func (n *SharedScan) describe() string {
	return fmt.Sprintf("read shared %s [%s]", sharedName(n.Name, n.ID), columnNames(n.Columns()))
}

func sharedName(name string, id int) string { return fmt.Sprintf("#%d (%s)", id, name) }
