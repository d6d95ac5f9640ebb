package dag

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Mode specifies which phase of an aggregation an Aggregate performs.
type Mode string

// These are the aggregation modes. Whole turns rows into results in one step. Partial turns rows
// into keys and states. Final turns states into results. Combine merges several states into one.
const (
	Whole   Mode = "whole"
	Partial Mode = "partial"
	Final   Mode = "final"
	Combine Mode = "combine"
)

// ReadsStates reports whether the input consists of states from an earlier phase.
func (m Mode) ReadsStates() bool { return m == Final || m == Combine }

// GivesStates reports whether the output consists of states for a later aggregation phase.
func (m Mode) GivesStates() bool { return m == Partial || m == Combine }

// Aggregate groups rows. In Final and Combine mode, the first len(Keys) input columns are the keys
// and the rest are the states of each aggregate in turn. Keys then refers to those columns.
type Aggregate struct {
	Mode  Mode     `json:"mode"`
	Keys  []Expr   `json:"keys"`
	Aggs  []Agg    `json:"aggs"`
	Names []string `json:"names"` // key names, followed by aggregate names
}

// OnlyCountsRows reports whether the aggregate needs only the number of input rows.
func (s *Aggregate) OnlyCountsRows() bool {
	for _, agg := range s.Aggs {
		if agg.Fn != "count" || agg.Distinct || len(agg.Inputs()) > 0 || agg.Filter != nil {
			return false
		}
	}
	return len(s.Keys) == 0 && !s.Mode.ReadsStates()
}

// OnlyNeedsExtremes reports whether the aggregate needs only the minimum and the maximum of its
// input columns.
func (s *Aggregate) OnlyNeedsExtremes() bool {
	for _, agg := range s.Aggs {
		if agg.Fn != "min" && agg.Fn != "max" || len(agg.Inputs()) != 1 || agg.Filter != nil {
			return false
		}
		if _, isColumn := agg.Args[0].(*expr.Column); !isColumn {
			return false
		}
	}
	return len(s.Keys) == 0 && !s.Mode.ReadsStates()
}

func (s *Aggregate) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if len(s.Names) != len(s.Keys)+len(s.Aggs) {
		return nil, fmt.Errorf("got %d names for %d columns", len(s.Names), len(s.Keys)+len(s.Aggs))
	}
	out, err := checkExprs(s.Keys, in)
	if err != nil {
		return nil, err
	}
	at := len(s.Keys)
	for _, a := range s.Aggs {
		if a.AggCall == nil {
			return nil, fmt.Errorf("missing aggregate function")
		}
		states := a.StateTypes()
		if s.Mode.ReadsStates() {
			if at+len(states) > len(in) {
				return nil, fmt.Errorf("missing state columns for %s", a.Fn)
			}
			if err := checkSameTypes(states, in[at:at+len(states)]); err != nil {
				return nil, err
			}
			at += len(states)
		}
		if s.Mode.GivesStates() {
			out = append(out, states...)
		} else {
			out = append(out, a.T)
		}
		if s.Mode.ReadsStates() {
			continue
		}
		for _, e := range a.Exprs() {
			if err := checkExpr(e, in); err != nil {
				return nil, err
			}
		}
	}
	if s.Mode.ReadsStates() && at != len(in) {
		return nil, fmt.Errorf("%d extra columns after the states", len(in)-at)
	}
	if s.Mode != Whole && !s.Mode.ReadsStates() && !s.Mode.GivesStates() {
		return nil, fmt.Errorf("unknown mode %q", s.Mode)
	}
	return out, nil
}

func (s *Aggregate) describe(inputNames) string {
	var sb strings.Builder
	fmt.Fprintf(&sb, "aggregate (%s)", s.Mode)
	for i, a := range s.Aggs {
		if i > 0 {
			sb.WriteByte(',')
		}
		text, name := expr.AggString(a.AggCall), s.Names[len(s.Keys)+i]
		sb.WriteString(" " + text)
		if text != name {
			sb.WriteString(" AS " + name)
		}
	}
	for i, k := range s.Keys {
		sb.WriteString(map[bool]string{true: " by ", false: ", "}[i == 0])
		sb.WriteString(expr.String(k.Expr))
		if expr.String(k.Expr) != s.Names[i] {
			sb.WriteString(" AS " + s.Names[i])
		}
	}
	return sb.String()
}

func (s *Aggregate) columnNames(inputNames) []string {
	if s.Mode.GivesStates() { // the state columns after the keys are unnamed
		return s.Names[:min(len(s.Keys), len(s.Names))]
	}
	return s.Names
}
