package xlsx

import (
	"context"
	"fmt"
	"io"
	"strconv"

	"github.com/rainsql/rainsql/connect/scan"
)

// maxRowNumber limits the number of blank lines that are generated for missing rows. It exceeds
// Excel's own limit, which some libraries ignore.
const maxRowNumber = 16 * maxRows

type row struct {
	number int    // 1-based, as displayed in the spreadsheet
	cells  []cell // from column A to the last non-blank cell
}

// cell returns the cell in the given column, or a blank cell past the end of the row.
func (r row) cell(column int) cell {
	if column < len(r.cells) {
		return r.cells[column]
	}
	return cell{}
}

// rows reads the cells of a sheet, row by row.
type rows struct {
	book *workbook
	part io.ReadCloser
	d    *decoder
	row  row
}

func (w *workbook) newRows(ctx context.Context, part string) (*rows, error) {
	r, err := w.open(ctx, part)
	if err != nil {
		return nil, err
	}
	return &rows{book: w, part: r, d: newDecoder(r)}, nil
}

func (r *rows) close() error { return r.part.Close() }

// next returns the next row that is not blank, or io.EOF. The row is valid until the next call.
func (r *rows) next() (row, error) {
	for {
		name, start, err := r.d.next()
		switch {
		case err != nil:
			return row{}, truncated(err) // EOF before the end of sheetData
		case name == "sheetData" && !start:
			return row{}, r.finish()
		case name != "row":
			continue
		}
		r.row.number++
		if n, err := strconv.Atoi(r.d.attribute("r")); err == nil && n <= maxRowNumber {
			r.row.number = max(r.row.number, n)
		}
		if err := r.readCells(); err != nil {
			return row{}, err
		}
		if len(r.row.cells) > 0 || r.book.ours {
			return r.row, nil
		}
	}
}

// finish reads the rest of the part, because the zip reader verifies the checksum only at its end.
// It returns io.EOF if the part is intact.
func (r *rows) finish() error {
	if _, err := io.Copy(io.Discard, r.d.in.Reader); err != nil {
		return err
	}
	return io.EOF
}

func (r *rows) readCells() error {
	cells := r.row.cells[:0]
	column, bytes := -1, 0
	for {
		name, _, err := r.d.next()
		switch {
		case err != nil:
			return truncated(err)
		case name == "row":
			r.row.cells = cells
			return nil
		case name != "c":
			continue
		}
		reference := r.d.attribute("r")
		if column++; reference != "" {
			if column, err = columnOf(reference); err != nil {
				return err
			}
		}
		cellType := r.d.attribute("t")
		style, _ := strconv.Atoi(r.d.attribute("s")) // the style defaults to 0
		c, err := r.d.content("c")
		if err != nil {
			return err
		}
		value, err := r.book.cellOf(cellType, style, c)
		if err != nil {
			return err
		}
		if value.kind == blankCell {
			continue
		}
		if bytes += len(value.text); bytes > maxRowBytes {
			return limitError("a row is longer than %d MB", maxRowBytes>>20)
		}
		if column >= scan.MaxColumns { // a cell without a reference has not been checked against maxColumns
			return scan.TooManyColumns()
		}
		for len(cells) <= column {
			cells = append(cells, cell{})
		}
		if cells[column].kind != blankCell {
			return fmt.Errorf("duplicate cell %s", reference)
		}
		cells[column] = value
	}
}

// columnOf returns the 0-based column of a cell reference such as AB12.
func columnOf(reference string) (int, error) {
	n := 0
	for _, c := range reference {
		if c < 'A' || c > 'Z' {
			break
		}
		n = min(n*26+int(c-'A')+1, maxColumns+1)
	}
	if n == 0 || n > maxColumns {
		return 0, fmt.Errorf("invalid cell reference %q", reference)
	}
	return n - 1, nil
}

// columnName is the inverse of columnOf.
func columnName(column int) string {
	name := ""
	for n := column + 1; n > 0; n = (n - 1) / 26 {
		name = string(rune('A'+(n-1)%26)) + name
	}
	return name
}
