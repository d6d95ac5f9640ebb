package sqlgen

import "strings"

// withoutFrom generates a SELECT without FROM. It tests that the SELECT's clauses do not apply to
// an enclosing set operation.
func (g *generator) withoutFrom(kinds []byte, outer *frame) (string, []column) {
	f := &frame{outer: outer}
	var items []string
	var cols []column
	for _, k := range kinds {
		items, cols = append(items, g.plain(f, k)), append(cols, column{g.id("c"), k})
	}
	return "SELECT " + g.named(items, cols) + pick(g.choices, "", " WHERE "+g.condition(f, 1), " WHERE FALSE"), cols
}

// special generates a SELECT that reads from a PIVOT, an UNPIVOT, or t.* of a join with USING.
func (g *generator) special(kinds []byte, order string) (string, []column) {
	a, c, name := g.prefix+"a", g.prefix+"c", g.id("t")
	var source string
	var has []column
	switch g.n(3) {
	case 0:
		join := pick(g.choices, " JOIN ", " LEFT JOIN ", " FULL JOIN ")
		source, has = "(SELECT DISTINCT r.* FROM "+a+join+c+" r USING (k))", []column{{"k", 'i'}, {"z", 'i'}}
	case 1:
		source, has = c+" PIVOT (sum(z) FOR k IN (0 AS p0, 1 AS p1))", []column{{"p0", 'i'}, {"p1", 'i'}}
	default:
		source, has = c+" UNPIVOT (v FOR n IN (k, z))", []column{{"n", 's'}, {"v", 'i'}}
	}
	f := &frame{}
	for _, col := range has {
		f.cols = append(f.cols, column{name + "." + col.name, col.kind})
	}
	var items []string
	var cols []column
	for _, k := range kinds {
		items, cols = append(items, g.value(f, k, 1)), append(cols, column{g.id("c"), k})
	}
	parts := []string{"SELECT", pick(g.choices, "ALL", "DISTINCT"), g.named(items, cols), "FROM", source, "AS", name}
	if order != "" {
		parts = append(parts, "ORDER BY", order)
	}
	return strings.Join(parts, " "), cols
}
