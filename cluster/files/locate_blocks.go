package files

import (
	"context"
	"slices"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// States of a block's replica on a server.
const (
	CopyHere    = "here"
	CopyMissing = "missing"  // the server should have a replica, but does not
	CopyUnknown = "unknown"  // the server should have a replica, but is not responding
	CopyExtra   = "stand-in" // the server has a replica that belongs elsewhere
)

// blocksPerQuery is the maximum number of blocks in one query to a server.
const blocksPerQuery = 4096

// Locate implements api.FilesServer.
func (s *Service) Locate(req *api.LocateRequest, stream grpc.ServerStreamingServer[api.LocateResponse]) error {
	ctx := stream.Context()
	if err := s.cluster.RequireRole(ctx, identity.Read); err != nil {
		return err
	}
	st, err := s.latestState(ctx)
	if err != nil {
		return err
	}
	f, ok := st.Files().Get(req.GetName())
	if !ok {
		return nil
	}
	if err := stream.Send(&api.LocateResponse{File: EncodeFile(req.GetName(), f)}); err != nil {
		return err
	}
	l := &blockLocator{s: s, view: s.blocks.PlacementOf(st), nodes: reachableServers(st), silent: map[state.ID]bool{}}
	var list []namespace.Block
	off := int64(0)
	send := func() error {
		for i, resp := range l.locate(ctx, list) {
			resp.Offset = off
			off += int64(list[i].Length)
			if err := stream.Send(resp); err != nil {
				return err
			}
		}
		list = list[:0]
		return ctx.Err()
	}
	for _, b := range f.Blocks.All() {
		if list = append(list, b); len(list) == blocksPerQuery {
			if err := send(); err != nil {
				return err
			}
		}
	}
	return send()
}

// blockLocator finds the servers that store blocks.
type blockLocator struct {
	s      *Service
	view   *blocks.Placement
	nodes  []*state.Node
	silent map[state.ID]bool // servers that did not respond and are not queried again
}

// locate returns the replicas of each of the given blocks.
func (l *blockLocator) locate(ctx context.Context, list []namespace.Block) []*api.LocateResponse {
	if len(list) == 0 {
		return nil
	}
	answers := make([][]bool, len(l.nodes)) // an element is nil if its server did not respond
	forEachServer(l.nodes, func(i int, n *state.Node) {
		if l.silent[n.ID] {
			return
		}
		ask, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		answers[i], _ = l.s.blocks.QueryBlocks(ask, l.view, n.ID, list, false) // an error leaves the response nil
	})
	has := map[state.ID][]bool{}
	for i, n := range l.nodes {
		if has[n.ID] = answers[i]; answers[i] == nil {
			l.silent[n.ID] = true
		}
	}
	found := make([]*api.LocateResponse, len(list))
	for i, b := range list {
		found[i] = l.copies(b, func(id state.ID) (here, known bool) {
			answer := has[id]
			return answer != nil && answer[i], answer != nil
		})
	}
	return found
}

// copies lists the replicas of a block. All owners come first, in order, whether or not they have a
// replica, followed by any other holders.
func (l *blockLocator) copies(b namespace.Block, has func(state.ID) (here, known bool)) *api.LocateResponse {
	at := placement.Position(b.ID)
	var owners []state.ID
	for _, id := range l.view.Owners(at) {
		owners = append(owners, id)
	}
	next := nextPositions(l.view.Ring(), at, owners)
	resp := &api.LocateResponse{Block: blocks.EncodeBlock(b), Position: at}
	add := func(id state.ID, owner bool, what string) {
		c := &api.Copy{Node: id[:], Name: l.view.Name(id), Owner: owner, State: what}
		if pos, ok := next[id]; ok {
			c.Position = &pos
		}
		resp.Copies = append(resp.Copies, c)
	}
	for _, id := range owners {
		what := CopyMissing
		switch here, known := has(id); {
		case here:
			what = CopyHere
		case !known:
			what = CopyUnknown
		}
		add(id, true, what)
	}
	var others []state.ID
	for _, n := range l.nodes {
		if here, _ := has(n.ID); here && !slices.Contains(owners, n.ID) {
			others = append(others, n.ID)
		}
	}
	if len(others) > 0 {
		next = nextPositions(l.view.Ring(), at, others)
	}
	for _, id := range others {
		add(id, false, CopyExtra)
	}
	return resp
}
