package logical

import "fmt"

// Values is Rows rows without columns: one for a pipeline that begins with
// TRANSFORM, none where a filter can never be true.
type Values struct{ Rows int64 }

// Columns implements Node.
func (n *Values) Columns() []Column { return nil }

// Inputs implements Node.
func (n *Values) Inputs() []Node { return nil }

// With implements Node.
func (n *Values) With([]Node) Node { return n }

func (n *Values) describe() string { return fmt.Sprintf("values: rows=%d", n.Rows) }

// Empty yields no rows of the given columns.
type Empty struct{ Out []Column }

// Columns implements Node.
func (n *Empty) Columns() []Column { return n.Out }

// Inputs implements Node.
func (n *Empty) Inputs() []Node { return nil }

// With implements Node.
func (n *Empty) With([]Node) Node { return n }

func (n *Empty) describe() string { return fmt.Sprintf("empty [%s]", columnNames(n.Out)) }
