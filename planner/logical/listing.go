package logical

import (
	"fmt"

	"github.com/rainsql/rainsql/expr/types"
)

// A Listing holds rows that were computed during planning, such as a system table. Chosen holds the
// position in Schema of each column in Out.
type Listing struct {
	Name   string
	Schema types.Schema
	Cells  [][]*string // values as strings; nil for NULL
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
