package logical

import (
	"math"

	"github.com/rainsql/rainsql/expr"
)

// Upper bounds on the memory used by parts of a plan.
const (
	nodeBytes         = 512
	passedColumnBytes = 128 // a column and its type, as listed by a join or exchange
	valueBytes        = 48  // an element of a list or struct constant, or a Listing cell
)

// ExprNodeBytes is an upper bound on the memory used by an expression node.
const ExprNodeBytes = 144

// ColumnBytes is an upper bound on the memory used by an Item, its column reference and its entry
// in the binder's scope.
const ColumnBytes = 320

// NodeBytes estimates the memory used by a node, excluding its inputs and expressions.
func NodeBytes(n Node) int64 {
	columns := 0
	switch n := n.(type) {
	case *Scan:
		columns = len(n.Out)
	case *Project:
		columns = len(n.Items)
	case *Extend:
		columns = len(n.Items)
	case *Aggregate:
		columns = len(n.Keys) + len(n.Aggs)
	case *SharedScan:
		columns = len(n.Out)
	case *SetOp:
		columns = len(n.Out)
	case *Window:
		columns = len(n.Items)
	case *Match:
		columns = len(n.Passed) + len(n.Terms) + len(n.Measures) + len(n.Search.Program)/8
	case *Distinct:
		columns = len(n.On)
	case PassThrough:
		columns = len(n.Reads())
	}
	return nodeBytes + int64(columns)*ColumnBytes
}

// Width returns the number of columns of n, calling ofInput to get the widths of its inputs. Unlike
// len(n.Columns()), it does not recurse.
func Width(n Node, ofInput func(Node) int) int {
	switch n := n.(type) {
	case *Project:
		return len(n.Items)
	case *Join:
		switch {
		case n.Out != nil:
			return len(n.Out)
		case n.Kind.Pairs():
			return ofInput(n.Left) + ofInput(n.Right)
		}
		return ofInput(n.Left) + 1
	case *Window:
		return ofInput(n.Input) + len(n.Items)
	case *Extend:
		return ofInput(n.Input) + len(n.Items)
	case *Unnest:
		return ofInput(n.Input) + 1
	case PassThrough:
		return ofInput(n.Inputs()[0])
	case *Distinct:
		if n.Ordered {
			return ofInput(n.Input)
		}
	}
	return len(n.Columns())
}

// CountNodes returns the number of nodes in an expression. A shared subexpression is counted at
// each use, which can be exponential, so counting stops soon after limit is exceeded.
func CountNodes(e expr.Expr, limit int) (nodes int) {
	expr.Walk(e, func(expr.Expr) bool {
		nodes++
		return nodes <= limit
	})
	return nodes
}

// ValueBytes estimates the memory used by a constant's value.
func ValueBytes(v any) int64 {
	bytes := int64(valueBytes)
	switch v := v.(type) {
	case string:
		bytes += int64(len(v))
	case []byte:
		bytes += int64(len(v))
	case []any:
		for _, element := range v {
			bytes += ValueBytes(element)
		}
	}
	return bytes
}

// ConstantBytes estimates the memory used by the constant values in an expression.
func ConstantBytes(e expr.Expr) (bytes int64) {
	expr.Walk(e, func(e expr.Expr) bool {
		if l, ok := e.(*expr.Literal); ok {
			bytes += ValueBytes(l.Value)
		}
		return true
	})
	return bytes
}

// CellBytes estimates the memory used by one row of a Listing.
func CellBytes(row []*string) int64 {
	bytes := int64(valueBytes)
	for _, cell := range row {
		if bytes += valueBytes; cell != nil {
			bytes += int64(len(*cell))
		}
	}
	return bytes
}

// PlanBytes estimates the memory used by a plan's structure and by its data, which consists of
// constants and Listing rows. The optimizer copies the structure but shares the data.
func PlanBytes(plan *Sink) (structure, data int64) {
	widths := map[Node]int{}
	add := func(n Node) Node {
		structure += NodeBytes(n)
		widths[n] = Width(n, func(in Node) int { return widths[in] })
		structure += int64(widths[n]) * passedColumnBytes
		for _, e := range Exprs(n) {
			if _, isColumn := e.(*expr.Column); !isColumn {
				structure += int64(CountNodes(e, math.MaxInt)) * ExprNodeBytes
				data += ConstantBytes(e)
			}
		}
		if l, ok := n.(*Listing); ok {
			for _, row := range l.Cells {
				data += CellBytes(row)
			}
		}
		return n
	}
	Transform(plan.Input, add) // used only to visit nodes bottom-up
	for _, sh := range plan.Shared {
		Transform(sh.Input, add)
	}
	return structure, data
}
