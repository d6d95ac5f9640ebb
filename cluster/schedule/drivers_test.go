package schedule

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/cluster/state"
)

// settle applies driver assignments until none are needed, and returns the number of steps.
func settle(t *testing.T, v *DriverView) (steps int) {
	t.Helper()
	for {
		step, ok := NextDriver(*v)
		if !ok {
			return steps
		}
		if steps++; steps > 10*len(v.Streams) {
			t.Fatal("it never ends")
		}
		for i, st := range v.Streams {
			if st.ID == step.Stream {
				if step.Changed != st.Changed {
					t.Errorf("job %d at %d, not %d", st.ID, step.Changed, st.Changed)
				}
				with := *st
				with.Driver = step.Driver
				with.Changed++
				v.Streams[i] = &with
			}
		}
	}
}

// loads formats the number of jobs on each server, followed by the number of unassigned jobs.
func loads(v DriverView) string {
	count := map[state.ID]int{}
	for _, st := range v.Streams {
		count[st.Driver.Node]++
	}
	text := ""
	for _, n := range v.Nodes {
		text += fmt.Sprint(count[n.ID], " ")
	}
	return text + fmt.Sprint(count[state.ID{}])
}

// TestDrivers checks that jobs are spread evenly, move immediately off servers that fail or leave,
// and are rebalanced only to servers that have been active for SettledTime.
func TestDrivers(t *testing.T) {
	const settled = int64(SettledTime / 1000)
	node := func(n byte, status state.NodeStatus) *state.Node {
		return &state.Node{ID: state.ID{n}, Incarnation: 1, Status: status, Slots: 4, Joined: uint64(n)}
	}
	v := DriverView{
		Now: settled, Dead: map[state.ID]bool{}, Nodes: []*state.Node{
			node(1, state.Active), node(2, state.Active), node(3, state.Active), node(4, state.Pending),
		},
	}
	if _, ok := NextDriver(v); ok {
		t.Error("there are no jobs")
	}
	for id := range uint64(200) {
		v.Streams = append(v.Streams, &state.ContinuousJob{ID: id + 1, Wanted: state.Run, Changed: id + 1})
	}
	want := func(when string, steps int, load string) {
		t.Helper()
		if got := settle(t, &v); got != steps || loads(v) != load {
			t.Errorf("%s: %s in %d steps, not %s in %d", when, loads(v), got, load, steps)
		}
	}
	want("at first", 200, "67 67 66 0 0")
	want("then", 0, "67 67 66 0 0")

	v.Nodes[1] = node(2, state.Leaving)
	want("one leaves", 67, "100 0 100 0 0")
	v.Nodes[1] = node(2, state.Down)
	v.Nodes[3] = node(4, state.Active)
	v.Nodes[3].Since = v.Now
	want("another has just come", 0, "100 0 100 0 0")
	v.Now += settled
	want("it has been there for a while", 66, "67 0 67 66 0")
	v.Dead[state.ID{4}] = true
	want("gossip holds one dead, the log does not yet", 0, "67 0 67 66 0")

	for i, st := range v.Streams { // simulate the log marking the server as down
		if st.Driver.Node == (state.ID{4}) {
			with := *st
			with.Driver, with.Retry = state.Holder{}, v.Now+int64(i%2)
			v.Streams[i] = &with
		}
	}
	n := 0
	for _, st := range v.Streams {
		if st.Retry > v.Now {
			n++
		}
	}
	settle(t, &v)
	if want := fmt.Sprint(" ", n); loads(v)[len(loads(v))-len(want):] != want {
		t.Errorf("%s; %d are held back", loads(v), n)
	}
	v.Now++
	settle(t, &v)
	if loads(v) != "100 0 100 0 0" {
		t.Error(loads(v))
	}
	v.Stopping = map[state.ID]bool{{1}: true}
	want("one is being stopped", 100, "0 0 200 0 0")
}

// TestCordonedDriver checks that a cordoned server keeps its jobs and their epochs but gets no new
// jobs, and that a drained server keeps no jobs.
func TestCordonedDriver(t *testing.T) {
	v := DriverView{Now: 1 << 50, Cordoned: map[state.ID]bool{}, Stopping: map[state.ID]bool{}}
	for n := range byte(3) {
		v.Nodes = append(v.Nodes, &state.Node{
			ID: state.ID{n + 1}, Incarnation: 1, Status: state.Active, Slots: 2, Joined: uint64(n),
		})
	}
	for id := range uint64(3) {
		v.Streams = append(v.Streams, &state.ContinuousJob{ID: id + 1, Wanted: state.Run})
	}
	settle(t, &v)
	v.Cordoned[state.ID{1}] = true
	for id := range uint64(6) {
		v.Streams = append(v.Streams, &state.ContinuousJob{ID: id + 4, Wanted: state.Run})
	}
	settle(t, &v)
	if loads(v) != "1 4 4 0" {
		t.Error("cordoned:", loads(v))
	}
	at := func(n byte) state.Holder { return state.Holder{Node: state.ID{n}, Incarnation: 1} }
	for gateway, want := range map[byte][]state.Holder{1: {at(1), at(2)}, 2: {at(2), at(3)}} {
		epoch := &state.Job{ID: 9, Status: state.Queued, Width: 2, Gateway: at(gateway), EpochOf: 1}
		if step, ok := Next(JobView{Nodes: v.Nodes, Cordoned: v.Cordoned, Jobs: []*state.Job{epoch}}); !ok ||
			!slices.Equal(step.Slots, want) {
			t.Errorf("an epoch of server %d: %+v", gateway, step)
		}
	}
	v.Stopping[state.ID{1}] = true
	settle(t, &v)
	if loads(v) != "0 5 4 0" {
		t.Error("drained:", loads(v))
	}
	v.Cordoned, v.Stopping = nil, nil
	settle(t, &v)
	if loads(v) != "3 3 3 0" {
		t.Error("no longer:", loads(v))
	}
}

// TestDriverAvoided checks that a failed job moves to another server if possible, and that
// rebalancing does not move it back.
func TestDriverAvoided(t *testing.T) {
	first, second := state.Holder{Node: state.ID{1}, Incarnation: 1}, state.Holder{Node: state.ID{2}, Incarnation: 1}
	nodes := []*state.Node{
		{ID: first.Node, Incarnation: 1, Status: state.Active, Slots: 1},
		{ID: second.Node, Incarnation: 1, Status: state.Active, Slots: 1},
	}
	failed := []*state.ContinuousJob{
		{ID: 1, Wanted: state.Run, Last: first}, {ID: 2, Wanted: state.Run, Last: first}, {ID: 3, Wanted: state.Pause},
		{ID: 4, Wanted: state.Drain, Last: first},
	}
	v := DriverView{Now: 1 << 50, Nodes: nodes, Streams: slices.Clone(failed)}
	settle(t, &v)
	if loads(v) != "0 3 1" {
		t.Error(loads(v))
	}
	v = DriverView{Nodes: nodes[:1], Streams: slices.Clone(failed)}
	settle(t, &v)
	if loads(v) != "3 1" {
		t.Error("alone:", loads(v))
	}
	nodes[0].Slots = 0
	if _, ok := NextDriver(DriverView{Nodes: nodes[:1], Streams: slices.Clone(failed)}); ok {
		t.Error("a server without slots has a job")
	}
}

// TestEpochSlots checks that an epoch gets slots immediately, preferably on its driver, and neither
// waits for queries nor takes slots from them.
func TestEpochSlots(t *testing.T) {
	var nodes []*state.Node
	for n := range byte(3) {
		nodes = append(nodes, &state.Node{
			ID: state.ID{n + 1}, Incarnation: 1, Status: state.Active, Slots: 2, Joined: uint64(n),
		})
	}
	at := func(n byte) state.Holder { return state.Holder{Node: state.ID{n}, Incarnation: 1} }
	full := &state.Job{
		ID: 1, Status: state.Running, Width: 6, Slots: []state.Holder{at(1), at(2), at(3), at(1), at(2), at(3)},
	}
	waits := &state.Job{ID: 2, Status: state.Queued, Width: 6}
	epoch := &state.Job{ID: 3, Status: state.Queued, Width: 1, Gateway: at(2), EpochOf: 9}
	for width, want := range map[int][]state.Holder{
		1: {at(2)}, 3: {at(2), at(1), at(3)}, 50: {at(2), at(1), at(3), at(2), at(1), at(3)},
	} {
		epoch.Width = width
		step, ok := Next(JobView{Nodes: nodes, Jobs: []*state.Job{full, waits, epoch}})
		if !ok || step.Job != 3 || !slices.Equal(step.Slots, want) {
			t.Errorf("width %d: %+v", width, step)
		}
	}
	runs := &state.Job{ID: 3, Status: state.Running, Slots: full.Slots, EpochOf: 9}
	if step, ok := Next(JobView{Nodes: nodes, Jobs: []*state.Job{waits, runs}}); !ok || step.Job != 2 ||
		len(step.Slots) != 6 {
		t.Errorf("beside an epoch a query has %+v", step)
	}
}
