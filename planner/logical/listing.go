package logical

import (
	"fmt"

	"github.com/rainsql/rainsql/expr/types"
)

// Listing is rows that were found when the query was planned: a table of the system. Chosen has for each column of Out its position.
type Listing struct {
	Name   string
	Schema types.Schema
	Cells  [][]*string // the rows as texts, nil for NULL
	Chosen []int
	Out    []Column
}

// Columns implements Node.
func (n *Listing) Columns() []Column { return n.Out }

// Inputs implements Node.
func (n *Listing) Inputs() []Node { return nil }

// With implements Node.
func (n *Listing) With([]Node) Node { return n }

func (n *Listing) describe() string {
	return fmt.Sprintf("%s, %d rows [%s]", n.Name, len(n.Cells), columnNames(n.Out))
}
