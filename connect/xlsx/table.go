package xlsx

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/text"
)

const (
	// The first rows are buffered for header detection until the width of the table is known.
	maxHeadRows  = 1000
	maxHeadBytes = 1 << 20
	cellBytes    = 24

	// maxGuessedBytes limits the length of the cells that are examined for detection and retained
	// in a type guess. A longer cell cannot be a number or a date.
	maxGuessedBytes = 256
)

// table holds the results of the first pass over a sheet.
type table struct {
	columns   columnRange // the columns that have values
	above     int         // row number of the last title or header row
	names     []string    // nil if there is no header
	guesses   []infer.ColumnGuess
	notices   []string
	emptyHint string

	null            string      // value of the null option
	nullColumns     columnRange // the columns in which some cells are read as NULL
	errors, pending cellCount
}

// columnRange is a half-open range of columns. The zero value is empty.
type columnRange struct{ from, to int }

func (r *columnRange) add(column int) {
	if r.to == 0 {
		r.from = column
	}
	r.from, r.to = min(r.from, column), max(r.to, column+1)
}

func (r columnRange) width() int { return r.to - r.from }

// cellCount counts cells and records the position of the topmost one.
type cellCount struct{ n, row, column int }

func (c *cellCount) add(row, column int) {
	if c.n++; c.n == 1 || row < c.row {
		c.row, c.column = row, column
	}
}

func (c cellCount) String() string {
	first := columnName(c.column) + strconv.Itoa(c.row)
	if c.n == 1 {
		return "cell " + first
	}
	return fmt.Sprintf("%d cells, starting at %s", c.n, first)
}

// findTable scans a whole sheet. The dimension that a sheet declares is not used, because it
// includes empty cells that have a style and many writers get it wrong.
func (w *workbook) findTable(ctx context.Context, part string, o connect.Options) (*table, error) {
	rows, err := w.newRows(ctx, part)
	if err != nil {
		return nil, err
	}
	defer rows.close() //nolint:errcheck // read-only
	t := &table{}
	if o.Skip != nil {
		t.above = *o.Skip
	}
	if o.Null != nil {
		t.null = *o.Null
	}
	var head []row
	for headBytes := 0; ; {
		r, err := rows.next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if r.number <= t.above {
			continue
		}
		bytes := t.measure(r)
		if len(head) < 2 || len(head) < maxHeadRows && headBytes < maxHeadBytes {
			head, headBytes = append(head, row{r.number, slices.Clone(r.cells)}), headBytes+bytes
		} else {
			t.addRow(r)
		}
	}
	if t.columns.width() == 0 {
		t.columns = t.nullColumns
	}
	if w.ours && t.columns.width() > 0 {
		t.columns.from = 0
	}
	if err := scan.ClaimColumns(t.columns.width()); err != nil {
		return nil, err
	}
	t.findHeader(head, o, w.ours)
	t.addHead(head)
	return t, nil
}

// measure extends the table's column range to cover a row, and returns the row's size in memory.
func (t *table) measure(r row) (bytes int) {
	for column, c := range r.cells {
		bytes += cellBytes + len(c.text)
		if c.text != "" {
			t.columns.add(column)
		} else if c.kind != blankCell {
			t.nullColumns.add(column)
		}
	}
	return bytes
}

// addHead adds the data rows that were buffered for header detection to the type guesses. The later
// rows of the sheet have already been added, so the guesses for those rows are merged in last,
// which preserves the row order.
func (t *table) addHead(head []row) {
	later := t.guesses
	t.guesses = make([]infer.ColumnGuess, max(t.columns.to, len(later)))
	for _, r := range head {
		if r.number > t.above {
			t.addRow(r)
		}
	}
	for column, g := range later {
		t.guesses[column].Merge(g)
	}
}

// addRow adds the cells of a data row to the guesses.
func (t *table) addRow(r row) {
	if missing := len(r.cells) - len(t.guesses); missing > 0 {
		t.guesses = append(t.guesses, make([]infer.ColumnGuess, missing)...)
	}
	for column, c := range r.cells {
		switch g := &t.guesses[column]; {
		case c.kind == blankCell:
		case c.kind == errorCell:
			t.errors.add(r.number, column)
		case c.kind == pendingCell:
			t.pending.add(r.number, column)
		case c.kind == stringCell, c.kind == headerCell, len(c.text) > maxGuessedBytes:
			g.AddString()
		case c.text == "":
			g.AddBlank()
		case c.text == t.null:
		case c.kind == textCell:
			g.AddTextCell([]byte(c.text))
		case c.kind == floatCell && text.IsWhole([]byte(c.text)):
			g.AddNumberCell([]byte("0.0")) // force the type to FLOAT
		case c.kind == otherCell:
			g.Add([]byte(c.text))
		default:
			g.AddNumberCell([]byte(c.text))
		}
	}
}

func (t *table) describe() csv.KnownTable {
	notices := t.notices
	if t.errors.n > 0 {
		notices = append(notices, fmt.Sprintf("errors such as #N/A or #DIV/0! are read as NULL: %s", t.errors))
	}
	if t.pending.n > 0 {
		notices = append(notices, fmt.Sprintf("formulas that have no stored value are read as NULL: %s; "+
			"open and save the file in a spreadsheet program to compute them", t.pending))
	}
	return csv.KnownTable{
		Names: t.names, Guesses: t.guesses[t.columns.from:t.columns.to], Notices: notices,
		EmptyHint: t.emptyHint, Unescape: unescapeField,
	}
}
