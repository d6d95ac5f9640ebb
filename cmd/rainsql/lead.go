package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
)

const leadText = `Moves the leadership to a node, by its name or id prefix. It must be a voter,
as 'rainsql nodes' shows. Requests wait for a moment meanwhile, and none fails.`

func newLead(std streams) *cobra.Command {
	cmd, _ := newClusterCommand(std, "lead NODE", "Have a node lead the cluster", argumentRange(1, 1), false, (*clusterFlags).lead)
	cmd.Long = leadText
	return cmd
}

// lead is `rainsql lead`.
func (f *clusterFlags) lead(ctx context.Context, c *client.Client, args []string) error {
	nodes := &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}}
	resp, err := c.Read(ctx, nodes)
	if err != nil {
		return err
	}
	id, err := findNode(resp.GetNodes(), args[0], true)
	if err != nil {
		return err
	}
	var answer *api.LeadResponse
	earlier := false
	err = c.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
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
		return fmt.Errorf("%s cannot lead: %s", args[0], answer.GetRefusal())
	case answer.GetLeads():
		fmt.Fprintf(f.std.err, "%s leads already\n", args[0])
		return nil
	}
	for {
		resp, err := c.Read(ctx, nodes) // once the new leader is ready
		switch {
		case err != nil:
			return err
		case resp.GetLeader() == id.String():
			fmt.Fprintf(f.std.err, "%s leads\n", args[0])
			return nil
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%s was told to lead, but another node was elected: try again", args[0])
		}
	}
}
