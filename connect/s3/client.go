// Package s3 reads, lists and writes objects in Amazon S3 and compatible stores. URLs have the form
// s3://BUCKET/KEY.
//
// Profiles and credentials come from the AWS SDK. Without credentials, requests are unsigned, which
// is sufficient for public buckets.
//
// This package builds the few S3 requests it needs and uses the SDK only to sign them, because
// initializing the full S3 client would slow down the start of every query.
package s3

import (
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// System describes S3-compatible object storage.
var System = external.System{Schemes: []string{"s3"}, CanWrite: true, CanList: true, New: newClient}

const defaultRegion = "us-east-1"

// client implements external.Client.
type client struct {
	access external.Access

	once        sync.Once
	err         error
	http        *http.Client            // client for the configured endpoint
	restricted  *http.Client            // client for other hosts, subject to the server's access rules
	endpoint    *url.URL                // nil for Amazon S3
	credentials aws.CredentialsProvider // nil if requests are unsigned
	region      string

	enforcesConditions atomic.Pointer[bool] // whether conditional writes are enforced; nil until probed

	mu      sync.Mutex
	regions map[string]string // regions of the buckets outside the default region
}

func newClient(access external.Access) external.Client {
	return &client{access: access, regions: map[string]string{}}
}

// prepare loads the settings on first use.
func (c *client) prepare() error {
	c.once.Do(func() { c.err = c.configure() })
	return c.err
}

func (c *client) configure() error {
	s, err := loadSettings(c.access.Getenv)
	if err != nil {
		return err
	}
	if c.endpoint, err = s.s3Endpoint(); err != nil {
		return err
	}
	access := c.access
	if access.RootCAs, err = s.rootCAs(); err != nil {
		return err
	}
	c.restricted = newHTTPClient(access)
	access.CheckIP = nil // trust endpoints set by the operator, since queries cannot choose them
	trusted := newHTTPClient(access)
	if c.region, c.http = s.region(), c.restricted; c.endpoint != nil {
		c.http = trusted
	}
	c.credentials, err = credentialChain{settings: s, trusted: trusted, restricted: c.restricted}.provider()
	return err
}

func newHTTPClient(access external.Access) *http.Client {
	return &http.Client{
		Transport:     external.NewTransport(access),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// split splits a URL into its bucket and key.
func split(address string) (bucket, key string, err error) {
	bucket, key, _ = strings.Cut(strings.TrimPrefix(address, "s3://"), "/")
	if bucket == "" || key == "" {
		return "", "", &connect.Error{
			File: address, Msg: "URL does not name an object",
			Hint: "use s3://BUCKET/KEY, or s3://BUCKET/** for all objects in the bucket",
		}
	}
	return bucket, key, nil
}
