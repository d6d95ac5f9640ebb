package queryjobs

import (
	"reflect"
	"testing"

	"github.com/rainsql/rainsql/cluster/link"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestCountTasks compares countTasks with a brute-force count of each server's tasks and task
// pairs.
func TestCountTasks(t *testing.T) {
	servers := []state.ID{{1}, {2}, {3}}
	var slots []state.Holder
	for _, i := range []int{0, 1, 1, 2, 0, 2, 2} {
		slots = append(slots, state.Holder{Node: servers[i]})
	}
	distinct, result := []dag.Op{{Spec: &dag.Distinct{}}}, []dag.Op{{Spec: &dag.Result{}}}
	g := &dag.Graph{Stages: []*dag.Stage{
		{ID: 0, Tasks: 9, Ops: distinct, Outputs: []dag.Edge{{ID: 0, To: 1, Kind: dag.Hash}}},
		{ID: 1, Tasks: 5, Ops: distinct,
			Outputs: []dag.Edge{{ID: 1, To: 2, Kind: dag.Forward}, {ID: 2, To: 3, Kind: dag.Gather}}},
		{ID: 2, Tasks: 5, Ops: distinct, Outputs: []dag.Edge{{ID: 3, To: 3, Kind: dag.Gather}}},
		{ID: 3, Tasks: 1, Ops: result},
	}}
	p := newPlacement(g, slots, servers[0])
	for _, server := range servers {
		want, tasks := int64(0), int64(0)
		for _, st := range g.Stages {
			for i := range st.Tasks {
				if p.serverOf(st.ID, i) == server {
					tasks++
				}
			}
			for _, e := range st.Outputs {
				for i := range st.Tasks {
					for k := range g.Stages[e.To].Tasks {
						if e.Kind != dag.Forward && (p.serverOf(st.ID, i) == server || p.serverOf(e.To, k) == server) {
							want++
						}
					}
				}
			}
		}
		if all, got := p.countTasks(server); got != want || want == 0 || all != tasks {
			t.Errorf("%x: %d tasks with %d ways, not %d with %d", server[:1], all, got, tasks, want)
		}
	}
}

// TestPlacement checks that tasks are assigned round-robin, forward edges are colocated,
// single-task stages are spread out, and the result runs on the gateway.
func TestPlacement(t *testing.T) {
	a, b, c, gateway := state.ID{1}, state.ID{2}, state.ID{3}, state.ID{9}
	distinct, result := []dag.Op{{Spec: &dag.Distinct{}}}, []dag.Op{{Spec: &dag.Result{}}}
	g := &dag.Graph{Stages: []*dag.Stage{
		{ID: 0, Tasks: 4, Ops: distinct, Outputs: []dag.Edge{{ID: 0, To: 3, Kind: dag.Hash}}},
		{ID: 1, Tasks: 1, Ops: distinct, Outputs: []dag.Edge{{ID: 1, To: 3, Kind: dag.Hash}}},
		{ID: 2, Tasks: 1, Ops: distinct, Outputs: []dag.Edge{{ID: 2, To: 4, Kind: dag.Forward}}},
		{ID: 3, Tasks: 2, Ops: distinct, Outputs: []dag.Edge{{ID: 3, To: 5, Kind: dag.Gather}}},
		{ID: 4, Tasks: 1, Ops: distinct, Outputs: []dag.Edge{{ID: 4, To: 5, Kind: dag.Gather}}},
		{ID: 5, Tasks: 1, Ops: result},
	}}
	p := newPlacement(g, []state.Holder{{Node: a}, {Node: b}, {Node: c}}, gateway)
	want := [][]state.ID{{a, b, c, a}, {a}, {b}, {a, b}, {b}, {gateway}}
	for _, st := range g.Stages {
		var got []state.ID
		for i := range st.Tasks {
			got = append(got, p.serverOf(st.ID, i))
		}
		if !reflect.DeepEqual(got, want[st.ID]) {
			t.Errorf("stage %d is on %v, not %v", st.ID, got, want[st.ID])
		}
	}
	if got := p.servers(); !reflect.DeepEqual(got, []state.ID{a, b, c, gateway}) {
		t.Errorf("all servers: %v", got)
	}
	if got := p.serversOf(g.Stages[0]); !reflect.DeepEqual(got, []state.ID{a, b, c}) {
		t.Errorf("servers of a stage: %v", got)
	}
	from, edge, ok := p.findEdge(0)
	if !ok || from != g.Stages[0] || edge.To != 3 {
		t.Errorf("edge 0: %v, %v", edge, ok)
	}
	if from, edge, ok := p.findEdge(4); !ok || from != g.Stages[4] || edge.To != 5 {
		t.Errorf("edge 4: %v, %v", edge, ok)
	}
	if _, _, ok := p.findEdge(5); ok {
		t.Error("there is an edge too many")
	}
	for _, tt := range []struct {
		producers, consumers state.ID
		want                 []link.Pair
	}{
		{a, b, []link.Pair{{Producer: 0, Consumer: 1}, {Producer: 3, Consumer: 1}}},
		{c, a, []link.Pair{{Producer: 2, Consumer: 0}}}, {a, c, nil}, {gateway, a, nil},
	} {
		if got := p.taskPairs(from, edge, tt.producers, tt.consumers); !reflect.DeepEqual(got, tt.want) {
			t.Errorf("from %s to %s: %v, not %v", tt.producers.Short(), tt.consumers.Short(), got, tt.want)
		}
	}
	if got := slotsNeeded(g); got != 4 {
		t.Errorf("%d slots", got)
	}
	if g.Stages[1].Tasks = state.MaxSlots + 1; slotsNeeded(g) != state.MaxSlots {
		t.Errorf("%d slots of %d", slotsNeeded(g), state.MaxSlots)
	}
}
