package logs

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/internal/grep"
	"github.com/rainsql/rainsql/sdfs"
)

// Service searches for clients, and for other servers. It implements api.LogsServer.
type Service struct {
	api.UnimplementedLogsServer
	// Self and Name are this server's. Patterns match the files that it shows: no request gets others.
	Self        state.ID
	Name        string
	Patterns    []string
	OwnLog      string        // the folder of its own log
	Files       *sdfs.Store   // where the lines are that were shipped
	MetricsPage func() []byte // its metrics
	State       func() *state.State
	Dial        func(addr string) (grpc.ClientConnInterface, error)
	Pinger      *wire.Pinger
	// RequireRole returns an error if the caller does not have the needed role.
	RequireRole func(ctx context.Context, need identity.Role) error
}

// A server that has been silent for so long, and then does not answer a question either, is given up.
const (
	pingAfter      = 2 * time.Second
	silenceTimeout = 3 * time.Second
)

// Grep implements api.LogsServer.
func (s *Service) Grep(req *api.GrepRequest, stream grpc.ServerStreamingServer[api.GrepResponse]) error {
	ctx := stream.Context()
	if err := s.RequireRole(ctx, identity.Read); err != nil {
		return err
	}
	pattern, err := grep.Compile(grep.Pattern{
		Text: req.GetPattern(), Dialect: grep.Dialect(req.GetDialect()), IgnoreCase: req.GetIgnoreCase(), Words: req.GetWords(), Lines: req.GetLines(),
	})
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	if err := checkPatterns(req.GetFiles()); err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	if req.GetForwarded() {
		return s.searchFiles(ctx, pattern, req, stream.Send)
	}
	nodes, err := s.selectNodes(req.GetNodes(), false)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make([]chan *api.GrepResponse, len(nodes))
	for i, n := range nodes {
		answers[i] = make(chan *api.GrepResponse, 8) // a server whose turn has not come waits with more
		go s.searchNode(ctx, pattern, req, n, answers[i])
	}
	for _, of := range answers {
		for resp := range of {
			if err := stream.Send(resp); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// selectNodes returns the servers to ask, by name: all that have not left, or those with the given names. With left it includes servers that have left, unless another has the name now.
func (s *Service) selectNodes(names []string, left bool) ([]*state.Node, error) {
	var list, gone []*state.Node
	for n := range s.State().Nodes() {
		switch {
		case len(names) > 0 && !slices.Contains(names, n.Name):
		case n.Status == state.Evicted:
			gone = append(gone, n)
		default:
			list = append(list, n)
		}
	}
	for _, n := range gone {
		if left && !slices.ContainsFunc(list, func(other *state.Node) bool { return other.Name == n.Name }) {
			list = append(list, n)
		}
	}
	for _, name := range names {
		if !slices.ContainsFunc(list, func(n *state.Node) bool { return n.Name == name }) {
			return nil, status.Errorf(codes.InvalidArgument, "there is no server %q; 'rainsql nodes' lists them", name)
		}
	}
	slices.SortFunc(list, func(a, b *state.Node) int { return cmp.Compare(a.Name, b.Name) })
	return list, nil
}

// searchNode has one server search, and closes the channel after its answers. If it could not search, the last answer has the error.
func (s *Service) searchNode(ctx context.Context, pattern *grep.Regexp, req *api.GrepRequest, n *state.Node, to chan<- *api.GrepResponse) {
	defer close(to)
	send := func(resp *api.GrepResponse) error {
		resp.Node = n.Name
		select {
		case to <- resp:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err := s.searchOneNode(ctx, pattern, req, n, send)
	if err != nil && ctx.Err() == nil {
		_ = send(&api.GrepResponse{Error: status.Convert(err).Message()}) // it fails when the client has gone
	}
}

func (s *Service) searchOneNode(ctx context.Context, pattern *grep.Regexp, req *api.GrepRequest, n *state.Node, send func(*api.GrepResponse) error) error {
	return s.callNode(ctx, n, func(ctx context.Context, c api.LogsClient) error {
		stream, err := c.Grep(ctx, &api.GrepRequest{
			Pattern: req.Pattern, Dialect: req.Dialect, IgnoreCase: req.IgnoreCase, Words: req.Words, Lines: req.Lines, Invert: req.Invert, Count: req.Count,
			Only: req.Only, Numbers: req.Numbers, Before: req.Before, After: req.After, Most: req.Most, SinceMicros: req.SinceMicros, UntilMicros: req.UntilMicros, Files: req.Files, Forwarded: true,
		})
		return receiveAll(stream, err, send)
	}, func() error { return s.searchFiles(ctx, pattern, req, send) })
}

// callNode asks another server, or this one by local. The error names the server.
func (s *Service) callNode(ctx context.Context, n *state.Node, remote func(context.Context, api.LogsClient) error, local func() error) error {
	if n.ID == s.Self {
		return local()
	}
	if n.Status == state.Down || n.Status == state.Evicted {
		return status.Error(codes.Unavailable, "it is down")
	}
	conn, err := s.Dial(n.Addr)
	if err != nil {
		return err
	}
	asked, stop := s.Pinger.Guard(ctx, n.Addr, pingAfter, silenceTimeout)
	defer stop()
	err = remote(asked, api.NewLogsClient(conn))
	switch {
	case err != nil && asked.Err() != nil && ctx.Err() == nil:
		return status.Error(codes.Unavailable, "it does not answer")
	case status.Code(err) == codes.Unimplemented:
		return status.Error(codes.Unimplemented, "its version cannot do that yet")
	}
	return err
}

// receiveAll passes on the messages of a stream, to its end.
func receiveAll[T any](stream grpc.ServerStreamingClient[T], err error, to func(*T) error) error {
	for err == nil {
		var resp *T
		if resp, err = stream.Recv(); err == nil {
			err = to(resp)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
