package admin

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
)

// Lead transfers the Raft leadership to a node.
func (a *Admin) Lead(ctx context.Context, name string) error {
	nodes := &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}}
	resp, err := a.Client.Read(ctx, nodes)
	if err != nil {
		return err
	}
	id, err := FindNode(resp.GetNodes(), name, true)
	if err != nil {
		return err
	}
	var answer *api.LeadResponse
	earlier := false
	err = a.Client.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		answer, err = api.NewCoordinatorClient(conn).Lead(ctx, &api.LeadRequest{Node: id[:]})
		earlier = status.Code(err) == codes.Unimplemented
		return err
	})
	switch {
	case earlier:
		return fmt.Errorf("the node that was asked runs an earlier version of rainsql, which cannot choose the leader: name another with --connect, or upgrade it")
	case err != nil:
		return err
	case answer.GetRefusal() != "":
		return fmt.Errorf("%s cannot lead: %s", name, answer.GetRefusal())
	case answer.GetLeads():
		a.Out.Noticef("%s leads already", name)
		return nil
	}
	for {
		resp, err := a.Client.Read(ctx, nodes) // once the new leader is ready
		switch {
		case err != nil:
			return err
		case resp.GetLeader() == id.String():
			a.Out.Noticef("%s leads", name)
			return nil
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%s was told to lead, but another node was elected: try again", name)
		}
	}
}
