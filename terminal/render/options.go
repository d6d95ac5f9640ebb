package render

import (
	"io"
	"time"
)

// Options controls how the table format is displayed, and is ignored by other formats. The zero
// value, which is used for pipes, shows all rows and columns at full width.
type Options struct {
	// Width is the maximum line width, or 0 for no limit. Long strings are truncated with an
	// ellipsis, starting with the widest columns. If that is not enough, columns in the middle are
	// omitted.
	Width int
	// MaxRows is the number of rows to show, or 0 to show all. Half are taken from the start and
	// half from the end. A table with up to three extra rows is shown in full, since the gap marker
	// would take as much space.
	MaxRows int
	// Expanded shows each column of a row on its own line. Long values are wrapped, up to wrapLines
	// lines, instead of truncated.
	Expanded bool
	// Color shows names in bold and dims types and NULLs.
	Color bool
	// Null is the text shown for NULL values. The default is "NULL".
	Null string
	// Elapsed returns the time to show in the footer. If it is nil, no time is shown.
	Elapsed func() time.Duration
	// Page, if non-nil, is called once when a table has more than MaxRows rows or is taller than
	// the screen's Height. The full table is written to the returned writer, which is then closed.
	// Only very long values are truncated there. The shortened table is also written to the normal
	// output, even if Page returns nil. A write error from the pager stops the query, and only the
	// first rows are shown.
	Page   func() io.WriteCloser
	Height int
	// PageWide also calls Page when values would be truncated or columns omitted.
	PageWide bool
}

// gapRows is the number of lines that mark omitted rows.
const gapRows = 3

// maxRows returns the most rows that a table can have without being shortened, or 0 for no limit.
func (o *Options) maxRows() int {
	if o.MaxRows <= 0 {
		return 0
	}
	return o.MaxRows + gapRows
}

// linesForRows returns the number of screen lines available for rows, or 0 for no limit.
func (o *Options) linesForRows() int {
	if o.Height <= 0 {
		return 0
	}
	others := 6 // lines for the borders, names, types and footer
	if o.Expanded {
		others = 1
	}
	const prompt = 1
	return max(1, o.Height-others-prompt)
}

// smallerLimit returns the smaller of two limits, where 0 means no limit.
func smallerLimit(a, b int) int {
	if a == 0 || b > 0 && b < a {
		return b
	}
	return a
}
