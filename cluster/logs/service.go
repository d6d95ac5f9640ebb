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

// Service searches logs on behalf of clients and other servers. It implements api.LogsServer.
type Service struct {
	api.UnimplementedLogsServer
	// Self and Name identify this server. Patterns lists globs for the files that the server
	// exposes; requests cannot read any other files.
	Self        state.ID
	Name        string
	Patterns    []string
	OwnLog      string        // directory of the server's own log
	Files       *sdfs.Store   // store that holds the shipped logs
	MetricsPage func() []byte // returns this server's metrics
	State       func() *state.State
	Dial        func(addr string) (grpc.ClientConnInterface, error)
	Pinger      *wire.Pinger
	// RequireRole returns an error if the caller does not have the required role.
	RequireRole func(ctx context.Context, need identity.Role) error
}

// A request to another server is abandoned if the server is silent for pingAfter and then does not
// respond to a ping within silenceTimeout.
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
		Text: req.GetPattern(), Dialect: grep.Dialect(req.GetDialect()), IgnoreCase: req.GetIgnoreCase(),
		Words: req.GetWords(), Lines: req.GetLines(),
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
		answers[i] = make(chan *api.GrepResponse, 8) // the buffer size limits how far each server can read ahead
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

// selectNodes returns the servers to query, sorted by name. If any names are given, it returns only
// the servers with those names. A server that has left the cluster is included only if the argument
// named left is true and no other server has taken its name.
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
			return nil, status.Errorf(codes.InvalidArgument,
				"server %q does not exist; run 'rainsql nodes' to list servers", name)
		}
	}
	slices.SortFunc(list, func(a, b *state.Node) int { return cmp.Compare(a.Name, b.Name) })
	return list, nil
}

// searchNode runs the search on one server, sends the responses to a channel, and closes the
// channel. If the search fails, the last response carries the error.
func (s *Service) searchNode(
	ctx context.Context, pattern *grep.Regexp, req *api.GrepRequest, n *state.Node, to chan<- *api.GrepResponse,
) {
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
		_ = send(&api.GrepResponse{Error: status.Convert(err).Message()}) // fails only if the client has disconnected
	}
}

func (s *Service) searchOneNode(
	ctx context.Context, pattern *grep.Regexp, req *api.GrepRequest, n *state.Node, send func(*api.GrepResponse) error,
) error {
	return s.callNode(ctx, n, func(ctx context.Context, c api.LogsClient) error {
		stream, err := c.Grep(ctx, &api.GrepRequest{
			Pattern: req.Pattern, Dialect: req.Dialect, IgnoreCase: req.IgnoreCase, Words: req.Words, Lines: req.Lines,
			Invert: req.Invert, Count: req.Count,
			Only: req.Only, Numbers: req.Numbers, Before: req.Before, After: req.After, Most: req.Most,
			SinceMicros: req.SinceMicros, UntilMicros: req.UntilMicros, Files: req.Files, Forwarded: true,
		})
		return receiveAll(stream, err, send)
	}, func() error { return s.searchFiles(ctx, pattern, req, send) })
}

// callNode calls the local callback if node n is this server. Otherwise it calls the remote
// callback with a client for that node.
func (s *Service) callNode(
	ctx context.Context, n *state.Node, remote func(context.Context, api.LogsClient) error, local func() error,
) error {
	if n.ID == s.Self {
		return local()
	}
	if n.Status == state.Down || n.Status == state.Evicted {
		return status.Error(codes.Unavailable, "the server is down")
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
		return status.Error(codes.Unavailable, "it is not responding")
	case status.Code(err) == codes.Unimplemented:
		return status.Error(codes.Unimplemented, "the server runs an older version that does not support this request")
	}
	return err
}

// receiveAll passes each message to the given function until the stream ends.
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
