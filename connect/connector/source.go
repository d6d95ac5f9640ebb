package connector

import (
	"cmp"
	"context"
	"io"
	"iter"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A ReadFunc yields the rows of a split in batches of at most scan.BatchRows rows, allocated from
// scan.Alloc. Each batch contains all columns of the table and is owned by the consumer once
// yielded.
type ReadFunc func(ctx context.Context, split connect.TableSplit, scan connect.Scan) iter.Seq2[*connect.Batch, error]

// NewSource returns a source for Connector.Open. The source selects the columns that a scan needs
// and adds the pseudo-columns. The _file column holds the split's partition, and the other
// pseudo-columns are NULL.
func NewSource(schema types.Schema, splits []connect.TableSplit, read ReadFunc) connect.Source {
	return &source{schema, splits, read}
}

type source struct {
	schema types.Schema
	splits []connect.TableSplit
	read   ReadFunc
}

func (s *source) Schema() types.Schema { return s.schema }
func (s *source) Size() int64          { return connect.SizeOf(s.splits) }
func (s *source) Close() error         { return nil }

func (s *source) Splits(int64) (list []connect.Split, _ error) {
	for i, split := range s.splits {
		list = append(list, connect.Split{Ordinal: i, First: i, File: split.Partition, Length: split.Bytes})
	}
	return list, nil
}

func (s *source) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	scan.BatchRows = cmp.Or(scan.BatchRows, vec.MaxBatchRows)
	r := &reader{ctx: ctx, split: split, scan: scan}
	r.next, r.stop = iter.Pull2(s.read(ctx, s.splits[split.Ordinal], scan))
	return r, nil
}

type reader struct {
	ctx   context.Context
	split connect.Split
	scan  connect.Scan
	next  func() (*connect.Batch, error, bool)
	stop  func()
	stats connect.Stats
}

func (r *reader) Next() (*connect.Batch, error) {
	all, err, ok := r.next()
	if err != nil {
		return nil, err
	}
	if ok {
		defer all.Release()
	}
	switch {
	case r.ctx.Err() != nil: // don't mistake a canceled ReadFunc for the end of the split
		return nil, context.Cause(r.ctx)
	case !ok:
		r.stats.Bytes = r.split.Length
		return nil, io.EOF
	case all.Rows > vec.MaxBatchRows:
		return nil, errkind.Internal.Errorf("internal: %s returned an oversized batch of %d rows",
			r.split.File, all.Rows)
	}
	b := &connect.Batch{Rows: all.Rows, Columns: make([]arrow.Array, len(r.scan.Columns))}
	for i, c := range r.scan.Columns {
		switch c.Pseudo {
		case "":
			b.Columns[i] = all.Columns[c.Index]
			b.Columns[i].Retain()
		case connect.PseudoFile:
			b.Columns[i] = column.ConstantColumn(r.scan.Alloc, i, b.Rows, r.split.File)
		default:
			b.Columns[i] = array.MakeArrayOfNull(r.scan.Alloc, types.INT.Arrow(), b.Rows)
		}
	}
	r.stats.Rows += int64(b.Rows)
	return b, nil
}

func (r *reader) Stats() connect.Stats { return r.stats }

func (r *reader) Close() error {
	r.stop()
	return nil
}
