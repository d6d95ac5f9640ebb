package logical

import (
	"fmt"

	"github.com/rainsql/rainsql/internal/gen/nexmark"
)

// Nexmark is events of the NEXMark benchmark. Chosen has for each column of Out its position in the table.
type Nexmark struct {
	Table  nexmark.Table
	Chosen []int
	Out    []Column
}

// Columns implements Node.
func (n *Nexmark) Columns() []Column { return n.Out }

// Inputs implements Node.
func (n *Nexmark) Inputs() []Node { return nil }

// With implements Node.
func (n *Nexmark) With([]Node) Node { return n }

func (n *Nexmark) describe() string {
	return fmt.Sprintf("nexmark %s [%s]", n.Table, columnNames(n.Out))
}
