package server

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/governor"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/internal/connlimit"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/peeruser"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server/internal/localjobs"
	"github.com/rainsql/rainsql/server/session"
)

// LocalConfig configures a server for the current user's local files.
type LocalConfig struct {
	Store  sdfs.Config
	Memory int64 // process memory limit in bytes
	// Token lets other local users connect. If it is empty, other users are rejected, provided that
	// the operating system can identify them.
	Token   string
	Version string
	// OnReady is called once clients can connect.
	OnReady func(admitsEveryone bool)
	// Warn receives messages about jobs that fail or cannot be started. It may be nil.
	Warn func(text string)
}

// maxPendingConnections limits unauthenticated connections. It is lower than on a cluster server,
// because a request URL can be as long as 1 MB here.
const maxPendingConnections = 64

// ServeLocal serves clients on l until ctx is done, and then closes l. The "at" argument is the
// listener's loopback address.
func ServeLocal(ctx context.Context, l net.Listener, at netip.AddrPort, cfg LocalConfig) error {
	gov := governor.Start(cfg.Memory)
	defer gov.Close()
	access := &session.LocalAccess{Token: cfg.Token, Budget: gov.Memory(), IsOwner: ownerCheck(at, cfg.Token)}
	jobs := localjobs.New(localjobs.Config{StoreDir: cfg.Store.Dir, Creator: jobCreator, Warn: cfg.Warn})
	access.Engine = engine.New(engine.Config{
		Store: cfg.Store, MemoryLimit: cfg.Memory, SharedMemory: gov.Memory(), Run: governedRunner(gov, cfg.Memory),
		Jobs: jobs,
	})
	jobs.Start(access.Engine)
	limits := connlimit.ForProcess(cfg.Memory)
	limits.Pending = min(limits.Pending, maxPendingConnections)
	p := startProtocols(connlimit.Wrap(l, limits), nil, access, sessionInfo{Version: cfg.Version})

	requests, cancel := context.WithCancelCause(context.Background())
	endRequests := func() { cancel(errkind.Unavailable.New("the server is stopping")) }
	defer endRequests()
	web := &http.Server{
		Handler: p.api, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		BaseContext: func(net.Listener) context.Context { return requests },
	}
	defer context.AfterFunc(ctx, func() {
		endRequests() // otherwise Shutdown would wait for unbounded queries
		p.cancel()
		_ = web.Shutdown(context.WithoutCancel(ctx))
	})()
	cfg.OnReady(access.IsOwner == nil)
	err := web.Serve(p.port.HTTP)
	if errors.Is(err, http.ErrServerClosed) {
		err = nil
	}
	endRequests()
	err = errors.Join(err, p.stop())
	jobs.Close()
	return errors.Join(err, access.Engine.Close(), p.port.Close())
}

// jobCreator implements localjobs.Config.Creator. A job has the rights of the client that created
// it.
func jobCreator(ctx context.Context) (name string, mayRunPrograms bool) {
	caller := session.CallerOf(ctx)
	return caller.Name, session.IsLocalOwner(caller)
}

// RestoreLocalJobs copies the jobs of ServeLocal from a backup to the embedded store in dir. All
// other files must already have been restored there. Jobs that already exist in the store keep
// their progress.
func RestoreLocalJobs(ctx context.Context, from, to *sdfs.Store, dir string, report func(string, ...any)) error {
	return localjobs.Restore(ctx, from, to, dir, report)
}

// ownerCheck returns the session.LocalAccess.IsOwner function for a server listening on the given
// address.
func ownerCheck(at netip.AddrPort, token string) func(session.Credentials) bool {
	switch {
	case peeruser.Check(at) == nil:
		return func(c session.Credentials) bool {
			client, err := netip.ParseAddrPort(c.RemoteAddr)
			return err == nil && peeruser.IsSelf(client, at)
		}
	case token != "":
		return func(session.Credentials) bool { return false }
	}
	return nil
}

// A query allocates about startBytes of untracked scan buffers within startTime of starting. On a
// cluster, slots limit how many queries start concurrently. A local server uses a semaphore for the
// same purpose.
const (
	startBytes = 128 << 20
	startTime  = 500 * time.Millisecond
)

// governedRunner returns a runner that executes each graph in this process once the governor admits
// it.
func governedRunner(gov *governor.Governor, memory int64) engine.GraphRunner {
	starting := semaphore.NewWeighted(max(2, memory/startBytes))
	return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		if gov == nil {
			return task.RunGraph(ctx, g, rt, stats)
		}
		if starting.Acquire(ctx, 1) != nil {
			return nil, context.Cause(ctx)
		}
		started := sync.OnceFunc(func() { starting.Release(1) })
		defer started()
		release, err := gov.Admit(ctx)
		if err != nil {
			return nil, err
		}
		defer release()
		defer time.AfterFunc(startTime, started).Stop()
		ctx, abort := context.WithCancelCause(ctx)
		defer abort(nil)
		defer gov.Track(func() int64 { return max(rt.Env.Memory.Used(), allocatedBytes(rt)) }, abort)()
		return task.RunGraph(ctx, g, rt, stats)
	}
}

// allocatedBytes returns the number of bytes that a query has taken from its buffer pool, including
// untracked bytes.
func allocatedBytes(rt *task.Runtime) int64 {
	if limited, ok := rt.Env.Alloc.(*vec.Limited); ok {
		if pool, ok := limited.Allocator.(*recycle.Pool); ok {
			return pool.InUse()
		}
	}
	return 0
}
