package both

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/terminal/render"
	"github.com/rainsql/rainsql/test/difftest/gen"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// Limits that keep the stored tests small enough to read.
const (
	storedWorlds  = 8
	mostTableRows = 20
	mostRows      = 12
	mostText      = 800 // maximum query length in characters
)

// byTime matches functions whose results vary from run to run.
var byTime = regexp.MustCompile(`(?i)\b(now|today|current_\w+|random|localtimestamp)\b`)

// Store writes a logictest file that holds the queries on which both engines agree, along with
// their results. The tables are stored as JSON Lines.
func Store(path string, seed uint64, queries int) error {
	on, _ := Probe()
	duck, err := OpenDuck()
	if err != nil {
		return err
	}
	defer duck.Close() //nolint:errcheck // in-memory database
	var out strings.Builder
	fmt.Fprintf(&out, "# Random queries, with answers on which DuckDB agreed. Made by: "+
		"difftest -seed %d -n %d -store FILE\n", seed, queries)
	for number := range storedWorlds {
		w, err := NewWorld(duck, nil, seed, number, on, nil)
		if err != nil {
			return err
		}
		if err := w.store(&out, queries/storedWorlds); err != nil {
			return err
		}
		if err := w.Close(); err != nil {
			return err
		}
	}
	return os.WriteFile(path, []byte(out.String()), 0o600)
}

const (
	callsInQuery = 20 // function calls per stored query
	rowsForCalls = 7
)

// columnOfCalls matches the column names of gen.TableForCalls.
var columnOfCalls = regexp.MustCompile(`\b(id|c\d+)\b`)

// StoreCalls writes a logictest file that calls every function. It includes only the results on
// which both engines agree. Each function is called the given number of times, on different rows
// each time.
func StoreCalls(path string, seed uint64, times int) error {
	on, _ := Probe()
	duck, err := OpenDuck()
	if err != nil {
		return err
	}
	defer duck.Close() //nolint:errcheck // in-memory database
	var out strings.Builder
	fmt.Fprintf(&out, "# Calls of all functions, with answers on which DuckDB agreed. Made by: "+
		"difftest -seed %d -calls %d -store FILE\n", seed, times)
	for number := range times {
		g := gen.New(seed, uint64(number)<<32, on)
		w := &World{duck: duck, seed: seed, number: number, features: on}
		w.tables = []*gen.Table{g.TableForCalls(fmt.Sprintf("calls%d", number), rowsForCalls)}
		if err := w.load(w.tables[0]); err != nil {
			return err
		}
		if err := w.storeCalls(&out, g.Calls(w.tables[0], 1)); err != nil {
			return err
		}
		if err := w.Close(); err != nil {
			return err
		}
	}
	return os.WriteFile(path, []byte(out.String()), 0o600)
}

func (w *World) storeCalls(out *strings.Builder, calls []*gen.Query) error {
	paths, err := w.storeTables(out)
	if err != nil {
		return err
	}
	from := "FROM " + paths[w.tables[0].Path]
	items := map[string][]string{} // pending items by FROM clause; "" for constant calls
	store := func(from string) error {
		if len(items[from]) == 0 {
			return nil
		}
		src := strings.TrimSpace(from + "\nTRANSFORM " + strings.Join(items[from], ",\n  "))
		items[from] = nil
		text, err := textOf(src, "csv")
		if err != nil || strings.Contains(text, "====") || strings.Contains(text, "----") {
			return err
		}
		_, err = fmt.Fprintf(out, "\nordered\n%s\n----\n%s====\n", src, text)
		return err
	}
	for _, q := range calls {
		src := q.RQL()
		if len(src) > mostText || byTime.MatchString(src) {
			continue
		}
		rain := Rain(Setups()[0], src)
		if d, skip := Compare(q.Main.Shape(), rain, w.duck.Query(q.SQL(), true), false); d != nil || skip ||
			rain.Err != nil {
			continue
		}
		_, call, _ := strings.Cut(src, "TRANSFORM ")
		call = call[:strings.LastIndex(call, " AS ")]
		over := ""
		if columnOfCalls.MatchString(call) {
			over = from
		}
		items[over] = append(items[over], fmt.Sprintf("%s AS r%d", call, len(items[over])))
		if len(items[over]) == callsInQuery {
			if err := store(over); err != nil {
				return err
			}
		}
	}
	return errors.Join(store(""), store(from))
}

// storeTables writes the small tables of a world. It returns a map from each table's path to the
// source that replaces it in the test file.
func (w *World) storeTables(out *strings.Builder) (map[string]string, error) {
	paths := map[string]string{}
	for _, t := range w.tables {
		if len(t.Rows) > mostTableRows {
			continue
		}
		text, err := textOf("FROM "+t.Path, "jsonl")
		if err != nil {
			return nil, err
		}
		types := make([]string, len(t.Cols))
		for i, c := range t.Cols {
			types[i] = val.Name(c.Name) + " " + c.T.String()
		}
		paths[t.Path] = fmt.Sprintf("'./%s.jsonl' (columns = (%s))", t.Name, strings.Join(types, ", "))
		if err := os.WriteFile(t.Name+".jsonl", []byte(text), 0o600); err != nil {
			return nil, err
		}
		fmt.Fprintf(out, "\nfile %s.jsonl\n%s====\n", t.Name, text)
	}
	return paths, nil
}

func (w *World) store(out *strings.Builder, queries int) error {
	paths, err := w.storeTables(out)
	if err != nil {
		return err
	}
	for n, stored := 0, 0; stored < queries && n < 50*queries; n++ {
		q := w.Query(n)
		src := q.RQL()
		if len(src) > mostText || byTime.MatchString(src) ||
			slices.ContainsFunc(q.Tables(), func(t *gen.Table) bool { return paths[t.Path] == "" }) {
			continue
		}
		for from, to := range paths {
			src = strings.ReplaceAll(src, from, to)
		}
		shape := q.Main.Shape()
		duck := w.duck.Query(q.SQL(), shape.Order != gen.NoOrder)
		rain := Rain(Setups()[0], src)
		if d, skip := Compare(shape, rain, duck, false); d != nil || skip || rain.Err != nil || len(rain.Rows) == 0 ||
			len(rain.Rows) > mostRows {
			continue
		}
		text, err := textOf(src, "csv")
		if err != nil || strings.Contains(text, "====") || strings.Contains(text, "----") {
			continue
		}
		if shape.Order != gen.NoOrder && !isOrderWhole(src, shape) {
			continue
		}
		kind := "ordered"
		if shape.Order == gen.NoOrder {
			kind = "rows"
			lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
			slices.Sort(lines[1:])
			text = strings.Join(lines, "\n") + "\n"
		}
		fmt.Fprintf(out, "\n%s\n%s\n----\n%s====\n", kind, strings.TrimSpace(src), text)
		stored++
	}
	return nil
}

// isOrderWhole reports whether a query returns its rows in the same order when run in parallel. A
// sort does not define the order of rows with equal keys.
func isOrderWhole(src string, shape gen.Shape) bool {
	usual := Rain(Setups()[0], src)
	for range 5 {
		other := Rain(Setup{Parallelism: 4, SplitBytes: 16}, src)
		if other.Err != nil || len(other.Rows) != len(usual.Rows) {
			return false
		}
		for i := range usual.Rows {
			if !shape.EqualRows(usual.Rows[i], other.Rows[i]) {
				return false
			}
		}
	}
	return true
}

// textOf runs a script and returns its rows as text.
func textOf(src, format string) (string, error) {
	e := engine.New(engine.Config{Parallelism: 1, Now: func() time.Time { return Now }})
	h := &textHandler{format: format}
	err := e.NewSession(nil).Run(context.Background(), "test.rql", src, h)
	if cerr := e.Close(); err == nil {
		err = cerr
	}
	return h.out.String(), err
}

type textHandler struct {
	handler
	out    bytes.Buffer
	format string
}

func (h *textHandler) Rows(schema types.Schema) (connect.Sink, error) {
	return render.New(&h.out, h.format, schema, render.Options{})
}
