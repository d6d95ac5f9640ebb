package logical

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
)

// Exec pipes the input columns Cols through an external program and returns its output. The program
// may produce any number of rows.
type Exec struct {
	Input   Node
	Program connect.Program
	Cols    []Column
	Out     []Column
}

// Columns implements Node.
func (n *Exec) Columns() []Column { return n.Out }

// Inputs implements Node.
func (n *Exec) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Exec) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Exec) describe() string {
	return fmt.Sprintf("exec '%s' %q (%s) [%s] -> [%s]", n.Program.Path, n.Program.Args, n.Program.Options.Format,
		strings.Join(n.Program.In.Names(), ", "), columnNames(n.Out))
}
