package logical

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/human"
)

// Scan reads files. Filter, if set, is a pushed-down predicate over the scan's columns.
type Scan struct {
	Path    string // as written in the query
	Options connect.Options
	Size    int64              // size in bytes; -1 if unknown
	Figures connect.Statistics // nil if the source has no statistics
	Schema  types.Schema       // the stored columns
	Out     []ScanColumn
	Filter  expr.Expr
	Follow  bool // the source is a stream; each epoch reads its new rows
	Kept    bool // the file holds the query's own state, so its rows do not count as input
	All     bool // the query selects all columns, even those not seen in planning
}

// A ScanColumn is an output column of a Scan and the source column that it reads.
type ScanColumn struct {
	Column
	From connect.Column
}

// Columns implements Node.
func (n *Scan) Columns() []Column {
	out := make([]Column, len(n.Out))
	for i, c := range n.Out {
		out[i] = c.Column
	}
	return out
}

// Inputs implements Node.
func (n *Scan) Inputs() []Node { return nil }

// With implements Node.
func (n *Scan) With([]Node) Node { return n }

func (n *Scan) mapExprs(f func(expr.Expr) expr.Expr) Node {
	if n.Filter == nil {
		return n
	}
	c := *n
	c.Filter = f(n.Filter)
	return &c
}

func (n *Scan) describe() string {
	cols := make([]string, len(n.Out))
	for i, c := range n.Out {
		cols[i] = c.From.Describe(c.Name, n.Schema)
	}
	s := fmt.Sprintf("scan '%s' (%s) [%s]", n.Path, n.Options.Format, strings.Join(cols, ", "))
	if n.Follow {
		s = "follow" + strings.TrimPrefix(s, "scan")
	}
	if n.Filter != nil {
		s += " where " + expr.String(n.Filter)
	}
	if registry.Lookup(n.Path).Remote && n.Size >= 0 {
		s += n.travel()
	}
	return s
}

// travel returns the EXPLAIN suffix that shows how many bytes the scan fetches from remote storage.
func (n *Scan) travel() string {
	sizes, ok := n.Figures.(connect.ColumnSizes)
	if !ok {
		return ", " + human.Bytes(n.Size) + " to download"
	}
	var columns []int
	for _, c := range n.Out {
		if c.From.Index >= 0 {
			columns = append(columns, c.From.Index)
		}
	}
	return ", " + human.Bytes(sizes.BytesOf(columns)) + " of " + human.Bytes(n.Size) + " to download"
}
