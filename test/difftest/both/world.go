package both

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/rainsql/rainsql/planner/optimize"
	"github.com/rainsql/rainsql/test/difftest/gen"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// A World is a set of tables and the queries over them. The tables' files are stored in the current
// directory.
type World struct {
	duck     *Duck
	cluster  *Cluster // if not nil, queries also run on this cluster
	seed     uint64
	number   int
	features map[string]bool
	without  map[string]bool
	tables   []*gen.Table
	trace    io.Writer // if not nil, logs each SQL query before it runs
	spare    int       // number of tables created while shrinking
}

// NewWorld creates a world's tables and their files. If cluster is not nil, it also copies the
// files to the cluster.
func NewWorld(
	duck *Duck, cluster *Cluster, seed uint64, number int, features, without map[string]bool,
) (*World, error) {
	w := &World{duck: duck, cluster: cluster, seed: seed, number: number, features: features, without: without}
	g := gen.New(seed, uint64(number)<<32, features)
	w.tables = g.Tables(number)
	for _, t := range w.tables {
		if err := w.load(t); err != nil {
			return nil, fmt.Errorf("world %d, table %s: %w", number, t.Name, err)
		}
	}
	return w, nil
}

func (w *World) load(t *gen.Table) error {
	if err := w.duck.Load(t, true); err != nil {
		return err
	}
	if t.File == "arrow" { // DuckDB cannot write Arrow files
		from := fmt.Sprintf("FROM './%s.source.parquet' INTO './%s.arrow'", t.Name, t.Name)
		if err := Rain(Setup{Parallelism: 1}, from).Err; err != nil {
			return err
		}
		from = fmt.Sprintf("FROM './%s_numbered.parquet' INTO './%s_numbered.arrow'", t.Name, t.Name)
		if err := Rain(Setup{Parallelism: 1}, from).Err; err != nil {
			return err
		}
	}
	if w.cluster != nil {
		return w.cluster.Put(t.Name + "." + t.File)
	}
	return nil
}

// Close removes the world's tables and files.
func (w *World) Close() error {
	var errs []error
	for _, t := range w.tables {
		errs = append(errs, w.drop(t))
	}
	return errors.Join(errs...)
}

func (w *World) drop(t *gen.Table) error {
	err := errors.Join(os.Remove(t.Name+"."+t.File), os.Remove(t.Name+"_numbered."+t.File))
	if t.File == "arrow" {
		err = errors.Join(err, os.Remove(t.Name+".source.parquet"), os.Remove(t.Name+"_numbered.parquet"))
	}
	if w.cluster != nil {
		err = errors.Join(err, w.cluster.remove(t.Name+"."+t.File))
	}
	return errors.Join(err, w.duck.Drop(t))
}

// Query generates query number n of the world.
func (w *World) Query(n int) *gen.Query {
	g := gen.New(w.seed, uint64(w.number)<<32|uint64(n+1), w.features)
	g.Use(w.tables)
	g.Without(w.without)
	return g.Query()
}

// Setups returns the configurations in which queries are run. The first is the simplest.
func Setups() []Setup {
	out := []Setup{
		{Parallelism: 1}, {Parallelism: 4}, {Parallelism: 1, SplitBytes: 64}, {Parallelism: 4, SplitBytes: 64},
		{Parallelism: 3, SplitBytes: 64, OnDisk: true},
	}
	for _, r := range optimize.Rules() {
		out = append(out, Setup{Parallelism: 2, Off: r.Name})
	}
	return out
}

// An Outcome is the result of checking one query.
type Outcome struct {
	Diff  *Difference
	Setup Setup
	Skip  bool   // neither engine can run the query
	Later string // rainsql's error for an unimplemented feature, if any
	Known *Known
	Rows  int
	Error bool // both engines returned an error

	// Dialect explains why the SQL had to be rewritten to use rainsql's functions. The prefix
	// "none: " means that the rewritten SQL could not run either.
	Dialect string
}

// Check runs a query in DuckDB and compares the result with rainsql's in each setup.
func (w *World) Check(q *gen.Query, setups []Setup) Outcome {
	shape := q.Main.Shape()
	if w.trace != nil {
		fmt.Fprintf(w.trace, "%s\n\n", q.SQL())
	}
	duck := w.duck.Query(q.SQL(), shape.Order != gen.NoOrder)
	dialect := ""
	for _, s := range setups {
		rain := s.answer(q)
		if isUnimplemented(rain.Err) {
			return Outcome{Later: rain.Err.Error()}
		}
		if s.Off == "prune-columns" && rain.Err != nil && duck.Err == nil {
			continue // if pruning is disabled, an unused column may raise an error
		}
		d, skip := Compare(shape, rain, duck, s.Notation != RQL)
		if s.Notation == SQL && (d != nil || skip) {
			dialect = classOf(d.detail(rain))
			s.Notation = OwnWords
			rain = s.answer(q)
			d, skip = Compare(shape, rain, duck, s.Notation != RQL)
			if d != nil && q.Ordered() {
				dialect, d, skip = "none: an aggregate depends on row order, which a subquery does not preserve", nil,
					false
			}
			if isDialect(rain.Err) {
				dialect, d, skip = "none: "+classOf(rain.Err.Error()), nil, false
			}
		}
		if skip {
			return Outcome{Skip: true, Diff: &Difference{"skipped", rain.Err.Error() + "\n" + duck.Err.Error()}}
		}
		if d != nil {
			k := known(q, d, rain, duck)
			if k == nil && w.agreesWithoutOptimizer(q, s, rain) {
				k = optimizerBug
			}
			return Outcome{Diff: d, Setup: s, Known: k}
		}
	}
	return Outcome{Rows: len(duck.Rows), Error: duck.Err != nil, Dialect: dialect}
}

// agreesWithoutOptimizer reports whether DuckDB returns the same rows as rainsql once its optimizer
// is disabled.
func (w *World) agreesWithoutOptimizer(q *gen.Query, s Setup, rain Answer) bool {
	if rain.Err != nil || w.duck.Exec("PRAGMA disable_optimizer") != nil {
		return false
	}
	shape := q.Main.Shape()
	duck := w.duck.Query(q.SQL(), shape.Order != gen.NoOrder)
	d, skip := Compare(shape, rain, duck, s.Notation != RQL)
	return w.duck.Exec("PRAGMA enable_optimizer") == nil && d == nil && !skip
}

// Shrink minimizes a failing query and its tables. It runs at most the given number of queries.
func (w *World) Shrink(q *gen.Query, first Outcome, budget int) (*gen.Query, *Difference) {
	diff := first.Diff
	setups := []Setup{first.Setup}
	same := func(c *gen.Query) bool {
		budget--
		o := w.Check(c, setups)
		if o.Diff == nil || o.Skip || o.Known != nil || o.Diff.class() != diff.class() {
			return false
		}
		diff = o.Diff
		return true
	}
	if first.Setup != Setups()[0] {
		setups = Setups()[:1]
		if !same(q) {
			setups = []Setup{first.Setup}
		}
	}
	for changed := true; changed && budget > 0; {
		changed = false
		for c := range gen.Smaller(q) {
			if budget <= 0 {
				break
			}
			if same(c) {
				q, changed = c, true
				break
			}
		}
		if !changed {
			q, changed = w.shrinkTables(q, same, &budget)
		}
	}
	return q, diff
}

// shrinkTables tries to remove rows and columns from the query's tables.
func (w *World) shrinkTables(q *gen.Query, same func(*gen.Query) bool, budget *int) (*gen.Query, bool) {
	changed := false
	try := func(c *gen.Query, t *gen.Table) bool {
		if err := w.load(t); err != nil {
			return false
		}
		w.tables = append(w.tables, t)
		return same(c)
	}
	name := func() string {
		w.spare++
		return fmt.Sprintf("w%d_s%d", w.number, w.spare)
	}
	for _, t := range q.Tables() {
		for size := (len(t.Rows) + 1) / 2; size >= 1 && *budget > 0; size /= 2 {
			for at := 0; at < len(t.Rows) && *budget > 0; {
				rest := append(append([][]any{}, t.Rows[:at]...), t.Rows[min(len(t.Rows), at+size):]...)
				n := t.Without(name(), rest)
				c := q.Copy()
				c.Replace(t, n)
				if try(c, n) {
					q, t, changed = c, n, true
					continue
				}
				at += size
			}
		}
		if c, n := q.NarrowTo(t, name()); c != nil && *budget > 0 && try(c, n) {
			q, t, changed = c, n, true
		}
		if t.File != "parquet" && *budget > 0 {
			n := *t
			n.File = "parquet"
			m := n.Without(name(), t.Rows)
			c := q.Copy()
			c.Replace(t, m)
			if try(c, m) {
				q, changed = c, true
			}
		}
	}
	return q, changed
}

// Report describes a difference, including the queries and data needed to reproduce it.
func (w *World) Report(q *gen.Query, d *Difference, setup Setup, id string) string {
	var sb strings.Builder
	shape := q.Main.Shape()
	fmt.Fprintf(&sb, "difference (%s) in query %s, %s\n%s\n", d.Kind, id, setup, d.Detail)
	for _, t := range q.Tables() {
		fmt.Fprintf(&sb, "\n%s;\n", CreateSQL(t))
		if len(t.Rows) > 0 {
			fmt.Fprintf(&sb, "%s;\n", InsertSQL(t, 0, min(len(t.Rows), 40)))
		}
		fmt.Fprintf(&sb, "COPY (SELECT * EXCLUDE (rn) FROM %s ORDER BY rn) TO '%s.%s';\n", t.Name, t.Name, t.File)
	}
	fmt.Fprintf(&sb, "\nRQL:\n%s\n\nSQL:\n%s\n", q.RQL(), q.SQL())
	print := func(name string, a Answer) {
		fmt.Fprintf(&sb, "\n%s:\n", name)
		if a.Err != nil {
			fmt.Fprintln(&sb, a.Err)
			return
		}
		for i, r := range a.Rows {
			if i == 12 {
				fmt.Fprintf(&sb, "… %d rows\n", len(a.Rows))
				break
			}
			fmt.Fprintln(&sb, val.ShowRow(r))
		}
	}
	if setup.Notation != RQL {
		fmt.Fprintf(&sb, "\nSQL for rainsql:\n%s\n", setup.text(q))
	}
	print("rainsql", setup.answer(q))
	print("DuckDB", w.duck.Query(q.SQL(), shape.Order != gen.NoOrder))
	return sb.String()
}
