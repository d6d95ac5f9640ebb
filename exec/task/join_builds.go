package task

import (
	"slices"

	"github.com/rainsql/rainsql/exec/operators/join"
	"github.com/rainsql/rainsql/planner/dag"
)

// An operatorID identifies an operator by its stage and index.
type operatorID struct{ stage, op int }

// newJoin creates a join operator. If the build side is broadcast, the tasks in this process share
// one in-memory copy. A retry builds a separate copy.
func (r *execution) newJoin(st *dag.Stage, op int, s *dag.Join, isRetry bool) *join.Join {
	at := operatorID{st.ID, op}
	together := !isRetry && !s.In && !s.Kind.KeepsBuild() && s.ParseRange() == nil &&
		r.receivesBroadcast(st, st.Ops[op].Inputs[1])
	j := join.New(s, !together && r.isHashPartitioned(st, st.Ops[op].Inputs[0]))
	if !isRetry {
		j.SetKeyBounds(r.keys[at])
	}
	if together {
		shared, made := r.builds[at]
		if !made {
			shared = join.NewSharedBuild()
			r.builds[at] = shared
		}
		j.ShareBuild(shared, !made)
	}
	return j
}

// receivesBroadcast reports whether an operator is the receiver of a broadcast exchange.
func (r *execution) receivesBroadcast(st *dag.Stage, at int) bool {
	return r.isEndOfExchange(st, at, dag.Broadcast)
}

// isHashPartitioned reports whether an operator's rows come from a hash exchange, and the next
// stage does not rely on their order.
func (r *execution) isHashPartitioned(st *dag.Stage, at int) bool {
	if slices.ContainsFunc(st.Outputs, func(e dag.Edge) bool { return e.Kind == dag.Merge || e.Kind == dag.BySplit }) {
		return false
	}
	for len(st.Ops[at].Inputs) == 1 {
		at = st.Ops[at].Inputs[0]
	}
	return r.isEndOfExchange(st, at, dag.Hash)
}

// isEndOfExchange reports whether an operator is the receiver of an exchange of the given kind.
func (r *execution) isEndOfExchange(st *dag.Stage, at int, kind dag.Kind) bool {
	from, ok := st.Ops[at].Spec.(*dag.Receive)
	return ok && r.edges[from.Edge].Kind() == kind
}
