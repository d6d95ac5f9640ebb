package parser

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// This file parses column definitions, constraints and ALTER TABLE.

// tableElements parses the parenthesized columns and constraints of CREATE TABLE.
func (c *cursor) tableElements(table *ast.CreateTable) {
	open := c.next().Pos
	for first := true; first || c.acceptOp(","); first = false {
		if c.startsTableConstraint() {
			table.Constraints = append(table.Constraints, c.constraint(true))
		} else {
			table.Columns = append(table.Columns, c.tableColumn())
		}
	}
	if len(table.Columns) == 0 {
		c.fail("a table must have at least one column")
	}
	c.expectClose(")", "to end the column list", open)
}

// startsTableConstraint distinguishes a constraint from a column that is named like a keyword.
func (c *cursor) startsTableConstraint() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	if c.isWord("CONSTRAINT") {
		c.lex.Next()
		c.lex.Next()
	}
	next := c.peek2()
	return (c.isWord("PRIMARY") || c.isWord("FOREIGN")) && isUnreserved(next, "KEY") ||
		(c.isWord("UNIQUE") || c.isWord("CHECK")) && next.Value == "("
}

var columnConstraintWords = []string{
	"CONSTRAINT", "NOT", "NULL", "PRIMARY", "UNIQUE", "CHECK", "DEFAULT", "GENERATED", "REFERENCES",
}

func (c *cursor) tableColumn() *ast.TableColumn {
	start := c.peek().Pos
	column := &ast.TableColumn{Name: new(c.name(true, "a column")), Type: c.typeName()}
	if c.isCollation() {
		c.collation()
	}
	for slices.ContainsFunc(columnConstraintWords, c.isWord) {
		column.Constraints = append(column.Constraints, c.constraint(false))
	}
	column.Span = c.span(start)
	return column
}

// constraint parses a constraint of a column or, if ofTable is set, of a table.
func (c *cursor) constraint(ofTable bool) *ast.Constraint {
	start := c.peek().Pos
	k := &ast.Constraint{}
	if c.acceptWord("CONSTRAINT") {
		k.Name = new(c.name(false, "the name of a constraint"))
	}
	kinds := []string{ast.PrimaryKey, ast.Unique, ast.Check, ast.ForeignKey}
	if !ofTable {
		kinds = []string{
			ast.PrimaryKey, ast.Unique, ast.Check, ast.NotNull, ast.Nullable, ast.Default, ast.Identity,
			ast.AlwaysIdentity,
		}
	}
	switch i := slices.IndexFunc(kinds, c.acceptKeywords); {
	case i >= 0:
		k.Kind = kinds[i]
	case !ofTable && c.isWord("REFERENCES"):
		k.Kind = ast.ForeignKey
	case c.isWord("GENERATED"):
		c.fail("the only supported kind of generated column is an identity column")
	default:
		c.fail("expected a constraint, found %s", describe(*c.peek()))
	}
	switch {
	case k.Kind == ast.Default:
		k.Expr = c.operand(precOr, "after DEFAULT")
	case k.Kind == ast.Check:
		open := c.peek().Pos
		c.expectOp("(", "after CHECK")
		k.Expr = c.operand(precOr, "after CHECK")
		c.expectClose(")", "to end CHECK", open)
	case ofTable:
		k.Columns = c.columnNames()
	}
	if k.Kind == ast.ForeignKey {
		c.references(k)
	}
	k.Span = c.span(start)
	return k
}

func (c *cursor) acceptKeywords(phrase string) bool { return c.acceptWords(strings.Fields(phrase)...) }

// references parses REFERENCES t [(columns)] [ON DELETE | UPDATE action].
func (c *cursor) references(k *ast.Constraint) {
	c.expectWord("REFERENCES", "after the columns of the foreign key")
	if k.Table = c.tableName(); c.isOp("(") {
		k.Referenced = c.columnNames()
	}
	actions := []string{"CASCADE", "RESTRICT", "NO ACTION", "SET NULL", "SET DEFAULT"}
	for c.acceptWord("ON") {
		event := "DELETE"
		if !c.acceptWord(event) {
			event = "UPDATE"
			c.expectWord(event, "or DELETE after ON")
		}
		i := slices.IndexFunc(actions, c.acceptKeywords)
		if i < 0 {
			c.fail("expected one of %s, found %s", strings.Join(actions, ", "), describe(*c.peek()))
		}
		k.Rules += " ON " + event + " " + actions[i]
	}
}

// alter parses ALTER TABLE, ALTER VIEW or ALTER MATERIALIZED VIEW.
func (c *cursor) alter() *ast.Alter {
	start := c.next().Pos
	objects := []string{"TABLE", "VIEW", "MATERIALIZED VIEW"}
	i := slices.IndexFunc(objects, c.acceptKeywords)
	if i < 0 {
		c.fail("expected TABLE, VIEW or MATERIALIZED VIEW after ALTER, found %s", describe(*c.peek()))
	}
	s := &ast.Alter{Object: objects[i], IfExists: c.acceptWords("IF", "EXISTS"), Table: c.tableName()}
	for first := true; first || c.acceptOp(","); first = false {
		from := c.peek().Pos
		change := c.alteration()
		change.Span = c.span(from)
		s.Changes = append(s.Changes, change)
	}
	s.Span = c.span(start)
	return s
}

func (c *cursor) alteration() *ast.Alteration {
	name := func(what string) *ast.Name { return new(c.name(true, what)) }
	switch {
	case c.acceptKeywords(ast.RenameTable):
		return &ast.Alteration{Kind: ast.RenameTable, To: name("the new name")}
	case c.acceptKeywords(ast.SetSchema):
		return &ast.Alteration{Kind: ast.SetSchema, To: name("the name of a schema")}
	case c.acceptWord("RENAME"):
		c.acceptWord("COLUMN")
		from := name("a column")
		c.expectWord("TO", "after the column name")
		return &ast.Alteration{Kind: ast.RenameColumn, Name: from, To: name("the new name")}
	case c.acceptWord("ADD"):
		if c.startsTableConstraint() {
			return &ast.Alteration{Kind: ast.AddConstraint, Constraint: c.constraint(true)}
		}
		c.acceptWord("COLUMN")
		return &ast.Alteration{Kind: ast.AddColumn, Optional: c.acceptIfNotExists(false), Column: c.tableColumn()}
	case c.acceptWord("DROP"):
		kind := ast.DropConstraint
		if !c.acceptWord("CONSTRAINT") {
			kind = ast.DropColumn
			c.acceptWord("COLUMN")
		}
		change := &ast.Alteration{Kind: kind, Optional: c.acceptWords("IF", "EXISTS"), Name: name("a name")}
		c.acceptDropBehavior()
		return change
	case c.acceptWord("ALTER"):
		c.acceptWord("COLUMN")
		return c.columnAlteration(name("a column"))
	}
	t := *c.peek()
	panic(syntaxPanic{diagAt(t.Pos, after(t), "unexpected "+describe(t)+" in ALTER",
		"the supported changes are ADD, DROP, RENAME, ALTER COLUMN and SET SCHEMA")})
}

func (c *cursor) columnAlteration(column *ast.Name) *ast.Alteration {
	change := &ast.Alteration{Name: column}
	kinds := []string{ast.SetType, ast.SetDefault, ast.DropDefault, ast.SetNotNull, ast.DropNotNull}
	c.acceptWords("SET", "DATA")
	i := slices.IndexFunc(kinds, c.acceptKeywords)
	if i < 0 {
		c.fail("expected one of %s, found %s", strings.Join(kinds, ", "), describe(*c.peek()))
	}
	if change.Kind = kinds[i]; change.Kind == ast.SetType {
		change.Type = c.typeName()
	}
	if change.Kind == ast.SetDefault || change.Kind == ast.SetType && c.acceptWord("USING") {
		change.Expr = c.operand(precOr, "in ALTER COLUMN")
	}
	return change
}

func (c *cursor) createIndex() *ast.CreateIndex {
	start := c.next().Pos
	index := &ast.CreateIndex{Unique: c.acceptWord("UNIQUE")}
	c.expectWord("INDEX", "after CREATE")
	if index.IfNotExists = c.acceptIfNotExists(false); !c.isWord("ON") {
		index.Name = new(c.name(false, "the name of an index"))
	}
	c.expectWord("ON", "after the name of the index")
	if index.Table = c.tableName(); lex.WordOf(*c.peek()) == "USING" {
		c.next()
		c.name(false, "an index method")
	}
	open := c.peek().Pos
	c.expectOp("(", "after the table name")
	index.Keys = c.sortKeys()
	c.expectClose(")", "to end the columns of the index", open)
	index.Span = c.span(start)
	return index
}

func (c *cursor) refresh() *ast.Refresh {
	start := c.next().Pos
	if !c.acceptWords("MATERIALIZED", "VIEW") {
		c.fail("expected MATERIALIZED VIEW after REFRESH, found %s", describe(*c.peek()))
	}
	c.acceptWord("CONCURRENTLY") // a refresh never blocks readers
	name := c.tableName()
	return &ast.Refresh{Span: c.span(start), Name: name}
}
