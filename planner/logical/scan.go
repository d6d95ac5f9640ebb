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

// Scan reads files. Filter, if any, is a predicate pushed down into it, over its columns.
type Scan struct {
	Path    string // as the user wrote it
	Options connect.Options
	Size    int64              // bytes, or -1
	Figures connect.Statistics // nil if the source has no statistics
	Schema  types.Schema       // the stored columns
	Out     []ScanColumn
	Filter  expr.Expr
	All     bool // the query takes every column there is, also one that planning has not seen
}

// ScanColumn is a column of a Scan and where it comes from.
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
	if n.Filter != nil {
		s += " where " + expr.String(n.Filter)
	}
	if registry.Lookup(n.Path).Remote && n.Size >= 0 {
		s += n.travel()
	}
	return s
}

// travel describes how many bytes a scan requests from a remote system.
func (n *Scan) travel() string {
	sizes, ok := n.Figures.(connect.ColumnSizes)
	if !ok {
		return ", " + human.Bytes(n.Size) + " travel"
	}
	var columns []int
	for _, c := range n.Out {
		if c.From.Index >= 0 {
			columns = append(columns, c.From.Index)
		}
	}
	return ", " + human.Bytes(sizes.BytesOf(columns)) + " of " + human.Bytes(n.Size) + " travel"
}
