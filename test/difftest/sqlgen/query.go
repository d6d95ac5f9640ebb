// Package sqlgen generates random SQL queries that have the same meaning in rainsql and DuckDB. It
// covers the SELECT clauses that the pipelines of package gen do not produce.
package sqlgen

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// A Query is a generated SQL query.
type Query struct {
	Text    string
	Ordered bool // the row order is fully determined
	prefix  string
	made    []int
}

// New generates a query from a seed. The query reads the tables that Tables creates with the same
// prefix.
func New(seed1, seed2 uint64, prefix string) *Query {
	return generate(&choices{rng: rand.New(rand.NewPCG(seed1, seed2))}, prefix)
}

func (q *Query) from(made []int) *Query { return generate(&choices{made: made}, q.prefix) }

func generate(c *choices, prefix string) *Query {
	g := &generator{choices: c, prefix: prefix}
	q := &Query{prefix: prefix}
	q.Text, q.Ordered = g.query()
	q.made = c.made[:c.at]
	return q
}

// A column is a column that an expression can reference. Its kind is i (INT), s (STRING), b (BOOL),
// d (DATE) or f (FLOAT). FLOAT columns are only ever selected.
type column struct {
	name string // qualified with the table name
	kind byte
}

var typeNames = map[byte]string{'i': "BIGINT", 's': "VARCHAR", 'b': "BOOLEAN", 'd': "DATE"}

// A frame holds the columns visible to a subquery: its own and those of the enclosing queries.
type frame struct {
	cols  []column
	outer *frame
}

type generator struct {
	*choices
	prefix string
	ids    int
	depth  int // current nesting depth of subqueries
	with   []relation
}

// A relation is a table or a named query.
type relation struct {
	name string
	cols []column // unqualified column names
}

func (g *generator) id(letter string) string {
	g.ids++
	return fmt.Sprint(letter, g.ids)
}

func (g *generator) tables() []relation {
	out := []relation{
		{g.prefix + "a", []column{{"id", 'i'}, {"k", 'i'}, {"s", 's'}, {"x", 'i'}, {"d", 'd'}}},
		{g.prefix + "b", []column{{"id", 'i'}, {"k", 'i'}, {"s", 's'}, {"y", 'i'}, {"ok", 'b'}}},
		{g.prefix + "c", []column{{"k", 'i'}, {"z", 'i'}}},
	}
	return append(out, g.with...)
}

// A Table holds generated rows.
type Table struct {
	Name         string
	Names, Types []string // names and types of the columns
	Rows         []string // each row as a list of literals in parentheses
}

// Tables returns the statements that create the tables in DuckDB, and the names of the tables.
func Tables(seed1, seed2 uint64, prefix string) (statements, names []string) {
	for _, t := range NewTables(seed1, seed2, prefix) {
		var defs []string
		for i, name := range t.Names {
			defs = append(defs, name+" "+t.Types[i])
		}
		statements = append(statements, "CREATE OR REPLACE TABLE "+t.Name+" ("+strings.Join(defs, ", ")+")")
		if len(t.Rows) > 0 {
			statements = append(statements, "INSERT INTO "+t.Name+" VALUES "+strings.Join(t.Rows, ", "))
		}
		statements = append(statements, "COPY "+t.Name+" TO '"+t.Name+".parquet'")
		names = append(names, t.Name)
	}
	return statements, names
}

// NewTables generates the tables that the queries with the same prefix read.
func NewTables(seed1, seed2 uint64, prefix string) (tables []Table) {
	rnd := rand.New(rand.NewPCG(seed1, seed2))
	for _, t := range (&generator{prefix: prefix}).tables() {
		table := Table{Name: t.name}
		for _, c := range t.cols {
			table.Names, table.Types = append(table.Names, c.name), append(table.Types, typeNames[c.kind])
		}
		for i := range rnd.IntN(14) {
			var vals []string
			for _, c := range t.cols {
				v := "NULL"
				switch {
				case c.name == "id":
					v = fmt.Sprint(i)
				case rnd.IntN(4) == 0:
				case c.kind == 'i':
					v = fmt.Sprint(rnd.IntN(6) - 1)
				case c.kind == 's':
					v = []string{"'a'", "'b'", "'ab'", "''"}[rnd.IntN(4)]
				case c.kind == 'b':
					v = []string{"TRUE", "FALSE"}[rnd.IntN(2)]
				case c.kind == 'd':
					v = fmt.Sprintf("DATE '2024-02-%02d'", 27+rnd.IntN(3))
				}
				vals = append(vals, v)
			}
			table.Rows = append(table.Rows, "("+strings.Join(vals, ", ")+")")
		}
		tables = append(tables, table)
	}
	return tables
}

// kinds chooses the kinds of a query's output columns.
func (g *generator) kinds() []byte {
	out := []byte{pick(g.choices, byte('i'), 's', 'b', 'd')}
	for g.n(3) > 0 && len(out) < 4 {
		out = append(out, pick(g.choices, byte('i'), 's', 'i', 'b', 'd'))
	}
	return out
}

func (g *generator) query() (text string, ordered bool) {
	if g.chance(5) {
		name := g.id("w")
		kinds := g.kinds()
		body, cols := g.block(kinds, nil, "")
		names := ""
		if g.chance(2) {
			names = "("
			for i := range cols {
				cols[i].name = g.id("n")
				names += map[bool]string{true: ", "}[i > 0] + cols[i].name
			}
			names += ")"
		}
		g.with = append(g.with, relation{name, cols})
		text = "WITH " + name + names + " AS (" + body + ") "
	}
	kinds := g.kinds()
	if g.chance(4) {
		text += g.setOperation(kinds, nil)
		if g.chance(2) {
			return text + " ORDER BY " + g.positions(len(kinds)), true
		}
		return text, false
	}
	order := ""
	if g.chance(2) {
		order = g.positions(len(kinds))
	}
	body, _ := g.block(kinds, nil, order)
	if text += body; order != "" && g.chance(3) {
		text += fmt.Sprintf(" LIMIT %d", g.n(6))
		if g.chance(2) {
			text += fmt.Sprintf(" OFFSET %d", g.n(4))
		}
	}
	return text, order != ""
}

// setOperation generates a chain of blocks joined by UNION, INTERSECT or EXCEPT, mostly without
// parentheses.
func (g *generator) setOperation(kinds []byte, outer *frame) string {
	text, _ := g.block(kinds, outer, "")
	for i := range 1 + g.n(3) {
		next, _ := g.block(kinds, outer, "")
		if i > 0 && g.chance(6) {
			text = "(" + text + ")"
		}
		text += pick(g.choices, " UNION ALL ", " UNION ", " INTERSECT ", " EXCEPT ", " INTERSECT ALL ",
			" EXCEPT ALL ") + next
	}
	return text
}

// positions returns positional ORDER BY keys that cover all n columns, so that only identical rows
// tie.
func (g *generator) positions(n int) string {
	var keys []string
	first := g.n(n)
	for i := range n {
		keys = append(keys, fmt.Sprint((i+first)%n+1)+g.direction())
	}
	return strings.Join(keys, ", ")
}

func (g *generator) direction() string {
	return pick(g.choices, "", "", " DESC") + pick(g.choices, "", "", " NULLS FIRST", " NULLS LAST")
}
