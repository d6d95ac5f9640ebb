package node

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/identity"
)

func (s *coordinatorService) Lead(ctx context.Context, req *api.LeadRequest) (*api.LeadResponse, error) {
	if err := requireRole(ctx, identity.Admin); err != nil {
		return nil, err
	}
	n, to := s.n, parseID(req.GetNode())
	refusal, err := n.coord.HandOverTo(ctx, to)
	var elsewhere *coordinator.NotLeaderError
	switch {
	case err == nil:
		return &api.LeadResponse{Refusal: refusal, Leads: to == n.self.id}, nil
	case !errors.As(err, &elsewhere) || elsewhere.Addr == "" || req.GetForwarded():
		return nil, encodeError(err)
	}
	conn, err := n.pool.Get(elsewhere.Addr)
	if err != nil {
		return nil, status.Error(codes.Aborted, err.Error())
	}
	resp, err := api.NewCoordinatorClient(conn).Lead(ctx, &api.LeadRequest{Node: req.GetNode(), Forwarded: true})
	if status.Code(err) == codes.Unimplemented {
		return nil, status.Errorf(codes.FailedPrecondition,
			"the leader, node %s, runs an older version of rainsql that cannot transfer leadership to a specific "+
				"node; upgrade it, or stop it so that another node is elected", elsewhere.Leader.Short())
	}
	return resp, err
}
