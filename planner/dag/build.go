package dag

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/logical"
)

// Config holds the parameters that determine the shape of a graph.
type Config struct {
	Parallelism int   // maximum tasks per stage; at least 1
	SplitBytes  int64 // split size; a single-split source is read by one task
	TaskValues  int64 // minimum number of values per scan task in a light query (see isLight); 0 for no minimum
	Memory      int64 // query memory limit per process in bytes; 0 if unknown
	Expect      bool  // estimate row counts for EXPLAIN ANALYZE
}

// Build converts an optimized logical plan into a stage graph.
func Build(plan *logical.Sink, cfg Config) (*Graph, error) {
	return BuildContext(context.Background(), plan, cfg)
}

// BuildContext is like Build, but stops and returns the context's cause if ctx is done.
func BuildContext(ctx context.Context, plan *logical.Sink, cfg Config) (*Graph, error) {
	b := &builder{
		ctx: ctx, cfg: cfg, graph: &Graph{State: (*StateFiles)(plan.State)},
		plan: plan, shared: map[int]*stageOutput{},
		sizes: logical.NewSizes(plan),
	}
	b.sharedInputs = make(map[int]logical.Node, len(plan.Shared))
	for _, sh := range plan.Shared {
		b.sharedInputs[sh.ID] = sh.Input
	}
	s := b.buildWithPosition(plan.Input)
	if plan.Target == nil && !plan.Discard {
		s = b.gatherInOneTask(s)
		b.graph.Schema = plan.Schema()
		s.addOperator(&Result{Columns: b.positions(s, plan.Cols)})
	} else {
		b.buildFinalSink(s, plan)
	}
	for _, more := range plan.Beside {
		b.buildFinalSink(b.buildWithPosition(more.Input), more)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if b.err != nil {
		return nil, b.err
	}
	b.sortStages()
	return b.graph, b.graph.Check()
}

type builder struct {
	ctx          context.Context
	cfg          Config
	graph        *Graph
	plan         *logical.Sink
	shared       map[int]*stageOutput // outputs of the shared tables built so far, by ID
	sharedInputs map[int]logical.Node // inputs of plan.Shared, by ID
	sizes        *logical.Sizes
	probeTypes   chainTypes
	edges        int
	err          error
}

// A stageOutput describes the output of the last operator in a stage that is being built.
type stageOutput struct {
	stage         *Stage
	op            int
	cols          []logical.Column // output columns; replaced, never modified in place
	index         columnIndex      // index for lookups in the cols field
	inFile        bool             // rows are in the order of the source's splits
	hasPosition   bool             // an extra last column holds each row's file position
	partitionedBy []int            // IDs of the columns that the rows are partitioned by
}

func (b *builder) newStage(tasks int) *Stage {
	st := &Stage{ID: len(b.graph.Stages), Tasks: tasks}
	b.graph.Stages = append(b.graph.Stages, st)
	return st
}

// addOperator appends an operator to the stage.
func (s *stageOutput) addOperator(spec Spec) *stageOutput {
	op := Op{Spec: spec}
	if len(s.stage.Ops) > 0 {
		op.Inputs = []int{s.op}
	}
	s.stage.Ops = append(s.stage.Ops, op)
	s.op = len(s.stage.Ops) - 1
	return s
}

// positions returns the positions of cols in the output of s.
func (b *builder) positions(s *stageOutput, cols []logical.Column) []int {
	out := make([]int, len(cols))
	for i, c := range cols {
		out[i] = b.positionOf(s, c.ID, c.Name)
	}
	return out
}

// positionOf returns the position of a column in the output of s. A missing column is a bug in the
// plan, and Build reports it as an internal error.
func (b *builder) positionOf(s *stageOutput, id int, name string) int {
	at := s.position(id)
	if at < 0 {
		b.err = errkind.Internal.Errorf("internal: column %q (%d) is not in the input of its operator", name, id)
		return 0
	}
	return at
}

// A columnIndex speeds up lookups by ID in a wide output.
type columnIndex struct {
	of      []logical.Column
	at      map[int]int // nil until enough lookups justify building it
	lookups int
}

// fewColumns is the threshold for building an index. A linear search is cheaper up to this many
// columns or lookups.
const fewColumns = 32

func (s *stageOutput) position(id int) int {
	if len(s.cols) > fewColumns && (len(s.index.of) != len(s.cols) || &s.index.of[0] != &s.cols[0]) {
		s.index = columnIndex{of: s.cols}
	}
	if s.index.lookups++; len(s.cols) <= fewColumns || s.index.lookups <= fewColumns {
		for i := range s.cols {
			if s.cols[i].ID == id {
				return i
			}
		}
		return -1
	}
	if s.index.at == nil {
		s.index.at = make(map[int]int, len(s.cols))
		for i, c := range slices.Backward(s.cols) { // the first column with each ID wins
			s.index.at[c.ID] = i
		}
	}
	if at, ok := s.index.at[id]; ok {
		return at
	}
	return -1
}

// bindColumns replaces the column IDs in e with positions in the output of s.
func (b *builder) bindColumns(s *stageOutput, e expr.Expr) Expr {
	return Expr{expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		c, ok := x.(*expr.Column)
		if !ok {
			return x
		}
		return &expr.Column{ID: b.positionOf(s, c.ID, c.Name), Name: c.Name, T: c.T}
	})}
}

func (b *builder) sortKeys(s *stageOutput, keys []logical.SortKey) []SortKey {
	out := make([]SortKey, len(keys))
	for i, k := range keys {
		out[i] = SortKey{Column: b.positionOf(s, k.Column.ID, k.Column.Name), Desc: k.Desc, NullsFirst: k.NullsFirst}
	}
	return out
}

func typesOf(cols []logical.Column) []types.Type {
	out := make([]types.Type, len(cols))
	for i, c := range cols {
		out[i] = c.Type
	}
	return out
}

func namesOf(cols []logical.Column) []string {
	out := make([]string, len(cols))
	for i, c := range cols {
		out[i] = c.Name
	}
	return out
}

// addExchange ends the stage that produces s with edge e and starts a new stage with the given
// number of tasks.
func (b *builder) addExchange(s *stageOutput, tasks int, e Edge) *stageOutput {
	next := b.newStage(tasks)
	return b.addEdge(s, next, e)
}

// addEdge adds an edge from s to the given stage, and adds a Receive operator to that stage.
func (b *builder) addEdge(s *stageOutput, next *Stage, e Edge) *stageOutput {
	e.ID, e.To = b.edges, next.ID
	b.edges++
	s.stage.Outputs = append(s.stage.Outputs, e)
	next.Ops = append(next.Ops, Op{Spec: &Receive{Edge: e.ID, Types: typesOf(s.cols)}})
	return &stageOutput{stage: next, op: len(next.Ops) - 1, cols: s.cols, inFile: s.inFile && e.Kind == Forward}
}

// gatherInOneTask sends all rows to one task, preserving their order.
func (b *builder) gatherInOneTask(s *stageOutput) *stageOutput {
	if s.hasPosition {
		return b.mergeByPosition(s)
	}
	if s.stage.Tasks == 1 {
		return s
	}
	if s.inFile {
		return b.addExchange(s, 1, Edge{Kind: BySplit})
	}
	return b.addExchange(s, 1, Edge{Kind: Gather})
}

// sortStages puts producers before consumers.
func (b *builder) sortStages() {
	var order []*Stage
	seen := map[*Stage]bool{}
	producers := map[int][]*Stage{}
	for _, st := range b.graph.Stages {
		for _, e := range st.Outputs {
			producers[e.To] = append(producers[e.To], st)
		}
	}
	var visit func(*Stage)
	visit = func(st *Stage) {
		if seen[st] {
			return
		}
		seen[st] = true
		for _, p := range producers[st.ID] {
			visit(p)
		}
		order = append(order, st)
	}
	for _, st := range b.graph.Stages {
		visit(st)
	}
	at := map[int]int{}
	for i, st := range order {
		at[st.ID] = i
	}
	for _, st := range order {
		st.ID = at[st.ID]
		for i := range st.Outputs {
			st.Outputs[i].To = at[st.Outputs[i].To]
		}
	}
	b.graph.Stages = order
}

// buildNode builds the operators for a logical plan node and its inputs.
func (b *builder) buildNode(n logical.Node) *stageOutput {
	return b.noteExpectedRows(n, b.buildOperator(n))
}

// noteExpectedRows records the estimated row count of n in its last operator.
func (b *builder) noteExpectedRows(n logical.Node, s *stageOutput) *stageOutput {
	if b.cfg.Expect && b.err == nil {
		s.stage.Ops[s.op].Expected = max(1, b.sizes.Rows(n))
	}
	return s
}

func (b *builder) buildLeaf(spec Spec, cols []logical.Column) *stageOutput {
	s := &stageOutput{stage: b.newStage(1), cols: cols}
	return s.addOperator(spec)
}

// keepColumns projects s to exactly the given columns, in order.
func (b *builder) keepColumns(s *stageOutput, cols []logical.Column) *stageOutput {
	at := b.positions(s, cols)
	if !slices.Equal(at, firstIntegers(len(s.cols))) {
		s.addOperator(projectPositions(cols, at))
	}
	s.cols = cols
	return s
}

func firstIntegers(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}

// addProject adds a projection, keeping any position column last.
func (b *builder) addProject(s *stageOutput, n *logical.Project) *stageOutput {
	cols, exprs := n.Columns(), []Expr{}
	for _, it := range n.Items {
		exprs = append(exprs, b.bindColumns(s, it.Expr))
	}
	if last := len(s.cols) - 1; s.hasPosition {
		cols, exprs = append(cols, s.cols[last]), append(exprs, columnAt(last, s.cols[last]))
	}
	s.cols = cols
	return s.addOperator(&Project{Exprs: exprs, Names: namesOf(cols)})
}

// columnAt returns an expression that reads c at the given position.
func columnAt(at int, c logical.Column) Expr {
	return Expr{&expr.Column{ID: at, Name: c.Name, T: c.Type}}
}

// projectPositions returns a projection that reads each of cols from the corresponding position.
func projectPositions(cols []logical.Column, at []int) *Project {
	p := &Project{Exprs: []Expr{}, Names: namesOf(cols)}
	for i, c := range cols {
		p.Exprs = append(p.Exprs, columnAt(at[i], c))
	}
	return p
}

func identityProject(cols []logical.Column) *Project {
	return projectPositions(cols, firstIntegers(len(cols)))
}

// addMultiInput adds a stage that starts with a multi-input operator. Each input is connected by a
// copy of edge e.
func (b *builder) addMultiInput(spec Spec, tasks int, e Edge, inputs ...*stageOutput) *stageOutput {
	next, op := b.newStage(tasks), Op{Spec: spec}
	for _, in := range inputs {
		op.Inputs = append(op.Inputs, b.addEdge(in, next, e).op)
	}
	next.Ops = append(next.Ops, op)
	return &stageOutput{stage: next, op: len(next.Ops) - 1, cols: inputs[0].cols}
}
