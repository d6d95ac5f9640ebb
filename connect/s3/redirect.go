package s3

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
)

// maxRedirects is the maximum number of redirects per request.
const maxRedirects = 5

// redirectTarget returns the URL that a response redirects to, or nil. Unless the target belongs to
// the store, it must be in the server's allow list.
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
		return nil, errors.New("redirected to an invalid URL")
	case from.Scheme == "https" && to.Scheme != "https":
		return nil, errors.New("redirected to an unencrypted URL")
	case c.access.CheckAddress != nil && !c.isStore(to):
		err = c.access.CheckAddress(to.String())
	}
	return to, err
}

// isStore reports whether a URL belongs to the configured endpoint, or to Amazon if no endpoint is
// configured.
func (c *client) isStore(u *url.URL) bool {
	if c.endpoint != nil {
		return strings.EqualFold(u.Host, c.endpoint.Host)
	}
	return strings.HasSuffix(u.Host, ".amazonaws.com") || strings.HasSuffix(u.Host, ".amazonaws.com.cn")
}

// maySign reports whether a request to URL u may include the signature and session token. This is
// allowed for other ports and subdomains of the endpoint, since clustered stores redirect to them.
func (c *client) maySign(u *url.URL) bool {
	if u.Query().Has("X-Amz-Signature") { // the URL is presigned
		return false
	}
	return c.isStore(u) || c.endpoint != nil && strings.HasSuffix("."+u.Hostname(), "."+c.endpoint.Hostname())
}
