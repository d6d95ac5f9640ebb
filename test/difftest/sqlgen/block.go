package sqlgen

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var aggregateCall = regexp.MustCompile(`\b(count|sum|min|max|bool_or|bool_and|string_agg)\(`)

// block generates a SELECT or VALUES with columns of the given kinds. The order argument holds the
// final ORDER BY keys. If it is empty, there is no ORDER BY.
func (g *generator) block(kinds []byte, outer *frame, order string) (text string, cols []column) {
	if g.chance(12) {
		return g.values(kinds, order)
	}
	if order == "" && g.chance(12) {
		return g.withoutFrom(kinds, outer)
	}
	if g.depth < 2 && g.chance(16) {
		return g.special(kinds, order)
	}
	from, f := g.from(outer)
	where := ""
	if g.chance(2) {
		where = " WHERE " + g.condition(f, 2)
	}
	for _, k := range kinds {
		cols = append(cols, column{g.id("c"), k})
	}
	// In a correlated subquery, DuckDB loses the row of an aggregate without input rows if that row
	// is aggregated again.
	if g.n(4) >= 2 && (outer == nil || !aggregateCall.MatchString(from)) {
		return g.grouped(f, cols, from+where, order), cols
	}
	var items []string
	for i, c := range cols {
		e := g.value(f, c.kind, 2)
		if i > 0 && cols[i-1].kind == c.kind && g.chance(8) { // reference the previous item's alias
			e = "coalesce(" + cols[i-1].name + ", " + e + ")"
		}
		items = append(items, e)
	}
	tail := ""
	switch {
	case g.chance(4): // window functions
		i, f := g.n(len(cols)), &frame{cols: f.cols} // DuckDB does not allow outer columns here
		keys := "ORDER BY " + g.total(f)
		if g.chance(2) {
			keys = "PARTITION BY " + g.value(f, pick(g.choices, byte('i'), 's'), 1) + " " + keys
		}
		over := "(" + keys + ")"
		if g.chance(2) {
			over = g.id("w")
			tail = " WINDOW " + over + " AS (" + keys + ")"
		}
		if cols[i].kind == 'i' {
			fn := pick(g.choices, "row_number()", "rank()", "count(*)", "sum("+g.value(f, 'i', 1)+")",
				"lag("+g.value(f, 'i', 1)+")", "frame")
			if fn == "frame" {
				fn, over = "sum("+g.value(f, 'i', 1)+")", "("+keys+
					pick(g.choices, " ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING", " ROWS 2 PRECEDING",
						" ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING")+")"
				tail = ""
			}
			items[i] = fn + " OVER " + over
		} else {
			items[i] = pick(g.choices, "max(", "min(", "first_value(") + g.value(f, cols[i].kind, 1) + ") OVER " + over
		}
		if g.chance(2) {
			tail += " QUALIFY " + pick(g.choices, "row_number()", "count(*)", "dense_rank()") + " OVER " + over +
				pick(g.choices, " = 1", " <= 2", " > 1")
		}
	case where == "" && g.chance(3): // reference an alias in WHERE
		c := cols[g.n(len(cols))]
		where = " WHERE " + c.name + pick(g.choices, " IS NOT NULL", " IS NULL", " = "+g.literal(c.kind))
	}
	distinct := ""
	if g.chance(4) {
		distinct = "DISTINCT "
	} else if order != "" && tail == "" && g.chance(10) { // DISTINCT ON, ordered so that only identical rows tie
		key := g.n(len(cols)) + 1
		distinct = fmt.Sprintf("DISTINCT ON (%s) ", pick(g.choices, cols[key-1].name, fmt.Sprint(key)))
		return "SELECT " + distinct + g.named(items, cols) + from + where + fmt.Sprintf(" ORDER BY %d, ",
			key) + order, cols
	}
	text = "SELECT " + distinct + g.named(items, cols) + from + where + tail
	if order != "" {
		first := ""
		if g.chance(2) {
			c := cols[g.n(len(cols))]
			first = c.name + g.direction() + ", "
			if distinct == "" && c.kind == 'i' && g.chance(3) {
				first = "(" + c.name + " % 2)" + g.direction() + ", "
			}
			if distinct == "" && g.chance(2) {
				first = g.value(f, pick(g.choices, byte('i'), 's'), 1) + g.direction() + ", "
				if first[0] >= '0' && first[0] <= '9' {
					first = ""
				}
			}
		}
		text += " ORDER BY " + first + order
	}
	return text, cols
}

// total returns sort keys that cover all columns of a FROM clause, so that only identical rows tie.
func (g *generator) total(f *frame) string {
	var keys []string
	for _, c := range f.cols {
		keys = append(keys, c.name)
	}
	keys[0] += g.direction()
	return strings.Join(keys, ", ")
}

func (g *generator) named(items []string, cols []column) string {
	parts := make([]string, len(items))
	for i, it := range items {
		parts[i] = it + pick(g.choices, " AS ", " ") + cols[i].name
	}
	return strings.Join(parts, ", ")
}

func (g *generator) values(kinds []byte, order string) (string, []column) {
	var rows []string
	for i := range 1 + g.n(3) {
		var vals []string
		for _, k := range kinds {
			v := g.literal(k)
			if i == 0 && v == "NULL" { // give the column a type
				v = "CAST(NULL AS " + typeNames[k] + ")"
			}
			vals = append(vals, v)
		}
		rows = append(rows, "("+strings.Join(vals, ", ")+")")
	}
	var cols []column
	var names []string
	for _, k := range kinds {
		cols = append(cols, column{g.id("v"), k})
		names = append(names, cols[len(cols)-1].name)
	}
	text := "SELECT * FROM (VALUES " + strings.Join(rows, ", ") + ") AS " + g.id("t") + "(" +
		strings.Join(names, ", ") + ")"
	if order != "" {
		text += " ORDER BY " + order
	}
	return text, cols
}

// grouped generates a SELECT with GROUP BY.
func (g *generator) grouped(f *frame, cols []column, from, order string) string {
	var keys []column
	// Exclude outer columns. As a grouping key, an outer column would be NULL in some grouping sets
	// even though the column itself is not.
	rows := &frame{cols: f.cols}
	for range g.n(4) {
		k := pick(g.choices, byte('i'), 's', 'b', 'd')
		e := g.plain(rows, k)
		if g.chance(3) {
			e = g.value(rows, k, 1)
		}
		if !strings.ContainsAny(e, ".") || strings.Contains(e, "SELECT") ||
			slices.ContainsFunc(keys, func(c column) bool { return c.name == e }) {
			continue
		}
		keys = append(keys, column{e, k})
	}
	groups := &frame{cols: keys}
	if len(keys) == 0 {
		groups = nil
	}
	var items []string
	alias := map[string]string{}
	position := map[string]int{}
	for i, c := range cols {
		e := g.groupValue(f, groups, c.kind)
		items = append(items, e)
		alias[e], position[e] = c.name, i+1
	}
	by := ""
	if len(keys) > 0 {
		parts := make([]string, len(keys))
		for i, k := range keys {
			parts[i] = k.name
			if position[k.name] > 0 && g.chance(2) {
				parts[i] = pick(g.choices, alias[k.name], fmt.Sprint(position[k.name]))
			}
		}
		by = " GROUP BY "
		form := g.n(9)
		// In a correlated subquery, DuckDB omits the row for an empty grouping set if there are no
		// input rows.
		if f.outer != nil {
			form = 0
		}
		switch list := strings.Join(parts, ", "); form {
		case 8:
			// Add a distinct key, because DuckDB aggregates only one of two identical grouping
			// sets.
			by += "ROLLUP ((" + list + "), coalesce(" + g.plain(rows, 'i') + ", 7))"
		case 7:
			by += "ROLLUP (" + list + ")"
		case 6:
			by += "CUBE (" + list + ")"
		case 5:
			by += "GROUPING SETS ((" + list + "), (" + parts[g.n(len(parts))] + ")" + pick(g.choices, "", ", ()") + ")"
		case 4:
			by += parts[0]
			if len(parts) > 1 {
				by += ", ROLLUP (" + strings.Join(parts[1:], ", ") + ")"
			}
		default:
			by += list
		}
	}
	if groups != nil && g.chance(4) {
		for i, c := range cols {
			if c.kind == 'i' {
				items[i] = "grouping(" + keys[g.n(len(keys))].name + ")"
				break
			}
		}
	}
	having := ""
	if g.chance(3) {
		having = " HAVING " + g.groupValue(f, groups, 'i') +
			pick(g.choices, " > 1", " IS NOT NULL", " <> 2", " IS NULL")
	}
	text := "SELECT " + g.named(items, cols) + from + by + having
	if order != "" {
		if g.chance(2) {
			order = pick(g.choices, "count(*)", "max("+g.plain(&frame{cols: f.cols}, 'i')+")", "count(*) + 1") +
				g.direction() + ", " + order
		}
		text += " ORDER BY " + order
	}
	return text
}

// groupValue generates a grouping key, an aggregate, or an expression over aggregates.
func (g *generator) groupValue(f, groups *frame, kind byte) string {
	if groups != nil {
		var fit []string
		for _, k := range groups.cols {
			if k.kind == kind {
				fit = append(fit, k.name)
			}
		}
		if len(fit) > 0 && !g.chance(3) {
			return fit[g.n(len(fit))]
		}
		if kind == 'i' && g.chance(6) {
			return "coalesce(" + g.aggregate(f, 'i') + ", 0) + " + g.aggregate(f, 'i')
		}
	}
	return g.aggregate(f, kind)
}

func (g *generator) aggregate(f *frame, kind byte) string {
	f = &frame{cols: f.cols} // an aggregate of an outer column belongs to the outer query
	filter := ""
	if g.chance(8) {
		filter = " FILTER (WHERE " + g.condition(f, 0) + ")"
	}
	switch kind {
	case 'i':
		x := g.value(f, 'i', 1)
		return pick(g.choices, "count(*)", "sum("+x+")", "count("+x+")", "count(DISTINCT "+x+")", "max("+x+")",
			"sum(DISTINCT "+x+")") + filter
	case 'b':
		return pick(g.choices, "bool_or(", "bool_and(") + g.condition(f, 1) + ")" + filter
	}
	if kind == 's' && g.chance(4) {
		x := g.plain(f, 's')
		return "string_agg(" + pick(g.choices, "", "DISTINCT ") + x + ", '-' ORDER BY " + x +
			pick(g.choices, "", " DESC") + ")" + filter
	}
	return pick(g.choices, "min(", "max(") + g.value(f, kind, 1) + ")" + filter
}

// from generates a FROM clause and returns it with the columns that it brings into scope.
func (g *generator) from(outer *frame) (string, *frame) {
	f := &frame{outer: outer}
	text := " FROM "
	for i := range 1 + min(g.n(4), 2)*g.n(2) {
		source, cols := g.source(f, i > 0)
		lateral := strings.HasPrefix(source, "LATERAL")
		if i == 0 {
			text += source
			f.cols = cols
			continue
		}
		joint := &frame{cols: slices.Concat(f.cols, cols), outer: outer}
		if !lateral && countKeys(f.cols) == 1 && countKeys(cols) == 1 && g.chance(4) {
			text += pick(g.choices, " JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN ") + source + " USING (k)"
			joint.cols = append([]column{{"k", 'i'}}, joint.cols...)
			return text, joint
		}
		switch kind := g.n(5); {
		case kind < 2 || lateral:
			text += pick(g.choices, ", ", " CROSS JOIN ") + source
		default:
			on := ""
			var left, right []string
			for _, c := range f.cols {
				if c.kind == 'i' {
					left = append(left, c.name)
				}
			}
			for _, c := range cols {
				if c.kind == 'i' {
					right = append(right, c.name)
				}
			}
			if len(left) > 0 && len(right) > 0 {
				on = left[g.n(len(left))] + " = " + right[g.n(len(right))]
			} else {
				kind = 2
				on = "TRUE"
			}
			if g.chance(4) {
				on += " AND " + g.comparison(joint, 0)
			}
			if kind == 2 && g.depth < 2 && g.chance(6) { // DuckDB allows subqueries in ON only for inner joins
				on += " AND " + g.subquery(joint)
			}
			text += []string{" JOIN ", " LEFT JOIN ", " FULL JOIN "}[kind-2] + source + " ON " + on
		}
		f = joint
	}
	return text, f
}

// countKeys counts the columns that USING (k) could refer to.
func countKeys(cols []column) (n int) {
	for _, c := range cols {
		if strings.HasSuffix(c.name, ".k") {
			n++
		}
	}
	return n
}

func (g *generator) source(left *frame, second bool) (string, []column) {
	name := g.id("t")
	var text string
	var cols []column
	if g.depth < 2 && g.chance(6) {
		g.depth++
		kinds, outer := g.kinds(), left.outer
		if second && g.chance(2) {
			text, outer = "LATERAL ", left
		}
		var body string
		if text == "" && g.chance(3) {
			body, cols = g.block(kinds, nil, "")
		} else {
			body, cols = g.block(kinds, outer, "")
		}
		text += "(" + body + ")"
		g.depth--
	} else {
		t := pick(g.choices, g.tables()...)
		text, cols = t.name, t.cols
	}
	out := make([]column, len(cols))
	for i, c := range cols {
		out[i] = column{name + "." + c.name, c.kind}
	}
	return text + pick(g.choices, " ", " AS ") + name, out
}
