package queryjobs

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
)

// answerTimeout limits how long to wait for another server's job information, so that one slow
// server does not hold up the whole response.
const answerTimeout = time.Second

// Show implements api.JobsServer.
func (g *Gateway) Show(ctx context.Context, req *api.ShowRequest) (*api.ShowResponse, error) {
	if err := g.gatewayCfg.RequireRole(ctx, identity.Read); err != nil {
		return nil, err
	}
	if req.GetForwarded() {
		return g.localTasksOf(req.GetJob()), nil
	}
	s, old := LatestState(ctx, g.gatewayCfg.Client, g.cfg.Log, g.cfg.Self.Node)
	list := report.JobInfos(s, &api.JobQuery{Id: max(1, req.GetJob())})
	if isUnlogged(req.GetJob()) {
		list, old = g.UnloggedJobs(ctx, req.GetJob()), ""
	}
	if len(list) == 0 && isUnlogged(req.GetJob()) {
		old = "read-only queries are recorded only on the server that ran them, and only until that server stops"
	}
	if job, ok := s.ContinuousJob(req.GetJob()); ok && len(list) == 0 && job.Driver != (state.Holder{}) {
		driver := &api.JobInfo{
			Id: job.ID, Gateway: job.Driver.Node[:], GatewayName: report.NodeName(s, job.Driver.Node), Attempts: 1,
		}
		resp, why := g.fetchTasks(ctx, s, driver)
		resp.Note = why
		return resp, nil
	}
	if len(list) == 0 {
		return &api.ShowResponse{Note: old}, nil
	}
	resp, why := g.fetchTasks(ctx, s, list[0])
	resp.Job, resp.NowMicros, resp.Note, resp.Old = list[0], report.CurrentLogTime(s), old, old != ""
	if resp.Note == "" {
		resp.Note = why
	}
	return resp, nil
}

// LatestState returns a state that includes all changes acknowledged before the call. If the leader
// does not respond, it returns this server's local state and a note that the state may be stale.
func LatestState(ctx context.Context, cl *client.Client, log Log, self state.ID) (s *state.State, note string) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	resp, err := cl.Read(ctx, &api.ReadRequest{})
	if err == nil {
		s, err = log.WaitApplied(ctx, resp.GetIndex())
	}
	if err != nil {
		s = log.State()
		note = fmt.Sprintf("using the local state of node %s as of Raft log entry %d, which may be stale: %v",
			report.NodeName(s, self), s.Index(), err)
	}
	return s, note
}

// localTasksOf returns the tasks of a job from this gateway's history.
func (g *Gateway) localTasksOf(job uint64) *api.ShowResponse {
	resp := &api.ShowResponse{}
	if o := g.history.findSummary(job); o != nil {
		resp.Attempt, resp.Stages = o.attempt, o.stages
	}
	return resp
}

// fetchTasks requests a job's tasks from its gateway. If they are unavailable, it returns a note
// that explains why.
func (g *Gateway) fetchTasks(
	ctx context.Context, s *state.State, j *api.JobInfo,
) (resp *api.ShowResponse, note string) {
	id, name := state.ID(j.GetGateway()), j.GetGatewayName()
	switch n, known := s.Node(id); {
	case j.GetAttempts() == 0:
		return &api.ShowResponse{}, ""
	case id == g.cfg.Self.Node:
		resp = g.localTasksOf(j.GetId())
	case !known || n.Status == state.Down || n.Status == state.Evicted:
		return &api.ShowResponse{}, fmt.Sprintf("task details are unavailable: they are kept only on node %s, "+
			"which is down or has been removed", name)
	default:
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		conn, err := g.cfg.Dial(n.Addr)
		if err == nil {
			resp, err = api.NewJobsClient(conn).Show(ctx, &api.ShowRequest{Job: j.GetId(), Forwarded: true})
		}
		if err != nil {
			return &api.ShowResponse{}, fmt.Sprintf("task details are unavailable: they are kept only on node %s, "+
				"which is not responding: %s", name, status.Convert(err).Message())
		}
	}
	if len(resp.GetStages()) == 0 {
		return &api.ShowResponse{}, fmt.Sprintf("task details are no longer available: "+
			"node %s keeps them only for its last %d jobs and loses them on restart", name, maxRememberedJobs)
	}
	return resp, ""
}
