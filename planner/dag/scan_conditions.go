package dag

import (
	"math"
	"regexp/syntax"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/match"
	"github.com/rainsql/rainsql/expr/types"
)

// Conditions returns the conjuncts of a scan's filter that compare a stored column with a
// constant. A reader can use them to skip data. The filter is still applied to every row that the
// reader returns.
func (s *Scan) Conditions() []connect.Condition {
	if s.Filter == nil {
		return nil
	}
	var out []connect.Condition
	for _, e := range Conjuncts(s.Filter.Expr) {
		if c, ok := e.(*expr.Call); ok {
			if cond, ok := readerCondition(c, s); ok {
				out = append(out, cond)
			}
		}
	}
	return out
}

// Alternatives returns the conjuncts that test a stored string column against an IN list of
// constants.
func (s *Scan) Alternatives() (list []connect.OneOf) {
	if s.Filter == nil {
		return nil
	}
	for _, e := range Conjuncts(s.Filter.Expr) {
		in, ok := e.(*expr.In)
		if !ok || in.Not {
			continue
		}
		at, ok := storedColumn(in.Arg, s)
		if !ok || s.Stored[at].Type.Kind != types.String {
			continue
		}
		one := connect.OneOf{Index: at}
		for _, v := range in.List {
			if lit, ok := v.(*expr.Literal); ok {
				if text, ok := lit.Value.(string); ok {
					one.Values = append(one.Values, text)
				}
			}
		}
		if len(one.Values) == len(in.List) {
			list = append(list, one)
		}
	}
	return list
}

// Conjuncts splits a condition at its top-level AND.
func Conjuncts(cond expr.Expr) []expr.Expr {
	if l, ok := cond.(*expr.Logic); ok && !l.Or {
		return l.Args
	}
	return []expr.Expr{cond}
}

// ComparisonOf returns the comparison that the named function performs, if any.
func ComparisonOf(function string) (connect.Comparison, bool) {
	op, ok := comparisons[function]
	return op, ok
}

var comparisons = map[string]connect.Comparison{
	"=": connect.Equal, "<": connect.Less, "<=": connect.LessEqual, ">": connect.Greater, ">=": connect.GreaterEqual,
	"is_null": connect.IsNull, "is_not_null": connect.NotNull,
}

// Mirrored returns the equivalent of a comparison of two values with the operands swapped.
func Mirrored(op connect.Comparison) connect.Comparison { return mirroredComparisons[op] }

// mirroredComparisons maps each comparison to its equivalent with the operands swapped.
var mirroredComparisons = map[connect.Comparison]connect.Comparison{
	connect.Equal: connect.Equal, connect.Less: connect.Greater, connect.LessEqual: connect.GreaterEqual,
	connect.Greater: connect.Less, connect.GreaterEqual: connect.LessEqual,
}

func readerCondition(c *expr.Call, s *Scan) (connect.Condition, bool) {
	op, ok := comparisons[c.Fn]
	if c.Fn == "contains" || c.Fn == "like" || c.Fn == "regexp_matches" {
		return textCondition(c, s)
	}
	if !ok {
		return connect.Condition{}, false
	}
	if len(c.Args) == 1 {
		at, ok := storedColumn(c.Args[0], s)
		return connect.Condition{Index: at, Op: op}, ok
	}
	column, constant := c.Args[0], c.Args[1]
	if _, ok := column.(*expr.Literal); ok {
		column, constant, op = constant, column, mirroredComparisons[op]
	}
	at, ok := storedColumn(column, s)
	lit, isLiteral := constant.(*expr.Literal)
	if !ok || !isLiteral {
		return connect.Condition{}, false
	}
	v, ok := conditionValue(lit, s.Stored[at].Type)
	return connect.Condition{Index: at, Op: op, Value: v}, ok
}

// textCondition returns a condition that requires a column to contain a substring. The substring is
// one that appears in every matching value.
func textCondition(c *expr.Call, s *Scan) (connect.Condition, bool) {
	at, ok := storedColumn(c.Args[0], s)
	lit, isLiteral := c.Args[1].(*expr.Literal)
	if !ok || !isLiteral || len(c.Args) > 2 || s.Stored[at].Type.Kind != types.String {
		return connect.Condition{}, false
	}
	sought, _ := lit.Value.(string)
	switch c.Fn {
	case "like":
		sought = match.NeedleOfLike(sought)
	case "regexp_matches":
		re, err := syntax.Parse(sought, syntax.Perl)
		if err != nil {
			return connect.Condition{}, false
		}
		sought = match.NeedleOf(re.Simplify()).Text
	}
	return connect.Condition{Index: at, Op: connect.Contains, Value: sought}, sought != ""
}

// storedColumn returns the index of the file column that e refers to, either directly or through a
// lossless widening cast.
func storedColumn(e expr.Expr, s *Scan) (int, bool) {
	if c, ok := e.(*expr.Cast); ok {
		from, to := c.Arg.Type(), c.T
		if !(from.IsInt() && to.Kind == types.Int64 || from.IsFloat() && to.Kind == types.Float64) {
			return 0, false
		}
		e = c.Arg
	}
	c, ok := e.(*expr.Column)
	if !ok || c.ID < 0 || c.ID >= len(s.Columns) || s.Columns[c.ID].Pseudo != "" || len(s.Columns[c.ID].Path) > 0 {
		return 0, false
	}
	return s.Columns[c.ID].Index, true
}

// conditionValue converts a constant to the form that connect.Condition uses for a column of the
// given type.
func conditionValue(lit *expr.Literal, column types.Type) (any, bool) {
	switch v := lit.Value.(type) {
	case int64:
		return v, column.IsInt()
	case float64:
		return v, column.IsFloat() && !math.IsNaN(v)
	case bool:
		return v, column.Kind == types.Bool
	case string:
		return v, column.Kind == types.String
	case []byte:
		return string(v), column.Kind == types.Bytes
	case arrow.Date32:
		return int64(v), column.Kind == types.Date
	case arrow.Timestamp:
		return int64(v), column.HasClock()
	case decimal128.Num:
		return v, column.Kind == types.Decimal && lit.T.Scale == column.Scale
	}
	return nil, false
}
