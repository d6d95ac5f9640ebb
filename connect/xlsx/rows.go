package xlsx

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/connect/scan"
)

// rows reads the cells of a sheet, row by row.
type rows struct {
	book  *workbook
	part  io.ReadCloser
	d     *decoder
	width int
	cells []cell
}

// cell is a value as csv has it.
type cell struct {
	text   string
	quoted bool // it is a text
}

func (w *workbook) newRows(ctx context.Context, part string, width int) (*rows, error) {
	r, err := w.open(ctx, part)
	if err != nil {
		return nil, err
	}
	return &rows{book: w, part: r, d: newDecoder(r), width: width}, nil
}

func (r *rows) close() error { return r.part.Close() }

// width returns how many columns have values: sheets say more if empty cells have a colour.
func (w *workbook) width(ctx context.Context, part string) (width int, err error) {
	r, err := w.newRows(ctx, part, maxColumns)
	if err != nil {
		return 0, err
	}
	defer r.close() //nolint:errcheck // only read
	for {
		cells, err := r.next()
		if errors.Is(err, io.EOF) {
			return width, nil
		} else if err != nil {
			return 0, err
		}
		width = max(width, len(cells))
	}
}

// next returns the next row that has values, up to the last of them.
func (r *rows) next() ([]cell, error) {
	for {
		name, start, err := r.d.next()
		switch {
		case err != nil:
			return nil, truncated(err) // the end of the cells comes first
		case name == "sheetData" && !start:
			return nil, io.EOF
		case name != "row":
			continue
		}
		if err := r.readRow(); err != nil {
			return nil, err
		}
		if len(r.cells) > 0 {
			return r.cells, nil
		}
	}
}

func (r *rows) readRow() error {
	r.cells = r.cells[:0]
	column, bytes := -1, 0
	for {
		name, _, err := r.d.next()
		switch {
		case err != nil:
			return truncated(err)
		case name == "row":
			return nil
		case name != "c":
			continue
		}
		if column++; r.d.attribute("r") != "" {
			if column, err = columnOf(r.d.attribute("r")); err != nil {
				return err
			}
		}
		kind := r.d.attribute("t")
		style, _ := strconv.Atoi(r.d.attribute("s")) // none is 0
		text, err := r.d.text("c")
		if err != nil {
			return err
		}
		value, err := r.book.value(kind, style, text)
		if err != nil {
			return err
		}
		if value == (cell{}) {
			continue
		}
		if bytes += len(value.text); bytes > maxRowBytes {
			return limitError("a row is longer than %d MB", maxRowBytes>>20)
		}
		if column >= scan.MaxColumns { // only cells without a reference can be beyond maxColumns
			return scan.TooManyColumns()
		}
		if column < len(r.cells) {
			return fmt.Errorf("cell %s comes twice", r.d.attribute("r"))
		}
		for len(r.cells) < column {
			r.cells = append(r.cells, cell{})
		}
		r.cells = append(r.cells, value)
	}
}

// columnOf returns the column of a reference such as AB12, from 0.
func columnOf(reference string) (int, error) {
	n := 0
	for _, c := range reference {
		if c < 'A' || c > 'Z' {
			break
		}
		n = n*26 + int(c-'A') + 1
	}
	if n == 0 || n > maxColumns {
		return 0, fmt.Errorf("there is no cell %q", reference)
	}
	return n - 1, nil
}

// value makes the value of a cell. An error such as #N/A is an empty one.
func (w *workbook) value(kind string, style int, text string) (cell, error) {
	switch kind {
	case "s":
		if text == "" {
			return cell{}, nil
		}
		i, err := strconv.Atoi(text)
		if err != nil || i < 0 || i >= w.shared.count {
			return cell{}, fmt.Errorf("there is no text number %q", text)
		}
		text, err = w.shared.at(i)
		return cell{text, true}, err
	case "str", "inlineStr":
		return cell{text, text != ""}, nil
	case "b":
		return cell{map[string]string{"1": "true", "0": "false"}[text], false}, nil
	case "e":
		return cell{}, nil
	case "d":
		return cell{strings.TrimSuffix(text, "T00:00:00"), false}, nil
	}
	if style >= 0 && style < len(w.dates) && w.dates[style] != noDate {
		if days, err := strconv.ParseFloat(text, 64); err == nil {
			return cell{w.dates[style].format(days, w.from1904), false}, nil
		}
	}
	return cell{text, false}, nil
}

// csvReader writes rows as csv.
type csvReader struct {
	rows  *rows
	left  []byte
	buf   []byte
	begun bool // the table has: rows above it with one cell are titles, and stay as short as they are
}

// Read implements io.Reader.
func (c *csvReader) Read(p []byte) (int, error) {
	if len(c.left) == 0 {
		cells, err := c.rows.next()
		if errors.Is(err, io.EOF) {
			return 0, io.EOF
		} else if err != nil {
			return 0, fmt.Errorf("the workbook is damaged: %w", err)
		}
		width := c.rows.width
		if c.begun = c.begun || width < 3 || len(cells) > 1; !c.begun {
			width = len(cells)
		}
		c.buf = c.buf[:0]
		for i := range width {
			if i > 0 {
				c.buf = append(c.buf, ',')
			}
			if i < len(cells) {
				c.buf = cells[i].append(c.buf)
			}
		}
		c.buf = append(c.buf, '\n')
		c.left = c.buf
	}
	n := copy(p, c.left)
	c.left = c.left[n:]
	return n, nil
}

func (c cell) append(to []byte) []byte {
	if !c.quoted {
		return append(to, c.text...)
	}
	to = append(to, '"')
	to = append(to, strings.ReplaceAll(c.text, `"`, `""`)...)
	return append(to, '"')
}
