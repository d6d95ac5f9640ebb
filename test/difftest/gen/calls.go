package gen

import (
	"fmt"

	"github.com/rainsql/rainsql/expr/types"
)

// TableForCalls generates a table with one column for each argument type and two columns for the
// most common types.
func (g *Gen) TableForCalls(name string, rows int) *Table {
	t := &Table{Name: name, File: "jsonl", Cols: []*Col{{Name: "id", T: types.INT, Max: float64(rows)}}}
	for i, typ := range append([]types.Type{types.INT8, types.FLOAT32}, roots...) {
		t.Cols = append(t.Cols, &Col{Name: fmt.Sprintf("c%d", i), T: typ})
	}
	t.Rows = make([][]any, rows)
	for i := range t.Rows {
		t.Rows[i] = make([]any, len(t.Cols))
		t.Rows[i][0] = int64(i)
	}
	for j, c := range t.Cols[1:] {
		g.fillColumn(t, j+1, c)
	}
	t.Path = fmt.Sprintf("'./%s.%s'%s", t.Name, t.File, columnsOption(t.Cols))
	return t
}

// Calls returns queries that call each function on the rows of t, the given number of times with
// different arguments.
func (g *Gen) Calls(t *Table, times int) (all []*Query) {
	for i := range scalars {
		sp := &scalars[i]
		for range times {
			f := &fromTable{table: t, cols: g.instance(t.Cols, t.Name)}
			result := pick(g, roots)
			for sp.ret == "LT" && result.Kind != types.List {
				result = pick(g, roots)
			}
			if e := g.apply(f.Shape(), sp, result, g.n(2)); e != nil {
				all = append(all, &Query{Main: &Rel{Src: f, Steps: []Step{&Transform{Items: []Item{{e, g.fresh(e)}}}}}})
			}
		}
	}
	return all
}
