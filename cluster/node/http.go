package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"time"

	"github.com/rainsql/rainsql/cluster/exposition"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/internal/connlimit"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/httpauth"
)

// httpRoute is an endpoint that the node itself serves on its HTTP port.
type httpRoute struct {
	pattern      string
	role         identity.Role // identity.None if no token is required
	loopbackOnly bool
	handler      http.HandlerFunc
}

func (n *Node) httpRoutes() []httpRoute {
	metricsRole := identity.Read
	if n.cfg.PublicMetrics {
		metricsRole = identity.None
	}
	return []httpRoute{
		{pattern: "GET /healthz", handler: func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintln(w, "ok")
		}},
		{pattern: "GET /readyz", handler: n.serveReadiness},
		{pattern: "GET /metrics", role: metricsRole, handler: n.serveMetrics},
		{pattern: "GET /debug/pprof/", role: identity.Admin, loopbackOnly: true, handler: pprof.Index},
		{pattern: "GET /debug/pprof/profile", role: identity.Admin, loopbackOnly: true, handler: pprof.Profile},
		{pattern: "GET /debug/pprof/trace", role: identity.Admin, loopbackOnly: true, handler: pprof.Trace},
	}
}

// HTTPRoutes returns the URL patterns that the node serves itself, excluding those served by
// Config.ServeClients.
func (n *Node) HTTPRoutes() (patterns []string) {
	for _, route := range n.httpRoutes() {
		patterns = append(patterns, route.pattern)
	}
	return patterns
}

// GRPCMethods returns the full names of all methods served on the cluster port.
func (n *Node) GRPCMethods() (names []string) {
	for service, info := range n.server.GetServiceInfo() {
		for _, method := range info.Methods {
			names = append(names, "/"+service+"/"+method.Name)
		}
	}
	return names
}

// guard wraps a route's handler with its access checks.
func (n *Node) guard(route httpRoute) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 {
			// without this header, net/http would read the request body before responding
			w.Header().Set("Connection", "close")
		}
		token := httpauth.Token(r)
		who, _ := n.Caller(token)
		switch {
		case route.loopbackOnly && !isLoopback(r.RemoteAddr):
			http.Error(w, "pprof profiles are available only from localhost", http.StatusForbidden)
		case who.Role.Allows(route.role):
			if who.Role != identity.None && token != "" {
				// monitoring must work even at the connection limit
				_ = connlimit.MarkAuthenticated(httpauth.LocalAddr(r))
			}
			route.handler(w, r)
		case token == "":
			w.Header().Set("WWW-Authenticate", httpauth.Challenge)
			http.Error(w, "a token is required; send the header Authorization: Bearer TOKEN", http.StatusUnauthorized)
		default:
			http.Error(w, fmt.Sprintf("permission denied: a valid token with the %s role is required", route.role),
				http.StatusForbidden)
		}
	}
}

func (n *Node) serveReadiness(w http.ResponseWriter, _ *http.Request) {
	if ready, why := n.Ready(); !ready {
		http.Error(w, "not ready: "+why, http.StatusServiceUnavailable)
		return
	}
	if full := n.DiskFullError(); full != nil { // the node can still serve reads and forward writes
		_, _ = fmt.Fprintln(w, "ready, but:", full)
		return
	}
	_, _ = fmt.Fprintln(w, "ready")
}

func (n *Node) serveMetrics(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", exposition.ContentType)
	_, _ = w.Write(n.metricsPage().Bytes())
}

// startHTTP serves health checks, metrics, profiles and Config.ServeClients. If the node has
// certificates, TLS is required except on loopback addresses.
func (n *Node) startHTTP(l net.Listener) {
	mux := http.NewServeMux()
	for _, route := range n.httpRoutes() {
		mux.HandleFunc(route.pattern, n.guard(route))
	}
	requests, cancel := context.WithCancelCause(context.Background())
	context.AfterFunc(n.ctx, func() { cancel(errkind.Unavailable.New("the server is stopping")) })
	n.web = &http.Server{
		Handler: mux, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10,
		BaseContext: func(net.Listener) context.Context { return requests },
	}
	var conf *tls.Config
	if n.cfg.Certs != nil {
		conf = n.cfg.Certs.ServerTLS()
		conf.ClientAuth = tls.NoClientCert
		conf.NextProtos = []string{"http/1.1"}
	}
	tlsOptional := isLoopback(l.Addr().String())
	l = connlimit.Wrap(l, connlimit.ForProcess(n.cfg.Memory))
	if n.cfg.ServeClients != nil {
		var others http.Handler
		others, l = n.cfg.ServeClients(n, l, conf, tlsOptional)
		mux.Handle("/", others)
	} else if conf != nil && !tlsOptional {
		l = tls.NewListener(l, conf)
	}
	n.serving.Go(func() {
		if err := n.web.Serve(l); !errors.Is(err, http.ErrServerClosed) && n.ctx.Err() == nil {
			n.reportEnd(fmt.Errorf("serving HTTP: %w", err))
		}
	})
	n.stop.push(n.web.Close)
}

func isLoopback(addr string) bool {
	ap, err := netip.ParseAddrPort(addr)
	return err == nil && ap.Addr().Unmap().IsLoopback()
}
