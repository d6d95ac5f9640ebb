package task

import (
	"context"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// withPartColumns returns a source that can read the nested fields that a scan requests. The
// planner requests fields only from formats that support them, but a wrapper such as
// clockTypeSource may support only whole columns.
func withPartColumns(src connect.Source, asked []connect.Column) connect.Source {
	if n, ok := src.(connect.NestedSource); ok && n.CanReadFields() ||
		!slices.ContainsFunc(asked, func(c connect.Column) bool { return c.Type != nil || c.Path != nil }) {
		return src
	}
	return partSource{src}
}

// A partSource extracts nested fields from whole columns.
type partSource struct{ connect.Source }

// Open implements connect.Source.
func (p partSource) Open(ctx context.Context, s connect.Split, scan connect.Scan) (connect.Reader, error) {
	asked := scan.Columns
	scan.Columns = make([]connect.Column, len(asked))
	for i, c := range asked {
		if c.Path != nil || c.Type != nil && !c.Type.IsNested() {
			return nil, errkind.Internal.Errorf("internal: the source cannot read fields of column %d", c.Index)
		}
		scan.Columns[i] = connect.Column{Index: c.Index, Pseudo: c.Pseudo}
	}
	r, err := p.Source.Open(ctx, s, scan)
	if err != nil {
		return nil, err
	}
	return partReader{r, p.Schema(), asked}, nil
}

type partReader struct {
	connect.Reader
	stored types.Schema
	asked  []connect.Column
}

// Next implements connect.Reader.
func (r partReader) Next() (*connect.Batch, error) {
	b, err := r.Reader.Next()
	if err != nil {
		return b, err
	}
	for i, c := range r.asked {
		if c.Type == nil {
			continue
		}
		data := withoutUnusedFields(b.Columns[i].Data(), r.stored[c.Index].Type, *c.Type)
		b.Columns[i].Release()
		b.Columns[i] = array.MakeFromData(data)
		data.Release()
	}
	return b, nil
}

// withoutUnusedFields drops the fields that are not in t. The caller must release the result.
func withoutUnusedFields(d arrow.ArrayData, whole, t types.Type) arrow.ArrayData {
	if t.Equal(whole) {
		d.Retain()
		return d
	}
	var children []arrow.ArrayData
	if t.Kind == types.List {
		children = append(children, withoutUnusedFields(d.Children()[0], *whole.Elem, *t.Elem))
	}
	for _, f := range t.Fields {
		i := slices.IndexFunc(whole.Fields, func(w types.Field) bool { return w.Name == f.Name })
		children = append(children, withoutUnusedFields(d.Children()[i], whole.Fields[i].Type, f.Type))
	}
	defer func() {
		for _, c := range children {
			c.Release()
		}
	}()
	return array.NewData(t.Arrow(), d.Len(), d.Buffers(), children, d.NullN(), d.Offset())
}
