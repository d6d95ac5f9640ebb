package node

import (
	"context"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/link"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/exec/exchange/frame"
)

// queryServices holds the components of this node that run queries.
type queryServices struct {
	worker  *queryjobs.Worker
	gateway *queryjobs.Gateway
	links   *wire.Pool // connections that carry batches, kept separate from control traffic
	streams *continuousjobs.Supervisor
}

// startQueries starts and registers the query services.
func (n *Node) startQueries(dialer wire.Dialer) {
	q := &n.queries
	q.links = wire.NewPool(dialer, frame.DialOptions()...)
	n.stop.push(func() error { q.links.Close(); return nil })
	q.worker = queryjobs.NewWorker(queryjobs.Config{
		Self: n.selfAsHolder(), Log: n.coord, IsAlive: n.isAlive, IsStopping: n.isStopping, Dial: n.dial,
		Pinger:    n.pinger,
		DialLinks: func(addr string) (grpc.ClientConnInterface, error) { return q.links.Get(addr) },
		Store:     n.store.files, Backend: n.store.backend, Opener: n.cfg.Opener, Owners: n.store.blocks.Owners,
		QueryTimeout: n.cfg.QueryTime, QueryMemory: n.cfg.QueryMemory, TotalMemory: n.cfg.Memory,
		Governor: n.cfg.Governor, Alloc: n.cfg.Alloc, Logger: n.log,
	})
	n.stop.push(func() error { q.worker.Close(); return nil })
	q.gateway = queryjobs.NewGateway(q.worker, queryjobs.GatewayConfig{
		Client: n.store.client, ConnectedContext: n.contact.connectedContext, ReadState: n.readState,
		RequireRole: requireRole, UserName: userName, CheckAccess: checkNotRevoked,
		OnBehalfOfCaller: n.onBehalfOfCaller,
	})
	n.stop.push(func() error { q.gateway.Close(); return nil })
	scheduler := queryjobs.NewScheduler(n.coord, n.canGetWork, n.isStopping, q.gateway.UnloggedSlots, n.log)
	n.stop.push(func() error { scheduler.Close(); return nil })
	q.streams = continuousjobs.Start(continuousjobs.Config{
		Self: n.selfAsHolder(), Log: n.coord, Client: n.store.client, RunLoop: n.cfg.Streams,
		ParseFiles: n.cfg.StreamFiles, Store: n.store.files, Logger: n.log,
		Connectors: n.cfg.StreamConnectors,
		RunQuery: func(job uint64) continuousjobs.QueryFunc {
			return queryclient.NewEpochRunner(n.store.client, job)
		},
	})
	n.stop.push(func() error { q.streams.Close(); return nil })
	api.RegisterStreamsServer(n.server, &continuousjobs.Service{
		Supervisor: q.streams, Dial: n.dial, RequireRole: requireRole, UserName: userName, Audit: n.audit,
	})
	api.RegisterJobsServer(n.server, q.gateway)
	api.RegisterWorkersServer(n.server, &queryjobs.WorkersService{Worker: q.worker, Gateway: q.gateway})
	link.Register(n.server, q.worker.ReceiveBatches)
}

// Worker returns the worker, which runs this node's parts of queries.
func (n *Node) Worker() *queryjobs.Worker { return n.queries.worker }

// Gateway returns the gateway, which runs the jobs of this node's clients.
func (n *Node) Gateway() *queryjobs.Gateway { return n.queries.gateway }

// Streams returns the supervisor, which runs the loops of this node's continuous jobs.
func (n *Node) Streams() *continuousjobs.Supervisor { return n.queries.streams }

func userName(ctx context.Context) string {
	who, _ := ctx.Value(callerKey{}).(identity.Peer)
	return who.Name
}
