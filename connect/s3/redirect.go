package s3

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
)

// maxRedirects bounds the redirects of one request.
const maxRedirects = 5

// redirectTarget returns the URL at which a response asks to repeat the request, or nil. The target
// must pass the server's allow list unless it belongs to the store.
func (c *client) redirectTarget(r request, from *url.URL, response *http.Response) (*url.URL, error) {
	location, status := response.Header.Get("Location"), response.StatusCode
	keepsMethod := status == http.StatusTemporaryRedirect || status == http.StatusPermanentRedirect
	isRead := r.method == http.MethodGet || r.method == http.MethodHead
	if location == "" || !keepsMethod && (status != http.StatusFound || !isRead) {
		return nil, nil
	}
	to, err := from.Parse(location)
	switch {
	case err != nil:
		return nil, errors.New("it redirects to an invalid URL")
	case from.Scheme == "https" && to.Scheme != "https":
		return nil, errors.New("it redirects to an unencrypted URL")
	case c.access.CheckAddress != nil && !c.isStore(to):
		err = c.access.CheckAddress(to.String())
	}
	return to, err
}

// isStore reports whether a URL belongs to the configured endpoint, or without one to Amazon.
func (c *client) isStore(u *url.URL) bool {
	if c.endpoint != nil {
		return strings.EqualFold(u.Host, c.endpoint.Host)
	}
	return strings.HasSuffix(u.Host, ".amazonaws.com") || strings.HasSuffix(u.Host, ".amazonaws.com.cn")
}

// maySign reports whether a request to a URL may carry the signature and the session token. Other
// ports and subdomains of the endpoint may, since clustered stores redirect there.
func (c *client) maySign(u *url.URL) bool {
	if u.Query().Has("X-Amz-Signature") { // presigned
		return false
	}
	return c.isStore(u) || c.endpoint != nil && strings.HasSuffix("."+u.Hostname(), "."+c.endpoint.Hostname())
}
