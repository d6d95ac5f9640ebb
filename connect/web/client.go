// Package web reads files of web servers, whose addresses begin with https:// or http://.
//
// A file is opened by a request for its first bytes: a server's answer tells whether it sends parts of files, the size, and the version. HEAD would say as much, but
// signed addresses allow one method only, and some servers refuse it.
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

// System is the web.
var System = external.System{Schemes: []string{"https", "http"}, New: newClient}

// client implements external.Client.
type client struct {
	access    external.Access
	transport http.RoundTripper
	logins    []netrcLogin
	headers   []scopedHeader
	err       error // of reading the headers file
}

func newClient(access external.Access) external.Client {
	c := &client{access: access, transport: external.NewTransport(access)}
	if access.Getenv != nil {
		c.logins = readNetrc(access.Getenv)
		c.headers, c.err = readHeaders(access.Getenv(headersVariable))
	}
	return c
}

// maxRedirects is the default of net/http.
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

// List implements external.Client: web servers list no files.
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
		return nil, &connect.Error{File: secrets.Mask(address), Msg: "is not a valid address", Hint: "write signs such as spaces as in %20"}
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

// withoutFragment is the address as a request has it.
func withoutFragment(address string) string {
	address, _, _ = strings.Cut(address, "#")
	return address
}
