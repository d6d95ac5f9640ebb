package places

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/internal/shippedlogs"
)

// openFile opens a file. For a file of shipped logs, it adds the columns encoded in the file's
// name.
func openFile(ctx context.Context, p Place, path, display string, o connect.Options) (connect.Source, error) {
	if _, stored := p.(StorePlace); stored {
		if f, ok := shippedlogs.Parse(path); ok {
			o.Canonical = true
			src, err := formats.OpenSource(ctx, p, path, display, o)
			if err != nil {
				return nil, err
			}
			return &logSource{
				Source: src, log: f.Log, nameColumns: map[string]string{"node": f.Node, "file": f.Log},
			}, nil
		}
	}
	return formats.OpenSource(ctx, p, path, secrets.Mask(display), o)
}

// A logSource is a file of shipped log lines. Some columns are constants taken from the file's
// name. Other columns are derived from the lines at read time, so that they also exist for lines
// shipped by earlier releases. It implements connect.CountingSource.
type logSource struct {
	connect.Source
	log         string
	nameColumns map[string]string // values from the file name, by column
}

// withoutNameColumns returns the part of a scan that must be read from the file's contents. It also
// returns a list with one entry per scan column: the column's value if it comes from the file's
// name, and nil otherwise.
func (s *logSource) withoutNameColumns(scan connect.Scan) (connect.Scan, []*string) {
	schema := s.Schema()
	fromName := func(index int) *string {
		if text, ok := s.nameColumns[schema[index].Name]; ok {
			return &text
		}
		return nil
	}
	own, fill := scan, make([]*string, len(scan.Columns))
	own.Columns = nil
	for i, c := range scan.Columns {
		if c.Pseudo == "" && isDerivedColumn(schema[c.Index].Name) {
			continue
		}
		if c.Pseudo == "" {
			fill[i] = fromName(c.Index)
		}
		if fill[i] == nil {
			own.Columns = append(own.Columns, c)
		}
	}
	own.Where = slices.DeleteFunc(slices.Clone(scan.Where), func(c connect.Condition) bool {
		return fromName(c.Index) != nil || isDerivedColumn(schema[c.Index].Name)
	})
	own.OneOf = slices.DeleteFunc(slices.Clone(scan.OneOf), func(c connect.OneOf) bool {
		return fromName(c.Index) != nil || isDerivedColumn(schema[c.Index].Name)
	})
	return own, fill
}

// Open implements connect.Source.
func (s *logSource) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	own, fill := s.withoutNameColumns(scan)
	if len(own.Columns) == len(scan.Columns) {
		return s.Source.Open(ctx, split, own)
	}
	m := newLogColumnBuilder(s.Schema(), scan, s.log)
	if m != nil {
		own.Columns = append(own.Columns, m.from...)
	}
	r, err := s.Source.Open(ctx, split, own)
	if err != nil {
		return r, err
	}
	return &logReader{Reader: r, fill: fill, builder: m, alloc: scan.Alloc}, nil
}

// NeedsCounts implements connect.CountingSource.
func (s *logSource) NeedsCounts(scan connect.Scan) bool {
	inner, ok := s.Source.(connect.CountingSource)
	own, _ := s.withoutNameColumns(scan)
	return ok && inner.NeedsCounts(own)
}

// CountSplit implements connect.CountingSource.
func (s *logSource) CountSplit(ctx context.Context, split connect.Split, scan connect.Scan, keepBytes bool) {
	if inner, ok := s.Source.(connect.CountingSource); ok {
		own, _ := s.withoutNameColumns(scan)
		inner.CountSplit(ctx, split, own, keepBytes)
	}
}

// A logReader adds the columns from the file's name and the derived columns to each batch.
type logReader struct {
	connect.Reader
	builder *logColumnBuilder // nil if there are no derived columns
	fill    []*string
	alloc   memory.Allocator
}

// Next implements connect.Reader.
func (r *logReader) Next() (*connect.Batch, error) {
	b, err := r.Reader.Next()
	if err != nil {
		return b, err
	}
	have, all := b.Columns, make([]arrow.Array, len(r.fill))
	if r.builder != nil {
		have = r.builder.fill(r.alloc, b.Rows, have, all)
	}
	for i, text := range r.fill {
		if all[i] != nil {
			continue
		}
		if text != nil {
			all[i] = column.ConstantColumn(r.alloc, i, b.Rows, *text)
			continue
		}
		all[i], have = have[0], have[1:]
	}
	b.Columns = all
	return b, nil
}
