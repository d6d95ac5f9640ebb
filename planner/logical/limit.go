package logical

import "fmt"

// Limit skips Offset rows and outputs the next Count. A negative Count means no limit.
type Limit struct {
	Input         Node
	Count, Offset int64
}

// Columns implements Node.
func (n *Limit) Columns() []Column { return n.Input.Columns() }

// Inputs implements Node.
func (n *Limit) Inputs() []Node { return []Node{n.Input} }

// With implements Node.
func (n *Limit) With(in []Node) Node { c := *n; c.Input = in[0]; return &c }

// Reads implements PassThrough.
func (n *Limit) Reads() []Column { return nil }

func (n *Limit) describe() string {
	if n.Count < 0 {
		return fmt.Sprintf("limit none%s", offsetText(n.Offset))
	}
	return fmt.Sprintf("limit %d%s", n.Count, offsetText(n.Offset))
}
