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

// answerTimeout bounds the wait for another server's answer about jobs: the caller wants those of the others, too.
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
		old = "a query that wrote nothing is known only to the server that ran it, until that is stopped"
	}
	if job, ok := s.ContinuousJob(req.GetJob()); ok && len(list) == 0 && job.Driver != (state.Holder{}) {
		driver := &api.JobInfo{Id: job.ID, Gateway: job.Driver.Node[:], GatewayName: report.NodeName(s, job.Driver.Node), Attempts: 1}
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

// LatestState returns a state with all changes that were acknowledged before. If no leader answers, it returns this server's copy, and a note that says so.
func LatestState(ctx context.Context, cl *client.Client, log Log, self state.ID) (s *state.State, note string) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	resp, err := cl.Read(ctx, &api.ReadRequest{})
	if err == nil {
		s, err = log.WaitApplied(ctx, resp.GetIndex())
	}
	if err != nil {
		s = log.State()
		note = fmt.Sprintf("this is the copy of node %s, at entry %d of the log, and may be old: %v", report.NodeName(s, self), s.Index(), err)
	}
	return s, note
}

// localTasksOf returns what this server remembers of the tasks of a job.
func (g *Gateway) localTasksOf(job uint64) *api.ShowResponse {
	resp := &api.ShowResponse{}
	if o := g.history.findSummary(job); o != nil {
		resp.Attempt, resp.Stages = o.attempt, o.stages
	}
	return resp
}

// fetchTasks asks a job's gateway for the tasks of the job, or returns a note that says why there are none.
func (g *Gateway) fetchTasks(ctx context.Context, s *state.State, j *api.JobInfo) (resp *api.ShowResponse, note string) {
	id, name := state.ID(j.GetGateway()), j.GetGatewayName()
	switch n, known := s.Node(id); {
	case j.GetAttempts() == 0:
		return &api.ShowResponse{}, ""
	case id == g.cfg.Self.Node:
		resp = g.localTasksOf(j.GetId())
	case !known || n.Status == state.Down || n.Status == state.Evicted:
		return &api.ShowResponse{}, fmt.Sprintf("what its tasks did is known to node %s only, which is not there any more", name)
	default:
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		conn, err := g.cfg.Dial(n.Addr)
		if err == nil {
			resp, err = api.NewJobsClient(conn).Show(ctx, &api.ShowRequest{Job: j.GetId(), Forwarded: true})
		}
		if err != nil {
			return &api.ShowResponse{}, fmt.Sprintf("what its tasks did is known to node %s only, which does not answer: %s", name, status.Convert(err).Message())
		}
	}
	if len(resp.GetStages()) == 0 {
		return &api.ShowResponse{}, fmt.Sprintf("what its tasks did is not known any more: node %s remembers the last %d jobs that it ran, until it is stopped", name, maxRememberedJobs)
	}
	return resp, ""
}
