package analyze

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// This file gives JSON values the operators of jsonb in the PostgreSQL dialect. The native dialect
// treats a JSON operand as a string or a number.

func isJSONValue(x expr.Expr) bool { return x.Type().Kind == types.Json || x.Type().HoldsJSON }

// constantJSON returns the text of x if x is a string constant that is valid JSON, and otherwise
// nil.
func constantJSON(x expr.Expr) (doc []byte) {
	if l, ok := x.(*expr.Literal); ok && l.T.IsPlainString() && l.Value != nil {
		doc, _ = text.TrimJSON([]byte(l.Value.(string)))
	}
	return doc
}

// jsonSource returns the JSON text of x. The implicit cast to STRING would unquote a JSON string.
func jsonSource(x expr.Expr) expr.Expr {
	if x.Type().Kind == types.Json {
		return expr.MustCall("to_json", x)
	}
	return x
}

// bindJSONBOperator binds jsonb || jsonb and jsonb - key. ok is false for other operations.
func (b *exprBinder) bindJSONBOperator(e *ast.Binary, args []expr.Expr) (x expr.Expr, ok bool) {
	if e.Op != "||" && e.Op != "-" || b.arguments != nil || !slices.ContainsFunc(args, isJSONValue) {
		return nil, false
	}
	if b.a.env.dialect != postgresDialect {
		b.warnOfJSONConcatenation(e, args)
		return nil, false
	}
	operands := []ast.Expr{e.X, e.Y}
	if e.Op == "-" {
		if !isJSONValue(args[0]) || isJSONValue(args[1]) {
			return nil, false
		}
		return b.newCall(e, operands, "jsonb_delete", jsonSource(args[0]), args[1]), true
	}
	for i, x := range args { // with an operand of type text, PostgreSQL also concatenates strings
		if _, isCast := ast.Unparen(operands[i]).(*ast.Cast); !isJSONValue(x) && (isCast || !isUntyped(x)) {
			return nil, false
		}
	}
	return b.newCall(e, operands, "jsonb_concat", jsonSource(args[0]), jsonSource(args[1])), true
}

func (b *exprBinder) warnOfJSONConcatenation(e *ast.Binary, args []expr.Expr) {
	isDocument := func(x expr.Expr) bool {
		doc := constantJSON(x)
		return isJSONValue(x) || doc != nil && (doc[0] == '{' || doc[0] == '[')
	}
	if e.Op == "||" && isDocument(args[0]) && isDocument(args[1]) {
		b.a.warn(fmt.Sprintf("|| concatenates JSON values as strings; to merge them, write jsonb_concat(%s, %s)",
			b.a.nodeText(e.X), b.a.nodeText(e.Y)))
	}
}

// equalityNames lists the functions that only test their arguments for equality.
var equalityNames = []string{"=", "==", "<>", "!=", "in", "is_distinct", "is_not_distinct"}

// compareAsJSONB replaces the operands of an equality test of JSON values with their canonical
// text. The test remains an equality, so a join on it is still a hash join.
func (b *exprBinder) compareAsJSONB(fn string, args []expr.Expr) {
	isOther := func(x expr.Expr) bool {
		return !isJSONValue(x) && x.Type().Kind != types.Null && constantJSON(x) == nil
	}
	if b.a.env.dialect != postgresDialect || b.arguments != nil || !slices.ContainsFunc(args, isJSONValue) ||
		!slices.Contains(equalityNames, strings.ToLower(fn)) || slices.ContainsFunc(args, isOther) {
		return
	}
	for i, x := range args {
		args[i] = expr.MustCall("jsonb_canonical", jsonSource(x))
	}
}
