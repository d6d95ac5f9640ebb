package logical

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr/types"
)

// A Target is a file that rows are written to. KeepsRows is set if the new rows include the file's
// existing rows.
type Target struct {
	Path      string
	Options   connect.Options
	KeepsRows bool
}

// NeedsOutbox reports whether a stream must stage its writes to the target in the store. That is
// the case if it cannot commit them together with its checkpoint.
func (t *Target) NeedsOutbox() bool { return t.Options.Roll != "" || !registry.Lookup(t.Path).Files }

// IsKeyed reports whether the target's connector applies the key option itself.
func (t *Target) IsKeyed() bool { return len(t.Options.Key) > 0 && registry.Lookup(t.Path).Keyed }

// Sink is the root of a plan. It sends the columns Cols, named by Names, to Target or, if Target is
// nil, to the caller. Cols may contain duplicates.
//
// Shared lists the plan's shared tables in dependency order. The Beside field holds additional
// plans that write files. All the plans succeed or fail together.
type Sink struct {
	Input  Node
	Target *Target
	Cols   []Column
	Names  []string
	Shared []*Shared
	Beside []*Sink

	State   *StateFiles // nil unless the plan has Stateful nodes
	Discard bool        // the rows are dropped, because the plan only updates state
}

// Schema returns the schema of the rows that the sink receives.
func (n *Sink) Schema() types.Schema { return schemaOf(n.Cols, n.Names) }

// Columns implements Node.
func (n *Sink) Columns() []Column { return n.Cols }

// Inputs implements Node.
func (n *Sink) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Sink) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

func (n *Sink) describe() string {
	if n.Discard {
		return "discard"
	}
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
