// Package httpauth extracts from an HTTP request what is needed to authenticate it.
package httpauth

import (
	"net"
	"net/http"
	"strings"
)

// Challenge is the WWW-Authenticate header of a response with status 401.
const Challenge = `Bearer realm="rainsql"`

// Token returns the bearer token of a request, or the password of basic authentication, or "".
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

// LocalAddr returns the server's end of the request's connection; nil if there is none.
func LocalAddr(r *http.Request) net.Addr {
	addr, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return addr
}
