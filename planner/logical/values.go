package logical

import "fmt"

// Values outputs rows without columns, and the Rows field gives their number. It has one row for a
// pipeline that starts with TRANSFORM, and no rows when it replaces a filter that is never true.
type Values struct{ Rows int64 }

// Columns implements Node.
func (n *Values) Columns() []Column { return nil }

// Inputs implements Node.
func (n *Values) Inputs() []Node { return nil }

// With implements Node.
func (n *Values) With([]Node) Node { return n }

func (n *Values) describe() string { return fmt.Sprintf("values: rows=%d", n.Rows) }

// Empty is a relation with the given columns and no rows.
type Empty struct{ Out []Column }

// Columns implements Node.
func (n *Empty) Columns() []Column { return n.Out }

// Inputs implements Node.
func (n *Empty) Inputs() []Node { return nil }

// With implements Node.
func (n *Empty) With([]Node) Node { return n }

func (n *Empty) describe() string { return fmt.Sprintf("empty [%s]", columnNames(n.Out)) }
