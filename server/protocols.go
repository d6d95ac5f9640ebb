package server

import (
	"context"
	"net"
	"net/http"

	"golang.org/x/sync/errgroup"

	"github.com/rainsql/rainsql/server/console"
	"github.com/rainsql/rainsql/server/flightsql"
	"github.com/rainsql/rainsql/server/httpapi"
	"github.com/rainsql/rainsql/server/mux"
	"github.com/rainsql/rainsql/server/pgwire"
	"github.com/rainsql/rainsql/server/session"
)

// protocols serves all client protocols on one port. The caller must serve the HTTP API on
// port.HTTP and must close the port.
type protocols struct {
	port    *mux.Port
	api     *httpapi.API
	cancel  context.CancelFunc
	serving errgroup.Group
}

// sessionInfo is the response to GET /session.
type sessionInfo struct {
	Cluster bool   `json:"cluster"`
	Server  string `json:"server,omitempty"`
	User    string `json:"user"`
	Role    string `json:"role"` // read, write or admin
	Version string `json:"version"`
}

func startProtocols(l net.Listener, encryption *session.TLS, access session.Access, info sessionInfo) *protocols {
	ctx, cancel := context.WithCancel(context.Background())
	p := &protocols{port: mux.Split(l, encryption), api: httpapi.New(access), cancel: cancel}
	p.api.HandlePage(console.Handler())
	p.api.Handle(httpapi.SessionRoute, func(w http.ResponseWriter, r *http.Request) error {
		caller, response := session.CallerOf(r.Context()), info
		response.User, response.Role = caller.Name, caller.Role
		return httpapi.WriteJSON(w, response)
	})
	p.serving.Go(func() error { return pgwire.Serve(ctx, p.port.Postgres, access, encryption) })
	p.serving.Go(func() error { return flightsql.Serve(ctx, p.port.GRPC, access) })
	return p
}

// stop closes the PostgreSQL and Flight SQL connections and waits for their handlers to return.
func (p *protocols) stop() error {
	p.cancel()
	return p.serving.Wait()
}
