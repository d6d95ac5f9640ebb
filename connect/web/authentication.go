package web

import (
	"net/http"
	"net/url"
	"strings"
)

// An authenticator adds credentials to the requests for one file. It checks each request
// separately, so a redirect never sends credentials to an unintended host.
type authenticator struct {
	client   *client
	original *url.URL
}

// RoundTrip implements http.RoundTripper. A password in the URL takes precedence over the headers
// file, which takes precedence over ~/.netrc.
func (a authenticator) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Del("Referer") // the header could contain the previous URL's signature
	if user := a.original.User; user != nil && r.URL.User == nil && a.isOriginalServer(r.URL) {
		password, _ := user.Password()
		r.SetBasicAuth(user.Username(), password)
	}
	fromURL := r.Header.Get("Authorization") != ""
	for _, h := range a.client.headers {
		if h.check(r.URL.String()) == nil && (h.name != "Authorization" || !fromURL) {
			r.Header.Set(h.name, h.value)
		}
	}
	for _, l := range a.client.logins {
		if r.Header.Get("Authorization") == "" && l.matches(r.URL) {
			r.SetBasicAuth(l.login, l.password)
		}
	}
	return a.client.transport.RoundTrip(r)
}

func (a authenticator) isOriginalServer(u *url.URL) bool {
	return strings.EqualFold(u.Host, a.original.Host) && (u.Scheme == a.original.Scheme || u.Scheme == "https")
}
