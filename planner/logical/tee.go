package logical

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// Tee writes the columns Cols, named by Names, to Target and passes its input through.
type Tee struct {
	Input  Node
	Target Target
	Cols   []Column
	Names  []string

	// Divert is set for REJECTS INTO. A row is then written to the target if this column is not
	// NULL, and passed on otherwise.
	Divert *Column
	// Checked lists columns that must be read even if nothing uses them, so that the rejected rows
	// do not depend on the rest of the query.
	Checked []Column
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
func (n *Tee) Reads() []Column { return append(slices.Clip(n.Cols), n.Checked...) }

func (n *Tee) describe() string {
	verb := "tee"
	if n.Divert != nil {
		verb = "rejects"
	}
	return fmt.Sprintf("%s into '%s' (%s) [%s]",
		verb, n.Target.Path, n.Target.Options.Format, strings.Join(n.Names, ", "))
}
