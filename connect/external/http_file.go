package external

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/connect"
)

// HTTPFile reads a file with GET requests. It checks the offset, length and version of every
// response, because some servers ignore conditional headers and mislabel partial responses.
type HTTPFile struct {
	// Get requests the byte range [off, end), or the entire file if end is negative. If version is
	// not empty, the request is conditional on that version. Get returns an error for any status
	// other than 200, 206 or 416.
	Get func(ctx context.Context, off, end int64, version string) (*http.Response, error)
	// VersionOf returns the version in a response, or "" if it has none.
	VersionOf func(http.Header) string
}

// Open requests the first bytes of the file. If the version argument is not empty and the file has
// a different version, the error matches ErrChanged.
func (h HTTPFile) Open(ctx context.Context, version string) (f *File, err error) {
	err = Retry(ctx, func() (bool, error) {
		f, err = h.open(ctx, version)
		return false, WithoutRetryOfDial(err)
	})
	if err != nil {
		return nil, err
	}
	if want := min(f.Size, HeadBytes); f.Ranges && int64(len(f.Head)) < want {
		head := append(f.Head, make([]byte, want-int64(len(f.Head)))...)
		if err := f.fill(ctx, head[len(f.Head):], int64(len(f.Head))); err != nil {
			return nil, err
		}
		f.Head = head
	}
	return f, nil
}

func (h HTTPFile) open(ctx context.Context, version string) (*File, error) {
	response, err := h.Get(ctx, 0, HeadBytes, version)
	if err != nil {
		return nil, err
	}
	part, _ := partOf(response)
	if !h.canContinue(response, version) {
		_ = response.Body.Close()
		if response, err = h.Get(ctx, 0, -1, version); err != nil {
			return nil, err
		}
		if part, err = partOf(response); err == nil && !part.isWhole() {
			err = errors.New("the server sent only part of the file")
		}
		if err != nil {
			_ = response.Body.Close()
			return nil, err
		}
		part.ranged = false
	}
	f := &File{
		Size: part.size, Version: h.VersionOf(response.Header), Encodings: encodingsOf(response.Header),
		Labels: labelsOf(response),
	}
	f.Fetch = func(ctx context.Context, off, end int64) (io.ReadCloser, error) { return h.fetch(ctx, f, off, end) }
	if version != "" && f.Version != version {
		_ = response.Body.Close()
		return nil, ErrChanged
	}
	if f.Ranges = part.ranged || part.size >= 0 && part.size <= HeadBytes; !f.Ranges {
		f.Rest = response.Body
		return f, nil
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	f.Head = make([]byte, min(part.end, HeadBytes))
	if _, err := io.ReadFull(response.Body, f.Head); err != nil {
		return nil, truncatedResponse(err)
	}
	return f, nil
}

// canContinue reports whether the response to the first range request can safely be used as the
// start of the file. If it cannot, the file is requested again without a range.
func (h HTTPFile) canContinue(response *http.Response, pinned string) bool {
	part, err := partOf(response)
	switch {
	case err != nil, response.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		return false
	case !part.ranged:
		// A body of exactly the requested length may be a partial response, even if it is not
		// labeled as partial.
		return part.size != HeadBytes && response.Header.Get("Content-Range") == ""
	case part.from != 0, part.size < 0:
		return false
	case len(encodingsOf(response.Header)) > 0 && response.ContentLength < 0:
		return false // a proxy may have compressed the range independently
	case part.isWhole() && part.size <= HeadBytes:
		return true
	}
	// Ranges can be combined only if a change to the file between two requests would be detected.
	// If the version is pinned, the check for a recent modification is skipped, so that all workers
	// of a query split the file the same way.
	version := h.VersionOf(response.Header)
	return connect.IsExactVersion(version) || version != "" && (pinned != "" || !wasJustModified(response.Header))
}

// wasJustModified reports whether the file could change again without getting a new Last-Modified
// time, since that header has a resolution of one second.
func wasJustModified(h http.Header) bool {
	modified, err := http.ParseTime(h.Get("Last-Modified"))
	now, dateErr := http.ParseTime(h.Get("Date"))
	return err != nil || dateErr == nil && !now.After(modified)
}

// fetch implements File.Fetch. The body may be shorter than the requested range.
func (h HTTPFile) fetch(ctx context.Context, f *File, off, end int64) (io.ReadCloser, error) {
	response, err := h.Get(ctx, off, end, f.Version)
	if err != nil {
		return nil, err
	}
	part, err := partOf(response)
	switch {
	case err != nil:
	case part.size >= 0 && f.Size >= 0 && part.size != f.Size:
		err = ErrChanged
	case part.from != off && part.ranged, end < 0 && !part.isWhole():
		err = errOtherPart
	case h.VersionOf(response.Header) != f.Version:
		err = ErrChanged
	case !slices.Equal(encodingsOf(response.Header), f.Encodings):
		err = errors.New("the Content-Encoding differs between responses")
	case part.from != off: // caches sometimes ignore Range
		if _, err = io.CopyN(io.Discard, response.Body, off); err != nil {
			err = truncatedResponse(err)
		}
	}
	if err != nil {
		_ = response.Body.Close()
		return nil, err
	}
	if !part.ranged {
		return response.Body, nil
	}
	return struct {
		io.Reader
		io.Closer
	}{io.LimitReader(response.Body, part.end-part.from), response.Body}, nil
}

var errOtherPart = errors.New("the server sent a different byte range than requested")

// A filePart describes the byte range contained in a response body.
type filePart struct {
	from, end int64 // the end offset is exclusive, and is -1 if unknown
	size      int64 // size of the entire file; -1 if unknown
	ranged    bool  // the response has a Content-Range
}

func (p filePart) isWhole() bool { return p.from == 0 && p.end == p.size }

// partOf returns the byte range contained in a response. It uses Content-Range regardless of the
// status, because some servers send a range with status 200.
func partOf(response *http.Response) (filePart, error) {
	part, ok := parseContentRange(response.Header)
	switch {
	case response.StatusCode == http.StatusRequestedRangeNotSatisfiable:
		if response.Header.Get("Content-Range") == "bytes */0" {
			return filePart{}, nil
		}
		return part, fmt.Errorf("the server returned %s", response.Status)
	case !ok && response.StatusCode == http.StatusOK:
		return filePart{end: response.ContentLength, size: response.ContentLength}, nil
	case !ok:
		return part, errOtherPart
	case response.ContentLength >= 0 && response.ContentLength != part.end-part.from:
		return part, errors.New("the response's Content-Length does not match its Content-Range")
	}
	return part, nil
}

func parseContentRange(h http.Header) (part filePart, ok bool) {
	text, ok := strings.CutPrefix(strings.ToLower(h.Get("Content-Range")), "bytes")
	span, total, _ := strings.Cut(strings.TrimLeft(text, " ="), "/")
	first, last, _ := strings.Cut(span, "-")
	from, fromErr := strconv.ParseUint(strings.TrimSpace(first), 10, 62)
	to, toErr := strconv.ParseUint(strings.TrimSpace(last), 10, 62)
	if !ok || fromErr != nil || toErr != nil || to < from {
		return filePart{}, false
	}
	part = filePart{from: int64(from), end: int64(to) + 1, size: -1, ranged: true}
	if size, err := strconv.ParseUint(strings.TrimSpace(total), 10, 62); err == nil {
		// Some servers echo the requested end offset, even if it is past the end of the file.
		part.size, part.end = int64(size), min(part.end, int64(size))
	}
	return part, part.from < part.end
}

// ContentRange returns the offset and the file size in a Content-Range header. The size is -1 if
// the server does not know it.
func ContentRange(h http.Header) (from, size int64, ok bool) {
	part, ok := parseContentRange(h)
	return part.from, part.size, ok
}
