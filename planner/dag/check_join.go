package dag

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

func (c *graphChecker) checkJoin(s *Join, probe, build []types.Type) ([]types.Type, error) {
	switch s.Kind {
	case InnerJoin, LeftJoin, RightJoin, FullJoin, Single, SemiJoin, AntiJoin, MarkJoin:
	default:
		return nil, fmt.Errorf("unknown join %q", s.Kind)
	}
	if len(s.Probe) != len(s.Build) || len(s.NullSafe) != len(s.Probe) {
		return nil, fmt.Errorf("a join of %d keys with %d", len(s.Probe), len(s.Build))
	}
	if s.In && (s.Kind != MarkJoin || len(s.Probe) == 0 || s.NullSafe[0] || slices.Contains(s.NullSafe[1:], false)) {
		return nil, fmt.Errorf("a %s join for IN", s.Kind)
	}
	if err := checkSameTypes(probe, s.ProbeTypes); err != nil {
		return nil, fmt.Errorf("probe side: %w", err)
	}
	if err := checkSameTypes(build, s.BuildTypes); err != nil {
		return nil, fmt.Errorf("build side: %w", err)
	}
	if err := checkPositions(s.Probe, len(probe)); err != nil {
		return nil, err
	}
	if err := checkPositions(s.Build, len(build)); err != nil {
		return nil, err
	}
	for i, p := range s.Probe {
		if !probe[p].Equal(build[s.Build[i]]) {
			return nil, fmt.Errorf("a join of %s with %s", probe[p], build[s.Build[i]])
		}
	}
	if s.Residual != nil {
		if err := c.checkCondition(s.Residual, slices.Concat(probe, build)); err != nil {
			return nil, err
		}
	}
	var added []types.Type // follow the probe side's columns
	switch {
	case s.Kind.Pairs():
		added = build
	case s.Kind == MarkJoin:
		added = []types.Type{types.BOOL}
	}
	if err := checkPositions(s.Out, len(probe)+len(added)); err != nil {
		return nil, err
	}
	same := 0 // leading columns that are passed on in place
	for same < min(len(probe), len(s.Out)) && s.Out[same] == same {
		same++
	}
	rest := make([]types.Type, 0, len(s.Out)-same)
	for _, at := range s.Out[same:] {
		if at < len(probe) {
			rest = append(rest, probe[at])
		} else {
			rest = append(rest, added[at-len(probe)])
		}
	}
	return c.joined.Extend(probe[:same], rest...), nil
}

func describeJoin(s *Join, probe, build []string) string {
	var sb strings.Builder
	fmt.Fprintf(&sb, "%s join", s.Kind)
	for i := range s.Probe {
		op := "="
		if s.NullSafe[i] {
			op = "is"
		}
		sb.WriteString(map[bool]string{true: " on ", false: ", "}[i == 0])
		fmt.Fprintf(&sb, "probe %s %s build %s", columnLabel(probe, s.Probe[i]), op, columnLabel(build, s.Build[i]))
	}
	if r := s.ParseRange(); r != nil {
		sb.WriteString(r.describe())
	} else if s.Residual != nil {
		sb.WriteString(" where " + expr.String(s.Residual.Expr))
	}
	return sb.String()
}

// checkSpools refuses a graph that can come to a stop: where two roads lead
// from one stage to an operator that leaves one input waiting for the other,
// the stage must not be held up by the one that waits.
//
// Such roads part at a stage with several outputs, and that stage is held up only through an output
// without a spool. Only these stages are tracked, so the check is linear for most graphs.
func (g *Graph) checkSpools() error {
	arriving := map[int]upstream{} // by edge
	tracked := 0
	for _, st := range g.Stages {
		of := make([]upstream, len(st.Ops))
		for j, op := range st.Ops {
			if r, ok := op.Spec.(*Receive); ok {
				of[j] = arriving[r.Edge]
			}
			order := op.InputOrder()
			for i, in := range op.Inputs {
				if order != nil {
					in = op.Inputs[order[i]]
					for id := range of[in].waiting {
						if of[j].all[id] {
							return fmt.Errorf("stage %d: operator %d waits for stage %d twice, without a spool", st.ID, j, id)
						}
					}
				}
				of[j].absorb(of[in])
			}
		}
		out := of[len(of)-1]
		if len(st.Outputs) > 1 && slices.ContainsFunc(st.Outputs, func(e Edge) bool { return !e.Spool }) {
			out.absorb(upstream{all: map[int]bool{st.ID: true}, waiting: map[int]bool{st.ID: true}})
		}
		for _, e := range st.Outputs {
			if tracked += len(out.all); tracked > maxPaths {
				return fmt.Errorf("too many stages depend on each other (more than %d pairs); split the query into several statements", maxPaths)
			}
			sent := upstream{all: maps.Clone(out.all)}
			if !e.Spool {
				sent.waiting = maps.Clone(out.waiting)
			}
			arriving[e.ID] = sent
		}
	}
	return nil
}

// upstream has the tracked stages whose rows reach an operator, and those that wait when it does.
type upstream struct{ all, waiting map[int]bool }

// absorb adds the stages of other, which must not be used afterwards.
func (u *upstream) absorb(other upstream) {
	u.all, u.waiting = mergeSets(u.all, other.all), mergeSets(u.waiting, other.waiting)
}

func mergeSets(a, b map[int]bool) map[int]bool {
	if len(a) < len(b) {
		a, b = b, a
	}
	maps.Copy(a, b)
	return a
}
