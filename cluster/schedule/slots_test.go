package schedule

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

func holder(n byte) state.Holder { return state.Holder{Node: state.ID{15: n}, Incarnation: 1} }

func node(n byte, slots int, status state.NodeStatus) *state.Node {
	return &state.Node{ID: state.ID{15: n}, Incarnation: 1, Slots: slots, Status: status, Joined: uint64(n)}
}

func queued(id uint64, width int) *state.Job {
	return &state.Job{ID: id, Width: width, Status: state.Queued, Gateway: holder(1)}
}

func running(id uint64, on ...byte) *state.Job {
	j := &state.Job{ID: id, Width: len(on), Status: state.Running, Gateway: holder(1)}
	for _, n := range on {
		j.Slots = append(j.Slots, holder(n))
	}
	return j
}

func limit(user string, slots int) func(string) int {
	return func(who string) int {
		if who == user {
			return slots
		}
		return 0
	}
}

func of(user string, j *state.Job) *state.Job {
	j.User = user
	return j
}

// TestNext checks the rules described in the package comment.
func TestNext(t *testing.T) {
	three := []*state.Node{node(1, 2, state.Active), node(2, 2, state.Active), node(3, 2, state.Active)}
	avoiding := queued(10, 2)
	avoiding.Avoid = []state.Holder{holder(2)}
	wide := queued(10, 6)
	wide.Avoid = []state.Holder{holder(2)}
	ended := running(5)
	ended.Status = state.Done
	for _, tc := range []struct {
		name string
		v    JobView
		want string
	}{
		{"nothing to do", JobView{Nodes: three, Jobs: []*state.Job{ended}}, ""},
		{"spread over servers in turn", JobView{Nodes: three, Jobs: []*state.Job{queued(10, 4)}}, "10: 1 2 3 1"},
		{"all there are", JobView{Nodes: three, Jobs: []*state.Job{queued(10, 64)}}, "10: 1 2 3 1 2 3"},
		{"those with most room first", JobView{
			Nodes: three, Jobs: []*state.Job{running(9, 1, 1, 2), queued(10, 2)},
		}, "10: 3 2"},
		{"its share is enough", JobView{
			Nodes: three, Jobs: []*state.Job{running(9, 1, 1, 2), queued(10, 6)},
		}, "10: 3 2 3"},
		{"less than its share is not", JobView{
			Nodes: three, Jobs: []*state.Job{running(9, 1, 1, 2, 2), queued(10, 6)},
		}, ""},
		{"what it can use is less than its share",
			JobView{Nodes: three, Jobs: []*state.Job{running(9, 1, 1, 2, 2), queued(10, 2)}}, "10: 3 3"},
		{"none overtakes", JobView{
			Nodes: three, Jobs: []*state.Job{running(9, 1, 1, 2, 2, 3), queued(10, 3), queued(11, 2)},
		}, ""},
		{"but a small one", JobView{
			Nodes: three, Jobs: []*state.Job{running(9, 1, 1, 2, 2, 3), queued(10, 3), queued(11, 1)},
		}, "11: 1"},
		{"full", JobView{
			Nodes: three, Jobs: []*state.Job{running(8, 1, 2, 3), running(9, 1, 2, 3), queued(10, 2)},
		}, ""},
		{"a small one runs beside", JobView{
			Nodes: three, Jobs: []*state.Job{running(8, 1, 2, 3), running(9, 1, 2, 3), queued(10, 1)},
		}, "10: 1"},
		{"where there is room beside", JobView{
			Nodes: three, Jobs: []*state.Job{running(8, 1, 2, 3, 1), running(9, 1, 2, 3, 1), queued(10, 1)},
		}, "10: 2"},
		{"not without end", JobView{
			Nodes: three[:1], Jobs: []*state.Job{running(8, 1, 1), running(9, 1, 1), queued(10, 1)},
		}, ""},
		{"a user without slots gets a share beside them", JobView{
			Nodes: three, Jobs: []*state.Job{
				of("ann", running(8, 1, 2, 3)), of("ann", running(9, 1, 2, 3)), of("ann", queued(10, 3)),
				of("bob", queued(11, 6)),
			},
		}, "11: 1"},
		{"a job that has waited for long gets a place beside them", JobView{
			Now: time.Unix(3, 0), Nodes: three,
			Jobs: []*state.Job{running(8, 1, 2, 3), running(9, 1, 2, 3), queued(10, 6)},
		}, "10: 1 2"},
		{"not before", JobView{
			Now: time.Unix(2, 0), Nodes: three,
			Jobs: []*state.Job{running(8, 1, 2, 3), running(9, 1, 2, 3), queued(10, 6)},
		}, ""},
		{"low priority last", JobView{
			Nodes: three, Low: map[uint64]bool{9: true}, Jobs: []*state.Job{queued(9, 2), queued(10, 2)},
		}, "10: 1 2"},
		{"as many slots as the user may have", JobView{
			Nodes: three, UserSlots: limit("ann", 3),
			Jobs: []*state.Job{of("ann", running(8, 1)), of("ann", queued(10, 4))},
		}, "10: 2 3"},
		{"a user with all of them waits, and others do not", JobView{
			Nodes: three, UserSlots: limit("ann", 1), Jobs: []*state.Job{
				of("ann", running(8, 1)), of("ann", queued(9, 1)), of("ann", queued(10, 2)), of("bob", queued(11, 2)),
			},
		}, "11: 2 3"},
		{"the user with fewer slots first", JobView{
			Nodes: three, Jobs: []*state.Job{
				of("ann", running(8, 1, 2)), of("ann", queued(9, 2)), of("bob", queued(10, 2)),
			},
		}, "10: 3 1"},
		{"not those that leave, are down, pending or held dead", JobView{
			Nodes: []*state.Node{
				node(1, 2, state.Leaving), node(2, 2, state.Down), node(3, 2, state.Pending), node(4, 2, state.Active),
				node(5, 2, state.Active),
			},
			Dead: map[state.ID]bool{{15: 5}: true}, Jobs: []*state.Job{queued(10, 6)},
		}, "10: 4 4"},
		{"not one that is cordoned", JobView{
			Nodes: three, Cordoned: map[state.ID]bool{{15: 1}: true}, Jobs: []*state.Job{queued(10, 6)},
		}, "10: 2 3 2 3"},
		{"none where all are", JobView{
			Nodes: three[:1], Cordoned: map[state.ID]bool{{15: 1}: true}, Jobs: []*state.Job{queued(10, 1)},
		}, ""},
		{"not the one that failed it", JobView{Nodes: three, Jobs: []*state.Job{avoiding}}, "10: 1 3"},
		{"though all others are full", JobView{Nodes: three, Jobs: []*state.Job{running(9, 1, 1, 3, 3), avoiding}}, ""},
		{"unless there is no other", JobView{Nodes: three[1:2], Jobs: []*state.Job{avoiding}}, "10: 2 2"},
		{"all that it may use, though it could use what it avoids too", JobView{Nodes: three, Jobs: []*state.Job{wide}},
			"10: 1 3 1 3"},
		{"its share of what it may use", JobView{Nodes: three, Jobs: []*state.Job{running(9, 1, 3), wide}}, "10: 1 3"},
		{"a server without slots", JobView{
			Nodes: []*state.Node{node(1, 0, state.Active)}, Jobs: []*state.Job{queued(10, 1)},
		}, ""},
		{"its gateway is gone, but not for long", JobView{
			Now: time.Unix(109, 0), Nodes: three, Jobs: []*state.Job{running(10, 1)},
			GatewayLost: map[uint64]time.Time{10: time.Unix(100, 0)},
		}, ""},
		{"its gateway is gone", JobView{
			Now: time.Unix(110, 0), Nodes: three, Jobs: []*state.Job{running(10, 1)},
			GatewayLost: map[uint64]time.Time{10: time.Unix(100, 0)},
		}, "10 ends"},
		{"what has no gateway waits, and keeps nobody waiting", JobView{
			Now: time.Unix(109, 0), Nodes: three, Jobs: []*state.Job{queued(10, 2), queued(11, 2)},
			GatewayLost: map[uint64]time.Time{10: time.Unix(100, 0)},
		}, "11: 1 2"},
	} {
		step, ok := Next(tc.v)
		got := ""
		switch {
		case ok && len(step.Slots) == 0:
			got = fmt.Sprintf("%d ends", step.Job)
		case ok:
			got = fmt.Sprintf("%d:", step.Job)
			for _, h := range step.Slots {
				got += fmt.Sprint(" ", h.Node[15])
			}
		}
		if got != tc.want || strings.HasSuffix(got, "ends") != (step.Reason != "") {
			t.Errorf("%s: %q, not %q (%q)", tc.name, got, tc.want, step.Reason)
		}
	}
}
