package dag

import (
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

func (b *builder) buildAggregate(n *logical.Aggregate) *stageOutput {
	if n.ValuesFirst {
		return b.aggregateDistinctValues(n)
	}
	return b.addAggregate(b.aggregateInput(n), n)
}

// addAggregate adds the operators for n after s.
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

// newAggregateSpec returns the spec for a single-phase aggregation.
func (b *builder) newAggregateSpec(s *stageOutput, n *logical.Aggregate) *Aggregate {
	spec := &Aggregate{Mode: Whole, Keys: []Expr{}, Aggs: []Agg{}, Names: namesOf(n.Columns())}
	for _, k := range n.Keys {
		spec.Keys = append(spec.Keys, b.bindColumns(s, k.Expr))
	}
	for _, a := range n.Aggs {
		spec.Aggs = append(spec.Aggs, Agg{
			a.Call.Rewrite(func(e expr.Expr) expr.Expr { return b.bindColumns(s, e).Expr }),
		})
	}
	return spec
}

// aggregateInTwoSteps aggregates partially in each task and merges the groups after an exchange.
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

// aggregatePartially adds the Partial phase, which turns rows into states.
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

// forStates returns a copy of s that reads the output of aggregatePartially in the given mode.
func (s *Aggregate) forStates(n *logical.Aggregate, mode Mode) *Aggregate {
	next := *s
	next.Mode, next.Keys = mode, []Expr{}
	for i, k := range n.Keys {
		next.Keys = append(next.Keys, Expr{&expr.Column{ID: i, Name: k.Name, T: k.Type}})
	}
	return &next
}

// exchangeByKeys sends rows with equal keys to the same task. It first computes any keys that are
// not plain columns.
func (b *builder) exchangeByKeys(s *stageOutput, spec *Aggregate) *stageOutput {
	p := identityProject(s.cols)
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

// aggregateInput builds the input of an aggregate, preserving row order if the aggregate depends on
// it.
func (b *builder) aggregateInput(n *logical.Aggregate) *stageOutput {
	if !slices.ContainsFunc(n.Aggs, func(a logical.AggItem) bool { return a.Call.Ordered() }) {
		return b.buildNode(n.Input)
	}
	s := b.buildWithPosition(n.Input)
	if s.hasPosition {
		s = b.gatherInOneTask(s)
	}
	return s
}

// aggregateDistinctValues builds an aggregation in which DISTINCT aggregates do not need a set of
// values per group. Instead, rows are first grouped by the keys and the argument, so that each
// value occurs once. Each distinct argument gets its own branch, and the non-DISTINCT aggregates
// share another. Every branch outputs states for all aggregates, with empty states for those that
// belong to other branches.
func (b *builder) aggregateDistinctValues(n *logical.Aggregate) *stageOutput {
	s := b.buildNode(n.Input)
	last, parallel := b.newAggregateSpec(s, n.WithoutDistinct()), s.stage.Tasks > 1
	tasks, edge := b.cfg.Parallelism, Edge{Kind: Hash, Keys: firstIntegers(len(n.Keys))}
	switch {
	case !parallel:
		tasks, edge = 1, Edge{Kind: Forward, Spool: true}
	case len(n.Keys) == 0:
		tasks, edge = 1, Edge{Kind: Gather}
	}
	branches := n.DistinctBranches()
	if len(branches) == 1 {
		if s = b.distinctBranch(s, n, branches[0]); parallel {
			s = b.addExchange(s, tasks, edge)
		}
	} else {
		var parts []*stageOutput
		for _, of := range branches {
			parts = append(parts, b.distinctBranch(b.addEdge(s, b.newStage(s.stage.Tasks), Edge{Kind: Forward}), n, of))
		}
		// Reading the branches in order keeps the group order stable for small files.
		s = b.addMultiInput(&Union{InOrder: !parallel}, tasks, edge, parts...)
	}
	s.addOperator(last.forStates(n, Final))
	s.cols = n.Columns()
	return s
}

// distinctBranch builds the branch for all aggregates that have the same DISTINCT argument as the
// given aggregate. If the given aggregate is not DISTINCT, it builds the branch for all
// non-DISTINCT aggregates.
func (b *builder) distinctBranch(s *stageOutput, n *logical.Aggregate, one *expr.AggCall) *stageOutput {
	states := *n.WithoutDistinct()
	if one.Distinct {
		if one.Filter != nil {
			s.addOperator(&Filter{Cond: b.bindColumns(s, one.Filter)})
		}
		value := logical.Item{
			Column: logical.Column{ID: -1, Name: expr.String(one.Args[0]), Type: one.Args[0].Type()}, Expr: one.Args[0],
		}
		s = b.addAggregate(s, &logical.Aggregate{Keys: append(slices.Clone(n.Keys), value), Partial: true})
		states.Keys = nil
		for _, k := range n.Keys {
			states.Keys = append(states.Keys, logical.Item{Column: k.Column, Expr: k.Ref()})
		}
		for i, a := range states.Aggs {
			states.Aggs[i].Call = a.Call.Rewrite(func(expr.Expr) expr.Expr { return value.Ref() })
			states.Aggs[i].Call.Filter = nil
		}
	}
	for i, a := range n.Aggs {
		if !logical.SameValues(a.Call, one) {
			states.Aggs[i].Call = withoutRows(a.Call)
		}
	}
	return b.aggregatePartially(s, &states, b.newAggregateSpec(s, &states))
}

// withoutRows returns a copy of c whose filter rejects every row.
func withoutRows(c *expr.AggCall) *expr.AggCall {
	out := c.Rewrite(func(e expr.Expr) expr.Expr {
		if _, constant := e.(*expr.Literal); constant {
			return e
		}
		return expr.Null(e.Type())
	})
	out.Distinct, out.Filter = false, expr.Constant(false)
	return out
}
