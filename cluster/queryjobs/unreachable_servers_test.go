package queryjobs

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/exec/exchange"
)

// TestEvictedServerIsNotAsked checks that listings of jobs, tasks and slots skip an evicted server,
// and that the details of its jobs are reported as unavailable.
func TestEvictedServerIsNotAsked(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	g := r.gateway
	r.record.must(t, state.Entry{Kind: state.Leave, Node: nodeOf(2).Node})
	r.record.must(t, state.Entry{Kind: state.Evict, Node: nodeOf(2).Node})
	other := &Gateway{cfg: g.cfg, gatewayCfg: g.gatewayCfg, worker: g.worker, unlogged: g.unlogged}
	other.slotUse = &slotUse{gateway: other}
	other.cfg.Dial = func(addr string) (grpc.ClientConnInterface, error) {
		if addr == "n2:1" {
			t.Error("n2 is asked")
		}
		return nil, errNoAnswer
	}
	if resp, err := other.Tasks(t.Context(), &api.TasksRequest{}); err != nil ||
		!slices.Equal(resp.GetSilent(), []string{"n3"}) {
		t.Errorf("%v, %v", resp, err)
	}
	if jobs, slots := other.UnloggedJobs(t.Context(), 0), other.UnloggedSlots(t.Context()); len(jobs)+len(slots) > 0 {
		t.Errorf("%v, %v", jobs, slots)
	}
	id := nodeOf(2).Node
	job := &api.JobInfo{Gateway: id[:], GatewayName: "n2", Attempts: 1}
	if _, note := other.fetchTasks(t.Context(), r.record.State(), job); !strings.Contains(note,
		"is down or has been removed") {
		t.Error(note)
	}
}

// TestServerCannotBeDialled checks that sending rows or requests to an unreachable server fails
// with the dial error.
func TestServerCannotBeDialled(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	w := &Worker{cfg: r.gateway.cfg}
	w.cfg.DialLinks = w.cfg.Dial
	other := nodeOf(2).Node
	p := &part{worker: w, graph: r.graph, placement: newPlacement(r.graph, []state.Holder{nodeOf(1)}, other)}
	_, rows := p.remoteConsumer(0, 0, 0).Send(t.Context(), exchange.Message{})
	_, splits := p.remoteSplits(other, 0, 0, nil).Take(t.Context(), 1)
	for name, err := range map[string]error{"rows": rows, "splits": splits} {
		if !errors.Is(err, errNoAnswer) || !errors.As(err, new(*peerError)) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := r.gateway.killTaskOn(t.Context(), r.record.State(), other, &api.KillTaskRequest{}); !errors.Is(err,
		errNoAnswer) {
		t.Errorf("a kill: %v", err)
	}
}

// TestOwnerStopsAnswering checks that a request fails with a retryable error if the job's owner
// becomes unreachable just after listing the job.
func TestOwnerStopsAnswering(t *testing.T) {
	r := recordJob(t, rowsGraph(), 3)
	owner := connectServers(t, r)
	job := submitJob(t, owner, 1, 1)
	asked := &Gateway{cfg: r.gateway.cfg, gatewayCfg: r.gateway.gatewayCfg, unlogged: r.gateway.unlogged}
	var dials atomic.Int64
	asked.cfg.Dial = func(addr string) (grpc.ClientConnInterface, error) {
		if addr == "n2:1" && dials.Add(1)%2 == 0 {
			return nil, errNoAnswer
		}
		return r.gateway.cfg.Dial(addr)
	}
	_, cancel := asked.Cancel(t.Context(), &api.CancelRequest{Job: job})
	_, kill := asked.Kill(t.Context(), &api.KillRequest{Job: job})
	for name, err := range map[string]error{"cancel": cancel, "kill": kill} {
		if status.Code(err) != codes.Aborted {
			t.Errorf("%s: %v", name, err)
		}
	}
}
