package queryjobs

import (
	"slices"

	"github.com/rainsql/rainsql/cluster/link"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/planner/dag"
)

// A taskPlacement maps the tasks of a graph to servers. Every server computes the same placement
// from the graph and the attempt's slots.
type taskPlacement struct {
	graph   *dag.Graph
	slots   []state.ID
	gateway state.ID
	// firstSlot holds the slot of each stage's first task, or -1 if the stage runs on the gateway.
	// The remaining tasks are assigned round-robin.
	firstSlot []int
}

// newPlacement assigns the tasks of a graph to slots. Task i has the same slot in every multi-task
// stage, and stages connected by a forward edge are colocated task by task. Single-task stages are
// spread across the slots, and stages that return rows to the caller run on the gateway.
func newPlacement(g *dag.Graph, slots []state.Holder, gateway state.ID) *taskPlacement {
	p := &taskPlacement{graph: g, gateway: gateway, firstSlot: make([]int, len(g.Stages))}
	for _, h := range slots {
		p.slots = append(p.slots, h.Node)
	}
	group := forwardGroups(g)
	pinned := map[int]bool{}
	for _, st := range g.Stages {
		if st.ReturnsRows() {
			pinned[group[st.ID]] = true
		}
	}
	singles := 0
	slot := map[int]int{}
	for _, st := range g.Stages {
		at, known := slot[group[st.ID]]
		switch {
		case pinned[group[st.ID]]:
			at = -1
		case !known && st.Tasks == 1:
			at = singles % len(p.slots)
			singles++
		}
		slot[group[st.ID]], p.firstSlot[st.ID] = at, at
	}
	return p
}

// forwardGroups groups the stages that are connected by forward edges. It maps each stage to the
// lowest stage ID in its group.
func forwardGroups(g *dag.Graph) []int {
	group := make([]int, len(g.Stages))
	for i := range group {
		group[i] = i
	}
	for again := true; again; {
		again = false
		for _, st := range g.Stages {
			for _, e := range st.Outputs {
				if a, b := group[st.ID], group[e.To]; e.Kind == dag.Forward && a != b {
					group[st.ID], group[e.To], again = min(a, b), min(a, b), true
				}
			}
		}
	}
	return group
}

// serverOf returns the server that runs a task.
func (p *taskPlacement) serverOf(stage, task int) state.ID {
	if p.firstSlot[stage] < 0 {
		return p.gateway
	}
	return p.slots[(p.firstSlot[stage]+task)%len(p.slots)]
}

// servers returns the servers that run at least one task.
func (p *taskPlacement) servers() []state.ID {
	var list []state.ID
	for _, st := range p.graph.Stages {
		for i := range st.Tasks {
			if id := p.serverOf(st.ID, i); !slices.Contains(list, id) {
				list = append(list, id)
			}
		}
	}
	return list
}

// serversOf returns the servers that run tasks of a stage, in a fixed order.
func (p *taskPlacement) serversOf(st *dag.Stage) []state.ID {
	var list []state.ID
	for i := range st.Tasks {
		if id := p.serverOf(st.ID, i); !slices.Contains(list, id) {
			list = append(list, id)
		}
	}
	return list
}

// taskPairs returns an edge's producer-consumer task pairs whose producer and consumer run on the
// two given servers.
func (p *taskPlacement) taskPairs(from *dag.Stage, e dag.Edge, producers, consumers state.ID) []link.Pair {
	var list []link.Pair
	for i := range from.Tasks {
		if p.serverOf(from.ID, i) != producers {
			continue
		}
		for k := range p.graph.Stages[e.To].Tasks {
			if p.serverOf(e.To, k) == consumers {
				list = append(list, link.Pair{Producer: i, Consumer: k})
			}
		}
	}
	return list
}

// countTasks returns the number of tasks on a server, and the number of task-to-task connections
// that start or end there.
func (p *taskPlacement) countTasks(server state.ID) (tasks, connections int64) {
	here := func(st *dag.Stage) (n int64) {
		for i := range st.Tasks {
			if p.serverOf(st.ID, i) == server {
				n++
			}
		}
		return n
	}
	for _, st := range p.graph.Stages {
		from := here(st)
		tasks += from
		for _, e := range st.Outputs {
			if e.Kind == dag.Forward {
				continue // forward edges have only one connection per task
			}
			to := p.graph.Stages[e.To]
			into := here(to)
			connections += from*int64(to.Tasks) + into*int64(st.Tasks) - from*into
		}
	}
	return tasks, connections
}

// findEdge returns the edge with the given ID and its source stage.
func (p *taskPlacement) findEdge(id int) (from *dag.Stage, e dag.Edge, ok bool) {
	for _, st := range p.graph.Stages {
		for _, e := range st.Outputs {
			if e.ID == id {
				return st, e, true
			}
		}
	}
	return nil, dag.Edge{}, false
}

// slotsNeeded returns the number of slots that a graph can use, which is the task count of its
// widest stage, up to state.MaxSlots.
func slotsNeeded(g *dag.Graph) int {
	n := 1
	for _, st := range g.Stages {
		n = max(n, st.Tasks)
	}
	return min(n, state.MaxSlots)
}
