package streamtest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// A Mode specifies how a query reads a table.
type Mode int

// These are the ways to read a table.
const (
	Static   Mode = iota // read without FOLLOW; the table never changes
	Appended             // read as a stream of new files
	Keyed                // read as a stream whose rows replace or delete earlier rows
	Followed             // read as a single file that is rewritten; its rows have no order
)

func (m Mode) String() string { return []string{"static", "appended", "keyed", "followed"}[m] }

// A TableSpec describes the rows of a table.
type TableSpec struct {
	Name  string
	Rows  string   // a query that returns the rows
	Fixed []string // columns that an update does not change
	Steps int      // number of changes after the initial contents
	// Gentle makes each step change only a small part of the table, so that selective joins keep
	// some of their matches.
	Gentle bool
}

// A Table is a table with two random histories. One only inserts rows, and the other also updates
// and deletes them. An update copies values from another row, so the table never has more rows than
// its TableSpec, or any values that are not in the TableSpec. A Table is immutable.
type Table struct {
	Name              string
	all               []byte
	inserted, changed history
}

// A history holds two Arrow files for each step: the new events, and the resulting table contents.
type history struct {
	events   [][]byte // the rows that arrive in the step
	contents [][]byte // the table after the step
}

// An event upserts or deletes a row.
type event struct {
	row, donor int // the row copies some of its values from the donor row
	gone       bool
}

// NewTable generates the histories of a table.
func NewTable(rng *rand.Rand, spec TableSpec) (_ *Table, err error) {
	w, err := openWorkspace()
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, w.close()) }()
	t := &Table{Name: spec.Name}
	if t.all, err = w.render("FROM (" + spec.Rows + ")"); err != nil {
		return nil, err
	}
	if err := w.put("all.arrow", t.all); err != nil {
		return nil, err
	}
	all, err := w.query("FROM 'all.arrow'", nil)
	if err != nil {
		return nil, err
	}
	var items []string
	for i, f := range all.Schema {
		name := `"` + f.Name + `"`
		value := "own." + name
		if !slices.Contains(spec.Fixed, f.Name) {
			value = fmt.Sprintf("CASE WHEN (e.donor + %d) %% 2 = 0 THEN other.%s ELSE %s END", i, name, value)
		}
		items = append(items, value+" AS "+name)
	}
	columns := strings.Join(items, ", ")
	if t.inserted, err = w.renderHistory(randomEvents(rng, len(all.Rows), spec, false), columns, false); err == nil {
		t.changed, err = w.renderHistory(randomEvents(rng, len(all.Rows), spec, true), columns, true)
	}
	return t, err
}

// randomEvents returns the events of the initial contents and of each step.
func randomEvents(rng *rand.Rand, rows int, spec TableSpec, changes bool) [][]event {
	steps, initial, most := spec.Steps, rng.Float64(), 2+rows/2
	if spec.Gentle {
		initial, most = 0.8, 2+rows/10
	}
	out := make([][]event, steps+1)
	for row := range rows {
		step := 0
		if rng.Float64() > initial {
			step = 1 + rng.IntN(steps)
		}
		out[step] = append(out[step], event{row: row, donor: row})
	}
	for step := 0; changes && rows > 0 && step <= steps; step++ {
		if step > 0 && !spec.Gentle && rng.IntN(4*steps) == 0 { // empty the table
			for row := range rows {
				out[step] = append(out[step], event{row, row, true})
			}
			continue
		}
		for range rng.IntN(most) {
			out[step] = append(out[step], event{rng.IntN(rows), rng.IntN(rows), rng.IntN(5) < 2})
		}
		rng.Shuffle(len(out[step]), func(i, k int) { out[step][i], out[step][k] = out[step][k], out[step][i] })
	}
	return out
}

func (w *workspace) renderHistory(steps [][]event, columns string, keyed bool) (h history, err error) {
	var log []event
	for _, events := range steps {
		log = append(log, events...)
		var live []event // the last event of each row, in order
		seen := map[int]bool{}
		for _, e := range slices.Backward(log) {
			if !seen[e.row] && !e.gone {
				live = append(live, e)
			}
			seen[e.row] = true
		}
		slices.Reverse(live)
		extra := ""
		if keyed {
			extra = ", e.own AS _key, e.gone AS _gone"
		}
		arrived, err := w.renderEvents(events, columns+extra)
		if err != nil {
			return h, err
		}
		contents, err := w.renderEvents(live, columns)
		if err != nil {
			return h, err
		}
		h.events, h.contents = append(h.events, arrived), append(h.contents, contents)
	}
	return h, nil
}

func (w *workspace) renderEvents(events []event, columns string) ([]byte, error) {
	text := []byte("n,own,donor,gone\n")
	for i, e := range events {
		text = fmt.Appendf(text, "%d,%d,%d,%t\n", i, e.row, e.donor, e.gone)
	}
	if err := w.put("events.csv", text); err != nil {
		return nil, err
	}
	return w.render(`LET numbered = (FROM 'all.arrow' EXTEND row_number() OVER () - 1 AS _row);
		FROM 'events.csv' (header = true, columns = (n INT, own INT, donor INT, gone BOOL)) AS e
		JOIN numbered AS own ON own._row = e.own JOIN numbered AS other ON other._row = e.donor
		SORT e.n TRANSFORM ` + columns)
}

// A Source is a table that a query reads under the table's name.
type Source struct {
	*Table
	Mode Mode
}

func (s Source) history() history {
	if s.Mode == Appended {
		return s.inserted
	}
	return s.changed
}

// lets returns the LET statements that define the source, one for the stream and one for the
// bounded query. The bounded query reads precomputed contents, so it does not rely on the key
// option.
func (s Source) lets() (stream, bounded string) {
	from := "'%[1]s.arrow'"
	switch s.Mode {
	case Appended:
		from = "'%[1]s/*.arrow' FOLLOW"
	case Keyed:
		from = "'%[1]s/*.arrow' (key = _key, delete = _gone) FOLLOW DROP _key, _gone"
	case Followed:
		from += " FOLLOW"
	}
	return fmt.Sprintf("LET %[1]s = (FROM "+from+");\n", s.Name),
		fmt.Sprintf("LET %[1]s = (FROM '%[1]s.arrow');\n", s.Name)
}

// advance applies the steps in the range [first, last].
func (s Source) advance(w *workspace, first, last int) error {
	if s.Mode == Static {
		return w.put(s.Name+".arrow", s.all)
	}
	h := s.history()
	for step := first; step <= last && s.Mode != Followed; step++ {
		if err := w.put(fmt.Sprintf("%s/%04d.arrow", s.Name, step), h.events[step]); err != nil {
			return err
		}
	}
	return w.put(s.Name+".arrow", h.contents[last])
}
