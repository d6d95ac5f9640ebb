package main

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/server/console"
	"github.com/rainsql/rainsql/server/flightsql"
	"github.com/rainsql/rainsql/server/httpapi"
	"github.com/rainsql/rainsql/server/mux"
	"github.com/rainsql/rainsql/server/pgwire"
	"github.com/rainsql/rainsql/server/session"
)

// httpQueryWait is how long a query by HTTP waits for the cluster.
const httpQueryWait = 30 * time.Second

// queryDoor opens sessions for other programs. Each is a client of the cluster, with the token of its program: so it may do what the token's role may.
type queryDoor struct {
	flags *serverFlags
	node  atomic.Pointer[node.Node] // nil: the server is starting
	port  *mux.Port                 // nil: the server has not begun to listen

	endConversations context.CancelFunc
	conversations    sync.WaitGroup // in the protocols of PostgreSQL and Flight SQL

	mu      sync.Mutex
	clients map[string]*doorClient // by token
}

func newQueryDoor(f *serverFlags) *queryDoor {
	return &queryDoor{flags: f, clients: map[string]*doorClient{}}
}

// newAPI returns the HTTP routes of a server, except those of the node itself.
func (d *queryDoor) newAPI() *httpapi.API {
	api := httpapi.New(d)
	api.Handle("/cluster/{command...}", d.serveCommand)
	api.HandlePage(console.Handler())
	api.Handle(httpapi.SessionRoute, d.describeSession)
	return api
}

// doorClient is a client of the cluster that the requests with one token share.
type doorClient struct {
	cl     *client.Client
	store  *files.ClusterStore
	engine *engine.Engine
	made   time.Time
	users  int
}

// How long a client is given to new requests, as the cluster may grow meanwhile, and how many are kept.
const (
	maxDoorClientAge = time.Minute
	maxDoorClients   = 100
)

func (c *doorClient) close() error {
	err := errors.Join(c.engine.Close(), c.store.Close())
	c.cl.Close()
	return err
}

var errStarting = errkind.Unavailable.New("the server is starting: try again")

// IsLocalOnly implements session.Access. Without certificates there are no tokens.
func (d *queryDoor) IsLocalOnly() bool { return d.flags.cfg.Certs == nil }

// Identify implements session.Access.
func (d *queryDoor) Identify(c session.Credentials) (session.Caller, error) {
	n := d.node.Load()
	switch {
	case d.IsLocalOnly() && !session.IsLocal(c.RemoteAddr):
		return session.Caller{}, session.ErrRemote
	case d.IsLocalOnly():
		c.Token = ""
	case c.Token == "":
		return session.Caller{}, session.ErrLogin
	}
	if n == nil {
		return session.Caller{}, errStarting
	}
	who, ok := n.Caller(c.Token)
	if !ok {
		return session.Caller{}, session.ErrUnknownToken
	}
	return session.Caller{Name: who.Name, Role: who.Role.String(), Token: c.Token}, nil
}

// Recheck implements session.Access.
func (d *queryDoor) Recheck(caller session.Caller) error {
	if _, ok := d.node.Load().Caller(caller.Token); !ok {
		return session.ErrUnknownToken
	}
	return nil
}

// Attribute implements session.Access.
func (d *queryDoor) Attribute(ctx context.Context, addr string) context.Context {
	return d.node.Load().OnBehalfOf(ctx, addr)
}

// Memory implements session.Access.
func (d *queryDoor) Memory() *op.Memory { return d.flags.cfg.Governor.Memory() }

// Open implements session.Access. It checks the token again, because a long upload may have come first,
// and because planning reads URLs with the server's secrets without asking the cluster.
func (d *queryDoor) Open(ctx context.Context) (*engine.Session, func(error) error, error) {
	caller := session.CallerOf(ctx)
	if err := d.Recheck(caller); err != nil {
		return nil, nil, err
	}
	token := caller.Token
	c, err := d.acquire(ctx, token)
	if err != nil {
		return nil, nil, explainDenial(ctx, err)
	}
	return c.engine.NewSession(nil), func(err error) error {
		return errors.Join(explainDenial(ctx, err), d.release(token, c))
	}, nil
}

// ScramKeys implements session.ScramAccess.
func (d *queryDoor) ScramKeys(name string) (session.ScramKeys, string, bool) {
	n := d.node.Load()
	if n == nil {
		return session.ScramKeys{}, "", false
	}
	k, ticket, ok := n.LoginKeys(name)
	return session.ScramKeys{Salt: k.Salt, StoredKey: k.StoredKey, ServerKey: k.ServerKey, Iterations: identity.ScramIterations}, ticket, ok
}

// acquire returns the client for a token; release gives it back.
func (d *queryDoor) acquire(ctx context.Context, token string) (*doorClient, error) {
	d.mu.Lock()
	c := d.clients[token]
	if c != nil && time.Since(c.made) < maxDoorClientAge {
		c.users++
		d.mu.Unlock()
		return c, nil
	}
	d.mu.Unlock()
	c, err := d.connect(ctx, token)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if before := d.clients[token]; before != nil && before.users == 0 {
		err = before.close()
	}
	if d.clients[token] != nil || len(d.clients) < maxDoorClients { // else it is for this request alone
		d.clients[token] = c
	}
	return c, err
}

// release closes a client that new requests do not get.
func (d *queryDoor) release(token string, c *doorClient) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if c.users--; c.users > 0 {
		return nil
	}
	if d.clients[token] == c {
		if time.Since(c.made) < maxDoorClientAge && len(d.clients) < maxDoorClients {
			return nil
		}
		delete(d.clients, token)
	}
	return c.close()
}

// share implements node.Config.ShareHTTPListen.
func (d *queryDoor) share(l net.Listener, conf *tls.Config, tlsOptional bool) net.Listener {
	var encryption *session.TLS
	if conf != nil {
		encryption = &session.TLS{Config: conf, Optional: tlsOptional}
	}
	d.port = mux.Split(l, encryption)
	ctx, end := context.WithCancel(context.Background())
	d.endConversations = end
	d.conversations.Go(func() { _ = pgwire.Serve(ctx, d.port.Postgres, d, encryption) }) // it ends with the port
	d.conversations.Go(func() { _ = flightsql.Serve(ctx, d.port.GRPC, d) })
	return d.port.HTTP
}

// close ends the port and the clients without requests.
func (d *queryDoor) close() error {
	var errs []error
	if d.port != nil {
		d.endConversations()
		d.conversations.Wait()
		errs = append(errs, d.port.Close())
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for token, c := range d.clients {
		if delete(d.clients, token); c.users == 0 {
			errs = append(errs, c.close())
		}
	}
	return errors.Join(errs...)
}

// ownStreamWindow is the flow-control window for results that the server reads from itself. There is
// no latency to cover, and each result that waits for its client holds a full window.
const ownStreamWindow = 256 << 10

func (d *queryDoor) connect(ctx context.Context, token string) (*doorClient, error) {
	n, f := d.node.Load(), d.flags
	cfg := client.Config{Addrs: []string{n.Addr()}, RetryTimeout: httpQueryWait, Token: token, StreamWindow: ownStreamWindow}
	if f.cfg.Certs != nil {
		trust, err := identity.TrustOnly(filepath.Join(f.certs, "ca.pem"))
		if err != nil {
			return nil, err
		}
		cfg.Dialer.TLS = trust.ClientTLS()
	}
	cl := client.New(cfg)
	tasks, err := clusterTasks(ctx, cl)
	if err != nil {
		cl.Close()
		return nil, err
	}
	store := files.NewClusterStoreWithCache(cl, int64(f.cfg.Governor.CacheBytes(blocks.DefaultCacheBytes)))
	e := engine.New(engine.Config{
		Files: store.Store, Remote: true, MaxTasks: state.MaxSlots, Run: queryclient.NewRunner(cl), Parallelism: tasks, Listings: (&clusterFlags{wait: httpQueryWait}).listings(cl), Jobs: queryclient.ContinuousJobs{Client: cl},
		External: f.external, StoreOnly: true, Log: f.cfg.Logger, SharedMemory: d.Memory(),
		OnPlanning: func(ctx context.Context, text string) (context.Context, func()) {
			return n.Gateway().BeginPlanning(ctx, session.CallerOf(ctx).Name, text)
		},
	})
	return &doorClient{cl: cl, store: store, engine: e, made: time.Now(), users: 1}, nil
}

// explainDenial marks the error of a sender who may not do it.
func explainDenial(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if errors.Is(err, client.ErrDenied) {
		return session.Deny(err)
	}
	return err
}
