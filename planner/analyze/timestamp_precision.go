package analyze

import (
	"math"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
)

// cutPrecision splits a type name such as TIMESTAMP(3) into the type and its number of fractional
// digits. For any other name, it returns the name and 6, the precision of all timestamps.
func cutPrecision(name string) (bare string, digits int) {
	bare, rest, _ := strings.Cut(name, "(")
	digits, err := strconv.Atoi(strings.TrimSuffix(rest, ")"))
	if err != nil || digits > 9 || bare != "TIMESTAMP" && bare != "TIMESTAMPTZ" && bare != "DATETIME" {
		return name, 6
	}
	return bare, digits
}

// roundToPrecision rounds x, the result of a cast, to the precision in the cast's type name. DuckDB
// has only seconds, milliseconds and microseconds, and uses the next of those that is fine enough.
func (b *exprBinder) roundToPrecision(e *ast.Cast, x expr.Expr) expr.Expr {
	_, digits := cutPrecision(e.Type.Text)
	if b.a.env.dialect != postgresDialect {
		digits = (digits + 2) / 3 * 3
	}
	if digits >= 6 || x == nil {
		return x
	}
	unit := int64(math.Pow10(6 - digits))
	return b.bindBuiltinBody(e, "$1 + to_microseconds($3 - ((epoch_us($1) + $3) % $2 + $2) % $2)",
		[]expr.Expr{x, expr.Constant(unit), expr.Constant(unit / 2)})
}
