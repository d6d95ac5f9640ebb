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

// maxListedJobs is the number of recent unlogged jobs that a server lists.
const maxListedJobs = 500

// UnloggedJobs collects unlogged jobs from all servers. Like report.JobInfos, it returns the full
// details of the job with the given ID, or the most recent jobs if id is 0.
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

// fetchUnloggedJobs returns the unlogged jobs of one server. It returns nil if the server does not
// respond, since the jobs of such a server cannot be making progress.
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
	resp, _ := api.NewWorkersClient(conn).Jobs(ctx, &api.JobsRequest{Id: id}) // older versions have no unlogged jobs
	return resp.GetJobs()
}

// Unlogged returns the state of this gateway's unlogged jobs.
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

// findOwner returns a connection to the server that owns an unlogged job. It returns nil if this
// server is the owner or the job does not exist.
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

// forward sends a request to the server that owns the job. The err argument is the error from
// findOwner, if any.
func forward[Req, Resp any](
	ctx context.Context, to grpc.ClientConnInterface, err error,
	call func(api.JobsClient, context.Context, Req, ...grpc.CallOption) (Resp, error), req Req,
) (resp Resp, _ error) {
	if err != nil {
		return resp, status.Error(codes.Aborted, err.Error())
	}
	return call(api.NewJobsClient(to), ctx, req)
}

// requestingUser returns the user who is requesting a change to a job. Only a server may act on
// behalf of another user.
func (g *Gateway) requestingUser(ctx context.Context, forwardedFor string) (string, error) {
	if forwardedFor == "" {
		return g.gatewayCfg.UserName(ctx), nil
	}
	return forwardedFor, g.gatewayCfg.RequireRole(ctx, identity.Node)
}
