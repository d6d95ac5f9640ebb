package format

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
)

// selectPosition returns the index of a SELECT block in p, provided that the source and all earlier
// verbs form its FROM clause. It returns -1 if there is no such block.
func selectPosition(p *ast.Pipeline) int {
	at := slices.IndexFunc(p.Verbs, func(v ast.Verb) bool { _, ok := v.(*ast.Select); return ok })
	if at < 0 || slices.ContainsFunc(p.Verbs[:at], func(v ast.Verb) bool { return !isOfFrom(v) }) {
		return -1
	}
	return at
}

func isOfFrom(v ast.Verb) bool {
	switch v.(type) {
	case *ast.Join, *ast.Unnest:
		return true
	}
	return false
}

// with formats a WITH clause, starting each table on a new line.
func (b *builder) with(list []*ast.CommonTable) (kids []*doc) {
	for i, t := range list {
		head := "WITH "
		if t.Recursive {
			head += "RECURSIVE "
		}
		if i > 0 {
			kids = append(kids, text(","), hardBreak(t.Pos.Offset))
			head = ""
		}
		kids = append(kids, text(head+name(t.Name)+columnNames(t.Columns)+" AS "), b.nested(t.Value))
	}
	return kids
}

// columnNames formats the column list (a, b) after a table name. It returns "" for an empty list.
func columnNames(list []*ast.Name) string {
	if len(list) == 0 {
		return ""
	}
	names := make([]string, len(list))
	for i, n := range list {
		names[i] = name(n)
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// query formats the SELECT block at the given index in p and its FROM clause, with one clause per
// line.
func (b *builder) query(p *ast.Pipeline, at int) (kids []*doc) {
	v := p.Verbs[at].(*ast.Select)
	head := "SELECT"
	if v.Distinct {
		head += " DISTINCT"
	}
	items := b.clause(head, v.Pos.Offset, b.items(v.Items), starts(v.Items))
	if len(v.On) > 0 {
		items = cat(text(head+" ON "), b.exprList("(", v.On, ")"), text(" "), joined(b.items(v.Items)))
	}
	kids = append(kids, items)
	from := "FROM "
	if p.From != nil {
		kids = append(kids, hardBreak(b.toks.before(p.From.Pos.Offset)), text(from), b.source(p.From))
		from = ""
	}
	for _, v := range p.Verbs[:at] {
		pos, _ := v.Extent()
		switch v := v.(type) {
		case *ast.Unnest:
			if from == "" {
				kids = append(kids, hardBreak(pos.Offset), text("CROSS JOIN "))
			} else {
				kids = append(kids, hardBreak(b.toks.before(pos.Offset)), text(from))
				from = ""
			}
			kids = append(kids, b.sqlUnnest(v))
		default:
			kids = append(kids, hardBreak(pos.Offset), b.verb(v))
		}
	}
	condition := func(word string, e ast.Expr) {
		if e != nil {
			kids = append(kids, hardBreak(b.toks.before(exprStart(e))), text(word+" "), b.chain(e))
		}
	}
	condition("WHERE", v.Where)
	if g := v.GroupBy; g != nil {
		kids = append(kids, hardBreak(g.Pos.Offset))
		if g.All {
			kids = append(kids, text("GROUP BY ALL"))
		} else {
			kids = append(kids, b.clause("GROUP BY", g.Pos.Offset, b.groupingKeys(g.Keys), starts(g.Keys)))
		}
	}
	condition("HAVING", v.Having)
	for i, w := range v.Windows {
		if i == 0 {
			kids = append(kids, hardBreak(b.toks.before(w.Pos.Offset)), text("WINDOW "))
		} else {
			kids = append(kids, text(", "))
		}
		kids = append(kids, text(name(w.Name)+" AS "), b.over(w.Over))
	}
	condition("QUALIFY", v.Qualify)
	if len(v.OrderBy) > 0 {
		order := b.toks.before(b.toks.before(v.OrderBy[0].Pos.Offset))
		kids = append(kids, hardBreak(order), b.clause("ORDER BY", order, b.sortKeys(v.OrderBy), starts(v.OrderBy)))
	}
	return kids
}

// sqlUnnest formats UNNEST as an element of a FROM clause.
func (b *builder) sqlUnnest(v *ast.Unnest) *doc {
	return cat(text("UNNEST("), b.expr(ast.Unparen(v.Expr)),
		text(")"+optional(v.Ordinality, " WITH ORDINALITY")+unnestAlias(v)))
}

func unnestAlias(v *ast.Unnest) string {
	switch {
	case v.OrdinalityAlias != nil:
		return " AS " + name(v.Table) + "(" + name(v.Alias) + ", " + name(v.OrdinalityAlias) + ")"
	case v.Table != nil && v.Table != v.Alias:
		return " AS " + name(v.Table) + "(" + name(v.Alias) + ")"
	case v.Alias != nil:
		return " AS " + name(v.Alias)
	}
	return ""
}

func (b *builder) groupingKeys(keys []*ast.GroupingKey) []*doc {
	docs := make([]*doc, len(keys))
	for i, k := range keys {
		switch k.Kind {
		case "":
			docs[i] = b.expr(k.Expr)
		case "SET":
			docs[i] = cat(text("("), joined(b.groupingKeys(k.Parts)), text(")"))
		default:
			docs[i] = cat(text(k.Kind+" ("), joined(b.groupingKeys(k.Parts)), text(")"))
		}
	}
	return docs
}

func (b *builder) values(v *ast.Values) *doc {
	var rows []*doc
	var at []int
	for row := range parser.ValueRows(v) {
		rows = append(rows, cat(text("("), joined(b.exprs(row)), text(")")))
		at = append(at, b.toks.before(exprStart(row[0])))
	}
	return b.clause("VALUES", v.Pos.Offset, rows, at)
}

// setOperation formats a set operation that follows an SQL query. An operand that is a SELECT block
// goes on the next line without parentheses.
func (b *builder) setOperation(v *ast.SetOp) *doc {
	head := v.Op
	if v.Mode != "" {
		head += " " + v.Mode
	}
	if v.ByName {
		head += " BY NAME"
	}
	in := v.Inputs[0]
	if at := selectPosition(in); at == len(in.Verbs)-1 && at >= 0 && len(in.With) == 0 &&
		len(in.Verbs[at].(*ast.Select).OrderBy) == 0 {
		return cat(append([]*doc{text(head), hardBreak(in.Pos.Offset)}, b.query(in, at)...)...)
	}
	return cat(text(head+" "), b.nested(in))
}

// bindsTighter reports whether v is an INTERSECT that must be preceded by a pipe. Without the pipe,
// it would be parsed as part of the previous set operation's operand.
func bindsTighter(v, before ast.Verb) bool {
	set, ok := v.(*ast.SetOp)
	last, follows := before.(*ast.SetOp)
	return ok && follows && strings.EqualFold(set.Op, "INTERSECT") && !strings.EqualFold(last.Op, "INTERSECT")
}

// followsQuery reports whether v can continue the preceding SELECT block. All other verbs must be
// preceded by a pipe.
func followsQuery(v ast.Verb, ordered bool) bool {
	switch v.(type) {
	case *ast.SetOp:
		return !ordered
	case *ast.Limit, *ast.Into:
		return true
	}
	return false
}
