package dag

import (
	"fmt"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/prefix"
)

// Limits on the size of a graph, far above anything that the planner produces.
const (
	maxTasks   = 4096
	maxStages  = 100_000
	maxColumns = 1 << 21 // total over all operators, which can be quadratic in the graph's encoded size
	maxPaths   = 1 << 22 // limit on pairs of stages in which one is upstream of the other
)

// Check verifies that the graph is well formed: all references are valid, every column has the type
// that its reader expects, every edge has a sender and a receiver, and the stages are in
// topological order. A graph that passes Check is safe to run.
func (g *Graph) Check() error { return g.check(func(int, []types.Type) {}) }

// CheckWidths is like Check, but also returns the number of values per output row of each operator,
// indexed by stage.
func (g *Graph) CheckWidths() ([][]int, error) {
	widths := make([][]int, len(g.Stages))
	return widths, g.check(func(stage int, columns []types.Type) {
		width := len(columns)
		for i := range columns {
			if len(columns[i].Fields) > 0 {
				width += columns[i].ValuesPerRow() - 1
			}
		}
		widths[stage] = append(widths[stage], width)
	})
}

// check validates the graph and calls the visit callback with the output column types of each
// operator, in order.
func (g *Graph) check(visit func(stage int, columns []types.Type)) error {
	if len(g.Stages) == 0 || len(g.Stages) > maxStages {
		return fmt.Errorf("invalid number of stages in a graph: %d", len(g.Stages))
	}
	c := &graphChecker{g: g, visit: visit, arriving: map[int][]types.Type{}, edges: map[int]edgeEnd{}}
	for i, st := range g.Stages {
		if st == nil {
			return fmt.Errorf("stage %d is missing", i)
		}
		if err := c.checkStage(i, st); err != nil {
			return fmt.Errorf("stage %d: %w", i, err)
		}
	}
	for id, e := range c.edges {
		if !e.received {
			return fmt.Errorf("edge %d has no receiver", id)
		}
	}
	if err := g.checkSpools(); err != nil {
		return err
	}
	if err := g.checkInputs(); err != nil {
		return err
	}
	if c.results > 1 || (c.results == 0) != (g.Schema == nil) {
		return fmt.Errorf("got %d results for a schema of %d columns", c.results, len(g.Schema))
	}
	return nil
}

type edgeEnd struct {
	to       int
	kind     Kind
	tasks    int // number of producer tasks
	received bool
}

type graphChecker struct {
	joined   prefix.Buffer[types.Type]
	g        *Graph
	stage    *Stage         // stage of the operator being checked
	inputs   [][]types.Type // column types of the inputs of the operator being checked
	visit    func(stage int, columns []types.Type)
	edges    map[int]edgeEnd
	arriving map[int][]types.Type
	columns  int
	results  int
}

func (c *graphChecker) checkStage(i int, st *Stage) error {
	if st.ID != i {
		return fmt.Errorf("unexpected ID %d", st.ID)
	}
	if st.Tasks < 1 || st.Tasks > maxTasks {
		return fmt.Errorf("invalid number of tasks in a stage: %d", st.Tasks)
	}
	if len(st.Ops) == 0 {
		return fmt.Errorf("no operators")
	}
	read := make([]bool, len(st.Ops))
	out := make([][]types.Type, len(st.Ops))
	for j, op := range st.Ops {
		var inputs [][]types.Type
		for _, in := range op.Inputs {
			if in < 0 || in >= j || read[in] {
				return fmt.Errorf("operator %d cannot read operator %d", j, in)
			}
			read[in] = true
			inputs = append(inputs, out[in])
		}
		ts, err := c.checkOperator(st, op.Spec, inputs)
		if err != nil {
			return fmt.Errorf("operator %d: %w", j, err)
		}
		out[j] = ts
		if c.columns += len(ts); c.columns > maxColumns {
			return fmt.Errorf("operators have more than %d columns in total", maxColumns)
		}
		c.visit(i, ts)
	}
	for j := range st.Ops[:len(st.Ops)-1] {
		if !read[j] {
			return fmt.Errorf("output of operator %d is unused", j)
		}
	}
	last := len(st.Ops) - 1
	ends := false
	switch st.Ops[last].Spec.(type) {
	case *Sink, *Result, *Discard:
		ends = true
	}
	if ends != (len(st.Outputs) == 0) {
		return fmt.Errorf("cannot have %d outputs after %s", len(st.Outputs), Name(st.Ops[last].Spec))
	}
	for _, e := range st.Outputs {
		if err := c.checkEdge(i, st, e, out[last]); err != nil {
			return fmt.Errorf("edge %d: %w", e.ID, err)
		}
	}
	return nil
}

func (c *graphChecker) checkEdge(i int, st *Stage, e Edge, available []types.Type) error {
	if _, dup := c.edges[e.ID]; dup {
		return fmt.Errorf("duplicate edge ID")
	}
	if e.To <= i || e.To >= len(c.g.Stages) || c.g.Stages[e.To] == nil {
		return fmt.Errorf("invalid destination stage %d", e.To)
	}
	tasks := c.g.Stages[e.To].Tasks
	if e.Spool && e.Kind != Forward {
		return fmt.Errorf("cannot use a spool on %s", e.Kind)
	}
	switch e.Kind {
	case Forward:
		if tasks != st.Tasks {
			return fmt.Errorf("cannot forward from %d tasks to %d", st.Tasks, tasks)
		}
	case Gather, BySplit, Merge:
		if tasks != 1 {
			return fmt.Errorf("invalid exchange: %s to %d tasks", e.Kind, tasks)
		}
	case Hash, KeyGroup, Broadcast, Rebalance:
	default:
		return fmt.Errorf("unknown exchange %q", e.Kind)
	}
	if err := checkPositions(e.Keys, len(available)); err != nil {
		return err
	}
	if err := checkSortKeys(e.Sort, available); err != nil {
		return err
	}
	if e.Kind == Merge && len(e.Sort) == 0 || e.Kind == KeyGroup && len(e.Keys) == 0 || e.Kind == Hash &&
		len(e.Keys) == 0 && len(available) > 0 {
		return fmt.Errorf("%s exchange has no keys", e.Kind)
	}
	c.edges[e.ID] = edgeEnd{to: e.To, kind: e.Kind, tasks: st.Tasks}
	c.arriving[e.ID] = available
	return nil
}

func checkPositions(cols []int, width int) error {
	for _, c := range cols {
		if c < 0 || c >= width {
			return fmt.Errorf("column %d is out of range for %d columns", c, width)
		}
	}
	return nil
}

func checkSortKeys(keys []SortKey, available []types.Type) error {
	for _, k := range keys {
		if err := checkPositions([]int{k.Column}, len(available)); err != nil {
			return err
		}
	}
	return nil
}

func checkOutputColumns(cols []int, schema types.Schema, in []types.Type) error {
	if err := checkPositions(cols, len(in)); err != nil {
		return err
	}
	if len(cols) != len(schema) {
		return fmt.Errorf("got %d columns for a schema of %d", len(cols), len(schema))
	}
	for i, col := range cols {
		if !in[col].Equal(schema[i].Type) {
			return fmt.Errorf("column %q is %s, not %s", schema[i].Name, in[col], schema[i].Type)
		}
	}
	return nil
}

func checkSameTypes(a, b []types.Type) error {
	if len(a) != len(b) {
		return fmt.Errorf("got %d columns, want %d", len(b), len(a))
	}
	for i := range a {
		if !a[i].Equal(b[i]) {
			return fmt.Errorf("column %d is %s, not %s", i, b[i], a[i])
		}
	}
	return nil
}

func checkCondition(e *Expr, in []types.Type) error {
	if e.Expr == nil {
		return fmt.Errorf("missing condition")
	}
	if e.Type().Kind != types.Bool {
		return fmt.Errorf("condition must be BOOL, not %s", e.Type())
	}
	return checkExpr(e.Expr, in)
}

func checkExprs(list []Expr, in []types.Type) ([]types.Type, error) {
	out := make([]types.Type, len(list))
	for i, e := range list {
		if e.Expr == nil {
			return nil, fmt.Errorf("missing expression")
		}
		if err := checkExpr(e.Expr, in); err != nil {
			return nil, err
		}
		out[i] = e.Type()
	}
	return out, nil
}

// checkExpr checks that every column that e reads exists in the input and has the expected type.
func checkExpr(e expr.Expr, in []types.Type) (err error) {
	expr.Walk(e, func(x expr.Expr) bool {
		c, ok := x.(*expr.Column)
		if !ok || err != nil {
			return err == nil
		}
		switch {
		case c.ID < 0 || c.ID >= len(in):
			err = fmt.Errorf("column %d is out of range for %d columns", c.ID, len(in))
		case !in[c.ID].Equal(c.T):
			err = fmt.Errorf("column %d is %s, not %s", c.ID, in[c.ID], c.T)
		}
		return err == nil
	})
	return err
}

func (c *graphChecker) checkOperator(st *Stage, s Spec, in [][]types.Type) ([]types.Type, error) {
	if s == nil {
		return nil, fmt.Errorf("missing spec")
	}
	t := typeOf(s)
	if t == nil {
		return nil, fmt.Errorf("unknown operator %T", s)
	}
	if len(in) != t.inputs && (t.inputs != oneOrMore || len(in) == 0) {
		return nil, fmt.Errorf("cannot run %s with %d inputs", t.name, len(in))
	}
	c.stage, c.inputs = st, in
	if len(in) == 0 {
		return s.check(c, nil)
	}
	return s.check(c, in[0])
}
