package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/test/difftest/gen"
	"github.com/rainsql/rainsql/test/difftest/sqlgen"
	"github.com/rainsql/rainsql/test/difftest/val"
	"github.com/rainsql/rainsql/test/streamtest"
)

const (
	perWorld = 100 // number of queries that share one set of tables
	steps    = 6   // number of changes to each table
	maxRows  = 100
	prefix   = "t_" // name prefix of the SQL tables
	attempts = 300  // maximum number of queries that shrinking tries
)

// A world is a set of tables with their histories.
type world struct {
	seed      uint64
	tables    []*gen.Table
	histories map[string]*streamtest.Table
	sqlTables []string
}

func newWorld(seed uint64, number int) (*world, error) {
	w := &world{seed: seed, histories: map[string]*streamtest.Table{}}
	w.tables = gen.New(seed, uint64(number)<<32, nil).Tables(number)
	var specs []streamtest.TableSpec
	for _, t := range w.tables {
		t.Rows = t.Rows[:min(len(t.Rows), maxRows)]
		specs = append(specs, specOf(literals(t)))
	}
	for _, t := range sqlgen.NewTables(seed, uint64(number)<<32, prefix) {
		specs, w.sqlTables = append(specs, specOf(t)), append(w.sqlTables, t.Name)
	}
	rng := rand.New(rand.NewPCG(seed, uint64(number)))
	for _, spec := range specs {
		var err error
		if w.histories[spec.Name], err = streamtest.NewTable(rng, spec); err != nil {
			return nil, fmt.Errorf("world %d, table %s: %w", number, spec.Name, err)
		}
	}
	return w, nil
}

func literals(t *gen.Table) sqlgen.Table {
	out := sqlgen.Table{Name: t.Name}
	for _, c := range t.Cols {
		out.Names, out.Types = append(out.Names, c.Name), append(out.Types, c.T.String())
	}
	for _, row := range t.Rows {
		var values []string
		for j, v := range row {
			values = append(values, val.RQL(v, t.Cols[j].T))
		}
		out.Rows = append(out.Rows, "("+strings.Join(values, ", ")+")")
	}
	return out
}

func specOf(t sqlgen.Table) streamtest.TableSpec {
	var casts []string
	for i, name := range t.Names {
		casts = append(casts, fmt.Sprintf("CAST(%s AS %s) AS %[1]s", name, t.Types[i]))
	}
	nulls := "(NULL" + strings.Repeat(", NULL", len(t.Names)-1) + ")" // VALUES needs at least one row
	return streamtest.TableSpec{
		Name: t.Name, Fixed: []string{"id"}, Steps: steps,
		Rows: fmt.Sprintf("SELECT %s FROM (VALUES %s) AS v(%s) LIMIT %d", strings.Join(casts, ", "),
			strings.Join(append(slices.Clip(t.Rows), nulls), ", "), strings.Join(t.Names, ", "), len(t.Rows)),
	}
}

// A query is a test case together with a way to minimize it.
type query struct {
	streamtest.Case
	shrink func(fails func(query) bool) query
}

func (q query) String() string {
	text := fmt.Sprintf("output: %s, spill: %t", q.Output, q.Spill)
	for _, s := range q.Sources {
		text += fmt.Sprintf(", %s: %s", s.Name, s.Mode)
	}
	return text + "\n" + q.Lets + q.Query
}

// query returns query number n. Two out of every three queries are RQL, and the rest are SQL.
func (w *world) query(n int) query {
	rng := rand.New(rand.NewPCG(w.seed, uint64(n)))
	for {
		c := streamtest.Case{
			Seed: rng.Uint64(), Output: streamtest.Output(rng.IntN(3)), Spill: rng.IntN(20) == 0, Value: val.FromArrow,
		}
		var q query
		if n%3 == 2 {
			c.Sources = w.sources(rng, w.sqlTables)
			q = sqlQuery(c, sqlgen.New(w.seed, rng.Uint64(), prefix))
		} else {
			q = w.generateRQL(rng, c)
		}
		if q.isStream() {
			return q
		}
	}
}

func (q query) isStream() bool {
	return slices.ContainsFunc(q.Sources, func(s streamtest.Source) bool { return s.Mode != streamtest.Static })
}

// sources chooses a random mode for each of the named tables. Append-only streams are planned with
// different rules, so a quarter of the queries read only sources that never delete rows.
func (w *world) sources(rng *rand.Rand, names []string) (out []streamtest.Source) {
	modes := []streamtest.Mode{
		streamtest.Static, streamtest.Appended, streamtest.Appended, streamtest.Appended,
		streamtest.Keyed, streamtest.Keyed, streamtest.Keyed, streamtest.Followed, streamtest.Followed,
	}
	if rng.IntN(4) == 0 {
		modes = modes[:4]
	}
	for _, name := range names {
		out = append(out, streamtest.Source{Table: w.histories[name], Mode: modes[rng.IntN(len(modes))]})
	}
	return out
}

// withText returns a copy of the test case c that runs the given query. It drops the sources that
// the query does not read.
func withText(c streamtest.Case, lets, text string) streamtest.Case {
	c.Lets, c.Query = fixedClock.Replace(lets), fixedClock.Replace(text)
	c.Sources = slices.DeleteFunc(slices.Clone(c.Sources), func(s streamtest.Source) bool {
		return !strings.Contains(lets+text, s.Name)
	})
	return c
}

func sqlQuery(c streamtest.Case, q *sqlgen.Query) query {
	out := query{Case: withText(c, "", q.Text)}
	out.Ordered = q.Ordered
	out.shrink = func(fails func(query) bool) query {
		return sqlQuery(c, q.Smaller(attempts, func(small *sqlgen.Query) bool { return fails(sqlQuery(c, small)) }))
	}
	return out
}

func (w *world) generateRQL(rng *rand.Rand, c streamtest.Case) query {
	var names []string
	for _, t := range w.tables {
		names = append(names, t.Name)
	}
	c.Sources = w.sources(rng, names)
	var tables []*gen.Table
	for i, t := range w.tables {
		named := *t
		named.Path, named.Unordered = t.Name, c.Sources[i].Mode == streamtest.Followed
		tables = append(tables, &named)
	}
	features := map[string]bool{}
	for _, f := range gen.Features() {
		features[f.Name] = true
	}
	// Time windows over an append-only stream drop late rows, unlike the bounded query.
	features["windows"] = !slices.ContainsFunc(c.Sources, func(s streamtest.Source) bool {
		return s.Mode == streamtest.Appended
	})
	for {
		g := gen.New(w.seed, rng.Uint64(), features)
		g.Use(tables)
		if q := g.Query(); !isLarge(q) {
			return rqlQuery(c, q)
		}
	}
}

// isLarge reports whether a query may have so many rows that it would dominate the run time.
func isLarge(q *gen.Query) bool {
	return slices.ContainsFunc(q.Rels(), func(r *gen.Rel) bool {
		return slices.ContainsFunc(r.Shapes(), func(s gen.Shape) bool { return s.Rows > 20_000 })
	})
}

// fixedClock replaces calls such as now() with expressions that have a fixed value, but that the
// planner must still treat as changing.
var fixedClock = strings.NewReplacer(
	"now()", "least(now(), TIMESTAMP '2026-01-31 10:00:00')",
	"get_current_timestamp()", "least(now(), TIMESTAMP '2026-01-31 10:00:00')",
	"today()", "least(today(), DATE '2026-01-31')",
	"current_timestamp()", "least(now(), TIMESTAMP '2026-01-31 10:00:00')",
	"current_date()", "least(current_date(), DATE '2026-01-31')",
)

func rqlQuery(c streamtest.Case, q *gen.Query) query {
	lets, text := q.RQLParts()
	out := query{Case: withText(c, lets, text)}
	out.Compare = func(got, want streamtest.Result, bounded func(string) (streamtest.Result, error)) error {
		return compare(q, got, want.Rows, bounded)
	}
	out.shrink = func(fails func(query) bool) query {
		small, budget := q, attempts
		for changed := true; changed; {
			changed = false
			for next := range gen.Smaller(small) {
				if budget--; budget < 0 {
					break
				}
				if changed = fails(rqlQuery(c, next)); changed {
					small = next
					break
				}
			}
		}
		return rqlQuery(c, small)
	}
	return out
}

// compare compares the actual and expected rows of an RQL query. It also checks their order, to the
// extent that the query and the output define one.
func compare(
	q *gen.Query, output streamtest.Result, want [][]any, bounded func(string) (streamtest.Result, error),
) error {
	shape, got := q.Main.Shape(), output.Rows
	if len(got) != len(want) {
		return fmt.Errorf("%d rows, want %d", len(got), len(want))
	}
	if a, b := shape.CompareBags(got, want); a != nil || b != nil {
		return fmt.Errorf("different values\nstream:  %s\nbounded: %s", val.ShowRow(a), val.ShowRow(b))
	}
	var ranks [][]any // nil if the order is total
	switch ranked := q.RankedRQL(); {
	case output.Unordered || shape.Order == gen.NoOrder:
		return nil
	case shape.Order == gen.TotalOrder:
	case ranked == "":
		return nil
	default:
		r, err := bounded(fixedClock.Replace(ranked) + " TRANSFORM _rank SORT _rank")
		if err != nil {
			return fmt.Errorf("ranking the rows: %w", err)
		}
		ranks = r.Rows
	}
	for from, to := 0, 1; from < len(want); from, to = to, to+1 {
		for to < len(ranks) && ranks[to][0] == ranks[from][0] {
			to++
		}
		if a, b := shape.CompareBags(got[from:to], want[from:to]); a != nil || b != nil {
			return fmt.Errorf("different order in row %d\nstream:  %s\nbounded: %s",
				from, val.ShowRow(a), val.ShowRow(b))
		}
	}
	return nil
}
