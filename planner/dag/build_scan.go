package dag

import (
	"math"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/logical"
)

func (b *builder) buildScan(n *logical.Scan) *stageOutput {
	tasks := b.scanTasks(n)
	s := &stageOutput{stage: b.newStage(tasks), cols: n.Columns(), inFile: tasks > 1}
	spec := &Scan{
		Path: n.Path, Options: n.Options, Stored: n.Schema, Columns: []connect.Column{},
		Names: namesOf(s.cols), All: n.All, Kept: n.Kept,
	}
	for _, c := range n.Out {
		spec.Columns = append(spec.Columns, c.From)
	}
	if n.Filter != nil {
		cond := b.bindColumns(s, n.Filter)
		spec.Filter = &cond
	}
	return s.addOperator(spec)
}

// scanTasks returns the number of tasks that read a source.
func (b *builder) scanTasks(n *logical.Scan) int {
	if n.Size < 0 {
		return 1
	}
	most := float64(b.cfg.Parallelism)
	if b.cfg.SplitBytes > 0 {
		most = min(most, math.Ceil(float64(n.Size)/float64(b.cfg.SplitBytes)))
	}
	if b.cfg.TaskValues > 0 && n.Figures != nil && isLight(b.plan) {
		whole := *n
		whole.Filter = nil
		most = min(most, math.Ceil(b.sizes.Rows(&whole)*float64(len(n.Out))/float64(b.cfg.TaskValues)))
	}
	return max(1, int(most))
}

// isLight reports whether a plan consists only of operators that are cheap per input row.
func isLight(n logical.Node) bool {
	switch n.(type) {
	case *logical.Sink, *logical.Scan, *logical.Filter, *logical.Project, *logical.Aggregate, *logical.TopK,
		*logical.Limit, *logical.Sort:
	default:
		return false
	}
	for _, in := range n.Inputs() {
		if !isLight(in) {
			return false
		}
	}
	return true
}

func (b *builder) buildNexmark(n *logical.Nexmark) *stageOutput {
	blocks := (n.Table.Rows() + NexmarkBlock - 1) / NexmarkBlock
	tasks := int(max(1, min(int64(b.cfg.Parallelism), blocks)))
	s := &stageOutput{stage: b.newStage(tasks), cols: n.Out, inFile: tasks > 1}
	return s.addOperator(&Nexmark{Table: n.Table, Chosen: n.Chosen, Names: namesOf(n.Out)})
}
