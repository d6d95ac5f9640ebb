package op

import "sync/atomic"

// SortProgress tracks the progress of a query's sorts in two counters, Done and Rows (the total).
// Each row counts twice: once when it is sorted and once when it is emitted. Both counters only
// increase.
type SortProgress struct{ Rows, Done atomic.Int64 }

// Start adds n rows to the total and returns a function that records how many of them are done.
// A nil SortProgress records nothing.
func (p *SortProgress) Start(n int) (done func(rows int)) {
	if p == nil {
		return func(int) {}
	}
	p.Rows.Add(int64(n))
	before := 0
	return func(rows int) {
		p.Done.Add(int64(rows - before))
		before = rows
	}
}
