package task

import (
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/vec"
)

// A rangeLearner records the minimum and maximum of a top-k's first sort key in each split that a
// task reads. Later queries use these ranges.
type rangeLearner struct {
	source connect.RangeLearner
	column int // column index in the source
	at     int // column index in a batch

	rows        int // rows read from the current split
	least, most int64
}

// newRangeLearner returns a rangeLearner for a scan. It returns nil if the source does not cache
// ranges or the readers may skip rows.
func (q *splitQueue) newRangeLearner() *rangeLearner {
	if q.topK == nil || q.topK.column.Pseudo != "" || q.topK.column.Path != nil || len(q.scan.OneOf) > 0 ||
		slices.ContainsFunc(q.scan.Where, func(c connect.Condition) bool {
			_, isBound := c.Value.(*connect.Bound)
			return !isBound
		}) {
		return nil
	}
	src, ok := unwrapSource(q.source).(connect.RangeLearner)
	if t := q.source.Schema()[q.topK.column.Index].Type; !ok || !src.LearnsRanges() || !t.IsInt() && !t.IsTemporal() {
		return nil
	}
	l := &rangeLearner{
		source: src, column: q.topK.column.Index, at: slices.IndexFunc(q.scan.Columns, q.topK.column.Equal),
	}
	l.begin()
	return l
}

func (l *rangeLearner) begin() { l.rows, l.least, l.most = 0, math.MaxInt64, math.MinInt64 }

// add extends the range with the values of a batch.
func (l *rangeLearner) add(b *connect.Batch) {
	l.rows += b.Rows
	switch a := b.Columns[l.at]; a.DataType().ID() {
	case arrow.INT32, arrow.DATE32:
		addRange(l, a, vec.Values[int32](a))
	case arrow.INT64, arrow.TIMESTAMP:
		addRange(l, a, vec.Values[int64](a))
	default:
		l.least, l.most = math.MinInt64, math.MaxInt64
	}
}

func addRange[T int32 | int64](l *rangeLearner, a arrow.Array, values []T) {
	valid := vec.ValidityOf(a)
	for i, v := range values {
		if !valid.Null(i) {
			l.least, l.most = min(l.least, int64(v)), max(l.most, int64(v))
		}
	}
}

// end stores the range of a split that has been read completely.
func (l *rangeLearner) end(s connect.Split) {
	l.source.LearnRange(s, l.column, l.rows, l.least, l.most)
	l.begin()
}
