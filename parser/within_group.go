package parser

import (
	"math/big"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// withinGroup parses WITHIN GROUP (ORDER BY keys) and rewrites the call to its plain form. For
// ordered-set aggregates, the key is the aggregated value. For other aggregates, the keys order the
// input.
func (c *cursor) withinGroup(f *ast.Call) {
	c.next()
	c.next()
	open := c.peek().Pos
	c.expectOp("(", "after WITHIN GROUP")
	c.expectWord("ORDER", "in WITHIN GROUP")
	c.expectWord("BY", "after ORDER")
	keys := c.sortKeys()
	c.expectClose(")", "to end WITHIN GROUP", open)
	name := strings.ToLower(f.Name.Text)
	if len(f.OrderBy) > 0 {
		panic(syntaxPanic{At(keys[0], "", "%s cannot have both ORDER BY and WITHIN GROUP", name)})
	}
	if !isQuantile(name) && len(f.Args) > 0 {
		f.OrderBy = keys
		return
	}
	if len(keys) > 1 {
		panic(syntaxPanic{At(keys[1], "", "%s takes exactly one sort key in WITHIN GROUP", name)})
	}
	if !isQuantile(name) { // mode() uses the order to break ties
		f.OrderBy = keys
	} else if keys[0].Dir == "DESC" && len(f.Args) == 1 {
		f.Args[0] = descendingFraction(name, f.Args[0], keys[0])
	}
	f.Args = append([]ast.Expr{keys[0].Expr}, f.Args...)
}

func isQuantile(function string) bool {
	return strings.Contains(function, "percentile") || strings.Contains(function, "quantile")
}

// descendingFraction converts the fraction p of a quantile over descending values to its ascending
// equivalent, normally 1 - p. For a discrete quantile, it returns -p instead, which counts from the
// top, because 1 - p would be off by one value at a boundary.
func descendingFraction(function string, p ast.Expr, key *ast.SortKey) ast.Expr {
	if list, ok := p.(*ast.ListLit); ok {
		for i, item := range list.Items {
			list.Items[i] = descendingFraction(function, item, key)
		}
		return list
	}
	fraction := new(big.Rat)
	n, ok := p.(*ast.NumberLit)
	if ok {
		_, ok = fraction.SetString(n.Text)
	}
	if !ok {
		panic(syntaxPanic{
			At(key, "remove DESC, and replace the fraction f with 1 - f",
				"with DESC, the fraction must be a numeric literal"),
		})
	}
	if isDiscrete := function == "quantile" || strings.HasSuffix(function, "_disc"); isDiscrete && fraction.Sign() > 0 {
		return &ast.Unary{Span: n.Span, Op: "-", X: n}
	}
	text := fraction.Sub(big.NewRat(1, 1), fraction).FloatString(15)
	return &ast.NumberLit{Span: n.Span, Text: strings.TrimSuffix(strings.TrimRight(text, "0"), ".")}
}
