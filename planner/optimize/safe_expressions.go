package optimize

import (
	"math"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// isSafe reports whether e may be evaluated on other rows, or a different number of times, without
// changing the outcome of the query.
func isSafe(e expr.Expr) bool { return !expr.CanFail(e) && !expr.Volatile(e) }

// hasSafeConditions reports whether the keys and the residual condition of j are safe.
func hasSafeConditions(j *logical.Join) bool {
	return !slices.ContainsFunc(logical.Exprs(j), func(e expr.Expr) bool { return !isSafe(e) })
}

// isSafeArithmetic is like isSafe, but also accepts operations that cannot overflow for the types
// of their operands.
func isSafeArithmetic(e expr.Expr) bool {
	switch e := e.(type) {
	case *expr.Cast:
		alone := *e
		alone.Arg = &expr.Column{T: e.Arg.Type()}
		return isSafe(&alone) && isSafeArithmetic(e.Arg)
	case *expr.Call:
		if cannotOverflow(e) {
			return !slices.ContainsFunc(e.Args, func(arg expr.Expr) bool { return !isSafeArithmetic(arg) })
		}
	}
	return isSafe(e)
}

func cannotOverflow(c *expr.Call) bool {
	switch c.Fn {
	case "+", "-", "*":
		return c.T.Kind == types.Decimal && c.T.Precision < types.MaxPrecision
	case "/":
		if divisor, ok := c.Args[1].(*expr.Literal); ok {
			v, isFloat := divisor.Value.(float64)
			return isFloat && math.Abs(v) >= 1
		}
	}
	return false
}
