package queryjobs

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// aloneGateway returns the gateway of a single-server cluster with two slots. The caller is always
// the user "ann", who has every role except the role given by the argument named denied.
func aloneGateway(t *testing.T, denied identity.Role) *Gateway {
	l, self := memoryLogOf(t)
	yes := func(state.ID, uint64) bool { return true }
	cfg := Config{Self: self, Log: l.cluster, IsAlive: yes, Alloc: memory.DefaultAllocator, Logger: zap.NewNop()}
	w := NewWorker(cfg)
	t.Cleanup(w.Close)
	return &Gateway{cfg: cfg, unlogged: l, worker: w, gatewayCfg: GatewayConfig{
		UserName: func(context.Context) string { return "ann" },
		RequireRole: func(_ context.Context, need identity.Role) error {
			if need == denied {
				return errors.New("denied")
			}
			return nil
		},
	}}
}

// submitJob submits a job and returns its ID. The job starts if slots are available.
func submitJob(t *testing.T, g *Gateway, key, width int) uint64 {
	t.Helper()
	o := g.unlogged.record(state.Entry{
		Kind: state.JobSubmit, Key: state.ID{byte(key), byte(key >> 8), 1}, Width: width,
		Servers: []state.Holder{g.cfg.Self}, Name: "bob",
	}, false)
	if o.Err != nil {
		t.Fatal(o.Err)
	}
	return o.Index
}

// TestKill checks that a running task can be killed, and that the response explains the reason if a
// task cannot be killed.
func TestKill(t *testing.T) {
	g := aloneGateway(t, identity.Node)
	job, waiting := submitJob(t, g, 1, 2), submitJob(t, g, 2, 2)
	j, _ := g.unlogged.state().Job(job)
	none := fmt.Sprintf("attempt %d of job %d is not running on any of its servers; it may be just starting or finishing", j.Attempt, job)
	if resp, err := g.Kill(t.Context(), &api.KillRequest{Job: job}); err != nil || resp.GetRefusal() != none {
		t.Errorf("before it has begun: %v, %v", resp, err)
	}
	distinct := []dag.Op{{Spec: &dag.Distinct{}}}
	graph := &dag.Graph{
		Stages: []*dag.Stage{
			{ID: 0, Tasks: 3, Ops: distinct, Outputs: []dag.Edge{{ID: 0, To: 1, Kind: dag.Gather}}},
			{ID: 1, Tasks: 1, Ops: distinct},
		},
	}
	lost := state.ID{8}
	var killed error
	p := &part{
		job: job, attempt: j.Attempt, graph: graph,
		placement: newPlacement(graph, []state.Holder{g.cfg.Self, {Node: lost}}, g.cfg.Self.Node),
		ready:     make(chan struct{}), failTasks: func(err error) { killed = err },
	}
	g.worker.parts[p.attempt] = p
	for _, tt := range []struct {
		job         uint64
		stage, task int64
		refusal     string
	}{
		{job, 0, 0, ""}, {job, 0, 2, ""}, {job, 1, 0, ""},
		{job, 0, 1, none + fmt.Sprintf("; %s is not responding: the server is no longer in the cluster", lost.Short())},
		{job, 2, 0, fmt.Sprintf("job %d has no stage 2; its last stage is 1", job)},
		{job, -1, 0, fmt.Sprintf("job %d has no stage -1; its last stage is 1", job)},
		{job, 0, 3, fmt.Sprintf("stage 0 of job %d has no task 3; its last task is 2", job)},
		{job, 1, -1, fmt.Sprintf("stage 1 of job %d has no task -1; its last task is 0", job)},
		{waiting, 0, 0, fmt.Sprintf("job %d is not running (status: queued)", waiting)},
		{waiting + 1<<ownerBits, 0, 0, fmt.Sprintf("job %d does not exist", waiting+1<<ownerBits)},
	} {
		killed = nil
		resp, err := g.Kill(t.Context(), &api.KillRequest{Job: tt.job, Stage: tt.stage, Task: tt.task})
		if err != nil || resp.GetRefusal() != tt.refusal {
			t.Errorf("task %d.%d.%d: %q, %v; want %q", tt.job, tt.stage, tt.task, resp.GetRefusal(), err, tt.refusal)
			continue
		}
		why := fmt.Sprintf("ann killed task %d.%d.%d with 'rainsql task kill'", tt.job, tt.stage, tt.task)
		if tt.refusal == "" && (killed == nil || !strings.Contains(killed.Error(), why) || resp.GetNode() != "n1" ||
			resp.GetAttempt() != p.attempt) || tt.refusal != "" && killed != nil {
			t.Errorf("task %d.%d.%d ends with %v: %v", tt.job, tt.stage, tt.task, killed, resp)
		}
	}
	killed = nil
	if resp := g.worker.killTask(&api.KillTaskRequest{
		Attempt: p.attempt, Task: &api.KillRequest{Job: waiting},
	}); killed != nil || resp.GetNode() != nil {
		t.Errorf("a task of another job ends with %v: %v", killed, resp)
	}
	if _, err := g.Kill(t.Context(), &api.KillRequest{Job: job, ForwardedFor: "eve"}); err == nil {
		t.Error("a caller without a node certificate acted as another user")
	}
	if _, err := aloneGateway(t, identity.Admin).Kill(t.Context(), &api.KillRequest{Job: job}); err == nil {
		t.Error("somebody kills a task who may not")
	}
	delete(g.worker.parts, p.attempt)
}

// TestCancelUnlogged checks that an unlogged job is canceled only once, and that the job records
// who canceled it.
func TestCancelUnlogged(t *testing.T) {
	g := aloneGateway(t, identity.Node)
	job := submitJob(t, g, 1, 1)
	for _, first := range []bool{true, false} {
		resp, err := g.Cancel(t.Context(), &api.CancelRequest{Job: job})
		if err != nil || resp.GetEnded() != first || resp.GetJob().GetStatus() != "cancelled" ||
			resp.GetJob().GetReason() != "ann ran 'rainsql job cancel'" {
			t.Errorf("%v, %v", resp, err)
		}
	}
	if resp, err := g.Cancel(t.Context(), &api.CancelRequest{Job: job + 1<<ownerBits}); err != nil || resp.GetEnded() ||
		resp.GetJob() != nil {
		t.Errorf("a job that never was: %v, %v", resp, err)
	}
	if _, err := g.Cancel(t.Context(), &api.CancelRequest{Job: job, ForwardedFor: "eve"}); err == nil {
		t.Error("a caller without a node certificate acted as another user")
	}
	if _, err := aloneGateway(t, identity.Write).Cancel(t.Context(), &api.CancelRequest{Job: job}); err == nil {
		t.Error("somebody cancels a job who may not")
	}
}

// TestListOfUnloggedJobs checks that the list contains the running jobs and the most recently
// finished ones.
func TestListOfUnloggedJobs(t *testing.T) {
	g := aloneGateway(t, identity.Node)
	running := submitJob(t, g, 1, 1)
	var ended []uint64
	for i := range maxListedJobs + 5 {
		id := submitJob(t, g, 2+i, 1)
		if o, err := g.unlogged.propose(t.Context(),
			state.Entry{Kind: state.JobEnd, Job: id, Outcome: state.Done}); err != nil || o.Err != nil {
			t.Fatal(o, err)
		}
		ended = append(ended, id)
	}
	want := append([]uint64{running}, ended[len(ended)-maxListedJobs+1:]...)
	var got []uint64
	for _, j := range g.UnloggedJobs(t.Context(), 0) {
		got = append(got, j.GetId())
	}
	if !slices.Equal(got, want) {
		t.Errorf("%d jobs from %d on, not %d from %d on", len(got), got[0], len(want), want[0])
	}
	if one := g.UnloggedJobs(t.Context(), ended[7]); len(one) != 1 || one[0].GetId() != ended[7] ||
		one[0].GetUser() != "bob" {
		t.Errorf("one: %v", one)
	}
	if none := g.UnloggedJobs(t.Context(), 17); none != nil {
		t.Errorf("a job of the log: %v", none)
	}
	resp, err := (&WorkersService{Gateway: g}).SlotUse(t.Context(), nil)
	if err != nil || len(resp.GetJobs()) != 1 {
		t.Fatal(resp, err)
	}
	use := resp.GetJobs()[0]
	if j := decodeSlotUse(use); j.Status != state.Running || j.User != "bob" ||
		!reflect.DeepEqual(j.Slots, []state.Holder{g.cfg.Self}) {
		t.Errorf("slots are read as %+v", j)
	}
	use.Nodes = append(use.Nodes, []byte{1}, use.GetNodes()[0])
	if j := decodeSlotUse(use); len(j.Slots) != 1 {
		t.Errorf("%d slots, where others are wrong", len(j.Slots))
	}
}

// TestIsFolderChanged checks that a commit is retried only if another writer has changed one of its
// target directories.
func TestIsFolderChanged(t *testing.T) {
	list := []sdfs.WriterOutput{{}, {Folder: sdfs.Folder{Name: "/sales/"}}}
	for _, tt := range []struct {
		err  error
		want bool
	}{
		{&namespace.Refusal{Reason: namespace.ErrExists, Name: "/sales/1.csv"}, true},
		{fmt.Errorf("no: %w", &namespace.Refusal{Reason: namespace.ErrConflict, Name: "/sales/"}), true},
		{&namespace.Refusal{Reason: namespace.ErrNotFound, Name: "/sales/1.csv"}, true},
		{&namespace.Refusal{Reason: namespace.ErrExists, Name: "/other.csv"}, false},
		{&namespace.Refusal{Reason: namespace.ErrExists, Name: "/sal"}, false},
		{&namespace.Refusal{Reason: namespace.ErrName, Name: "/sales/1.csv"}, false},
		{errors.New("/sales/1.csv"), false}, {nil, false},
	} {
		if got := isDirChanged(list, tt.err); got != tt.want {
			t.Errorf("%v: %v", tt.err, got)
		}
	}
}
