// Package s3 reads, lists and writes the objects of stores that speak the protocol of Amazon S3. Their addresses are s3://BUCKET/KEY.
//
// Keys, region and endpoint are taken from where AWS's own tools have them: variables such as AWS_ACCESS_KEY_ID and AWS_ENDPOINT_URL, and the files in ~/.aws. Without
// any key, requests are not signed, which is enough for public buckets.
//
// The few requests that it takes are made here, and signed by AWS's own package. Complete clients such as minio-go make every query start 0.7 ms later, as their packages
// prepare much when they are loaded.
package s3

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"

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
	http        *http.Client
	endpoint    *url.URL // of another store than Amazon's; nil: there is none
	credentials *credentials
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
	c.once.Do(func() {
		getenv, access := c.access.Getenv, c.access
		c.credentials = &credentials{getenv: getenv}
		c.region = cmp.Or(getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION"), c.credentials.setting("region"), defaultRegion)
		if endpoint := cmp.Or(getenv("AWS_ENDPOINT_URL_S3"), getenv("AWS_ENDPOINT_URL"), c.credentials.setting("endpoint_url")); endpoint != "" {
			u, err := url.Parse(endpoint)
			if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
				c.err = &connect.Error{Msg: "AWS_ENDPOINT_URL is not the address of a server", Hint: "it is such as https://minio.example.org:9000"}
				return
			}
			c.endpoint, access.CheckIP = u, nil // no query has named it
		}
		c.http = &http.Client{Transport: external.NewTransport(access), CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	})
	return c.err
}

// split parts an address into bucket and key.
func split(address string) (bucket, key string, err error) {
	bucket, key, _ = strings.Cut(strings.TrimPrefix(address, "s3://"), "/")
	if bucket == "" || key == "" {
		return "", "", &connect.Error{File: address, Msg: "names no object", Hint: "an address is s3://BUCKET/NAME; s3://BUCKET/** means all of them"}
	}
	return bucket, key, nil
}
