package queryjobs

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
)

// Cancel implements api.JobsServer. It records the cancellation in the log that tracks the job. The
// job's gateway and workers learn of the cancellation from that log.
func (g *Gateway) Cancel(ctx context.Context, req *api.CancelRequest) (*api.CancelResponse, error) {
	if err := g.gatewayCfg.RequireRole(ctx, identity.Write); err != nil {
		return nil, err
	}
	user, err := g.requestingUser(ctx, req.GetForwardedFor())
	if err != nil {
		return nil, err
	}
	log := jobLog(g.logged)
	if isUnlogged(req.GetJob()) {
		log = g.unlogged
		if owner, err := g.findOwner(ctx, req.GetJob()); owner != nil || err != nil {
			return forward(ctx, owner, err, api.JobsClient.Cancel,
				&api.CancelRequest{Job: req.GetJob(), ForwardedFor: user})
		}
	}
	reason := fmt.Sprintf("%s ran 'rainsql job cancel'", user)
	if job := g.cancelPlanning(req.GetJob(), reason); job != nil {
		return &api.CancelResponse{Ended: true, Job: job}, nil
	}
	o, err := log.propose(ctx, state.Entry{
		Kind: state.JobEnd, Job: req.GetJob(), Outcome: state.Cancelled, Value: reason,
	})
	switch {
	case err != nil:
		return nil, status.Error(codes.Aborted, err.Error()) // safe to retry
	case errors.Is(o.Err, state.ErrNoJob):
		return &api.CancelResponse{}, nil
	case o.Err != nil && !errors.Is(o.Err, state.ErrJobOver):
		return nil, status.Error(codes.Internal, o.Err.Error())
	}
	s, err := log.WaitApplied(ctx, o.Index)
	if err != nil {
		return nil, status.Error(codes.Aborted, err.Error())
	}
	resp := &api.CancelResponse{Ended: o.Err == nil}
	if j, ok := s.Job(req.GetJob()); ok {
		resp.Job = report.JobInfo(s, j)
	}
	if resp.GetEnded() {
		g.cfg.Logger.Info("job cancelled", zap.Uint64("job", req.GetJob()), zap.String("reason", reason))
	}
	return resp, nil
}
