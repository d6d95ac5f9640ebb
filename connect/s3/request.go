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

// request is one call of the store.
type request struct {
	method      string
	bucket, key string
	query       url.Values
	header      http.Header
	body        []byte
}

// maxAnswerBytes bounds the answers that are read whole: a listing has 1,000 keys of 1 KB at most.
const maxAnswerBytes = 16 << 20

// do sends a request. It follows redirects, and repeats the request once if the bucket is in another
// region. An error response becomes a *refusal, possibly inside an external.TemporaryError.
func (c *client) do(ctx context.Context, r request) (*http.Response, error) {
	region := c.regionOf(r.bucket)
	to, moved := c.address(r, region), false
	for redirects := 0; ; redirects++ {
		answer, err := c.send(ctx, r, to, region)
		if err != nil {
			return nil, err
		}
		unsatisfiable := answer.StatusCode == http.StatusRequestedRangeNotSatisfiable && r.header.Get("Range") != ""
		if answer.StatusCode/100 == 2 || unsatisfiable {
			return answer, nil
		}
		refused := newRefusal(answer)
		next, err := c.redirectTarget(r, to, answer)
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
			return nil, refused.asError(answer)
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
	q.Header.Set("Accept-Encoding", "identity") // or offsets would be those of packed bytes
	sum := sha256.Sum256(r.body)
	hash := hex.EncodeToString(sum[:])
	q.Header.Set("X-Amz-Content-Sha256", hash) // the store checks the body against it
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
	answer, err := client.Do(q)
	if err != nil {
		return nil, external.TransportError(ctx, err)
	}
	return answer, nil
}

// address returns that of a request. Amazon wants the bucket in the host's name, which certificates allow if it has no dots; other stores have it in the path.
func (c *client) address(r request, region string) *url.URL {
	u := &url.URL{Scheme: "https", Host: "s3." + region + ".amazonaws.com", RawQuery: strings.ReplaceAll(r.query.Encode(), "+", "%20")}
	if strings.HasPrefix(region, "cn-") {
		u.Host += ".cn"
	}
	path := "/" + r.key
	switch {
	case r.bucket == "" && c.endpoint == nil: // a list of buckets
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

// call is callOnce with retries.
func (c *client) call(ctx context.Context, r request, into any) (header http.Header, err error) {
	err = external.Retry(ctx, func() (bool, error) {
		header, err = c.callOnce(ctx, r, into)
		return false, err
	})
	return header, err
}

// callOnce sends a request and decodes the XML response into a value, unless that is nil.
func (c *client) callOnce(ctx context.Context, r request, into any) (http.Header, error) {
	answer, err := c.do(ctx, r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close() //nolint:errcheck // it was only read
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswerBytes))
	if err != nil {
		return nil, &external.TemporaryError{Err: err}
	}
	// A slow operation sends status 200 and whitespace before it knows its outcome.
	text = bytes.TrimSpace(text)
	head := text[:min(len(text), 1024)]
	if bytes.Contains(head, []byte("<Error>")) {
		return nil, parseRefusal(answer, text).asError(answer)
	}
	if external.IsWebPage(head, "") {
		return nil, errors.New("it answered with a web page, such as the login page of a proxy")
	}
	if into != nil {
		if err := xml.Unmarshal(text, into); err != nil {
			return nil, fmt.Errorf("an answer that is not understood: %w", err)
		}
	}
	return answer.Header, nil
}

// refusal is an answer that refuses.
type refusal struct {
	status        int
	code, message string
	region        string // where the bucket is, if the answer tells
}

// Error returns what the store said.
func (r *refusal) Error() string {
	if r.message == "" {
		return "answered " + r.code
	}
	return "answered " + r.code + ": " + strings.TrimSuffix(r.message, ".")
}

func newRefusal(answer *http.Response) *refusal {
	defer answer.Body.Close()                                  //nolint:errcheck // it was only read
	text, _ := io.ReadAll(io.LimitReader(answer.Body, 64<<10)) // without it the status is enough
	return parseRefusal(answer, text)
}

func parseRefusal(answer *http.Response, text []byte) *refusal {
	var said struct{ Code, Message, Region string }
	_ = xml.Unmarshal(text, &said)
	r := &refusal{status: answer.StatusCode, code: said.Code, message: said.Message, region: answer.Header.Get("X-Amz-Bucket-Region")}
	if r.region == "" {
		r.region = said.Region
	}
	if r.code == "" {
		r.code = answer.Status
	}
	return r
}

// asError returns the error of a refusal, which may pass.
func (r *refusal) asError(answer *http.Response) error {
	switch {
	case r.status == http.StatusPreconditionFailed:
		return external.ErrChanged
	case external.IsTemporary(r.status), r.code == "SlowDown", r.code == "InternalError", r.code == "RequestTimeout", r.code == "ServiceUnavailable",
		r.code == "ConditionalRequestConflict", r.code == "OperationAborted":
		return &external.TemporaryError{Err: r, After: external.RetryAfter(answer)}
	}
	return r
}
