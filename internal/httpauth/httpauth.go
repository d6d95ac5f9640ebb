// Package httpauth extracts credentials and connection details from HTTP requests.
package httpauth

import (
	"net"
	"net/http"
	"strings"
)

// Challenge is the value of the WWW-Authenticate header in a 401 response.
const Challenge = `Bearer realm="rainsql"`

// Token returns the request's bearer token or basic authentication password, or "" if it has
// neither.
func Token(r *http.Request) string {
	if _, password, ok := r.BasicAuth(); ok {
		return password
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// LocalAddr returns the server-side address of the request's connection, or nil if it is unknown.
func LocalAddr(r *http.Request) net.Addr {
	addr, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return addr
}
