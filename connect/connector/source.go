package connector

import (
	"cmp"
	"context"
	"io"
	"iter"

	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// A ReadFunc yields the rows of a split in batches of at most scan.BatchRows rows, allocated from
// scan.Alloc. Each batch has the columns of the scan, and is owned by the consumer once yielded. A
// pseudo-column may be nil. The function must count the rows that it skips or changes in the
// statistics.
type ReadFunc func(
	ctx context.Context, split connect.TableSplit, scan connect.Scan, stats *connect.Stats,
) iter.Seq2[*connect.Batch, error]

// NewSource returns a source for Connector.Open. It fills in the pseudo-columns that the ReadFunc
// omits: _file holds the split's partition, and the others are NULL.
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
	ctx, cancel := context.WithCancel(ctx)
	r := &reader{ctx: ctx, cancel: cancel, split: split, scan: scan}
	r.next, r.stop = pull(func(yield func(*connect.Batch, error) bool) {
		if reject := scan.Reject; reject != nil {
			var rejected connect.RejectCounter
			scan.Reject = func(row connect.Reject) {
				reject(row)
				if rejected.Add(row); rejected.TakeIfDue() && !yield(&connect.Batch{}, nil) {
					cancel() // the reader has been closed
				}
			}
		}
		s.read(ctx, s.splits[split.Ordinal], scan, &r.stats)(yield)
	})
	return r, nil
}

type reader struct {
	ctx    context.Context
	cancel context.CancelFunc
	split  connect.Split
	scan   connect.Scan
	next   func() (*connect.Batch, error, bool)
	stop   func()
	stats  connect.Stats
}

func (r *reader) Next() (*connect.Batch, error) {
	b, err, ok := r.next()
	switch {
	case r.ctx.Err() != nil && (!ok || err != nil): // don't mistake a canceled ReadFunc for the end of the split
		return nil, context.Cause(r.ctx)
	case err != nil:
		return nil, err
	case !ok:
		r.stats.Bytes = r.split.Length
		return nil, io.EOF
	case b.Rows == 0 && b.Columns == nil:
		return b, nil
	}
	for i, c := range r.scan.Columns {
		switch {
		case b.Columns[i] != nil:
		case c.Pseudo == connect.PseudoFile:
			b.Columns[i] = column.ConstantColumn(r.scan.Alloc, i, b.Rows, r.split.File)
		default:
			b.Columns[i] = array.MakeArrayOfNull(r.scan.Alloc, types.INT.Arrow(), b.Rows)
		}
	}
	if b.Rows > vec.MaxBatchRows {
		b.Release()
		return nil, errkind.Internal.Errorf("internal: %s returned an oversized batch of %d rows", r.split.File, b.Rows)
	}
	r.stats.Rows += int64(b.Rows)
	return b, nil
}

func (r *reader) Stats() connect.Stats { return r.stats }

func (r *reader) Close() error {
	r.stop()
	r.cancel()
	return nil
}
