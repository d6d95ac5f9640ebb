// Package s3 reads, lists and writes the objects of stores that speak the protocol of Amazon S3. Their addresses are s3://BUCKET/KEY.
//
// Profiles and credentials come from the AWS SDK. Without credentials, requests are not signed, which
// is enough for public buckets.
//
// The few S3 requests are built here and signed by the SDK, because the initialization of a complete
// client would slow down the start of every query.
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

// System is the object stores.
var System = external.System{Schemes: []string{"s3"}, CanWrite: true, CanList: true, New: newClient}

const defaultRegion = "us-east-1"

// client implements external.Client.
type client struct {
	access external.Access

	once        sync.Once
	err         error
	http        *http.Client            // for the store
	restricted  *http.Client            // for other hosts, to which a server's rules apply
	endpoint    *url.URL                // nil: Amazon S3
	credentials aws.CredentialsProvider // nil: requests are not signed
	region      string

	enforcesConditions atomic.Pointer[bool] // on writes; nil: not probed yet

	mu      sync.Mutex
	regions map[string]string // of buckets that are not in region
}

func newClient(access external.Access) external.Client {
	return &client{access: access, regions: map[string]string{}}
}

// prepare reads the settings when the first address is used.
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
	access.CheckIP = nil // for endpoints that the operator has named, and no query can choose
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

// split parts an address into bucket and key.
func split(address string) (bucket, key string, err error) {
	bucket, key, _ = strings.Cut(strings.TrimPrefix(address, "s3://"), "/")
	if bucket == "" || key == "" {
		return "", "", &connect.Error{File: address, Msg: "names no object", Hint: "an address is s3://BUCKET/NAME; s3://BUCKET/** means all of them"}
	}
	return bucket, key, nil
}
