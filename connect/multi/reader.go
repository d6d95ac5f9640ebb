package multi

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// scanOfFile translates a scan of the table into a scan of the file.
func (p *memberFile) scanOfFile(of connect.Scan) connect.Scan {
	if p.columns == nil {
		return of
	}
	own := of
	own.Columns, own.Where, own.OneOf = nil, nil, nil
	for _, c := range of.Columns {
		if c.Pseudo != "" {
			own.Columns = append(own.Columns, c)
		} else if i := p.columns[c.Index]; i >= 0 {
			c.Index = i
			own.Columns = append(own.Columns, c)
		}
	}
	for _, w := range of.Where {
		if w.Index = p.columns[w.Index]; w.Index >= 0 {
			own.Where = append(own.Where, w)
		}
	}
	for _, w := range of.OneOf {
		if w.Index = p.columns[w.Index]; w.Index >= 0 {
			own.OneOf = append(own.OneOf, w)
		}
	}
	return own
}

// addMissingColumns returns a function that inserts a NULL column for each column that the file
// lacks. It returns nil if the file has all requested columns.
func (p *memberFile) addMissingColumns(table types.Schema, of connect.Scan) func([]arrow.Array, int) []arrow.Array {
	types := make([]arrow.DataType, len(of.Columns))
	for i, c := range of.Columns {
		if c.Pseudo == "" && p.columns[c.Index] < 0 {
			t, _ := c.TypeIn(table)
			types[i] = t.Arrow()
		}
	}
	if !slices.ContainsFunc(types, func(t arrow.DataType) bool { return t != nil }) {
		return nil
	}
	return func(have []arrow.Array, rows int) []arrow.Array {
		all := make([]arrow.Array, len(types))
		for i, t := range types {
			if t != nil {
				all[i] = array.MakeArrayOfNull(of.Alloc, t, rows)
				continue
			}
			all[i], have = have[0], have[1:]
		}
		return all
	}
}

// reader reads a split of one of the files.
type reader struct {
	connect.Reader
	fill   func([]arrow.Array, int) []arrow.Array
	done   func() error
	closed bool
}

// Next returns the next batch, with the columns of the table.
func (r *reader) Next() (*connect.Batch, error) {
	b, err := r.Reader.Next()
	if err == nil && r.fill != nil && b.Rows > 0 {
		b.Columns = r.fill(b.Columns, b.Rows)
	}
	return b, err
}

// Close closes the reader and releases its file.
func (r *reader) Close() error {
	err := r.Reader.Close()
	if r.closed {
		return err
	}
	r.closed = true
	if done := r.done(); err == nil {
		err = done
	}
	return err
}
