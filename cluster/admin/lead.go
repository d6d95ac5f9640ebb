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

// Lead transfers Raft leadership to the named node.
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
		return fmt.Errorf("the server runs an older version of rainsql that cannot transfer leadership; " +
			"use --connect to choose another server, or upgrade this one")
	case err != nil:
		return err
	case answer.GetRefusal() != "":
		return fmt.Errorf("cannot transfer leadership to %s: %s", name, answer.GetRefusal())
	case answer.GetLeads():
		a.Out.Noticef("%s is already the leader", name)
		return nil
	}
	for {
		resp, err := a.Client.Read(ctx, nodes) // blocks until the new leader is ready
		switch {
		case err != nil:
			return err
		case resp.GetLeader() == id.String():
			a.Out.Noticef("%s is now the leader", name)
			return nil
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("leadership transfer to %s failed because another node was elected; try again", name)
		}
	}
}
