package logical

import (
	"fmt"

	"github.com/rainsql/rainsql/internal/gen/nexmark"
)

// Nexmark generates events for the NEXMark benchmark. Chosen holds the position in the table of
// each column in Out.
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
