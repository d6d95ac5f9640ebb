package render

import (
	"io"
	"slices"
	"time"

	"github.com/rainsql/rainsql/internal/human"
)

// fallbackRows is the number of rows left on the screen after paging, if neither MaxRows nor Height
// is set.
const fallbackRows = 20

// A pagedTable is a full table that is being written to a pager.
type pagedTable struct {
	whole  *table
	to     io.WriteCloser
	waited time.Duration // time spent blocked on the pager
}

// Write implements io.Writer.
func (p *pagedTable) Write(b []byte) (int, error) {
	begin := time.Now()
	n, err := p.to.Write(b)
	p.waited += time.Since(begin)
	return n, err
}

// page starts a pager, if one is available, and sends the full table to it. The receiver then
// renders only the shortened table that stays on the screen after the pager exits.
func (t *table) page() {
	t.asked = true
	to := t.o.Page()
	if to == nil {
		return
	}
	t.pages = &pagedTable{to: to}
	o := t.o
	o.MaxRows, o.Elapsed, o.Page = 0, nil, nil
	if !o.Expanded { // expanded output is wrapped even in the pager
		o.Width = 0
	}
	whole := newTable(t.pages, t.schema, o)
	whole.longest, whole.rows, whole.held = t.longest, t.rows, slices.Clone(t.held)
	t.pages.whole = whole
	if t.o.MaxRows <= 0 || t.o.Expanded {
		rows := fallbackRows
		if t.room > 0 {
			rows = max(1, t.room/max(1, t.tallest))
		}
		t.o.MaxRows = smallerLimit(t.o.MaxRows, rows)
	}
	t.most = t.o.maxRows()
}

// finish completes the paged table, waits for the pager to exit, and returns the first error.
func (p *pagedTable) finish(t *table) error {
	err := p.whole.Commit()
	if elapsed := t.o.Elapsed; elapsed != nil {
		spent := max(0, elapsed()-p.waited) // exclude time spent in the pager
		t.o.Elapsed = func() time.Duration { return spent }
	}
	if cerr := p.to.Close(); err == nil {
		err = cerr
	}
	return err
}

// beginning writes only the first rows of a table. It is used after the user quits the pager early.
func (t *table) beginning() error {
	head := t.held[:min(len(t.held), (t.o.MaxRows+1)/2)]
	t.draw.begin(head)
	for i, cells := range head {
		t.draw.row(int64(i+1), cells)
	}
	t.draw.gap()
	t.draw.end()
	t.o.Elapsed = nil
	t.footer("at least "+human.Count(t.rows, "row"), len(head))
	return t.w.err
}
