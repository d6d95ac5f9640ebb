package format

import "github.com/rainsql/rainsql/parser/ast"

// startsWithReshape reports whether p can be written as a PIVOT or UNPIVOT statement.
func startsWithReshape(p *ast.Pipeline) bool {
	if p.From == nil || len(p.Verbs) == 0 {
		return false
	}
	_, isPivot := p.Verbs[0].(*ast.PivotTable)
	unpivot, isUnpivot := p.Verbs[0].(*ast.UnpivotTable)
	return isPivot || isUnpivot && !unpivot.IncludeNulls
}

// reshapeStatement formats a PIVOT or UNPIVOT statement with one clause per line, and the verbs
// after it.
func (b *builder) reshapeStatement(p *ast.Pipeline) (kids []*doc) {
	line := func(at int, d ...*doc) { kids = append(append(kids, hardBreak(at)), d...) }
	switch v := p.Verbs[0].(type) {
	case *ast.PivotTable:
		kids = append(kids, text("PIVOT "), b.source(p.From))
		if len(v.On) > 0 {
			line(b.toks.before(v.On[0].Pos.Offset), text("ON "), joined(b.pivotKeys(v.On)))
		}
		if len(v.Using) > 0 {
			line(b.toks.before(v.Using[0].Pos.Offset), text("USING "), joined(b.items(v.Using)))
		}
		if len(v.GroupBy) > 0 {
			line(b.toks.by(v.GroupBy[0].Pos.Offset), text("GROUP BY "), joined(names(v.GroupBy)))
		}
	case *ast.UnpivotTable:
		kids = append(kids, text("UNPIVOT "), b.source(p.From))
		line(b.toks.before(v.Items[0].Pos.Offset), text("ON "), joined(b.items(v.Items)))
		if v.Key != nil {
			line(b.toks.before(b.toks.before(v.Key.Pos.Offset)), text("INTO NAME "+name(v.Key)+" VALUE "),
				joined(names(v.Values)))
		}
	}
	for _, v := range p.Verbs[1:] {
		pos, _ := v.Extent()
		switch v := v.(type) {
		case *ast.Sort:
			line(pos.Offset, b.clause("ORDER BY", pos.Offset, b.sortKeys(v.Keys), starts(v.Keys)))
		case *ast.Limit:
			line(pos.Offset, b.verb(v))
		default:
			line(b.toks.before(pos.Offset), text("|> "), b.verb(v))
		}
	}
	return kids
}

func (b *builder) pivotKeys(keys []*ast.PivotKey) []*doc {
	docs := make([]*doc, len(keys))
	for i, k := range keys {
		switch docs[i] = b.expr(k.Expr); {
		case k.Query != nil:
			docs[i] = cat(docs[i], text(" IN "), b.nested(k.Query))
		case len(k.Values) > 0:
			docs[i] = cat(docs[i], text(" IN "), b.itemList(k.Values))
		}
	}
	return docs
}

func (b *builder) itemList(items []*ast.Item) *doc {
	return b.bracketed("(", b.items(items), starts(items), closeOf(b.toks, items), ")")
}

func (b *builder) pivotClause(v *ast.PivotTable) *doc {
	kids := []*doc{text("PIVOT ("), joined(b.items(v.Using)), text(" FOR")}
	for _, key := range b.pivotKeys(v.On) {
		kids = append(kids, text(" "), key)
	}
	if len(v.GroupBy) > 0 {
		kids = append(kids, text(" GROUP BY "), joined(names(v.GroupBy)))
	}
	return cat(append(kids, text(")"))...)
}

func (b *builder) unpivotClause(v *ast.UnpivotTable) *doc {
	head, values := "UNPIVOT EXCLUDE NULLS (", columnNames(v.Values)
	if v.IncludeNulls {
		head = "UNPIVOT INCLUDE NULLS ("
	}
	if len(v.Values) == 1 {
		values = name(v.Values[0])
	}
	return cat(text(head+values+" FOR "+name(v.Key)+" IN "), b.itemList(v.Items), text(")"))
}
