package queryjobs

import (
	"context"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryjobs/splits"
)

// WorkersService exposes a server's worker and its gateway's jobs to other servers. It implements
// api.WorkersServer.
type WorkersService struct {
	api.UnimplementedWorkersServer
	Worker  *Worker
	Gateway *Gateway
}

// Run implements api.WorkersServer.
func (s *WorkersService) Run(stream grpc.BidiStreamingServer[api.PartRequest, api.PartResponse]) error {
	return s.Worker.RunPart(stream, nil)
}

// RunUnlogged implements api.WorkersServer.
func (s *WorkersService) RunUnlogged(stream grpc.BidiStreamingServer[api.PartRequest, api.PartResponse]) error {
	return s.Worker.RunPart(stream, nil)
}

// findSplitter returns the splitter for a scan. If it succeeds, the caller must call the returned
// function when done.
func (s *WorkersService) findSplitter(ctx context.Context, name *api.ScanName) (*splits.Splitter, func(), error) {
	p, err := s.Worker.waitForPart(ctx, name.GetJob(), name.GetAttempt())
	if err != nil {
		return nil, nil, err
	}
	sp, err := p.findSplitter(ctx, name)
	if err != nil {
		p.endRemoteCall()
		return nil, nil, err
	}
	return sp, p.endRemoteCall, nil
}

// Take implements api.WorkersServer.
func (s *WorkersService) Take(ctx context.Context, req *api.TakeRequest) (*api.TakeResponse, error) {
	sp, leave, err := s.findSplitter(ctx, req.GetScan())
	if err != nil {
		return nil, err
	}
	defer leave()
	node, err := parseNodeID(req.GetNode())
	if err != nil {
		return nil, err
	}
	return sp.HandleTake(node, req)
}

// Count implements api.WorkersServer.
func (s *WorkersService) Count(ctx context.Context, req *api.CountRequest) (*api.CountResponse, error) {
	sp, leave, err := s.findSplitter(ctx, req.GetScan())
	if err != nil {
		return nil, err
	}
	defer leave()
	return sp.HandleCount(ctx, req)
}

// Left implements api.WorkersServer.
func (s *WorkersService) Left(ctx context.Context, req *api.LeftRequest) (*api.LeftResponse, error) {
	sp, leave, err := s.findSplitter(ctx, req.GetScan())
	if err != nil {
		return nil, err
	}
	defer leave()
	return sp.HandleLeft(ctx, req)
}
