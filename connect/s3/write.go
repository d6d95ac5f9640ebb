package s3

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"sync"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// Multipart upload limits. Parts have a fixed size because some stores require it, and S3 allows at
// most 10,000 parts.
const (
	partBytes        = 16 << 20
	maxParts         = 10_000
	maxPartsInFlight = 3
)

// writerHeader is the metadata header that identifies the rainsql writer that created an object.
const writerHeader = "X-Amz-Meta-Rainsql-Writer"

// An upload is an object being written. It implements external.Output.
type upload struct {
	ctx         context.Context
	client      *client
	address     string
	bucket, key string
	mustBeNew   bool
	writer      string // random ID of this writer

	precondition *external.Precondition // nil for an unconditional write

	part  []byte // the part being filled
	id    string // multipart upload ID; "" while the object is smaller than a part
	done  bool
	count int
	slots chan struct{} // semaphore that limits the parts in flight
	all   sync.WaitGroup

	mu    sync.Mutex
	parts []completedPart
	err   error
}

// A completedPart is a part that has been uploaded.
type completedPart struct {
	PartNumber int
	ETag       string
}

// Create implements external.Client.
func (c *client) Create(ctx context.Context, address string, mode connect.WriteMode) (external.Output, error) {
	bucket, key, err := split(address)
	if err != nil {
		return nil, err
	}
	if err := c.prepare(); err != nil {
		return nil, err
	}
	u := &upload{
		ctx: ctx, client: c, address: address, bucket: bucket, key: key, mustBeNew: mode == connect.MustFail,
		writer: rand.Text(), slots: make(chan struct{}, maxPartsInFlight),
	}
	if u.mustBeNew {
		if now, err := u.stat(ctx); err != nil || now.exists {
			return nil, u.explain(err, now.exists)
		}
	}
	return u, nil
}

// explain converts err to a user-facing error. If err is nil and the argument named exists is true,
// it reports that the object already exists.
func (u *upload) explain(err error, exists bool) error {
	if err == nil && exists {
		return &connect.Error{
			File: u.address, Msg: "already exists", Hint: "use mode = 'replace' to overwrite it", Err: fs.ErrExist,
		}
	}
	return u.client.explain(err, u.address)
}

func (u *upload) request(method string, query url.Values, body []byte) request {
	return request{method: method, bucket: u.bucket, key: u.key, query: query, body: body, header: http.Header{}}
}

// contentTypes lets browsers and other tools recognize the objects that queries write.
var contentTypes = map[string]string{
	".csv": "text/csv", ".tsv": "text/tab-separated-values", ".json": "application/json",
	".jsonl": "application/x-ndjson", ".ndjson": "application/x-ndjson", ".txt": "text/plain",
	".parquet": "application/vnd.apache.parquet", ".gz": "application/gzip", ".zst": "application/zstd",
}

// describe adds the object's metadata to the headers of the request that creates it.
func (u *upload) describe(h http.Header) {
	h.Set(writerHeader, u.writer)
	h.Set("Content-Type", cmp.Or(contentTypes[path.Ext(u.key)], "application/octet-stream"))
}

// Write implements io.Writer.
func (u *upload) Write(b []byte) (int, error) {
	n := len(b)
	for len(b) > 0 {
		if u.part == nil {
			u.part = make([]byte, 0, 64<<10)
		}
		room := b[:min(len(b), partBytes-len(u.part))]
		u.part = append(u.part, room...)
		b = b[len(room):]
		if len(u.part) == partBytes {
			if err := u.sendPart(); err != nil {
				return 0, err
			}
		}
	}
	return n, nil
}

// sendPart uploads the buffered part in the background.
func (u *upload) sendPart() error {
	u.mu.Lock()
	u.parts = append(u.parts, completedPart{})
	err := u.err
	u.mu.Unlock()
	if err != nil {
		return u.explain(err, false)
	}
	if u.id == "" {
		begin := u.request(http.MethodPost, url.Values{"uploads": {""}}, nil)
		u.describe(begin.header)
		var begun struct{ UploadId string } //nolint:revive // matches the XML element
		if _, err := u.client.call(u.ctx, begin, &begun); err != nil {
			return u.explain(err, false)
		}
		u.id = begun.UploadId
	}
	if u.count++; u.count > maxParts {
		return &connect.Error{
			File: u.address, Msg: fmt.Sprintf("an object cannot be larger than %d GB", maxParts*partBytes>>30),
			Hint: "write several objects, such as one per day: s3://…/{day}.parquet",
		}
	}
	data, number := u.part, u.count
	u.part = nil
	select {
	case u.slots <- struct{}{}:
	case <-u.ctx.Done():
		return context.Cause(u.ctx)
	}
	u.all.Go(func() {
		defer func() { <-u.slots }()
		header, err := u.client.call(u.ctx,
			u.request(http.MethodPut, url.Values{"partNumber": {strconv.Itoa(number)}, "uploadId": {u.id}}, data), nil)
		u.mu.Lock()
		defer u.mu.Unlock()
		u.parts[number-1] = completedPart{PartNumber: number, ETag: header.Get("ETag")}
		u.err = errors.Join(u.err, err)
	})
	return nil
}

// Prepare implements external.Output. An object smaller than one part is not sent until Commit.
func (u *upload) Prepare() error {
	if u.id == "" {
		return nil
	}
	if len(u.part) > 0 {
		if err := u.sendPart(); err != nil {
			return err
		}
	}
	u.all.Wait()
	return u.explain(u.err, false)
}

// abortTimeout limits the wait for the store when aborting an upload.
const abortTimeout = 10 * time.Second

// Abort implements external.Output. Abandoned parts incur storage charges, so they are removed even
// if the query was canceled.
func (u *upload) Abort() error {
	if u.done {
		return nil
	}
	u.done = true
	u.all.Wait()
	if u.id == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), abortTimeout)
	defer cancel()
	_, err := u.client.call(ctx, u.request(http.MethodDelete, url.Values{"uploadId": {u.id}}, nil), nil)
	return u.client.explain(err, u.address)
}
