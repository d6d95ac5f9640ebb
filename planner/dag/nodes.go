package dag

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildNode makes the operators of a node of the logical plan, and of those below it.
func (b *builder) buildNode(n logical.Node) *stageOutput {
	return b.noteExpectedRows(n, b.buildOperator(n))
}

// noteExpectedRows notes how many rows a node is estimated to give, at its last operator.
func (b *builder) noteExpectedRows(n logical.Node, s *stageOutput) *stageOutput {
	if b.cfg.Expect && b.err == nil {
		s.stage.Ops[s.op].Expected = max(1, b.sizes.Rows(n))
	}
	return s
}

// buildOperator is the one place where nodes of the logical plan become operators.
func (b *builder) buildOperator(n logical.Node) *stageOutput {
	if b.ctx.Err() != nil { // BuildContext discards the graph
		return b.buildLeaf(&Values{}, n.Columns())
	}
	switch n := n.(type) {
	case *logical.Scan:
		return b.buildScan(n)
	case *logical.Range:
		return b.buildLeaf(&Range{From: n.From, To: n.To, Step: n.Step, Closed: n.Closed, Columns: len(n.Out)}, n.Out)
	case *logical.Nexmark:
		return b.buildNexmark(n)
	case *logical.Listing:
		return b.buildLeaf(&Listing{Name: n.Name, Schema: n.Schema, Cells: n.Cells, Chosen: n.Chosen}, n.Out)
	case *logical.Values:
		return b.buildLeaf(&Values{Rows: n.Rows}, nil)
	case *logical.Empty:
		return b.buildLeaf(&Values{Types: typesOf(n.Out)}, n.Out)
	case *logical.Filter:
		s := b.buildNode(n.Input)
		return s.addOperator(&Filter{Cond: b.bindColumns(s, n.Cond)})
	case *logical.Assert:
		s := b.buildNode(n.Input)
		return s.addOperator(&Assert{Cond: b.bindColumns(s, n.Cond), Message: n.Message, Columns: b.positions(s, n.Cols), Names: n.Names})
	case *logical.Project:
		return b.buildProject(n)
	case *logical.Extend:
		return b.buildProject(n.Project())
	case *logical.Aggregate:
		return b.buildAggregate(n)
	case *logical.Distinct:
		return b.buildDistinct(n)
	case *logical.Sort:
		return b.buildSort(b.buildWithPosition(n.Input), n.Keys, -1, 0)
	case *logical.TopK:
		return b.buildSort(b.buildWithPosition(n.Input), n.Keys, n.Count, n.Offset)
	case *logical.Limit:
		return b.buildLimit(n)
	case *logical.SetOp:
		return b.buildSetOp(n)
	case *logical.Tee:
		return b.buildTee(n)
	case *logical.Clock:
		return b.buildClock(n)
	case *logical.Join:
		return b.dropPosition(b.buildJoin(n))
	case *logical.Window:
		return b.dropPosition(b.buildWindow(n))
	case *logical.Unnest:
		s := b.buildNode(n.Input)
		s.addOperator(&Unnest{List: b.bindColumns(s, n.List), Name: n.Element.Name, Columns: b.positions(s, n.KeptColumns())})
		s.cols = n.Columns()
		return s
	case *logical.Exec:
		return b.buildExec(n)
	case *logical.SharedScan:
		return b.dropPosition(b.buildSharedScan(n))
	}
	b.err = errkind.Internal.Errorf("internal: no stage for %T", n)
	return b.buildLeaf(&Values{}, n.Columns())
}

func (b *builder) buildLeaf(spec Spec, cols []logical.Column) *stageOutput {
	s := &stageOutput{stage: b.newStage(1), cols: cols}
	return s.addOperator(spec)
}

func (b *builder) buildNexmark(n *logical.Nexmark) *stageOutput {
	blocks := (n.Table.Rows() + NexmarkBlock - 1) / NexmarkBlock
	tasks := int(max(1, min(int64(b.cfg.Parallelism), blocks)))
	s := &stageOutput{stage: b.newStage(tasks), cols: n.Out, inFile: tasks > 1}
	return s.addOperator(&Nexmark{Table: n.Table, Chosen: n.Chosen, Names: namesOf(n.Out)})
}

func (b *builder) buildProject(n *logical.Project) *stageOutput {
	s := b.buildNode(n.Input)
	p := &Project{Exprs: []Expr{}, Names: []string{}}
	for _, it := range n.Items {
		p.Exprs = append(p.Exprs, b.bindColumns(s, it.Expr))
		p.Names = append(p.Names, it.Name)
	}
	s.addOperator(p)
	s.cols = n.Columns()
	return s
}

func (b *builder) buildAggregate(n *logical.Aggregate) *stageOutput {
	if n.Resume != nil {
		return b.buildResumedAggregate(n)
	}
	if n.ValuesFirst {
		return b.aggregateDistinctValues(n)
	}
	return b.addAggregate(b.aggregateInput(n), n)
}

// addAggregate adds an aggregate to its input.
func (b *builder) addAggregate(s *stageOutput, n *logical.Aggregate) *stageOutput {
	spec := b.newAggregateSpec(s, n)
	switch {
	case s.stage.Tasks == 1:
	case slices.ContainsFunc(n.Aggs, func(a logical.AggItem) bool { return a.Call.Ordered() }):
		s = b.gatherInOneTask(s)
	case n.Partial:
		return b.aggregateInTwoSteps(s, n, spec)
	case len(n.Keys) == 0:
		s = b.gatherInOneTask(s)
	default:
		s = b.exchangeByKeys(s, spec)
	}
	s.inFile = false
	s.addOperator(spec)
	s.cols = n.Columns()
	return s
}

// newAggregateSpec is an aggregate in one step.
func (b *builder) newAggregateSpec(s *stageOutput, n *logical.Aggregate) *Aggregate {
	spec := &Aggregate{Mode: Whole, Keys: []Expr{}, Aggs: []Agg{}, Names: namesOf(n.Columns())}
	for _, k := range n.Keys {
		spec.Keys = append(spec.Keys, b.bindColumns(s, k.Expr))
	}
	for _, a := range n.Aggs {
		spec.Aggs = append(spec.Aggs, Agg{a.Call.Rewrite(func(e expr.Expr) expr.Expr { return b.bindColumns(s, e).Expr })})
	}
	return spec
}

// aggregateInTwoSteps aggregates where the rows are, and merges the groups behind an exchange.
func (b *builder) aggregateInTwoSteps(s *stageOutput, n *logical.Aggregate, spec *Aggregate) *stageOutput {
	s = b.aggregatePartially(s, n, spec)
	if len(n.Keys) == 0 {
		s = b.addExchange(s, 1, Edge{Kind: Gather})
	} else {
		s = b.addExchange(s, b.cfg.Parallelism, Edge{Kind: Hash, Keys: firstIntegers(len(n.Keys))})
	}
	s.addOperator(spec.forStates(n, Final))
	s.cols = n.Columns()
	return s
}

// aggregatePartially makes states of rows.
func (b *builder) aggregatePartially(s *stageOutput, n *logical.Aggregate, spec *Aggregate) *stageOutput {
	first := *spec
	first.Mode = Partial
	s.addOperator(&first)
	s.inFile = false
	s.cols = nil
	for _, k := range n.Keys {
		s.cols = append(s.cols, k.Column)
	}
	for _, a := range n.Aggs {
		for i, t := range a.Call.StateTypes() {
			s.cols = append(s.cols, logical.Column{ID: -1, Name: fmt.Sprintf("%s state %d", a.Name, i+1), Type: t})
		}
	}
	return s
}

// forStates is the aggregate for the output of aggregatePartially.
func (a *Aggregate) forStates(n *logical.Aggregate, mode Mode) *Aggregate {
	next := *a
	next.Mode, next.Keys = mode, []Expr{}
	for i, k := range n.Keys {
		next.Keys = append(next.Keys, Expr{&expr.Column{ID: i, Name: k.Name, T: k.Type}})
	}
	return &next
}

func firstIntegers(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}

// exchangeByKeys brings rows with equal keys to one task; it computes keys that are no columns yet.
func (b *builder) exchangeByKeys(s *stageOutput, spec *Aggregate) *stageOutput {
	p := &Project{Exprs: []Expr{}, Names: []string{}}
	for i, c := range s.cols {
		p.Exprs = append(p.Exprs, Expr{&expr.Column{ID: i, Name: c.Name, T: c.Type}})
		p.Names = append(p.Names, c.Name)
	}
	keys := make([]int, len(spec.Keys))
	computed := false
	for i, k := range spec.Keys {
		if c, ok := k.Expr.(*expr.Column); ok {
			keys[i] = c.ID
			continue
		}
		keys[i], computed = len(p.Exprs), true
		name := spec.Names[i]
		p.Exprs, p.Names = append(p.Exprs, k), append(p.Names, name)
		s.cols = append(append([]logical.Column(nil), s.cols...), logical.Column{ID: -1, Name: name, Type: k.Type()})
		spec.Keys[i] = Expr{&expr.Column{ID: keys[i], Name: name, T: k.Type()}}
	}
	if computed {
		s.addOperator(p)
	}
	return b.addExchange(s, b.cfg.Parallelism, Edge{Kind: Hash, Keys: keys})
}

func (b *builder) buildDistinct(n *logical.Distinct) *stageOutput {
	if n.Ordered {
		s := b.gatherInOneTask(b.buildWithPosition(n.Input))
		return s.addOperator(&Distinct{Keys: b.positions(s, n.On), Most: n.Most, Skip: n.Skip})
	}
	agg := &logical.Aggregate{Input: n.Input, Partial: true}
	for _, c := range n.On {
		agg.Keys = append(agg.Keys, logical.Item{Column: c, Expr: c.Ref()})
	}
	return b.buildAggregate(agg)
}

// buildSort sorts in every task and merges; count >= 0 keeps only the first rows.
func (b *builder) buildSort(s *stageOutput, by []logical.SortKey, count, offset int64) *stageOutput {
	keys := b.sortKeys(s, by)
	parallel := s.stage.Tasks > 1
	width := len(s.cols)
	switch {
	case s.placed:
		width--
		keys = append(keys, SortKey{Column: width})
	case parallel && s.inFile:
		s.addOperator(&Position{})
		s.cols = append(append([]logical.Column(nil), s.cols...), logical.Column{ID: -1, Name: "position", Type: types.INT})
		keys = append(keys, SortKey{Column: width})
	}
	if count >= 0 {
		s.addOperator(&TopK{Keys: keys, Count: count + offset})
	} else {
		s.addOperator(&Sort{Keys: keys})
	}
	s.inFile, s.placed = false, false
	if parallel {
		s = b.addExchange(s, 1, Edge{Kind: Merge, Sort: keys})
	}
	if count >= 0 && (parallel || offset > 0) {
		s.addOperator(&Limit{Count: count, Offset: offset})
	}
	if len(s.cols) > width {
		p := &Project{Exprs: []Expr{}, Names: namesOf(s.cols[:width])}
		for i, c := range s.cols[:width] {
			p.Exprs = append(p.Exprs, Expr{&expr.Column{ID: i, Name: c.Name, T: c.Type}})
		}
		s.addOperator(p)
		s.cols = s.cols[:width]
	}
	return s
}

func (b *builder) buildLimit(n *logical.Limit) *stageOutput {
	s := b.buildWithPosition(n.Input)
	if s.stage.Tasks > 1 {
		if n.Count >= 0 && n.Count+n.Offset >= 0 {
			s.addOperator(&Limit{Count: n.Count + n.Offset})
		}
		s = b.gatherInOneTask(s)
	}
	return s.addOperator(&Limit{Count: n.Count, Offset: n.Offset})
}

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
	tasks := b.cfg.Parallelism
	if widest == 1 {
		tasks = 1
	}
	next := b.newStage(tasks)
	op := Op{Spec: &SetOp{Except: n.Kind == logical.Except || n.Kind == logical.ExceptAll, All: n.Kind == logical.IntersectAll || n.Kind == logical.ExceptAll}}
	for _, p := range parts {
		e := Edge{Kind: Hash, Keys: firstIntegers(len(n.Out))}
		if tasks == 1 {
			e = Edge{Kind: Gather}
		}
		op.Inputs = append(op.Inputs, b.addEdge(p, next, e).op)
	}
	next.Ops = append(next.Ops, op)
	return &stageOutput{stage: next, op: len(next.Ops) - 1, cols: n.Out}
}

func (b *builder) buildUnion(n *logical.SetOp, parts []*stageOutput, tasks int) *stageOutput {
	next := b.newStage(tasks)
	op := Op{Spec: &Union{InOrder: tasks == 1}}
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

// keepColumns leaves exactly the given columns, in their order.
func (b *builder) keepColumns(s *stageOutput, cols []logical.Column) *stageOutput {
	at := b.positions(s, cols)
	same := len(at) == len(s.cols)
	p := &Project{Exprs: []Expr{}, Names: namesOf(cols)}
	for i, pos := range at {
		same = same && pos == i
		p.Exprs = append(p.Exprs, Expr{&expr.Column{ID: pos, Name: cols[i].Name, T: cols[i].Type}})
	}
	if !same {
		s.addOperator(p)
	}
	s.cols = cols
	return s
}

// buildExec lets the rows of each task go through a process of its own. Those that
// come out have no order but that of a single task.
func (b *builder) buildExec(n *logical.Exec) *stageOutput {
	s := b.buildNode(n.Input)
	s.addOperator(&Exec{Program: n.Program, Columns: b.positions(s, n.Cols)})
	s.cols, s.inFile = n.Out, false
	return s
}
