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

// A file is a file on a web server.
type file struct {
	http     *http.Client
	original string // URL as written in the query

	mu      sync.Mutex
	address string // URL after redirects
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
	r.Header.Set("Accept-Encoding", "identity") // without this header, offsets could refer to compressed bytes
	if end >= 0 {
		r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", off, end-1))
	}
	if tag, ok := strings.CutPrefix(version, tagPrefix); ok {
		r.Header.Set("If-Match", tag)
	}
	response, err := f.http.Do(r)
	if err != nil {
		return nil, external.TransportError(ctx, err)
	}
	switch response.StatusCode {
	case http.StatusOK, http.StatusPartialContent, http.StatusRequestedRangeNotSatisfiable:
	default:
		defer response.Body.Close() //nolint:errcheck // already returning an error
		if address != f.original && (response.StatusCode == http.StatusForbidden ||
			response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusGone) {
			f.setAddress(f.original) // the redirect target's signature may have expired
			return nil, &external.TemporaryError{Err: newStatusError(response)}
		}
		return nil, responseError(response)
	}
	f.setAddress(response.Request.URL.String())
	return response, nil
}

func (f *file) setAddress(address string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.address = address
}

// tagPrefix marks a version that is a strong ETag. Other versions are derived from other headers.
const tagPrefix = "tag "

// versionOf returns a string that identifies the file's content, or "" if the headers provide none.
// Weak ETags are ignored, because different bytes may share one.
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

// maxExcerpt is the maximum length of a response body that is quoted in an error.
const maxExcerpt = 200

// A statusError is an HTTP error response.
type statusError struct {
	code    int
	status  string
	excerpt string // excerpt of the body, if it is short plain text
}

// Error returns the response's status and excerpt.
func (e *statusError) Error() string { return "returned " + e.status + cmp.Or(e.excerpt, "") }

func newStatusError(response *http.Response) error {
	e := &statusError{code: response.StatusCode, status: response.Status}
	text, _ := io.ReadAll(io.LimitReader(response.Body, maxExcerpt+1))
	text = bytes.TrimSpace(text)
	if len(text) > 0 && len(text) <= maxExcerpt && !bytes.ContainsAny(text, "<\n") &&
		strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain") {
		e.excerpt = fmt.Sprintf(": %q", text)
	}
	return e
}

// responseError returns the error for a failed response, marking it as temporary if it can be
// retried.
func responseError(response *http.Response) error {
	err := newStatusError(response)
	switch code := response.StatusCode; {
	case code == http.StatusPreconditionFailed:
		return external.ErrChanged
	case external.IsTemporary(code):
		return &external.TemporaryError{Err: err, After: external.RetryAfter(response)}
	}
	return err
}
