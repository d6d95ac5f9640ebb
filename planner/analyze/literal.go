package analyze

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/setting"
)

func (b *exprBinder) bindLiteral(e ast.Expr) expr.Expr {
	switch e := e.(type) {
	case *ast.NumberLit:
		return b.bindNumber(e, false)
	case *ast.UnitLit:
		return b.bindUnitLiteral(e)
	case *ast.StringLit:
		return expr.Constant(e.Value)
	case *ast.BoolLit:
		return expr.Constant(e.Value)
	case *ast.NullLit:
		return expr.Null(types.NULL)
	case *ast.Param:
		if b.arguments != nil {
			return b.argument(e.Name)
		}
		if x := b.a.Typed.bind(e.Name); x != nil {
			return x
		}
		if v, ok := b.a.paramValue(e); ok {
			return expr.Constant(v)
		}
	case *ast.TypedLit:
		if x := relativeTime(e.Value); x != nil {
			t, _ := b.a.bindType(&ast.TypeName{Span: e.Span, Text: e.Type})
			return mustCast(x, t)
		}
		if e.Type == "DATE" {
			if d, ok := text.ParseLooseDay([]byte(e.Value)); ok {
				return &expr.Literal{Value: d, T: types.DATE}
			}
			b.a.errorf(e, "write DATE '2026-01-31'", "'%s' is not a valid date", e.Value)
			return nil
		}
		if e.Type == "DATETIME" || e.Type == "TIMESTAMP" && b.a.usesPostgresNames() {
			if at, ok := text.ParseLooseDatetime([]byte(e.Value)); ok {
				return &expr.Literal{Value: at, T: types.DATETIME}
			}
			b.a.errorf(e, "write DATETIME '2026-01-31 10:00:00'", "'%s' is not a valid date and time", e.Value)
			return nil
		}
		if at, ok := text.ParseLooseTimestamp([]byte(e.Value)); ok {
			return &expr.Literal{Value: at.Moment(), T: types.TIMESTAMP, Wall: !at.Zoned}
		}
		b.a.errorf(e, "write TIMESTAMP '2026-01-31 10:00:00Z'", "'%s' is not a valid timestamp", e.Value)
	case *ast.IntervalLit:
		if iv, ok := text.ParseInterval([]byte(strings.TrimSpace(e.Value + " " + e.Unit))); ok {
			return &expr.Literal{Value: iv, T: types.INTERVAL}
		}
		b.a.errorf(e, "write INTERVAL '10' SECOND or 10s", "'%s' is not a valid interval", e.Value)
	}
	return nil
}

// relativeTime returns the value of one of PostgreSQL's words now, today, tomorrow and yesterday,
// or nil for any other string.
func relativeTime(word string) expr.Expr {
	word = strings.ToLower(strings.TrimSpace(word))
	if word == "now" {
		return expr.MustCall("now")
	}
	if days, ok := map[string]int{"yesterday": -1, "today": 0, "tomorrow": 1}[word]; ok {
		return expr.MustCall("+", expr.MustCall("current_date"), expr.Constant(days))
	}
	return nil
}

// bindNumber binds a numeric literal. The type is FLOAT if it has an exponent, INT if it is an
// integer that fits in 64 bits, and DECIMAL otherwise.
func (b *exprBinder) bindNumber(e *ast.NumberLit, negative bool) expr.Expr {
	s := strings.ReplaceAll(e.Text, "_", "")
	if negative {
		s = "-" + s
	}
	digits := strings.TrimPrefix(s, "-")
	switch {
	case strings.HasPrefix(strings.ToLower(digits), "0x"):
		n, err := strconv.ParseInt(strings.Replace(strings.ToLower(s), "0x", "", 1), 16, 64)
		if err != nil {
			b.a.errorf(e, "", "%s is out of range for INT", e.Text)
			return nil
		}
		return expr.Constant(n)
	case strings.ContainsAny(s, "eE"):
		f, err := strconv.ParseFloat(s, 64)
		if err != nil || math.IsInf(f, 0) {
			b.a.errorf(e, "", "%s is out of range for FLOAT", e.Text)
			return nil
		}
		return expr.Constant(f)
	case !strings.Contains(s, "."):
		if n, err := strconv.ParseInt(s, 10, 64); err == nil {
			return expr.Constant(n)
		}
	}
	return b.bindDecimal(e, s)
}

func (b *exprBinder) bindDecimal(e *ast.NumberLit, s string) expr.Expr {
	whole, frac, _ := strings.Cut(s, ".")
	n, ok := new(big.Int).SetString(whole+frac, 10)
	digits := len(strings.TrimLeft(strings.TrimPrefix(whole, "-"), "0")) + len(frac)
	if !ok || digits > types.MaxPrecision {
		b.a.errorf(e, "add an exponent to make it a FLOAT", "%s has more than %d digits", e.Text, types.MaxPrecision)
		return nil
	}
	return &expr.Literal{Value: decimal128.FromBigInt(n), T: types.DecimalOf(max(digits, 1), len(frac))}
}

// bindUnitLiteral binds a duration such as 10s as an INTERVAL, or a size such as 64MB as an INT
// number of bytes.
func (b *exprBinder) bindUnitLiteral(e *ast.UnitLit) expr.Expr {
	if d, err := setting.ParseDuration(e.Text); err == nil {
		days := int32(0)
		if _, unit := setting.CutUnit(e.Text); strings.EqualFold(unit, "d") || strings.EqualFold(unit, "w") {
			days = int32(d / (24 * time.Hour))
			d %= 24 * time.Hour
		}
		return &expr.Literal{Value: arrow.MonthDayNanoInterval{Days: days, Nanoseconds: int64(d)}, T: types.INTERVAL}
	}
	if n, err := setting.ParseSize(e.Text); err == nil {
		return expr.Constant(n)
	}
	b.a.errorf(e, "write a duration such as 250ms, 10s, 5m, 1h or 7d, or a size such as 64MB",
		"%q is not a valid duration or size", e.Text)
	return nil
}

// parseInteger evaluates a literal or parameter that must be an integer at planning time.
func (a *Analyzer) parseInteger(e ast.Expr, what string) (int64, bool) {
	s, ok := a.constantText(e)
	if !ok {
		return 0, false
	}
	base := 10
	if hex, found := strings.CutPrefix(strings.ToLower(s), "0x"); found {
		s, base = hex, 16
	}
	n, err := strconv.ParseInt(s, base, 64)
	if err != nil {
		a.errorf(e, "", "%s must be an integer, not %s", what, fmt.Sprintf("%q", s))
		return 0, false
	}
	return n, true
}

// parseNumber is like parseInteger, but also accepts fractions.
func (a *Analyzer) parseNumber(e ast.Expr, what string) (float64, bool) {
	s, ok := a.constantText(e)
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		a.errorf(e, "", "%s requires a number, not %q", what, s)
		return 0, false
	}
	return n, true
}
