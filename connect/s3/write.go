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

// How an object is sent: in parts of one size, as some stores want it, of which there may be 10,000.
const (
	partBytes     = 16 << 20
	maxParts      = 10_000
	partsUnderWay = 3
)

// writerHeader is the metadata that tells which writer has made an object.
const writerHeader = "X-Amz-Meta-Rainsql-Writer"

// upload is an object that is being written. It implements external.Output.
type upload struct {
	ctx         context.Context
	client      *client
	address     string
	bucket, key string
	mustBeNew   bool
	writer      string // a random text that tells this writer from others

	precondition *external.Precondition // nil: the write is unconditional

	part  []byte // that is being filled
	id    string // of the upload in parts; "": the object has been smaller than a part
	done  bool
	count int
	turns chan struct{} // holds one for each part under way
	all   sync.WaitGroup

	mu    sync.Mutex
	parts []completedPart
	err   error
}

// completedPart is a part that the store has.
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
	u := &upload{ctx: ctx, client: c, address: address, bucket: bucket, key: key, mustBeNew: mode == connect.MustFail, writer: rand.Text(), turns: make(chan struct{}, partsUnderWay)}
	if u.mustBeNew {
		if now, err := u.stat(ctx); err != nil || now.exists {
			return nil, u.explain(err, now.exists)
		}
	}
	return u, nil
}

// explain makes an error for users.
func (u *upload) explain(err error, exists bool) error {
	if err == nil && exists {
		return &connect.Error{File: u.address, Msg: "exists already", Hint: "mode = 'replace' would replace it", Err: fs.ErrExist}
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

// describe adds the metadata of the object to the request that creates it.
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

// sendPart sends what was gathered, beside others.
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
		var begun struct{ UploadId string } //nolint:revive // as the answer has it
		if _, err := u.client.call(u.ctx, begin, &begun); err != nil {
			return u.explain(err, false)
		}
		u.id = begun.UploadId
	}
	if u.count++; u.count > maxParts {
		return &connect.Error{File: u.address, Msg: fmt.Sprintf("an object has up to %d GB", maxParts*partBytes>>30), Hint: "write several, such as one for each day: s3://…/{day}.parquet"}
	}
	data, number := u.part, u.count
	u.part = nil
	select {
	case u.turns <- struct{}{}:
	case <-u.ctx.Done():
		return context.Cause(u.ctx)
	}
	u.all.Go(func() {
		defer func() { <-u.turns }()
		header, err := u.client.call(u.ctx, u.request(http.MethodPut, url.Values{"partNumber": {strconv.Itoa(number)}, "uploadId": {u.id}}, data), nil)
		u.mu.Lock()
		defer u.mu.Unlock()
		u.parts[number-1] = completedPart{PartNumber: number, ETag: header.Get("ETag")}
		u.err = errors.Join(u.err, err)
	})
	return nil
}

// Prepare implements external.Output. An object that is smaller than a part is sent by Commit.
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

// abortTimeout bounds how long the store is waited for when an upload is given up.
const abortTimeout = 10 * time.Second

// Abort implements external.Output. Parts that are left behind cost money, so they are removed even if the query was stopped.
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
