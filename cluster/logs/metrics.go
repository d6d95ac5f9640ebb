package logs

import (
	"context"
	"sync"

	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
)

// Metrics implements api.LogsServer.
func (s *Service) Metrics(ctx context.Context, req *api.MetricsRequest) (*api.MetricsResponse, error) {
	if err := s.RequireRole(ctx, identity.Read); err != nil {
		return nil, err
	}
	if req.GetForwarded() {
		return &api.MetricsResponse{Nodes: []*api.NodeMetrics{{Node: s.Name, Page: s.MetricsPage()}}}, nil
	}
	nodes, err := s.selectNodes(nil, false)
	if err != nil {
		return nil, err
	}
	resp := &api.MetricsResponse{Nodes: make([]*api.NodeMetrics, len(nodes))}
	var asked sync.WaitGroup
	for i, n := range nodes {
		asked.Go(func() {
			of := &api.NodeMetrics{Node: n.Name}
			resp.Nodes[i] = of
			err := s.callNode(ctx, n, func(ctx context.Context, c api.LogsClient) error {
				one, err := c.Metrics(ctx, &api.MetricsRequest{Forwarded: true})
				for _, got := range one.GetNodes() {
					of.Page = got.GetPage()
				}
				return err
			}, func() error {
				of.Page = s.MetricsPage()
				return nil
			})
			if err != nil {
				of.Error = status.Convert(err).Message()
			}
		})
	}
	asked.Wait()
	return resp, ctx.Err()
}
