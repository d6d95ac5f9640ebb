package dag

import (
	"fmt"
	"maps"
	"slices"
)

// checkSpools rejects a graph that can deadlock. If two paths lead from one stage to an operator
// that reads its inputs one after the other, the path to the later input must not be able to block
// that stage.
//
// Such paths diverge at a stage with several outputs, and only an output without a spool can block
// that stage. Tracking only such stages keeps the check linear for most graphs.
func (g *Graph) checkSpools() error {
	arriving := map[int]upstream{} // keyed by edge ID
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
							return fmt.Errorf("stage %d: operator %d waits for stage %d twice, which requires a spool",
								st.ID, j, id)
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
				return fmt.Errorf("too many stages depend on each other (more than %d pairs); "+
					"split the query into several statements", maxPaths)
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

// upstream holds the tracked stages whose rows reach an operator. It also records which of them
// block when the operator stops reading.
type upstream struct{ all, waiting map[int]bool }

// absorb merges the stages of another upstream into the receiver. The other upstream must not be
// used afterward.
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
