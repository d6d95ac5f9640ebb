package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/smithy-go/encoding/httpbinding"

	"github.com/rainsql/rainsql/connect/external"
)

// A request is one S3 API call.
type request struct {
	method      string
	bucket, key string
	query       url.Values
	header      http.Header
	body        []byte
}

// maxResponseBytes limits the size of responses that are read into memory. A listing has at most
// 1,000 keys of at most 1 KB each.
const maxResponseBytes = 16 << 20

// do sends one request to the store. It follows redirects, and retries once if the bucket is in
// another region. An error response is returned as an *apiError, possibly wrapped in an
// external.TemporaryError.
func (c *client) do(ctx context.Context, r request) (*http.Response, error) {
	region := c.regionOf(r.bucket)
	to, moved := c.address(r, region), false
	for redirects := 0; ; redirects++ {
		response, err := c.send(ctx, r, to, region)
		if err != nil {
			return nil, err
		}
		unsatisfiable := response.StatusCode == http.StatusRequestedRangeNotSatisfiable && r.header.Get("Range") != ""
		if response.StatusCode/100 == 2 || unsatisfiable {
			return response, nil
		}
		refused := newAPIError(response)
		next, err := c.redirectTarget(r, to, response)
		if err != nil {
			return nil, err
		}
		if refused.region != "" && refused.region != region && !moved {
			region, moved = refused.region, true
			c.mu.Lock()
			c.regions[r.bucket] = region
			c.mu.Unlock()
			next = cmp.Or(next, c.address(r, region))
		}
		if to = next; to == nil || redirects == maxRedirects {
			return nil, refused.asError(response)
		}
	}
}

func (c *client) regionOf(bucket string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if region := c.regions[bucket]; region != "" {
		return region
	}
	return c.region
}

func (c *client) send(ctx context.Context, r request, to *url.URL, region string) (*http.Response, error) {
	q, err := http.NewRequestWithContext(ctx, r.method, to.String(), bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	for name, values := range r.header {
		q.Header[name] = values
	}
	q.Header.Set("User-Agent", "rainsql")
	q.Header.Set("Accept-Encoding", "identity") // without this header, offsets could refer to compressed bytes
	sum := sha256.Sum256(r.body)
	hash := hex.EncodeToString(sum[:])
	q.Header.Set("X-Amz-Content-Sha256", hash) // the store verifies the body against this hash
	if c.credentials != nil && c.maySign(to) {
		keys, err := c.credentials.Retrieve(ctx)
		if err != nil {
			return nil, cmp.Or(context.Cause(ctx), credentialsError(err))
		}
		signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
		if err := signer.SignHTTP(ctx, keys, q, hash, "s3", region, time.Now()); err != nil {
			return nil, err
		}
	}
	client := c.restricted
	if c.isStore(to) {
		client = c.http
	}
	response, err := client.Do(q)
	if err != nil {
		return nil, external.TransportError(ctx, err)
	}
	return response, nil
}

// address returns the URL for a request. For Amazon, the bucket goes in the host name unless it
// contains dots, which the TLS certificate does not allow. For other stores, it goes in the path.
func (c *client) address(r request, region string) *url.URL {
	u := &url.URL{
		Scheme: "https", Host: "s3." + region + ".amazonaws.com",
		RawQuery: strings.ReplaceAll(r.query.Encode(), "+", "%20"),
	}
	if strings.HasPrefix(region, "cn-") {
		u.Host += ".cn"
	}
	path := "/" + r.key
	switch {
	case r.bucket == "" && c.endpoint == nil: // a ListBuckets request
	case c.endpoint != nil:
		u.Scheme, u.Host = c.endpoint.Scheme, c.endpoint.Host
		if r.bucket != "" {
			path = "/" + r.bucket + path
		}
		path = strings.TrimSuffix(c.endpoint.Path, "/") + path
	case strings.Contains(r.bucket, "."):
		path = "/" + r.bucket + path
	default:
		u.Host = r.bucket + "." + u.Host
	}
	u.Path, u.RawPath = path, httpbinding.EscapePath(path, false)
	return u
}

// call is like callOnce, but retries temporary errors.
func (c *client) call(ctx context.Context, r request, into any) (header http.Header, err error) {
	err = external.Retry(ctx, func() (bool, error) {
		header, err = c.callOnce(ctx, r, into)
		return false, err
	})
	return header, err
}

// callOnce sends a request and decodes the XML response into the given value, unless that value is
// nil.
func (c *client) callOnce(ctx context.Context, r request, into any) (http.Header, error) {
	response, err := c.do(ctx, r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	text, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	if err != nil {
		return nil, &external.TemporaryError{Err: err}
	}
	// For a slow operation, the store sends status 200 before it knows the outcome, and then sends
	// whitespace while it works.
	text = bytes.TrimSpace(text)
	head := text[:min(len(text), 1024)]
	if bytes.Contains(head, []byte("<Error>")) {
		return nil, parseAPIError(response, text).asError(response)
	}
	if external.IsWebPage(head, "") {
		return nil, errors.New("the response is a web page, possibly the login page of a proxy")
	}
	if into != nil {
		if err := xml.Unmarshal(text, into); err != nil {
			return nil, fmt.Errorf("cannot parse the response: %w", err)
		}
	}
	return response.Header, nil
}

// An apiError is an error response from the store.
type apiError struct {
	status        int
	code, message string
	region        string // the bucket's region, if the response includes it
}

// Error returns the store's error code and message.
func (r *apiError) Error() string {
	if r.message == "" {
		return "returned " + r.code
	}
	return "returned " + r.code + ": " + strings.TrimSuffix(r.message, ".")
}

func newAPIError(response *http.Response) *apiError {
	defer response.Body.Close()                                  //nolint:errcheck // read-only
	text, _ := io.ReadAll(io.LimitReader(response.Body, 64<<10)) // the status is sufficient if the body is unreadable
	return parseAPIError(response, text)
}

func parseAPIError(response *http.Response, text []byte) *apiError {
	var said struct{ Code, Message, Region string }
	_ = xml.Unmarshal(text, &said)
	r := &apiError{
		status: response.StatusCode, code: said.Code, message: said.Message,
		region: response.Header.Get("X-Amz-Bucket-Region"),
	}
	if r.region == "" {
		r.region = said.Region
	}
	if r.code == "" {
		r.code = response.Status
	}
	return r
}

// asError converts the error response to external.ErrChanged or an external.TemporaryError where
// appropriate.
func (r *apiError) asError(response *http.Response) error {
	switch {
	case r.status == http.StatusPreconditionFailed:
		return external.ErrChanged
	case external.IsTemporary(r.status), r.code == "SlowDown", r.code == "InternalError", r.code == "RequestTimeout",
		r.code == "ServiceUnavailable",
		r.code == "ConditionalRequestConflict", r.code == "OperationAborted":
		return &external.TemporaryError{Err: r, After: external.RetryAfter(response)}
	}
	return r
}
