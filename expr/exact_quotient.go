package expr

import (
	"context"
	"math"

	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// exactOperands returns the operands of a division as they were before being cast to FLOAT. It
// reports true only if both have exact numeric types and at least one is a DECIMAL.
func exactOperands(e *Call) ([]Expr, bool) {
	if e.Fn != "/" || e.T.Kind != types.Float64 {
		return nil, false
	}
	out, decimals := make([]Expr, len(e.Args)), false
	for i, a := range e.Args {
		switch a := a.(type) {
		case *Cast:
			from := a.Arg.Type()
			if a.Try || from.Kind != types.Decimal && !from.IsInt() {
				return nil, false
			}
			out[i], decimals = a.Arg, decimals || from.Kind == types.Decimal
		case *Literal:
			var ok bool
			if out[i], ok = shortestDecimal(a); !ok {
				return nil, false
			}
		default:
			return nil, false
		}
	}
	return out, decimals
}

// shortestDecimal converts a FLOAT constant to the shortest DECIMAL that represents it, which
// recovers the number as it was written.
func shortestDecimal(l *Literal) (*Literal, bool) {
	x, ok := l.Value.(float64)
	if !ok || math.Abs(x) >= 1e16 || x != 0 && math.Abs(x) < 1e-4 {
		return nil, false
	}
	s := text.AppendFloat(nil, x)
	scale := 0
	for i, c := range s {
		if c == '.' {
			scale = len(s) - 1 - i
		}
	}
	t := types.DecimalOf(types.MaxPrecision, scale)
	d, ok := text.ParseDecimal(s, t.Precision, t.Scale)
	return &Literal{Value: d, T: t}, ok
}

// constantQuotient divides two constants, at least one of which is a DECIMAL, without first casting
// them to FLOAT.
func constantQuotient(args []Expr) (Expr, bool) {
	if len(args) != 2 || args[0].Type().Kind != types.Decimal && args[1].Type().Kind != types.Decimal {
		return nil, false
	}
	var values [2]decimal128.Num
	var scales [2]int
	for i, a := range args {
		if !IsConstant(a) {
			return nil, false
		}
		folded, err := Fold(context.Background(), a)
		if err != nil {
			return nil, false
		}
		l, ok := folded.(*Literal)
		if !ok {
			return nil, false
		}
		switch v := l.Value.(type) {
		case int64:
			values[i] = decimal128.FromI64(v)
		case decimal128.Num:
			values[i], scales[i] = v, l.T.Scale
		default:
			return nil, false
		}
	}
	return &Literal{Value: vec.DecimalQuotient(values[0], scales[0], values[1], scales[1]), T: types.FLOAT}, true
}
