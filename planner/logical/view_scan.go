package logical

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr/types"
)

// A ViewScan reads the rows of a materialized view from the state of the job that maintains it.
// Chosen holds the position in Schema of each column in Out. If Weight is set, Runs hold changes
// instead of the view's contents, and Weight is an additional last column.
type ViewScan struct {
	Path   string // the view's file
	Runs   []string
	Bytes  int64 // total size of the runs
	State  int
	Schema types.Schema
	Chosen []int
	Out    []Column
	Weight *Column
}

// Columns implements Node.
func (n *ViewScan) Columns() []Column {
	if n.Weight == nil {
		return n.Out
	}
	return append(slices.Clip(n.Out), *n.Weight)
}

// Inputs implements Node.
func (n *ViewScan) Inputs() []Node { return nil }

// With implements Node.
func (n *ViewScan) With([]Node) Node { return n }

func (n *ViewScan) describe() string {
	return fmt.Sprintf("scan materialized view '%s' [%s]", n.Path, columnNames(n.Out))
}
