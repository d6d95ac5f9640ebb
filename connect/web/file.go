package web

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// file is a file of a web server.
type file struct {
	http     *http.Client
	original string // as the query names it

	mu      sync.Mutex
	address string // where the original has led to
}

// get implements external.HTTPFile.Get.
func (f *file) get(ctx context.Context, off, end int64, version string) (*http.Response, error) {
	f.mu.Lock()
	address := f.address
	f.mu.Unlock()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, withoutFragment(address), nil)
	if err != nil {
		return nil, err
	}
	r.Header.Set("User-Agent", "rainsql")
	r.Header.Set("Accept-Encoding", "identity") // or offsets would be those of packed bytes
	if end >= 0 {
		r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", off, end-1))
	}
	if tag, ok := strings.CutPrefix(version, tagPrefix); ok {
		r.Header.Set("If-Match", tag)
	}
	answer, err := f.http.Do(r)
	if err != nil {
		return nil, external.TransportError(ctx, err)
	}
	switch answer.StatusCode {
	case http.StatusOK, http.StatusPartialContent, http.StatusRequestedRangeNotSatisfiable:
	default:
		defer answer.Body.Close() //nolint:errcheck // it is an error already
		if address != f.original && (answer.StatusCode == http.StatusForbidden || answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusGone) {
			f.setAddress(f.original) // where it has led to was signed for a while
			return nil, &external.TemporaryError{Err: newStatusError(answer)}
		}
		return nil, statusFault(answer)
	}
	f.setAddress(answer.Request.URL.String())
	return answer, nil
}

func (f *file) setAddress(address string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.address = address
}

// How a version begins that is a strong ETag. Others are put together of the other headers.
const tagPrefix = "tag "

// versionOf returns what tells the content of an answer's file from others; "": nothing does. A weak ETag is one that other bytes may have, too.
func versionOf(h http.Header) string {
	if tag := h.Get("ETag"); tag != "" && !strings.HasPrefix(tag, "W/") {
		return tagPrefix + tag
	}
	modified := h.Get("Last-Modified")
	if modified == "" {
		return ""
	}
	_, size, ok := external.ContentRange(h)
	if !ok {
		size = -1
		if n, err := strconv.ParseInt(h.Get("Content-Length"), 10, 64); err == nil {
			size = n
		}
	}
	return fmt.Sprintf("%smodified %s, %d bytes", connect.InexactVersion, modified, size)
}

// maxExcerpt is how much of the text of a refusal is shown.
const maxExcerpt = 200

// statusError is an answer that refuses.
type statusError struct {
	code   int
	status string
	said   string // by its text, if that is short and plain
}

// Error returns what the server said.
func (e *statusError) Error() string { return "answered " + e.status + cmp.Or(e.said, "") }

func newStatusError(answer *http.Response) error {
	e := &statusError{code: answer.StatusCode, status: answer.Status}
	text, _ := io.ReadAll(io.LimitReader(answer.Body, maxExcerpt+1))
	text = bytes.TrimSpace(text)
	if len(text) > 0 && len(text) <= maxExcerpt && !bytes.ContainsAny(text, "<\n") && strings.HasPrefix(answer.Header.Get("Content-Type"), "text/plain") {
		e.said = fmt.Sprintf(": %q", text)
	}
	return e
}

// statusFault is the error of an answer that refuses, which may pass.
func statusFault(answer *http.Response) error {
	err := newStatusError(answer)
	switch code := answer.StatusCode; {
	case code == http.StatusPreconditionFailed:
		return external.ErrChanged
	case external.IsTemporary(code):
		return &external.TemporaryError{Err: err, After: external.RetryAfter(answer)}
	}
	return err
}
