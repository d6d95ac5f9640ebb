package main

import (
	"context"
	"net"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// oldServer simulates a server version without the Lead RPC.
type oldServer struct {
	api.UnimplementedCoordinatorServer
}

func (oldServer) Read(context.Context, *api.ReadRequest) (*api.ReadResponse, error) {
	id := make([]byte, 16)
	return &api.ReadResponse{
		Leader: state.ID(id).String(), Nodes: []*api.NodeInfo{{Id: id, Name: "n1", Status: "active"}},
	}, nil
}

func TestLeadCommand(t *testing.T) {
	t.Parallel()
	addrs := servers(t, t.TempDir(), nil, "n1", "n2")
	old, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := grpc.NewServer()
	api.RegisterCoordinatorServer(s, oldServer{})
	go s.Serve(old) //nolint:errcheck // stopped at the end of the test
	defer s.Stop()
	for _, test := range []struct {
		addr, node string
		code       int
		errs       string
	}{
		{addrs[1], "n1", 0, "n1 is already the leader\n"},
		// In a two-node cluster, only one node is a voter.
		{addrs[1], "n2", 1, "cannot transfer leadership to n2: it is not a voter\n"},
		{addrs[0], "n3", 1, `node "n3" does not exist`},
		{old.Addr().String(), "n1", 1, "the server runs an older version of rainsql"},
	} {
		if code, _, errs := invoke(t, "", "lead", test.node, "--connect", test.addr); code != test.code ||
			!strings.HasPrefix(errs, test.errs) {
			t.Errorf("lead %s: %d, %s", test.node, code, errs)
		}
	}
}
