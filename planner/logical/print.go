package logical

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/internal/tree"
)

// String formats a plan as a tree, followed by its shared tables. This is the text that EXPLAIN
// shows and that tests compare.
func String(n Node) string {
	var sb strings.Builder
	writeTree(&sb, "", n)
	if s, ok := n.(*Sink); ok {
		for _, sh := range s.Shared {
			fmt.Fprintf(&sb, "shared %s\n", sharedName(sh.Name, sh.ID))
			writeTree(&sb, "  ", sh.Input)
		}
	}
	return sb.String()
}

func writeTree(sb *strings.Builder, indent string, n Node) {
	tree.Walk(n, Node.Inputs, func(before string, n Node) { sb.WriteString(indent + before + Describe(n) + "\n") })
}

// Describe returns a one-line description of n without its inputs.
func Describe(n Node) string { return n.describe() }

func offsetText(n int64) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" offset %d", n)
}

func columnNames(cols []Column) string {
	list := make([]string, len(cols))
	for i, c := range cols {
		list[i] = c.Name
	}
	return strings.Join(list, ", ")
}

func withAlias(text, name string) string {
	if text == name {
		return text
	}
	return text + " AS " + name
}
