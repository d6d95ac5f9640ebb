package sqlgen

import "fmt"

func (g *generator) literal(kind byte) string {
	if g.chance(7) {
		return "NULL"
	}
	switch kind {
	case 's':
		return pick(g.choices, "'a'", "'b'", "''", "'ab'")
	case 'b':
		return pick(g.choices, "TRUE", "FALSE")
	case 'd':
		return pick(g.choices, "DATE '2024-02-28'", "DATE '2024-02-29'")
	}
	return fmt.Sprint(g.n(4))
}

// plain returns a column of the given kind, or a literal if no column fits. One time in six, it
// picks a column of an outer query.
func (g *generator) plain(f *frame, kind byte) string {
	for s := f; s != nil; s = s.outer {
		if s.outer != nil && g.chance(6) {
			continue
		}
		var fit []string
		for _, c := range s.cols {
			if c.kind == kind {
				fit = append(fit, c.name)
			}
		}
		if len(fit) > 0 {
			return fit[g.n(len(fit))]
		}
	}
	if text := g.literal(kind); text != "NULL" {
		return text
	}
	return "CAST(NULL AS " + typeNames[kind] + ")" // DuckDB infers a different type for calls like max(NULL)
}

// value generates an expression of the given kind.
func (g *generator) value(f *frame, kind byte, depth int) string {
	if depth <= 0 || g.n(3) < 2 {
		return g.plain(f, kind)
	}
	if g.depth < 2 && g.chance(5) {
		return g.scalar(f, kind)
	}
	if kind == 'b' {
		return "(" + g.condition(f, depth-1) + ")"
	}
	a, b := g.value(f, kind, depth-1), g.value(f, kind, depth-1)
	if g.chance(8) {
		switch kind {
		case 's':
			return "json_object('a', json_array(" + a + ", json_object('b', " + b + ")))::VARCHAR"
		case 'd':
			return "(" + a + " + INTERVAL " + pick(g.choices, "1 DECADE", "2 weeks", "'3' DAY", "1 CENTURY",
				"(1 + 1) MONTH") + ")::DATE"
		}
	}
	switch g.n(4) {
	case 0:
		return "coalesce(" + a + ", " + b + ")"
	case 1:
		return "CASE WHEN " + g.condition(f, depth-1) + " THEN " + a + " ELSE " + b + " END"
	case 2:
		return "nullif(" + a + ", " + b + ")"
	}
	switch kind {
	case 'i':
		return "(" + a + pick(g.choices, " + ", " - ", " * ") + b + ")"
	case 's':
		return "(" + a + " || " + b + ")"
	}
	return "greatest(" + a + ", " + b + ")"
}

func (g *generator) comparison(f *frame, depth int) string {
	k := pick(g.choices, byte('i'), 's', 'd')
	a := g.value(f, k, depth)
	switch g.n(8) {
	case 7:
		if k == 's' {
			return a + pick(g.choices, " LIKE ", " NOT LIKE ", " ILIKE ") + pick(g.choices, "'a%'", "'%b'", "'_'",
				"NULL", "'#a%' ESCAPE '#'")
		}
	case 4:
		return a + pick(g.choices, " IS NULL", " IS NOT NULL")
	case 5:
		return a + pick(g.choices, " IN (", " NOT IN (") + g.literal(k) + ", " + g.plain(f, k) + ")"
	case 6:
		return a + " BETWEEN " + g.plain(f, k) + " AND " + g.plain(f, k)
	}
	return a + pick(g.choices, " = ", " < ", " <> ", " >= ", " IS DISTINCT FROM ") + g.value(f, k, depth)
}

func (g *generator) condition(f *frame, depth int) string {
	if depth > 0 {
		switch g.n(8) {
		case 3:
			return g.condition(f, depth-1) + " AND " + g.condition(f, depth-1)
		case 4:
			return "(" + g.condition(f, depth-1) + " OR " + g.condition(f, depth-1) + ")"
		case 5:
			return "NOT (" + g.condition(f, depth-1) + ")"
		case 6, 7:
			if g.depth < 2 {
				return g.subquery(f)
			}
		}
	}
	return g.comparison(f, depth-1)
}

// subquery generates a condition that contains a subquery.
func (g *generator) subquery(f *frame) string {
	k := pick(g.choices, byte('i'), 's')
	left := g.value(f, k, 1)
	g.depth++
	defer func() { g.depth-- }()
	kinds := []byte{k}
	row := g.chance(8)
	if row {
		kinds = []byte{k, 'i'}
	}
	var body string
	if g.chance(8) {
		body = g.setOperation(kinds, f)
	} else {
		body, _ = g.block(kinds, f, "")
	}
	if row {
		// Avoid NULLs, because DuckDB deviates from the SQL standard when comparing rows that
		// contain them.
		some := map[byte]string{'i': "0", 's': "''"}[k]
		return "(coalesce(" + left + ", " + some + "), coalesce(" + g.plain(f, 'i') + ", 0))" +
			pick(g.choices, " IN (", " NOT IN (") +
			"SELECT coalesce(r1, " + some + "), coalesce(r2, 0) FROM (" + body + ") AS r(r1, r2))"
	}
	switch g.n(4) {
	case 0:
		return pick(g.choices, "EXISTS (", "NOT EXISTS (") + body + ")"
	case 1:
		return left + pick(g.choices, " IN (", " NOT IN (") + body + ")"
	}
	return left + pick(g.choices, " = ", " <> ", " < ", " >= ") + pick(g.choices, "ANY (", "ALL (") + body + ")"
}

// scalar generates a scalar subquery.
func (g *generator) scalar(f *frame, kind byte) string {
	g.depth++
	defer func() { g.depth-- }()
	if g.chance(4) { // select from the first row instead of aggregating
		body, _ := g.block([]byte{kind}, f, "1"+g.direction())
		return "(" + body + " LIMIT 1)"
	}
	from, in := g.from(f)
	for aggregateCall.MatchString(from) { // DuckDB may lose its row; see block
		from, in = g.from(f)
	}
	text := "(SELECT " + g.aggregate(in, kind) + from
	if !g.chance(4) {
		text += " WHERE " + g.condition(in, 1)
	}
	return text + ")"
}
