// Package web reads files over HTTP and HTTPS.
//
// A file is opened by requesting its first bytes. The response provides the file's size and
// version, and shows whether the server supports range requests. A HEAD request is not used because
// signed URLs allow only one method and some servers reject HEAD.
package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/internal/secrets"
)

// System describes HTTP and HTTPS servers.
var System = external.System{Schemes: []string{"https", "http"}, New: newClient}

// client implements external.Client.
type client struct {
	access    external.Access
	transport http.RoundTripper
	logins    []netrcLogin
	headers   []scopedHeader
	err       error // error from reading the headers file
}

func newClient(access external.Access) external.Client {
	c := &client{access: access, transport: external.NewTransport(access)}
	if access.Getenv != nil {
		c.logins = readNetrc(access.Getenv)
		c.headers, c.err = readHeaders(access.Getenv(headersVariable))
	}
	return c
}

// maxRedirects matches the default in net/http.
const maxRedirects = 10

func (c *client) checkRedirect(r *http.Request, before []*http.Request) error {
	if len(before) >= maxRedirects {
		return fmt.Errorf("stopped after %d redirects", maxRedirects)
	}
	if c.access.CheckAddress == nil {
		return nil
	}
	return c.access.CheckAddress(r.URL.String())
}

// List implements external.Client. Web servers do not support listing.
func (*client) List(context.Context, string) ([]external.FileInfo, error) {
	return nil, errors.ErrUnsupported
}

// Create implements external.Client.
func (*client) Create(context.Context, string, connect.WriteMode) (external.Output, error) {
	return nil, errors.ErrUnsupported
}

// Open implements external.Client.
func (c *client) Open(ctx context.Context, address, version string) (*external.File, error) {
	if c.err != nil {
		return nil, c.err
	}
	original, err := url.Parse(address)
	if err != nil {
		return nil, &connect.Error{
			File: secrets.Mask(address), Msg: "is not a valid URL",
			Hint: "percent-encode special characters, for example a space as %20",
		}
	}
	// Each file has its own cookies, so that the users of a server do not share sessions.
	jar, err := cookiejar.New(nil)
	if err != nil {
		return nil, err
	}
	session := &http.Client{Transport: authenticator{c, original}, CheckRedirect: c.checkRedirect, Jar: jar}
	f := &file{http: session, original: address, address: address}
	opened, err := external.HTTPFile{Get: f.get, VersionOf: versionOf}.Open(ctx, version)
	return opened, explain(err, address)
}

// withoutFragment removes the fragment from a URL.
func withoutFragment(address string) string {
	address, _, _ = strings.Cut(address, "#")
	return address
}
