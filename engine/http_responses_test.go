package engine_test

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/andybalholm/brotli"

	"github.com/rainsql/rainsql/engine"
)

// serveBoth returns an engine that can reach handler h both at the returned URL and at s3://b.
func serveBoth(t *testing.T, h http.HandlerFunc) (e *engine.Engine, url string) {
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return engineWith(t, func(name string) string { return map[string]string{"AWS_ENDPOINT_URL": s.URL}[name] }), s.URL
}

func numberedRows(rows, v int) string {
	var b strings.Builder
	b.WriteString("id,v\n")
	for i := range rows {
		fmt.Fprintf(&b, "%d,%d\n", i, v)
	}
	return b.String()
}

// rangeStyle describes how a server responds to range requests.
type rangeStyle struct {
	status     int
	limit      int  // maximum length of a range
	noSize     bool // Content-Range ends in /*
	unlabelled bool // omit Content-Range
	firstOnly  bool // later range requests get the whole file
	exactEnd   bool // a range past the end of the file gets status 416
}

func (s rangeStyle) serve(w http.ResponseWriter, r *http.Request, body string) {
	var from, to int
	if n, _ := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &from, &to); n < 2 || s.firstOnly && from > 0 {
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		_, _ = io.WriteString(w, body)
		return
	}
	if s.exactEnd && to >= len(body) {
		w.WriteHeader(http.StatusRequestedRangeNotSatisfiable)
		return
	}
	if to = min(to, len(body)-1); s.limit > 0 {
		to = min(to, from+s.limit-1)
	}
	size := strconv.Itoa(len(body))
	if s.noSize {
		size = "*"
	}
	if !s.unlabelled {
		w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%s", from, to, size))
	}
	w.Header().Set("Content-Length", strconv.Itoa(to+1-from))
	w.WriteHeader(s.status)
	_, _ = io.WriteString(w, body[from:to+1])
}

func TestRangeStyles(t *testing.T) {
	for _, style := range []rangeStyle{
		{status: 200}, {status: 200, limit: 5000}, {status: 200, noSize: true}, {status: 200, unlabelled: true},
		{status: 206, limit: 5000}, {status: 206, noSize: true}, {status: 206, unlabelled: true},
		{status: 206, firstOnly: true}, {status: 206, exactEnd: true},
	} {
		for _, rows := range []int{3, 30_000} {
			t.Run(fmt.Sprintf("%+v/%d", style, rows), func(t *testing.T) {
				body := numberedRows(rows, 1)
				e, url := serveBoth(t, func(w http.ResponseWriter, r *http.Request) {
					w.Header().Set("ETag", `"1"`)
					style.serve(w, r, body)
				})
				for _, base := range []string{url, "s3://b"} {
					wantResult(t, e, "FROM '"+base+"/t.csv' AGGREGATE count(*) AS n, sum(id) AS s",
						fmt.Sprintf("n,s\n%d,%d\n", rows, rows*(rows-1)/2))
				}
			})
		}
	}
}

// The file changes after the first request, but the response headers show little or no sign of the
// change. The reader must not mix data from the two versions.
func TestVersionsAreNotMixed(t *testing.T) {
	const date = "Mon, 02 Jan 2006 15:04:05 GMT"
	for name, c := range map[string]struct {
		header    map[string]string
		laterRows int
	}{
		"no validator":     {nil, 30_000},
		"weak ETag":        {map[string]string{"ETag": `W/"1"`}, 30_000},
		"within a second":  {map[string]string{"Last-Modified": date, "Date": date}, 30_000},
		"only size varies": {map[string]string{"ETag": `"1"`}, 31_000},
	} {
		var requests atomic.Int64
		e, url := serveBoth(t, func(w http.ResponseWriter, r *http.Request) {
			for name, value := range c.header {
				w.Header().Set(name, value)
			}
			body := numberedRows(c.laterRows, 2)
			if requests.Add(1) == 1 {
				body = numberedRows(30_000, 1)
			}
			rangeStyle{status: 206}.serve(w, r, body)
		})
		t.Run(name, func(t *testing.T) {
			wantResult(t, e, "FROM '"+url+"/t.csv' AGGREGATE count(*) AS n BY v",
				fmt.Sprintf("v,n\n2,%d\n", c.laterRows))
		})
	}
}

func TestContentEncodings(t *testing.T) {
	t.Chdir(t.TempDir())
	wantResult(t, engineWith(t, os.Getenv), "FROM range(90000) TEE INTO './t.csv' INTO './t.parquet'", "")
	for _, c := range []struct {
		encoding string
		writer   func(io.Writer) io.WriteCloser
	}{
		{"gzip", func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) }},
		{"aws-chunked, X-GZIP", func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) }},
		{"deflate", func(w io.Writer) io.WriteCloser { return zlib.NewWriter(w) }},
		{"deflate", func(w io.Writer) io.WriteCloser { z, _ := flate.NewWriter(w, 1); return z }},
		{"br", func(w io.Writer) io.WriteCloser { return brotli.NewWriter(w) }},
	} {
		for _, name := range []string{"t.csv", "t.parquet"} {
			plain, err := os.ReadFile(name)
			check(t, err)
			var encoded bytes.Buffer
			z := c.writer(&encoded)
			_, err = z.Write(plain)
			check(t, errors.Join(err, z.Close()))
			e, url := serveBoth(t, func(w http.ResponseWriter, r *http.Request) {
				body := encoded.Bytes()
				if r.URL.Query().Has("truncated") {
					body = body[:len(body)/2]
				}
				w.Header().Set("Content-Encoding", c.encoding)
				w.Header().Set("ETag", strconv.Quote(strconv.Itoa(len(body))))
				http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
			})
			for _, base := range []string{url, "s3://b"} {
				wantResult(t, e, "FROM '"+base+"/"+name+"' AGGREGATE count(*) AS n", "n\n90000\n")
			}
			if got, err := ask(t, e, "FROM '"+url+"/"+name+"?truncated' AGGREGATE count(*)"); err == nil {
				t.Errorf("%s, truncated %s: %q", c.encoding, name, got)
			}
		}
	}
}

func TestZstdContentEncodingWithHugeWindow(t *testing.T) {
	// This helper builds a zstd frame with one raw block. The upper five bits of the sixth byte
	// hold a number n, which encodes a window size of 2^(10+n) bytes.
	frame := func(windowLog byte) string {
		return "\x28\xb5\x2f\xfd\x00" + string([]byte{(windowLog - 10) << 3}) + "\x21\x00\x00n\n1\n"
	}
	for _, windowLog := range []byte{20, 28, 31, 40} {
		e, url := serveBoth(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Encoding", "zstd")
			http.ServeContent(w, r, "t.csv", time.Time{}, strings.NewReader(frame(windowLog)))
		})
		got, err := ask(t, e, "FROM '"+url+"/t.csv'")
		if windowLog == 20 && got != "n\n1\n" ||
			windowLog > 20 && (err == nil || !strings.Contains(err.Error(), "window")) {
			t.Errorf("a window of 2^%d bytes: %q, %v", windowLog, got, err)
		}
	}
}
