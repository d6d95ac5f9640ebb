package gen

import (
	"fmt"
	"math/rand/v2"

	"github.com/rainsql/rainsql/expr/types"
)

// A Gen generates random tables and queries deterministically from a seed. It is not safe for
// concurrent use.
type Gen struct {
	rng        *rand.Rand
	features   map[string]bool // enabled features; see Features
	tables     []*Table
	ids        int
	lets       []*Let
	depth      int                    // current nesting depth of pipelines
	subqueries bool                   // the current expression may contain subqueries
	next       func(*Gen, Shape) Step // generator for the next verb, if already chosen
	without    map[string]bool        // functions to exclude
}

// New returns a generator that uses the given features.
func New(seed1, seed2 uint64, features map[string]bool) *Gen {
	return &Gen{rng: rand.New(rand.NewPCG(seed1, seed2)), features: features}
}

// Without excludes the named functions from queries. The names are those in the function table.
func (g *Gen) Without(names map[string]bool) { g.without = names }

// Use sets the tables that queries read.
func (g *Gen) Use(tables []*Table) { g.tables = tables }

func (g *Gen) nextID() int {
	g.ids++
	return g.ids
}

func (g *Gen) n(n int) int           { return g.rng.IntN(n) }
func (g *Gen) chance(p float64) bool { return g.rng.Float64() < p }

func pick[T any](g *Gen, list []T) T { return list[g.n(len(list))] }

// some returns n distinct random elements of list, or all elements if there are fewer than n.
func some[T any](g *Gen, list []T, n int) []T {
	out := make([]T, 0, n)
	for _, i := range g.rng.Perm(len(list))[:min(n, len(list))] {
		out = append(out, list[i])
	}
	return out
}

// fresh creates a new column to hold the result of e.
func (g *Gen) fresh(e *Expr) *Col {
	id := g.nextID()
	name := fmt.Sprintf("c%d", id)
	if g.chance(0.05) {
		name = fmt.Sprintf("%s %d", pick(g, []string{"größe", "a b", "Sum", "x\"y", "select"}), id)
	}
	c := &Col{ID: id, Name: name, T: e.T, Null: e.Null, Max: e.Max, Tame: e.Tame, Inexact: e.Inexact, Loose: e.Loose}
	// Contrary to its documentation, DuckDB compares intervals of mixed sign field by field.
	c.Inexact = c.Inexact || e.T.Kind == types.Interval && e.Op != opColumn && e.Op != opLiteral
	return c
}
