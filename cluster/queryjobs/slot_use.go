package queryjobs

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

const (
	// slotUseAge is how long the slot usage of other gateways is cached.
	slotUseAge = 50 * time.Millisecond
	// slotUseTimeout limits how long to wait for other gateways to respond.
	slotUseTimeout = 200 * time.Millisecond
	// maxAskedGateways limits how many gateways are queried. Larger clusters rarely run short of
	// slots.
	maxAskedGateways = 64
)

// slotUse caches the slots held by the unlogged jobs of other gateways. It is safe for concurrent
// use.
type slotUse struct {
	gateway *Gateway

	mu   sync.Mutex
	at   time.Time
	jobs []*state.Job // only the users and slots of the jobs are filled in
}

// refresh queries the other gateways, unless the cached data is still fresh.
func (u *slotUse) refresh(ctx context.Context) {
	u.mu.Lock()
	isNew := time.Since(u.at) < slotUseAge
	if !isNew {
		u.at = time.Now() // keep concurrent callers from refreshing too
	}
	u.mu.Unlock()
	if isNew {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, slotUseTimeout)
	defer cancel()
	var nodes []*state.Node
	for n := range u.gateway.cfg.Log.State().Nodes() {
		if n.ID != u.gateway.cfg.Self.Node && n.Status == state.Active && u.gateway.cfg.IsAlive(n.ID, n.Incarnation) {
			nodes = append(nodes, n)
		}
	}
	rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	var mu sync.Mutex
	var work sync.WaitGroup
	var jobs []*state.Job
	for _, n := range nodes[:min(len(nodes), maxAskedGateways)] {
		work.Go(func() {
			conn, err := u.gateway.cfg.Dial(n.Addr)
			if err != nil {
				return
			}
			resp, err := api.NewWorkersClient(conn).SlotUse(ctx, &api.SlotUseRequest{})
			if status.Code(err) == codes.Unimplemented {
				u.gateway.unlogged.recordEarlierVersion(state.Holder{Node: n.ID, Incarnation: n.Incarnation})
			}
			mu.Lock()
			defer mu.Unlock()
			for _, use := range resp.GetJobs() {
				jobs = append(jobs, decodeSlotUse(use))
			}
		})
	}
	work.Wait()
	u.mu.Lock()
	defer u.mu.Unlock()
	u.jobs = jobs
}

// others returns the cached jobs of the other gateways.
func (u *slotUse) others() []*state.Job {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.jobs
}

func decodeSlotUse(use *api.JobSlots) *state.Job {
	j := &state.Job{Status: state.Running, User: use.GetUser()}
	for i, id := range use.GetNodes() {
		if node, err := parseNodeID(id); err == nil && i < len(use.GetIncarnations()) {
			j.Slots = append(j.Slots, state.Holder{Node: node, Incarnation: use.GetIncarnations()[i]})
		}
	}
	return j
}

// SlotUse implements api.WorkersServer.
func (s *WorkersService) SlotUse(context.Context, *api.SlotUseRequest) (*api.SlotUseResponse, error) {
	resp := &api.SlotUseResponse{}
	for _, j := range s.Gateway.unlogged.runningJobs() {
		use := &api.JobSlots{User: j.User}
		for _, h := range j.Slots {
			use.Nodes, use.Incarnations = append(use.Nodes, h.Node[:]), append(use.Incarnations, h.Incarnation)
		}
		resp.Jobs = append(resp.Jobs, use)
	}
	return resp, nil
}

// UnloggedSlots returns the unlogged jobs that currently hold slots, across all gateways. It is
// called by the leader's scheduler.
func (g *Gateway) UnloggedSlots(ctx context.Context) []*state.Job {
	g.slotUse.refresh(ctx)
	return append(g.unlogged.runningJobs(), g.slotUse.others()...)
}
