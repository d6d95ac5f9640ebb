package format

import (
	"github.com/rainsql/rainsql/parser/ast"
)

// This file formats the statements that create and change tables.

// tableName formats a table name. It preserves quotes because only unquoted table names are
// case-insensitive.
func tableName(n *ast.Name) string {
	prefix := ""
	if n.Schema != nil {
		prefix = tableName(n.Schema) + "."
	}
	if n.Quoted {
		return prefix + quoteName(n.Text)
	}
	return prefix + name(n)
}

func createHead(object string, replace, ifNotExists bool, n *ast.Name) string {
	return "CREATE " + optional(replace, "OR REPLACE ") + object + optional(ifNotExists, " IF NOT EXISTS") + " " +
		tableName(n)
}

func (b *builder) createTable(into *ast.Into, query *ast.Pipeline) *doc {
	t := into.Table
	head := createHead(optional(t.Temporary, "TEMP ")+"TABLE", t.Replace, t.IfNotExists, t.Name)
	if t.Columns == nil {
		return cat(text(head+" AS"), hardBreak(b.toks.at(into.EndPos.Offset)), b.pipeline(query))
	}
	var list []*doc
	for _, c := range t.Columns {
		list = append(list, b.tableColumn(c))
	}
	for _, k := range t.Constraints {
		list = append(list, b.constraint(k))
	}
	at := append(starts(t.Columns), starts(t.Constraints)...)
	return cat(text(head+" "), b.bracketed("(", list, at, b.toks.before(query.EndPos.Offset), ")"))
}

func (b *builder) tableColumn(c *ast.TableColumn) *doc {
	kids := []*doc{text(name(c.Name) + " " + c.Type.Text)}
	for _, k := range c.Constraints {
		kids = append(kids, text(" "), b.constraint(k))
	}
	return cat(kids...)
}

func (b *builder) constraint(k *ast.Constraint) *doc {
	head := ""
	if k.Name != nil {
		head = "CONSTRAINT " + name(k.Name) + " "
	}
	columns := optional(len(k.Columns) > 0, " "+columnNames(k.Columns))
	switch k.Kind {
	case ast.Default:
		return cat(text(head+"DEFAULT "), b.expr(k.Expr))
	case ast.Check:
		return cat(text(head+"CHECK ("), b.expr(k.Expr), text(")"))
	case ast.ForeignKey:
		return text(head + optional(columns != "", k.Kind+columns+" ") + "REFERENCES " + tableName(k.Table) +
			columnNames(k.Referenced) + k.Rules)
	}
	return text(head + k.Kind + columns)
}

func (b *builder) insert(v *ast.Insert, query *ast.Pipeline) *doc {
	if v.IsCopy {
		return cat(text("COPY "+tableName(v.Table)+columnNames(v.Columns)+" FROM "), b.source(query.From))
	}
	replaces := v.OnConflict != nil && v.OnConflict.Replaces
	kids := []*doc{text("INSERT " + optional(replaces, "OR REPLACE ") + "INTO ")}
	if v.Path != nil {
		kids = append(kids, b.expr(v.Path.Value))
	} else {
		kids = append(kids, text(tableName(v.Table)+alias(v.Alias)))
	}
	kids = append(kids, text(columnNames(v.Columns)+optional(v.ByName, " BY NAME")))
	if v.DefaultValues {
		kids = append(kids, text(" DEFAULT VALUES"))
	} else {
		kids = append(kids, hardBreak(b.toks.at(v.EndPos.Offset)), b.pipeline(query))
	}
	if o := v.OnConflict; o != nil && !replaces {
		kids = append(kids, hardBreak(o.Pos.Offset), b.onConflict(o))
	}
	return cat(append(kids, b.returning(v.Returning))...)
}

func (b *builder) onConflict(o *ast.OnConflict) *doc {
	head := "ON CONFLICT " + optional(len(o.Columns) > 0, columnNames(o.Columns)+" ")
	if o.Constraint != nil {
		head += "ON CONSTRAINT " + name(o.Constraint) + " "
	}
	if len(o.Set) == 0 {
		return text(head + "DO NOTHING")
	}
	return cat(text(head+"DO UPDATE "), b.assignments(o.Set), b.condition("WHERE ", o.Where))
}

func (b *builder) assignments(list []*ast.Assign) *doc {
	return b.verb(&ast.Set{Span: list[0].Span, List: list})
}

// condition formats an optional clause on a new line.
func (b *builder) condition(word string, e ast.Expr) *doc {
	if e == nil {
		return text("")
	}
	return cat(hardBreak(b.toks.before(exprStart(e))), text(word), b.expr(e))
}

func (b *builder) returning(items []*ast.Item) *doc {
	if len(items) == 0 {
		return text("")
	}
	at := b.toks.before(items[0].Pos.Offset)
	return cat(hardBreak(at), b.clause("RETURNING", at, b.items(items), starts(items)))
}

func (b *builder) modify(m *ast.Modify) *doc {
	kids := b.with(m.With)
	if len(kids) > 0 {
		kids = append(kids, hardBreak(b.toks.at(m.With[len(m.With)-1].EndPos.Offset)))
	}
	head := map[string]string{"DELETE": "DELETE FROM", "MERGE": "MERGE INTO"}[m.Verb]
	kids = append(kids, text(optional(head == "", m.Verb)+head+" "+tableName(m.Table)+alias(m.Alias)))
	from := "USING "
	if m.Verb == "UPDATE" {
		kids, from = append(kids, hardBreak(m.Actions[0].Pos.Offset), b.assignments(m.Actions[0].Set)), "FROM "
	}
	if p := m.From; p != nil {
		kids = append(kids, hardBreak(b.toks.before(p.Pos.Offset)), text(from))
		if p.From == nil {
			kids = append(kids, b.nested(p))
		} else {
			kids = append(kids, b.source(p.From))
			for _, join := range p.Verbs {
				at, _ := join.Extent()
				kids = append(kids, hardBreak(at.Offset), b.verb(join))
			}
		}
	}
	if m.Verb != "MERGE" {
		return cat(append(kids, b.condition("WHERE ", m.Where), b.returning(m.Returning))...)
	}
	kids = append(kids, b.condition("ON ", m.Where))
	for _, a := range m.Actions {
		kids = append(kids, hardBreak(a.Pos.Offset), b.mergeAction(a))
	}
	return cat(append(kids, b.returning(m.Returning))...)
}

func (b *builder) mergeAction(a *ast.Action) *doc {
	head := text("WHEN " + a.When)
	if a.Cond != nil {
		head = cat(head, text(" AND "), b.expr(a.Cond))
	}
	switch {
	case a.Verb == "UPDATE":
		return cat(head, text(" THEN UPDATE "), b.assignments(a.Set))
	case a.Verb == "INSERT" && len(a.Values) > 0:
		columns := optional(len(a.Columns) > 0, columnNames(a.Columns)+" ")
		return cat(head, text(" THEN INSERT "+columns+"VALUES "), b.exprList("(", a.Values, ")"))
	case a.Verb == "INSERT":
		return cat(head, text(" THEN INSERT DEFAULT VALUES"))
	}
	return cat(head, text(" THEN "+optional(a.Verb == "NOTHING", "DO ")+a.Verb))
}

func (b *builder) alter(s *ast.Alter) *doc {
	list := make([]*doc, len(s.Changes))
	for i, change := range s.Changes {
		list[i] = b.alteration(change)
	}
	head := "ALTER " + s.Object + optional(s.IfExists, " IF EXISTS") + " " + tableName(s.Table)
	return b.clause(head, s.Pos.Offset, list, starts(s.Changes))
}

func (b *builder) alteration(c *ast.Alteration) *doc {
	switch c.Kind {
	case ast.RenameTable, ast.SetSchema:
		return text(c.Kind + " " + tableName(c.To))
	case ast.RenameColumn:
		return text(c.Kind + " " + name(c.Name) + " TO " + name(c.To))
	case ast.AddColumn:
		return cat(text(c.Kind+optional(c.Optional, " IF NOT EXISTS")+" "), b.tableColumn(c.Column))
	case ast.AddConstraint:
		return cat(text("ADD "), b.constraint(c.Constraint))
	case ast.DropColumn, ast.DropConstraint:
		return text(c.Kind + optional(c.Optional, " IF EXISTS") + " " + name(c.Name))
	}
	head := "ALTER COLUMN " + name(c.Name) + " " + c.Kind
	if c.Type != nil {
		head += " " + c.Type.Text + optional(c.Expr != nil, " USING")
	}
	if c.Expr == nil {
		return text(head)
	}
	return cat(text(head+" "), b.expr(c.Expr))
}
