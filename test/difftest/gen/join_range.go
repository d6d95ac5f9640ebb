package gen

import "github.com/rainsql/rainsql/expr/types"

// within generates a range condition that bounds a column of one input by one or two columns of the
// other. The two bounds may be identical or reversed.
func (g *Gen) within(s, rs, both Shape) []*Expr {
	turned := g.chance(0.5)
	ends := map[*Col][]*Col{}
	var points []*Col
	for _, p := range meeting(s, rs, both) {
		if p[0].T.Kind == types.Struct && !g.features["structorder"] {
			continue
		}
		if turned {
			p[0], p[1] = p[1], p[0]
		}
		if ends[p[0]] == nil {
			points = append(points, p[0])
		}
		ends[p[0]] = append(ends[p[0]], p[1])
	}
	if len(points) == 0 {
		return nil
	}
	point := pick(g, points)
	low, high := pick(g, ends[point]), pick(g, ends[point])
	compare := func(op string, end *Col) *Expr {
		kids := []*Expr{column(point), column(end)}
		if g.chance(0.3) { // swap the operands and flip the operator
			op, kids = map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<="}[op], []*Expr{kids[1], kids[0]}
		}
		text := "({0} " + op + " {1})"
		return &Expr{Op: op, T: types.BOOL, Kids: kids, RQL: text, SQL: text, Null: true}
	}
	switch g.n(4) {
	case 0:
		return []*Expr{compare(pick(g, []string{"<", "<=", ">", ">="}), low)}
	case 1:
		return []*Expr{compare(pick(g, []string{">", ">="}), low), compare(pick(g, []string{"<", "<="}), high)}
	}
	text := "({0} BETWEEN {1} AND {2})"
	return []*Expr{
		{
			Op: "between", T: types.BOOL, Kids: []*Expr{column(point), column(low), column(high)}, RQL: text,
			SQL: text, Null: true,
		},
	}
}
