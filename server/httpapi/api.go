// Package httpapi implements the HTTP API used by clients and the web console: queries, access to
// the file store, and editor support.
package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/rainsql/rainsql/internal/httpauth"
	"github.com/rainsql/rainsql/server/session"
)

// API routes requests. Every route except the console's static page is authenticated before its
// handler runs.
type API struct {
	access  session.Access
	mux     *http.ServeMux
	routes  []string
	running runningQueries
}

// New returns an API that authenticates clients and opens sessions through access.
func New(access session.Access) *API {
	a := &API{access: access, mux: http.NewServeMux()}
	a.Handle("/query", a.query)
	a.Handle("/query/{id}", a.control)
	a.Handle("POST /complete", a.complete)
	a.Handle("POST /describe", a.describe)
	a.Handle("POST /format", a.format)
	a.Handle("GET /files/{name...}", a.getFile)
	a.Handle("PUT /files/{name...}", a.putFile)
	a.Handle("DELETE /files/{name...}", a.deleteFile)
	return a
}

// ServeHTTP implements http.Handler.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength != 0 {
		// Unless the connection is marked for closing, net/http reads the rest of the request body
		// before it responds. The Handle method removes this header once the client is
		// authenticated.
		w.Header().Set("Connection", "close")
	}
	a.mux.ServeHTTP(w, r)
}

// Routes returns the patterns of all routes.
func (a *API) Routes() []string { return slices.Clone(a.routes) }

// HandlePage serves the console at / and /assets/. These routes need no token, because the page is
// static, holds no data and contains the login form.
func (a *API) HandlePage(page http.Handler) {
	for _, pattern := range []string{"GET /{$}", "GET /assets/"} {
		a.routes = append(a.routes, pattern)
		a.mux.Handle(pattern, page)
	}
}

// SessionRoute is the route from which the console gets the current user. It is the only route on
// which an unknown token results in status 401 instead of 403, so that the console shows the login
// form.
const SessionRoute = "GET /session"

// Handle adds a route. The serve function is called only for authenticated requests that did not
// come from another site. It can get the caller with session.CallerOf. Any error that it returns is
// sent as JSON.
func (a *API) Handle(pattern string, serve func(w http.ResponseWriter, r *http.Request) error) {
	a.routes = append(a.routes, pattern)
	a.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		boundPauses(w, r)
		r, err := a.authenticate(r)
		if errors.Is(err, session.ErrUnknownToken) && pattern == SessionRoute {
			err = session.ErrLogin
		}
		if err == nil {
			w.Header().Del("Connection")
			err = serve(w, r)
		}
		if err != nil {
			(&queryResponse{w: w}).fail(err)
		}
	})
}

func (a *API) authenticate(r *http.Request) (*http.Request, error) {
	if err := checkSite(r, a.access.IsLocalOnly()); err != nil {
		return nil, err
	}
	credentials := session.Credentials{
		Token: httpauth.Token(r), RemoteAddr: r.RemoteAddr, LocalAddr: httpauth.LocalAddr(r),
	}
	ctx, err := session.Authenticate(r.Context(), a.access, credentials)
	if err != nil {
		return nil, err
	}
	return r.WithContext(ctx), nil
}

// requestError is an error in the request itself, as opposed to its query.
type requestError struct {
	status int
	text   string
}

// Refuse returns an error that is sent with the given HTTP status.
func Refuse(status int, format string, args ...any) error {
	return &requestError{status, fmt.Sprintf(format, args...)}
}

// Error implements error.
func (e *requestError) Error() string { return e.text }
