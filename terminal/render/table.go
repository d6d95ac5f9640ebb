package render

import (
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/human"
)

// fitRows is the number of rows sampled to choose column widths when all rows are shown. Later rows
// are written as they arrive.
const fitRows = 1000

// A drawer draws a table in one style, either boxed or expanded.
type drawer interface {
	// fits reports whether rows can be shown without truncating values or omitting columns.
	fits(rows [][]cell) bool
	// lines returns the number of screen lines that a row takes.
	lines(cells []cell) int
	// begin chooses column widths from the sample rows and writes the header.
	begin(rows [][]cell)
	row(number int64, cells []cell)
	// gap draws the marker for omitted rows.
	gap()
	end()
	// note returns the footer's note about omitted columns, or "".
	note() string
}

// table is the sink for the table format. It buffers rows until it knows whether the table must be
// shortened. After that, it either streams the rows or keeps only the last few.
type table struct {
	w      *output
	schema types.Schema
	o      Options
	draw   drawer

	state   tableState
	most    int         // row count above which the table is shortened; 0 means never
	room    int         // line count above which Page is called; 0 means no limit
	lines   int         // total screen lines of the held rows
	tallest int         // screen lines of the tallest held row
	longest int         // width to which cells are truncated; 0 means no limit
	asked   bool        // Page has been called
	pages   *pagedTable // receives the full table; nil if not paging
	rows    int64
	held    [][]cell // rows not yet written, or the first rows of a shortened table
	tail    [][]cell // the last rows of a shortened table
}

type tableState uint8

const (
	holding   tableState = iota // buffering rows
	streaming                   // writing rows as they arrive
	dropping                    // keeping only the first and last rows
)

func newTable(w io.Writer, schema types.Schema, o Options) *table {
	if o.Null == "" {
		o.Null = "NULL"
	}
	t := &table{w: &output{w: w}, schema: schema, o: o, most: o.maxRows()}
	t.room = t.o.linesForRows()
	if o.Width > 0 {
		t.longest = max(maxCellText, o.Width)
		if o.Expanded {
			t.longest = max(maxCellText, o.Width*wrapLines)
		}
	}
	if o.Expanded {
		t.draw = newRecord(t.w, schema, o)
	} else {
		t.draw = newBox(t.w, schema, o)
	}
	return t
}

// Write implements connect.Sink.
func (t *table) Write(cols []arrow.Array, rows int) error { return t.addRows(cols, 0, rows) }

// addRows adds the rows in the range [first, rows).
func (t *table) addRows(cols []arrow.Array, first, rows int) error {
	unpaged := first // earlier rows have already been sent to the pager, if any
	for i := first; i < rows; {
		switch t.state {
		case holding:
			t.holdRow(t.cells(cols, i))
			t.rows++
			i++
			if paging := t.pages != nil; t.decideShape() && !paging {
				unpaged = i
			}
		case streaming:
			t.rows++
			t.draw.row(t.rows, t.cells(cols, i))
			i++
		case dropping:
			keep := t.o.MaxRows / 2
			for r := max(i, rows-keep); r < rows; r++ {
				t.tail = append(t.tail, t.cells(cols, r))
			}
			t.tail = append(t.tail[:0], t.tail[max(0, len(t.tail)-keep):]...)
			t.rows += int64(rows - i)
			i = rows
		}
	}
	if t.pages != nil {
		if err := t.pages.whole.addRows(cols, unpaged, rows); err != nil {
			return err
		}
	}
	return t.w.err
}

// holdRow buffers a row until the table's shape is decided.
func (t *table) holdRow(cells []cell) {
	t.held = append(t.held, cells)
	n := t.draw.lines(cells)
	t.lines += n
	t.tallest = max(t.tallest, n)
}

// cells formats the values of row i.
func (t *table) cells(cols []arrow.Array, i int) []cell {
	cells := make([]cell, len(cols))
	for c, a := range cols {
		s, null := t.o.Null, a.IsNull(i)
		if !null {
			s = value(a, i)
		}
		cells[c] = cell{text: s, width: width(s), null: null}
		if t.longest > 0 {
			cells[c] = cells[c].fit(t.longest)
		}
	}
	return cells
}

// decideShape starts paging, shortening or streaming once enough rows are held. It reports whether
// the table is being paged.
func (t *table) decideShape() (paged bool) {
	if t.o.Page != nil && !t.asked {
		long := t.room > 0 && t.lines > t.room || t.most > 0 && len(t.held) > t.most
		if long || len(t.held) == fitRows && t.wide() {
			t.page()
		}
	}
	switch {
	case t.most > 0 && len(t.held) > t.most:
		keep := t.o.MaxRows / 2
		t.tail = append(t.tail, t.held[len(t.held)-keep:]...)
		t.held = slices.Clip(t.held[:(t.o.MaxRows+1)/2])
		t.state = dropping
	case t.most == 0 && len(t.held) >= fitRows:
		t.stream()
	}
	return t.pages != nil
}

// wide reports whether the table should be paged because it is too wide.
func (t *table) wide() bool { return t.o.PageWide && !t.draw.fits(t.held) }

// stream writes the held rows and switches to writing rows as they arrive.
func (t *table) stream() {
	t.state = streaming
	t.draw.begin(t.held)
	for i, cells := range t.held {
		t.draw.row(int64(i+1), cells)
	}
	t.held = nil
}

// Flush writes the held rows, since the next rows may not arrive for a while.
func (t *table) Flush() error {
	if t.state == holding && t.most == 0 && len(t.held) > 0 {
		t.stream()
	}
	return t.w.err
}

// Commit implements connect.Sink.
func (t *table) Commit() error {
	if t.state == holding && t.o.Page != nil && !t.asked && t.wide() {
		t.page()
	}
	if p := t.pages; p != nil && p.whole.w.err != nil { // the user quit the pager
		t.pages = nil
		return errors.Join(p.to.Close(), t.beginning())
	}
	var left error
	if t.pages != nil {
		left = t.pages.finish(t)
		t.pages = nil
	}
	shown := int64(len(t.held) + len(t.tail))
	switch t.state {
	case holding:
		t.stream()
	case dropping:
		t.draw.begin(slices.Concat(t.held, t.tail))
		for i, cells := range t.held {
			t.draw.row(int64(i+1), cells)
		}
		t.draw.gap()
		for i, cells := range t.tail {
			t.draw.row(t.rows-int64(len(t.tail)-1-i), cells)
		}
	case streaming:
		shown = t.rows
	}
	t.draw.end()
	t.footer(human.Count(t.rows, "row"), int(shown))
	if left != nil {
		return left
	}
	return t.w.err
}

// footer writes the row count, the number of rows shown, and the elapsed time.
func (t *table) footer(rows string, shown int) {
	s := rows
	if int64(shown) < t.rows {
		s += " (" + human.Thousands(int64(shown)) + " shown)"
	}
	if note := t.draw.note(); note != "" {
		s += ", " + note
	}
	if t.o.Elapsed != nil {
		s += " in " + human.Duration(t.o.Elapsed())
	}
	t.w.print(s + "\n")
}

// Abort implements connect.Sink.
func (t *table) Abort() error {
	p := t.pages
	if p == nil {
		return nil
	}
	t.pages = nil
	err := p.to.Close()
	if p.whole.w.err != nil {
		return errors.Join(err, t.beginning())
	}
	return err
}

// Bytes implements connect.Sink. It does not count bytes sent to the pager.
func (t *table) Bytes() int64 { return t.w.bytes }

// output counts the bytes written and records the first error.
type output struct {
	w     io.Writer
	bytes int64
	err   error
}

func (o *output) print(s string) {
	if o.err == nil {
		var n int
		n, o.err = io.WriteString(o.w, s)
		o.bytes += int64(n)
	}
}

// padding returns n spaces.
func padding(n int) string { return strings.Repeat(" ", max(0, n)) }
