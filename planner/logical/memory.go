package logical

import (
	"math"

	"github.com/rainsql/rainsql/expr"
)

// Upper estimates of the memory of a plan's parts.
const (
	nodeBytes   = 512
	columnBytes = 320 // an Item, its column reference, and its name in the binder's scope
	valueBytes  = 32  // an element of a list or struct constant, or a cell of a Listing
)

// ExprNodeBytes is an upper estimate of the memory of an expression node.
const ExprNodeBytes = 144

// NodeBytes estimates the memory of a node without its inputs and expressions.
func NodeBytes(n Node) int64 {
	columns := 0
	switch n := n.(type) {
	case *Scan:
		columns = len(n.Out)
	case *Project:
		columns = len(n.Items)
	case *Aggregate:
		columns = len(n.Keys) + len(n.Aggs)
	case *SharedScan:
		columns = len(n.Out)
	case *SetOp:
		columns = len(n.Out)
	case *Distinct:
		columns = len(n.On)
	case *Assert:
		columns = len(n.Cols)
	case *Tee:
		columns = len(n.Cols)
	}
	return nodeBytes + int64(columns)*columnBytes
}

// CountNodes returns the number of nodes of an expression. A shared subexpression counts once for
// each use, which can be exponential, so counting stops soon after limit nodes.
func CountNodes(e expr.Expr, limit int) (nodes int) {
	expr.Walk(e, func(expr.Expr) bool {
		nodes++
		return nodes <= limit
	})
	return nodes
}

// ValueBytes estimates the memory of the value of a constant.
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

// ConstantBytes estimates the memory of the values of the constants in an expression.
func ConstantBytes(e expr.Expr) (bytes int64) {
	expr.Walk(e, func(e expr.Expr) bool {
		if l, ok := e.(*expr.Literal); ok {
			bytes += ValueBytes(l.Value)
		}
		return true
	})
	return bytes
}

// CellBytes estimates the memory of a row of a Listing.
func CellBytes(row []*string) int64 {
	bytes := int64(valueBytes)
	for _, cell := range row {
		if bytes += valueBytes; cell != nil {
			bytes += int64(len(*cell))
		}
	}
	return bytes
}

// PlanBytes estimates the memory of a plan in two parts. Optimizing copies the structure, but shares
// the data, which are constants and the rows of listings.
func PlanBytes(plan *Sink) (structure, data int64) {
	add := func(n Node) {
		structure += NodeBytes(n)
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
	}
	Walk(plan.Input, add)
	for _, sh := range plan.Shared {
		Walk(sh.Input, add)
	}
	return structure, data
}
