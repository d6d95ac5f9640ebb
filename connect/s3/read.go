package s3

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/rainsql/rainsql/connect/external"
)

// Open implements external.Client.
func (c *client) Open(ctx context.Context, address, version string) (*external.File, error) {
	bucket, key, err := split(address)
	if err != nil {
		return nil, err
	}
	if err := c.prepare(); err != nil {
		return nil, err
	}
	get := func(ctx context.Context, off, end int64, version string) (*http.Response, error) {
		header := http.Header{}
		if end >= 0 {
			header.Set("Range", fmt.Sprintf("bytes=%d-%d", off, end-1))
		}
		if version != "" {
			header.Set("If-Match", `"`+version+`"`)
		}
		return c.do(ctx, request{method: http.MethodGet, bucket: bucket, key: key, header: header})
	}
	f, err := external.HTTPFile{Get: get, VersionOf: tagOf}.Open(ctx, version)
	return f, c.explain(err, address)
}

func tagOf(h http.Header) string { return bareTag(h.Get("ETag")) }

// bareTag normalizes an ETag so that tags from listings and responses can be compared. It strips
// the weak prefix, which proxies add when they may compress the response.
func bareTag(tag string) string { return strings.Trim(strings.TrimPrefix(tag, "W/"), `"`) }
