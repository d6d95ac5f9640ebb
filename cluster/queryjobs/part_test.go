package queryjobs

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/exec/op"
)

// TestMemoryOfManyTasks checks that task overhead is charged to the query only if there are very
// many tasks or connections between them.
func TestMemoryOfManyTasks(t *testing.T) {
	for _, tc := range []struct {
		from, to int // task counts of the two stages
		fits     bool
	}{{freeTasks - 1, 1, true}, {freeTasks, 1, false}, {freeTasks / 2, freeTasks / 2, true}} {
		g := fileGraph()
		g.Stages[0].Tasks, g.Stages[1].Tasks = tc.from, tc.to
		self := nodeOf(1)
		p := &part{
			worker: &Worker{cfg: Config{Self: self}}, memory: op.NewMemory(1 << 20),
			placement: newPlacement(g, []state.Holder{self}, self.Node),
		}
		if err := p.holdTasks(); (err == nil) != tc.fits ||
			err != nil && !strings.Contains(err.Error(), "SET parallelism") {
			t.Errorf("%+v: %v", tc, err)
		}
	}
}

// TestWaysToOtherServers checks that connections to remote tasks count toward the query's memory,
// even if there are few local tasks.
func TestWaysToOtherServers(t *testing.T) {
	g := fileGraph()
	g.Stages[0].Tasks, g.Stages[1].Tasks = freeTasks, freeTasks
	p := &part{
		worker: &Worker{cfg: Config{Self: nodeOf(1), Alloc: memory.DefaultAllocator}}, memory: op.NewMemory(1 << 20),
		graph: g, taskCtx: t.Context(),
		placement: newPlacement(g, []state.Holder{nodeOf(1), nodeOf(2)}, nodeOf(1).Node),
	}
	if err := p.runTasks(nil, nil); !errors.As(err, new(*op.ExhaustedError)) {
		t.Error(err)
	}
}

// TestProgressOfUnknownTasks checks that progress reports for tasks that are not in the graph are
// ignored.
func TestProgressOfUnknownTasks(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1, 2)
	r.attempt.parts[nodeOf(2).Node].progress.Tasks = []*api.TaskProgress{
		{Stage: -1, Over: true}, {Stage: 2, Over: true}, {Task: -1, Over: true}, {Task: 2, Over: true},
		{Task: 1, Over: true},
	}
	var over []bool
	for _, st := range r.attempt.summary().stages {
		for _, one := range st.GetTasks() {
			over = append(over, one.GetDone().GetOver())
		}
	}
	if !slices.Equal(over, []bool{false, true, false}) {
		t.Error(over)
	}
}

// TestSplitsOfUnknownScan checks that a split request for an operator without splits is rejected
// and does not keep the part from closing.
func TestSplitsOfUnknownScan(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	w := r.gateway.worker
	p := &part{ctx: t.Context(), ready: make(chan struct{})}
	close(p.ready)
	w.parts[7] = p
	defer delete(w.parts, 7)
	_, err := (&WorkersService{Worker: w}).Count(t.Context(),
		&api.CountRequest{Scan: &api.ScanName{Attempt: 7, Stage: 1, Op: 2}})
	if err == nil || !strings.Contains(err.Error(), "operator 2 of stage 1 is not a scan coordinated by this server") {
		t.Error(err)
	}
	p.remoteCalls.Wait()
}
