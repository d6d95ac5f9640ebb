package queryjobs

import (
	"context"
	"slices"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
)

// maxListedJobs is how many of its latest unlogged jobs a server lists.
const maxListedJobs = 500

// UnloggedJobs returns the jobs that are in no log, of all servers: one in full, or for 0 the latest, as report.JobInfos does.
func (g *Gateway) UnloggedJobs(ctx context.Context, id uint64) []*api.JobInfo {
	if id != 0 && !isUnlogged(id) {
		return nil
	}
	var mu sync.Mutex
	var work sync.WaitGroup
	var all []*api.JobInfo
	for n := range g.cfg.Log.State().Nodes() {
		if n.Status == state.Down || n.Status == state.Evicted || id != 0 && ownerOf(n.ID) != id&(1<<ownerBits-1) {
			continue
		}
		work.Go(func() {
			list := g.fetchUnloggedJobs(ctx, n, id)
			mu.Lock()
			defer mu.Unlock()
			all = append(all, list...)
		})
	}
	work.Wait()
	slices.SortFunc(all, func(a, b *api.JobInfo) int { return int(a.GetId()>>ownerBits) - int(b.GetId()>>ownerBits) })
	return all
}

// fetchUnloggedJobs returns the unlogged jobs of one server. One that does not answer has none that could go on.
func (g *Gateway) fetchUnloggedJobs(ctx context.Context, n *state.Node, id uint64) []*api.JobInfo {
	if n.ID == g.cfg.Self.Node {
		return g.localUnloggedJobs(id)
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	conn, err := g.cfg.Dial(n.Addr)
	if err != nil {
		return nil
	}
	resp, _ := api.NewWorkersClient(conn).Jobs(ctx, &api.JobsRequest{Id: id}) // an earlier version has none
	return resp.GetJobs()
}

// Unlogged returns the jobs that only this server knows.
func (g *Gateway) Unlogged() *state.State { return g.unlogged.state() }

func (g *Gateway) localUnloggedJobs(id uint64) []*api.JobInfo {
	list := report.JobInfos(g.unlogged.state(), &api.JobQuery{Id: id})
	surplus := len(list) - maxListedJobs
	list = append(list, g.planningJobs(id)...)
	return slices.DeleteFunc(list, func(j *api.JobInfo) bool {
		if surplus <= 0 || j.GetEndedMicros() == 0 {
			return false
		}
		surplus--
		return true
	})
}

// Jobs implements api.WorkersServer.
func (s *WorkersService) Jobs(_ context.Context, req *api.JobsRequest) (*api.JobsResponse, error) {
	return &api.JobsResponse{Jobs: s.Gateway.localUnloggedJobs(req.GetId())}, nil
}

// findOwner returns the connection to the server that has an unlogged job; nil: it is this one, or there is no such job.
func (g *Gateway) findOwner(ctx context.Context, job uint64) (grpc.ClientConnInterface, error) {
	list := g.UnloggedJobs(ctx, job)
	if len(list) == 0 || state.ID(list[0].GetGateway()) == g.cfg.Self.Node {
		return nil, nil
	}
	n, ok := g.cfg.Log.State().Node(state.ID(list[0].GetGateway()))
	if !ok {
		return nil, nil
	}
	return g.cfg.Dial(n.Addr)
}

// forward passes a request on to the server that has the job.
func forward[Req, Resp any](ctx context.Context, to grpc.ClientConnInterface, err error, call func(api.JobsClient, context.Context, Req, ...grpc.CallOption) (Resp, error), req Req) (resp Resp, _ error) {
	if err != nil {
		return resp, status.Error(codes.Aborted, err.Error())
	}
	return call(api.NewJobsClient(to), ctx, req)
}

// requestingUser returns the user that wants a job changed. Only a server may name another.
func (g *Gateway) requestingUser(ctx context.Context, forwardedFor string) (string, error) {
	if forwardedFor == "" {
		return g.gatewayCfg.UserName(ctx), nil
	}
	return forwardedFor, g.gatewayCfg.RequireRole(ctx, identity.Node)
}
