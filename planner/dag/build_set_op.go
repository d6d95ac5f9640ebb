package dag

import "github.com/rainsql/rainsql/planner/logical"

func (b *builder) buildSetOp(n *logical.SetOp) *stageOutput {
	parts := make([]*stageOutput, len(n.Parts))
	widest := 1
	for i, p := range n.Parts {
		parts[i] = b.keepColumns(b.buildNode(p), n.Cols[i])
		widest = max(widest, parts[i].stage.Tasks)
	}
	if n.Kind == logical.UnionAll {
		return b.buildUnion(n, parts, widest)
	}
	tasks, edge := b.cfg.Parallelism, Edge{Kind: Hash, Keys: firstIntegers(len(n.Out))}
	if widest == 1 || tasks == 1 {
		tasks, edge = 1, Edge{Kind: Gather}
	}
	spec := &SetOp{
		Except: n.Kind == logical.Except || n.Kind == logical.ExceptAll,
		All:    n.Kind == logical.IntersectAll || n.Kind == logical.ExceptAll,
	}
	s := b.addMultiInput(spec, tasks, edge, parts...)
	s.cols = n.Out
	return s
}

func (b *builder) buildUnion(n *logical.SetOp, parts []*stageOutput, tasks int) *stageOutput {
	next := b.newStage(tasks)
	op := Op{Spec: &Union{InOrder: tasks == 1 && !n.Concurrent}}
	for _, p := range parts {
		e := Edge{Kind: Rebalance}
		if p.stage.Tasks == tasks {
			e.Kind = Forward
		}
		op.Inputs = append(op.Inputs, b.addEdge(p, next, e).op)
	}
	next.Ops = append(next.Ops, op)
	return &stageOutput{stage: next, op: len(next.Ops) - 1, cols: n.Out}
}
