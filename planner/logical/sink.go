package logical

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// Target is the file that rows are written to. KeepsRows says that they hold the rows that it had.
type Target struct {
	Path      string
	Options   connect.Options
	KeepsRows bool
}

// Sink ends a plan: the columns Cols go to Target, or to the caller if it is
// nil, under Names. A column may appear in Cols several times. Shared are the
// tables that the plan reads in several places, each before those that read it.
// Beside are plans of their own that write files; all of it succeeds or fails together.
type Sink struct {
	Input  Node
	Target *Target
	Cols   []Column
	Names  []string
	Shared []*Shared
	Beside []*Sink
}

// Schema is the schema of the rows that the sink receives.
func (n *Sink) Schema() types.Schema { return schemaOf(n.Cols, n.Names) }

// Columns implements Node.
func (n *Sink) Columns() []Column { return n.Cols }

// Inputs implements Node.
func (n *Sink) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Sink) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Sink) describe() string {
	if n.Target == nil {
		return "result [" + strings.Join(n.Names, ", ") + "]"
	}
	return fmt.Sprintf("into '%s' (%s) [%s]", n.Target.Path, n.Target.Options.Format, strings.Join(n.Names, ", "))
}

func schemaOf(cols []Column, names []string) types.Schema {
	out := make(types.Schema, len(cols))
	for i, c := range cols {
		out[i] = types.Field{Name: names[i], Type: c.Type}
	}
	return out
}
