package dag

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/logical"
)

// buildStateful starts a stage with a Stateful operator. An epoch with little input runs it in one
// task, which then owns all key groups.
func (b *builder) buildStateful(n *logical.Stateful) *stageOutput {
	spec := &Stateful{
		Rule: Rule(n.Rule), Out: typesOf(n.Out), Names: namesOf(n.Out), OutputState: n.OutputState,
		OutputKeys: b.positions(&stageOutput{cols: n.Out}, n.OutputKeys), Total: n.Total,
		Closing:   (*Closing)(n.Closing),
		Inclusive: n.Inclusive, Retract: n.Retract, ByExistence: n.ByExistence, Replay: n.Replay,
		Positive: n.Positive, TimerState: n.TimerState,
	}
	if n.Timer != nil {
		spec.Timer = &b.positions(&stageOutput{cols: n.From[0].Cols}, []logical.Column{*n.Timer})[0]
	}
	if n.Prepare != nil {
		spec.Prepare = b.buildBody(n.Prepare, n.Prepare.Columns())
	}
	if n.Bound != nil {
		spec.Bound = &Expr{n.Bound}
	}
	results := n.Out
	if n.Rule == logical.DeltaJoin {
		results = n.Columns()
	}
	spec.Body, spec.Merge = b.buildBody(n.Body, results), b.buildBody(n.Merge, n.From[0].Cols)
	spec.PerLeft, spec.PerRight = b.buildBody(n.PerLeft, results), b.buildBody(n.PerRight, results)

	tasks := 1
	var inputs []*stageOutput
	for _, in := range n.From {
		cols := in.Cols
		if in.Weight != nil {
			cols = append(slices.Clip(cols), *in.Weight)
		}
		s := b.keepColumns(b.buildNode(in.Node), cols)
		if s.stage.Tasks > 1 && len(in.Keys) > 0 && n.Rule != logical.Hold {
			tasks = b.cfg.Parallelism
		}
		inputs = append(inputs, s)
		spec.Inputs = append(spec.Inputs, StateInput{
			State: in.State, Types: typesOf(in.Cols), Weighted: in.Weight != nil, Keys: b.positions(s, in.Keys),
			NullSafe: in.NullSafe, Order: b.sortKeys(s, in.Order), Limit: in.Limit, Ties: in.Ties,
			Expiry: (*Expiry)(in.Expiry),
		})
	}
	if tasks > 1 {
		spec.Direct = b.buildDirectJoin(n)
	}
	next, op := b.newStage(tasks), Op{Spec: spec}
	for i, s := range inputs {
		edge := Edge{Kind: Gather}
		if tasks > 1 {
			edge = Edge{Kind: KeyGroup, Keys: spec.Inputs[i].Keys}
		}
		op.Inputs = append(op.Inputs, b.addEdge(s, next, edge).op)
	}
	next.Ops = append(next.Ops, op)
	return &stageOutput{stage: next, op: len(next.Ops) - 1, cols: n.Columns()}
}

// buildDirectJoin returns nil if n has no direct join, or if its larger input must be stored
// anyway.
func (b *builder) buildDirectJoin(n *logical.Stateful) *DirectJoin {
	if n.Direct == nil {
		return nil
	}
	d := &DirectJoin{Build: 1, Earliest: [2]int{-1, -1}}
	if b.sizes.Rows(n.From[0].Node) < b.sizes.Rows(n.From[1].Node) {
		d.Build = 0
	}
	if n.From[1-d.Build].Expiry == nil {
		return nil
	}
	for i, col := range n.Direct.Earliest {
		d.Earliest[i] = slices.IndexFunc(n.From[i].Cols, func(c logical.Column) bool {
			return col != nil && c.ID == col.ID
		})
	}
	d.Body = b.buildBody(n.Direct.Bodies[d.Build], n.Columns())
	return d
}

// buildBody builds a plan over Feed nodes as a chain of operators that outputs cols.
func (b *builder) buildBody(n logical.Node, cols []logical.Column) (body Body) {
	if n == nil {
		return nil
	}
	inner := &builder{ctx: b.ctx, cfg: Config{Parallelism: 1}, graph: &Graph{}, plan: b.plan, sizes: b.sizes}
	for _, o := range inner.keepColumns(inner.buildNode(n), cols).stage.Ops {
		if len(o.Inputs) > 0 {
			body = append(body, Op{Spec: o.Spec})
		}
	}
	for _, st := range inner.graph.Stages {
		if len(st.Outputs) > 0 && len(st.Ops) > 1 {
			inner.err = errkind.Internal.New("internal: the body of a stateful operator has more than one stage")
		}
	}
	if inner.err != nil {
		b.err = inner.err
	}
	return body
}

func (b *builder) buildAggregatePhase(n *logical.AggregatePhase) *stageOutput {
	if n.Phase == logical.Partial {
		of := n.Of.With([]logical.Node{n.Input}).(*logical.Aggregate)
		s := b.aggregateInput(of)
		if slices.ContainsFunc(of.Aggs, func(a logical.AggItem) bool { return a.Call.Ordered() }) {
			s = b.gatherInOneTask(s)
		}
		s = b.aggregatePartially(s, of, b.newAggregateSpec(s, of))
		s.cols = n.Columns()
		return s
	}
	// Only the types of the arguments matter in the later phases.
	spec := &Aggregate{Aggs: []Agg{}, Names: namesOf(n.Of.Columns())}
	for _, a := range n.Of.Aggs {
		spec.Aggs = append(spec.Aggs, Agg{a.Call.Rewrite(withoutColumnIDs)})
	}
	s := b.buildNode(n.Input)
	if !n.Parallel {
		s = b.gatherInOneTask(s)
	}
	if s = b.keepColumns(s, n.StateColumns()); s.stage.Tasks > 1 && !n.Grouped {
		s = b.addExchange(s, b.cfg.Parallelism, Edge{Kind: Hash, Keys: firstIntegers(len(n.Of.Keys))})
	}
	s.addOperator(spec.forStates(n.Of, Mode(n.Phase)))
	s.inFile = false
	s.cols = n.Columns()
	return s
}

func withoutColumnIDs(e expr.Expr) expr.Expr {
	return expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		if c, ok := x.(*expr.Column); ok {
			return &expr.Column{Name: c.Name, T: c.T}
		}
		return x
	})
}

func (b *builder) buildNumber(n *logical.Number) *stageOutput {
	s := b.buildWithPosition(n.Input)
	if s.hasPosition {
		s = b.gatherInOneTask(s)
	}
	s.addOperator(&Number{Epoch: n.EpochValue, BySplit: s.inFile && s.stage.Tasks > 1})
	s.cols = append(slices.Clip(s.cols), n.Epoch, n.Row)
	return s
}

func (b *builder) buildChunked(n *logical.Chunked) *stageOutput {
	s, cols := b.keepColumns(b.buildNode(n.Input), n.Feed.Out), n.Columns()
	s.addOperator(&Chunked{Body: b.buildBody(n.Body, cols), Out: typesOf(cols), Names: namesOf(cols)})
	return &stageOutput{stage: s.stage, op: s.op, cols: cols}
}

func (b *builder) buildViewScan(n *logical.ViewScan) *stageOutput {
	return b.buildLeaf(&ViewScan{
		Runs: n.Runs, State: n.State, Schema: n.Schema, Chosen: n.Chosen, Weighted: n.Weight != nil,
	}, n.Columns())
}
