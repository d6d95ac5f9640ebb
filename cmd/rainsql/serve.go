package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/semaphore"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/governor"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/internal/connlimit"
	"github.com/rainsql/rainsql/internal/peeruser"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/server/console"
	"github.com/rainsql/rainsql/server/flightsql"
	"github.com/rainsql/rainsql/server/httpapi"
	"github.com/rainsql/rainsql/server/mux"
	"github.com/rainsql/rainsql/server/pgwire"
	"github.com/rainsql/rainsql/server/session"
)

// serveFlags are the flags of `rainsql serve`.
type serveFlags struct {
	*commonFlags
	listen, tokenFile, memory string
}

// newServe is the command that serves queries over the files of this machine.
func newServe(c *commonFlags) *cobra.Command {
	f := &serveFlags{commonFlags: c}
	cmd := &cobra.Command{
		Use: "serve", Short: "Answer queries of other programs over the files of this folder", Args: noArgs,
		Long: `Serves HTTP, the PostgreSQL protocol, Arrow Flight SQL and the web console on
one loopback port. Queries can read and write your files, and can run programs
as you.

On Linux, only your own processes may connect. Other users need the token of
--token-file, and cannot run programs. Other systems cannot identify the user
of a connection: there everyone on the machine may connect or, with
--token-file, everyone needs the token.

  rainsql serve &
  curl localhost:7480/query --data-binary "FROM './logs.csv' LIMIT 10"
  psql -h localhost -p 7480 -c "SELECT * FROM './logs.csv' LIMIT 10"`,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.serve(cmd.Context()) },
	}
	fl := cmd.Flags()
	fl.StringVar(&f.listen, "listen", "127.0.0.1:7480", "HOST:PORT on loopback")
	fl.StringVar(&f.tokenFile, "token-file", "", "file with the token that admits other users; created if it does not exist")
	fl.StringVar(&f.memory, "memory", "", "memory limit for the process, such as 8GB (default 80% of the machine's or container's)")
	return cmd
}

// maxPendingConnections is lower than a server's, since a request here may have a megabyte of URL.
const maxPendingConnections = 64

func (f *serveFlags) serve(ctx context.Context) (err error) {
	memory, err := parseMemoryFlag("memory", f.memory, engine.MachineMemory())
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", f.listen)
	if err != nil {
		return err
	}
	at, err := netip.ParseAddrPort(l.Addr().String())
	if err != nil || !at.Addr().Unmap().IsLoopback() {
		return errors.Join(usagef("--listen %s: other machines would reach your files; a cluster has logins: rainsql server --help", f.listen), l.Close())
	}
	access, err := f.newAccess(at)
	if err != nil {
		return errors.Join(err, l.Close())
	}
	limits := connlimit.ForProcess(memory)
	limits.Pending = min(limits.Pending, maxPendingConnections)
	port := mux.Split(connlimit.Wrap(l, limits), nil)
	defer func() { err = errors.Join(err, port.Close()) }()

	gov := governor.Start(memory)
	defer gov.Close()
	access.Budget = gov.Memory()
	access.Engine = engine.New(engine.Config{
		Store: f.storeConfig(), MemoryLimit: memory, SharedMemory: gov.Memory(),
		Run: governedRunner(gov, memory),
	})

	requests, endRequests := context.WithCancel(context.Background())
	defer endRequests()
	api := httpapi.New(access)
	api.HandlePage(console.Handler())
	api.Handle(httpapi.SessionRoute, func(w http.ResponseWriter, r *http.Request) error {
		who := session.CallerOf(r.Context())
		return httpapi.WriteJSON(w, sessionInfo{User: who.Name, Role: who.Role, Version: thisBuild().version})
	})
	s := &http.Server{Handler: api, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute, BaseContext: func(net.Listener) context.Context { return requests }}
	fmt.Fprintf(f.std.err, "rainsql answers at http://%s/ until Ctrl-C: open it in a browser, or send queries to /query\n", l.Addr())
	if access.IsOwner == nil {
		fmt.Fprintln(f.std.err, "warning: every user of this machine can run queries as you; --token-file FILE prevents that")
	}
	postgresEnded, flightEnded := make(chan error, 1), make(chan error, 1)
	go func() { postgresEnded <- pgwire.Serve(requests, port.Postgres, access, nil) }()
	go func() { flightEnded <- flightsql.Serve(requests, port.GRPC, access) }()
	defer context.AfterFunc(ctx, func() {
		endRequests() // queries that never end would be waited for
		_ = s.Shutdown(context.WithoutCancel(ctx))
	})()
	err = s.Serve(port.HTTP)
	if errors.Is(err, http.ErrServerClosed) {
		err = nil
	}
	endRequests()
	return errors.Join(err, <-postgresEnded, <-flightEnded, access.Engine.Close())
}

// newAccess decides who may connect to the server at an address.
func (f *serveFlags) newAccess(at netip.AddrPort) (access *session.LocalAccess, err error) {
	access = &session.LocalAccess{}
	if f.tokenFile != "" {
		if access.Token, err = readOrCreateToken(f.tokenFile); err != nil {
			return nil, fmt.Errorf("--token-file: %w", err)
		}
	}
	switch {
	case peeruser.Check(at) == nil:
		access.IsOwner = func(c session.Credentials) bool {
			client, err := netip.ParseAddrPort(c.RemoteAddr)
			return err == nil && peeruser.IsSelf(client, at)
		}
	case access.Token != "":
		access.IsOwner = func(session.Credentials) bool { return false }
	}
	return access, nil
}

// minTokenLength keeps a token from being guessed: nothing slows down wrong attempts.
const minTokenLength = 16

func readOrCreateToken(path string) (string, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return "", err
		}
		token, _ := identity.NewToken()
		_, err = fmt.Fprintln(file, token)
		return token, errors.Join(err, file.Close())
	}
	token := strings.TrimSpace(string(text))
	if err == nil && len(token) < minTokenLength {
		err = fmt.Errorf("the token in %s has fewer than %d characters; remove the file to have one generated", path, minTokenLength)
	}
	return token, err
}

// A query takes about startBytes within startTime for the buffers of its scans, which no account
// covers. A server's slots limit how many start at once; here a semaphore does.
const (
	startBytes = 128 << 20
	startTime  = 500 * time.Millisecond
)

// governedRunner runs graphs in this process, when the governor has room for them.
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

// allocatedBytes returns what a query has taken from its buffer pool, accounted for or not.
func allocatedBytes(rt *task.Runtime) int64 {
	if limited, ok := rt.Env.Alloc.(*vec.Limited); ok {
		if pool, ok := limited.Allocator.(*recycle.Pool); ok {
			return pool.InUse()
		}
	}
	return 0
}
