package task

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// A Meter holds the statistics of one operator of a stage, summed over all of its tasks.
type Meter struct {
	Read  atomic.Int64 // input rows
	Rows  atomic.Int64 // output rows, or input rows for the final operator
	Bytes atomic.Int64 // approximate logical size of the rows counted in Rows
	Nanos atomic.Int64 // time in this operator, excluding downstream operators and waits
}

// A Report holds the meters of a run, by stage.
type Report struct {
	Ops   [][]*Meter   // indexed like the stage's operators
	Edges [][]*Meter   // indexed like the stage's outputs; measures time spent partitioning and copying
	Tasks []TaskOnNode // per-task statistics of a cluster run, ordered by stage
}

// TaskOnNode is a task and the server that ran it.
type TaskOnNode struct {
	Node string
	TaskCount
}

// NewReport returns a Report with a meter for every operator and edge of a graph.
func NewReport(g *dag.Graph) *Report {
	meters := func(n int) []*Meter {
		list := make([]*Meter, n)
		for i := range list {
			list[i] = &Meter{}
		}
		return list
	}
	r := &Report{}
	for _, st := range g.Stages {
		r.Ops = append(r.Ops, meters(len(st.Ops)))
		r.Edges = append(r.Edges, meters(len(st.Outputs)))
	}
	return r
}

// opMeter returns the meter of an operator, or nil if measurement is disabled.
func (r *Report) opMeter(stage, at int) *Meter {
	if r == nil {
		return nil
	}
	return r.Ops[stage][at]
}

// edgeMeters returns the meters of a stage's outputs, or nil if measurement is disabled.
func (r *Report) edgeMeters(stage int) []*Meter {
	if r == nil {
		return nil
	}
	return r.Edges[stage]
}

// countBatch counts an output batch. It does nothing on a nil Meter.
func (m *Meter) countBatch(b *op.Batch) {
	if m != nil {
		m.Rows.Add(int64(b.Len()))
		m.Bytes.Add(batchBytes(b))
	}
}

// A stepClock accumulates the time that must be excluded from the step being measured: time spent
// in downstream steps and waiting for other tasks.
type stepClock struct{ exchange.WaitTime }

// measure runs f and adds its exclusive time to m. m may be nil.
func (c *stepClock) measure(m *Meter, f func() error) error {
	if m == nil {
		return f()
	}
	outer := c.Spent
	c.Spent = 0
	begin := time.Now()
	err := f()
	spent := time.Since(begin)
	m.Nanos.Add(int64(spent - c.Spent))
	c.Spent = outer + spent
	return err
}

// A timedLeaf measures the time spent in a leaf, on whichever goroutine it runs.
type timedLeaf struct {
	leaf
	meter *Meter
}

// withMeter wraps l in a timedLeaf, unless m is nil.
func withMeter(l leaf, m *Meter) leaf {
	if m == nil {
		return l
	}
	return &timedLeaf{leaf: l, meter: m}
}

func (l *timedLeaf) next(ctx context.Context) (m exchange.Message, err error) {
	var c stepClock
	err = c.measure(l.meter, func() error {
		m, err = l.leaf.next(c.With(ctx))
		return err
	})
	return m, err
}

// batchBytes estimates the logical size of a batch's selected rows. Strings count at their full
// length even if rows share them.
func batchBytes(b *op.Batch) int64 {
	if b.Rows == 0 {
		return 0
	}
	var n float64
	for _, c := range b.Cols {
		n += arrayBytes(c)
	}
	return int64(n * float64(b.Len()) / float64(b.Rows))
}

func arrayBytes(a arrow.Array) float64 {
	if a.Len() == 0 {
		return 0
	}
	n := float64(a.Len())
	switch a := a.(type) {
	case array.ViewLike:
		var sum int
		for i := range a.Len() {
			if a.IsValid(i) {
				sum += a.ValueHeader(i).Len()
			}
		}
		return float64(sum)
	case *array.String:
		return float64(len(a.ValueBytes()))
	case *array.Binary:
		return float64(len(a.ValueBytes()))
	case *array.Dictionary:
		words := a.Dictionary()
		return n * arrayBytes(words) / max(1, float64(words.Len()))
	case array.ListLike:
		from, _ := a.ValueOffsets(0)
		_, to := a.ValueOffsets(a.Len() - 1)
		all := a.ListValues()
		return arrayBytes(all) * float64(to-from) / max(1, float64(all.Len()))
	case *array.Struct:
		var sum float64
		for i := range a.NumField() {
			sum += arrayBytes(a.Field(i))
		}
		return sum
	}
	if t, ok := a.DataType().(arrow.FixedWidthDataType); ok {
		return n * float64(t.BitWidth()) / 8
	}
	return 0
}
