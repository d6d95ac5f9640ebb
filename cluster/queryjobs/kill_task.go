package queryjobs

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
)

// Kill implements api.JobsServer. Only the servers in the attempt know where the task runs, so Kill
// queries each of them in turn.
func (g *Gateway) Kill(ctx context.Context, req *api.KillRequest) (*api.KillResponse, error) {
	if err := g.gatewayCfg.RequireRole(ctx, identity.Admin); err != nil {
		return nil, err
	}
	refuse := func(format string, args ...any) (*api.KillResponse, error) {
		return &api.KillResponse{Refusal: fmt.Sprintf(format, args...)}, nil
	}
	user, err := g.requestingUser(ctx, req.GetForwardedFor())
	if err != nil {
		return nil, err
	}
	s, note := g.unlogged.state(), ""
	if isUnlogged(req.GetJob()) {
		if owner, err := g.findOwner(ctx, req.GetJob()); owner != nil || err != nil {
			return forward(ctx, owner, err, api.JobsClient.Kill, &api.KillRequest{
				Job: req.GetJob(), Stage: req.GetStage(), Task: req.GetTask(), ForwardedFor: user,
			})
		}
	} else {
		s, note = LatestState(ctx, g.gatewayCfg.Client, g.cfg.Log, g.cfg.Self.Node)
	}
	j, ok := s.Job(req.GetJob())
	switch {
	case !ok && note != "":
		return refuse("job %d was not found; %s", req.GetJob(), note)
	case !ok:
		return refuse("job %d does not exist", req.GetJob())
	case j.Status != state.Running:
		return refuse("job %d is not running (status: %s)", j.ID, j.Status)
	}
	ask := &api.KillTaskRequest{
		Task: req, Attempt: j.Attempt, By: fmt.Sprintf("%s killed task %s with 'rainsql task kill'",
			user, taskName(req)),
	}
	silent := ""
	queue := []state.ID{j.Gateway.Node}
	for _, h := range j.Slots {
		queue = append(queue, h.Node)
	}
	asked := map[state.ID]bool{}
	for len(queue) > 0 {
		id := queue[0]
		queue = queue[1:]
		if asked[id] {
			continue
		}
		asked[id] = true
		resp, err := g.killTaskOn(ctx, s, id, ask)
		switch at, aerr := parseNodeID(resp.GetNode()); {
		case err != nil:
			silent = fmt.Sprintf("; %s is not responding: %s", report.NodeName(s, id), status.Convert(err).Message())
		case resp.GetRefusal() != "":
			return refuse("%s", resp.GetRefusal())
		case aerr == nil && at == id:
			return &api.KillResponse{Node: report.NodeName(s, id), Attempt: j.Attempt}, nil
		case aerr == nil && !asked[at]:
			queue = []state.ID{at}
		case aerr == nil:
			return refuse("cannot reach %s, which runs the task%s", report.NodeName(s, at), silent)
		}
	}
	return refuse("attempt %d of job %d is not running on any of its servers; it may be just starting or finishing%s",
		j.Attempt, j.ID, silent)
}

func taskName(req *api.KillRequest) string {
	return fmt.Sprintf("%d.%d.%d", req.GetJob(), req.GetStage(), req.GetTask())
}

func (g *Gateway) killTaskOn(
	ctx context.Context, s *state.State, id state.ID, req *api.KillTaskRequest,
) (*api.KillTaskResponse, error) {
	if id == g.cfg.Self.Node {
		return g.worker.killTask(req), nil
	}
	n, ok := s.Node(id)
	if !ok {
		return nil, errors.New("the server is no longer in the cluster")
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	conn, err := g.cfg.Dial(n.Addr)
	if err != nil {
		return nil, err
	}
	return api.NewWorkersClient(conn).Kill(ctx, req)
}

// killTask fails a task if it runs on this server. The whole attempt fails as if this server had
// been lost.
func (w *Worker) killTask(req *api.KillTaskRequest) *api.KillTaskResponse {
	w.mu.Lock()
	p := w.parts[req.GetAttempt()]
	w.mu.Unlock()
	name := req.GetTask()
	stage, index := name.GetStage(), name.GetTask()
	refuse := func(format string, args ...any) *api.KillTaskResponse {
		return &api.KillTaskResponse{Refusal: fmt.Sprintf(format, args...)}
	}
	switch {
	case p == nil || p.job != name.GetJob():
		return &api.KillTaskResponse{}
	case stage < 0 || stage >= int64(len(p.graph.Stages)):
		return refuse("job %d has no stage %d; its last stage is %d", p.job, stage, len(p.graph.Stages)-1)
	case index < 0 || index >= int64(p.graph.Stages[stage].Tasks):
		return refuse("stage %d of job %d has no task %d; its last task is %d",
			stage, p.job, index, p.graph.Stages[stage].Tasks-1)
	}
	at := p.placement.serverOf(int(stage), int(index))
	if at != w.cfg.Self.Node {
		return &api.KillTaskResponse{Node: at[:]}
	}
	for _, c := range p.taskProgress() {
		if c.GetStage() == stage && c.GetTask() == index && c.GetOver() {
			return refuse("task %s has already finished", taskName(name))
		}
	}
	w.cfg.Logger.Warn("killing a task", zap.String("task", taskName(name)), zap.Uint64("attempt", p.attempt),
		zap.String("reason", req.GetBy()))
	p.failTasks(&peerError{at, errors.New(req.GetBy())})
	return &api.KillTaskResponse{Node: at[:]}
}

// Kill implements api.WorkersServer.
func (s *WorkersService) Kill(_ context.Context, req *api.KillTaskRequest) (*api.KillTaskResponse, error) {
	return s.Worker.killTask(req), nil
}
