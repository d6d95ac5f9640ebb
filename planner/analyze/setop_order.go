package analyze

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// withOperandKeys rewrites the keys of an ORDER BY that follows the given verbs, which end in a set
// operation. A key that is not valid for the result, but names a column of one of the operands,
// becomes that column's position.
func (a *Analyzer) withOperandKeys(t *boundTable, v *ast.Sort, before []ast.Verb) *ast.Sort {
	out := &ast.Sort{Span: v.Span}
	for _, k := range v.Keys {
		key := *k
		if (&exprBinder{a: a}).bindSilently(k.Expr, t.scope) == nil {
			if at := a.operandPosition(t.scope, k.Expr, before); at >= 0 {
				key.Expr = integerAt(k.Span, at+1)
			}
		}
		out.Keys = append(out.Keys, &key)
	}
	return out
}

// operandPosition returns the index of the result column that e refers to in an operand, or -1.
func (a *Analyzer) operandPosition(result *scope, e ast.Expr, verbs []ast.Verb) int {
	var table, name string
	switch e := e.(type) {
	case *ast.Ref:
		name = e.Name.Text
	case *ast.Field:
		if r, ok := e.X.(*ast.Ref); ok {
			table, name = r.Name.Text, e.Name.Text
		}
	}
	for _, columns := range result.operands {
		if at := slices.IndexFunc(columns, func(c qualifiedName) bool {
			return strings.EqualFold(c.name, name) && (table == "" || strings.EqualFold(c.table, table))
		}); at >= 0 && name != "" {
			return at
		}
	}
	if slices.ContainsFunc(verbs, func(v ast.Verb) bool { set, ok := v.(*ast.SetOp); return ok && set.ByName }) {
		return -1
	}
	for _, v := range withOperandVerbs(verbs) {
		if s, ok := v.(*ast.Select); ok && !hasStar(s.Items) && len(s.Items) == len(result.entries) {
			if at := slices.IndexFunc(s.Items, func(it *ast.Item) bool {
				return strings.EqualFold(a.nodeText(it.Expr), a.nodeText(e))
			}); at >= 0 {
				return at
			}
		}
	}
	return -1
}

// withOperandVerbs returns the given verbs and the verbs of the operands of their set operations.
func withOperandVerbs(verbs []ast.Verb) (all []ast.Verb) {
	for _, v := range verbs {
		all = append(all, v)
		if set, ok := v.(*ast.SetOp); ok {
			for _, in := range set.Inputs {
				all = append(all, withOperandVerbs(in.Verbs)...)
			}
		}
	}
	return all
}

// operandNames returns the names of the columns of an operand of a set operation, each with the
// table that it was selected from, if any.
func operandNames(s *scope) (names []qualifiedName) {
	for _, e := range s.visible() {
		names = append(names, qualifiedName{cmp.Or(e.table, e.origin), e.name})
	}
	return names
}

// noteOrigins records the table of each selected entry that is a plain column of the input.
func noteOrigins(selected []scopeEntry, input *scope) {
	tables := make(map[int]string, len(input.entries))
	for _, e := range input.entries {
		tables[e.col.ID] = cmp.Or(tables[e.col.ID], e.table)
	}
	for i, e := range selected {
		selected[i].origin = tables[e.col.ID]
	}
}
