package queryjobs

import (
	"context"
	"fmt"
	"net"
	"testing"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/link"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/clusters/memnet"
)

func openPlaces(s *sdfs.Store, g *dag.Graph) Opener { return places.NewWorkerOpener(s, g, true) }

// connectServers connects the job's server, n1, to a second server, n2, and returns the gateway of
// n2.
func connectServers(t *testing.T, r *recordedJob) *Gateway {
	t.Helper()
	network := memnet.New(1)
	hosts := map[string]*memnet.Host{}
	for n := 1; n <= 2; n++ {
		hosts[fmt.Sprintf("n%d:1", n)] = network.Host(fmt.Sprint("n", n))
	}
	dialer := wire.Dialer{Net: func(ctx context.Context, _, addr string) (net.Conn, error) {
		return network.Host("any").Dial(ctx, net.JoinHostPort(hosts[addr].IP(), "7400"))
	}}
	calls, links := wire.NewPool(dialer), wire.NewPool(dialer, frame.DialOptions()...)
	join := func(cfg *Config) {
		cfg.Opener = openPlaces
		cfg.Dial = func(addr string) (grpc.ClientConnInterface, error) {
			if hosts[addr] == nil {
				return nil, errNoAnswer
			}
			return calls.Get(addr)
		}
		cfg.DialLinks = func(addr string) (grpc.ClientConnInterface, error) { return links.Get(addr) }
	}
	r.setDead(3) // keep jobs off n3
	join(&r.gateway.cfg)
	join(&r.gateway.worker.cfg)
	cfg := r.gateway.cfg
	cfg.Self = nodeOf(2)
	second := NewWorker(cfg)
	other := NewGateway(second, r.gateway.gatewayCfg)
	var servers []*grpc.Server
	for addr, g := range map[string]*Gateway{"n1:1": r.gateway, "n2:1": other} {
		l, err := hosts[addr].Listen(7400)
		if err != nil {
			t.Fatal(err)
		}
		s := wire.NewServer(frame.ServerWindowOptions()...)
		api.RegisterWorkersServer(s, &WorkersService{Worker: g.worker, Gateway: g})
		api.RegisterJobsServer(s, g)
		link.Register(s, g.worker.ReceiveBatches)
		go func() { _ = s.Serve(l) }()
		servers = append(servers, s)
	}
	t.Cleanup(func() {
		other.Close()
		second.Close()
		for _, s := range servers {
			s.Stop()
		}
		calls.Close()
		links.Close()
		network.Close()
	})
	return other
}
