package logical

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// Tee writes the columns Cols, named by Names, to Target and passes its input through.
type Tee struct {
	Input  Node
	Target Target
	Cols   []Column
	Names  []string
}

// Schema returns the schema of the rows that the Tee writes.
func (n *Tee) Schema() types.Schema { return schemaOf(n.Cols, n.Names) }

// Columns implements Node.
func (n *Tee) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *Tee) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Tee) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Reads implements PassThrough.
func (n *Tee) Reads() []Column { return n.Cols }

func (n *Tee) describe() string {
	return fmt.Sprintf("tee into '%s' (%s) [%s]", n.Target.Path, n.Target.Options.Format, strings.Join(n.Names, ", "))
}
