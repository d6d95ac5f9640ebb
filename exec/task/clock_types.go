package task

import (
	"context"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A clockTypeSource adapts a source whose TIMESTAMPs were planned as DATETIMEs, or vice versa.
// Releases that predate DATETIME treat such columns as TIMESTAMPs in plans and stored data.
type clockTypeSource struct {
	connect.Source
	schema types.Schema // the planned schema
}

// Schema implements connect.Source.
func (p clockTypeSource) Schema() types.Schema { return p.schema }

// Open implements connect.Source.
func (p clockTypeSource) Open(ctx context.Context, s connect.Split, scan connect.Scan) (connect.Reader, error) {
	r, err := p.Source.Open(ctx, s, scan)
	return clockReader{r, p.schema, scan.Columns}, err
}

type clockReader struct {
	connect.Reader
	schema  types.Schema
	columns []connect.Column
}

// Next implements connect.Reader.
func (r clockReader) Next() (*connect.Batch, error) {
	b, err := r.Reader.Next()
	if err != nil {
		return b, err
	}
	for i, c := range b.Columns {
		if at := r.columns[i].Index; at >= 0 {
			b.Columns[i] = vec.WithZone(c, r.schema[at].Type, "UTC")
			c.Release()
		}
	}
	return b, nil
}
