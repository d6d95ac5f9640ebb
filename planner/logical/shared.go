package logical

import "fmt"

// Shared is a relation that a plan computes once and reads in several places, such as a LET or the
// outer input of a correlated subquery.
type Shared struct {
	ID    int
	Name  string
	Input Node
}

// A SharedColumn is an output column of a SharedScan. From is the ID of the shared table's column
// that it reads.
type SharedColumn struct {
	Column
	From int
}

// SharedScan reads a Shared table, using its own column IDs. The Asks field is set if the scan only
// supplies the outer values for a decorrelated subquery. Such a scan needs only the rows that some
// other scan of the table also reads.
type SharedScan struct {
	ID   int // ID of the Shared table
	Name string
	Out  []SharedColumn
	Asks bool
	// Concurrent is set if all scans of the table are read at the same time, so that none of them
	// needs to buffer rows.
	Concurrent bool
	// UnfilteredRows, if not 0, is the table's estimated size before the filters derived from its
	// readers were applied. The scan's own filter implies those filters, so starting from this size
	// avoids counting their selectivity twice.
	UnfilteredRows float64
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
