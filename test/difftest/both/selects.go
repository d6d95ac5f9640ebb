package both

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"os"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/test/difftest/sqlgen"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// Selects runs queries from package sqlgen on a dedicated set of tables.
type Selects struct {
	duck         *Duck
	seed, number uint64
	prefix       string
	tables       []string
}

// NewSelects creates the tables, both in DuckDB and as files.
func NewSelects(duck *Duck, seed uint64, number int) (*Selects, error) {
	s := &Selects{duck: duck, seed: seed, number: uint64(number), prefix: fmt.Sprintf("q%d_", number)}
	statements, tables := sqlgen.Tables(seed, s.number<<32, s.prefix)
	s.tables = tables
	for _, stmt := range statements {
		if err := duck.Exec(stmt); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Close removes the tables and their files.
func (s *Selects) Close() error {
	var errs []error
	for _, t := range s.tables {
		errs = append(errs, s.duck.Exec("DROP TABLE "+t), os.Remove(t+".parquet"))
	}
	return errors.Join(errs...)
}

// Query generates query number n.
func (s *Selects) Query(n int) *sqlgen.Query {
	return sqlgen.New(s.seed, s.number<<32|uint64(n+1), s.prefix)
}

// Check runs the same SQL in both engines. If the results cannot be compared, the "skip" result
// holds the reason.
func (s *Selects) Check(q *sqlgen.Query, setup Setup) (d *Difference, skip string) {
	duck := s.duck.Query(q.Text, false)
	if errors.Is(duck.Err, context.DeadlineExceeded) {
		return nil, "DuckDB: the query takes too long"
	}
	if duck.Err != nil {
		if text := duck.Err.Error(); !strings.Contains(text, "Conversion Error") &&
			!strings.Contains(text, "Out of Range Error") {
			if d, _ := compareErrors(Rain(setup, q.Text).Err, duck.Err); d != nil &&
				(d.Kind == "leak" || d.Kind == "internal error") {
				return d, ""
			}
			return nil, "DuckDB: " + classOf(text)
		}
	}
	src := q.Text
	if setup.Formatted {
		text, err := canonical(src)
		if err != nil {
			return &Difference{"format", err.Error()}, ""
		}
		src = text
	}
	rain := Rain(setup, src)
	if isUnimplemented(rain.Err) {
		return nil, "rainsql: " + classOf(rain.Err.Error())
	}
	if rain.Err != nil || duck.Err != nil {
		d, _ := compareErrors(rain.Err, duck.Err)
		return d, ""
	}
	if len(rain.Types) != len(duck.Kinds) {
		return &Difference{"type", fmt.Sprintf("%d columns, DuckDB %d", len(rain.Types), len(duck.Kinds))}, ""
	}
	if len(rain.Rows) != len(duck.Rows) {
		return &Difference{"count", fmt.Sprintf("%d rows, DuckDB %d", len(rain.Rows), len(duck.Rows))}, ""
	}
	ours, theirs := plainRows(rain.Rows), plainRows(duck.Rows)
	if slices.Equal(ours, theirs) {
		return nil, ""
	}
	kind := "order"
	a, b := slices.Sorted(slices.Values(ours)), slices.Sorted(slices.Values(theirs))
	if slices.Equal(a, b) {
		if !q.Ordered {
			return nil, ""
		}
		a, b = ours, theirs
	} else {
		kind = "value"
	}
	for i := range a {
		if a[i] != b[i] {
			return &Difference{kind, fmt.Sprintf("rainsql: %s\nDuckDB:  %s", a[i], b[i])}, ""
		}
	}
	return nil, ""
}

// plainRows formats rows as strings. All integer types are formatted the same way, because DuckDB
// returns sums as HUGEINT.
func plainRows(rows [][]any) []string {
	out := make([]string, len(rows))
	for i, r := range rows {
		r = slices.Clone(r)
		for j, v := range r {
			if d, ok := v.(val.Dec); ok && d.Scale == 0 && d.Unscaled.CmpAbs(big.NewInt(math.MaxInt64)) <= 0 {
				r[j] = d.Unscaled.Int64()
			}
		}
		out[i] = val.ShowRow(r)
	}
	return out
}

// Report describes a difference, including the query and data needed to reproduce it.
func (s *Selects) Report(q *sqlgen.Query, d *Difference, setup Setup, id string) string {
	var sb strings.Builder
	fmt.Fprintf(&sb, "difference (SQL only: %s) in query %s, %s\n%s\n%s;\n", d.Kind, id, setup, d.Detail, q.Text)
	for _, t := range s.tables {
		if !strings.Contains(q.Text, t) {
			continue
		}
		fmt.Fprintf(&sb, "%s:\n", t)
		for _, r := range plainRows(s.duck.Query("FROM "+t, false).Rows) {
			fmt.Fprintln(&sb, " ", r)
		}
	}
	for _, a := range []struct {
		name string
		Answer
	}{{"rainsql", Rain(setup, q.Text)}, {"DuckDB", s.duck.Query(q.Text, false)}} {
		fmt.Fprintf(&sb, "%s: %d rows\n", a.name, len(a.Rows))
		if a.Err != nil {
			fmt.Fprintln(&sb, a.Err)
		}
		for _, r := range plainRows(a.Rows[:min(8, len(a.Rows))]) {
			fmt.Fprintln(&sb, " ", r)
		}
	}
	return sb.String()
}

// selects runs the SQL-only queries of one world.
func (r *runner) selects(duck *Duck, number, queries int) (err error) {
	s, err := NewSelects(duck, r.o.Seed, number)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	all := Setups()
	for n := range queries {
		if r.done() {
			return nil
		}
		at := mix(r.o.Seed, uint64(number), uint64(n))
		setup := all[at%uint64(len(all))]
		setup.Notation, setup.Formatted = SQL, at>>20%4 == 0
		q := s.Query(n)
		if r.o.Trace != nil {
			fmt.Fprintf(r.o.Trace, "%s\n\n", q.Text)
		}
		d, skip := s.Check(q, setup)
		r.noteSelect(s, q, d, skip, setup, fmt.Sprintf("sql:%d:%d:%d", r.o.Seed, number, n))
		if strings.Contains(skip, "INTERNAL Error") || strings.Contains(skip, "FATAL Error") {
			return errBroken
		}
	}
	return nil
}

func (r *runner) noteSelect(s *Selects, q *sqlgen.Query, d *Difference, skip string, setup Setup, id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.res.Selects++
	switch {
	case skip != "":
		r.res.SelectsSkipped[skip]++
		return
	case d == nil:
		r.res.SelectsAgreed++
		return
	case r.pass[id]:
		return
	}
	r.classes[d.class()]++
	if r.classes[d.class()] > 12 {
		r.res.Repeats++
		return
	}
	small := d
	if !r.o.Brief {
		q = q.Smaller(400, func(c *sqlgen.Query) bool {
			got, _ := s.Check(c, setup)
			if got == nil || got.class() != d.class() {
				return false
			}
			small = got
			return true
		})
	}
	signature := small.class()
	if !strings.Contains(signature, "error") {
		signature += variable.ReplaceAllString(strings.NewReplacer("0", "", "1", "", "2", "", "3", "", "4", "", "5", "",
			"6", "", "7", "", "8", "", "9", "").Replace(q.Text), "")
	}
	if r.seen[signature] {
		r.res.Repeats++
		return
	}
	r.seen[signature] = true
	report := s.Report(q, small, setup, id)
	r.res.Reports = append(r.res.Reports, report)
	fmt.Fprintf(r.o.Out, "---- difference %d, after %d SQL-only queries\n%s\n",
		len(r.res.Reports), r.res.Selects, report)
}
