package web

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/external"
)

// content is a test file that is large enough to span several of the chunks that external.NewInput
// reads.
var content = func() []byte {
	r := rand.New(rand.NewPCG(1, 2))
	b := make([]byte, 5<<20+123)
	for i := range b {
		b[i] = byte('a' + r.IntN(26))
	}
	return b
}()

// serve starts a server that serves the test file with http.ServeContent, unless the hook named
// before handles the request first.
func serve(t *testing.T, before func(w http.ResponseWriter, r *http.Request, call int) bool) *httptest.Server {
	t.Helper()
	var calls atomic.Int64
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("method %s: signed addresses allow one", r.Method)
		}
		w.Header().Set("ETag", `"one"`)
		if before != nil && before(w, r, int(calls.Add(1))) {
			return
		}
		http.ServeContent(w, r, "t.csv", time.Unix(1e9, 0), bytes.NewReader(content))
	}))
	t.Cleanup(s.Close)
	return s
}

func noSecrets(string) string { return "" }

// readAll reads a file in parallel, as a query's tasks do, or sequentially if the server does not
// support ranges.
func readAll(t *testing.T, address string) ([]byte, error) {
	t.Helper()
	f, err := newClient(external.Access{Getenv: noSecrets}).Open(t.Context(), address, "")
	if err != nil {
		return nil, err
	}
	in := external.NewInput(t.Context(), f, address, external.NewCache(), func(err error) error { return err })
	defer in.Close()
	if in.Size() < 0 {
		var all []byte
		for part := make([]byte, 100_000); ; {
			n, err := in.ReadAt(part, int64(len(all)))
			all = append(all, part[:n]...)
			in.Forget(int64(len(all)))
			if errors.Is(err, io.EOF) {
				return all, nil
			} else if err != nil {
				return nil, err
			}
		}
	}
	const part = 700_001
	all, errs := make([]byte, in.Size()), make([]error, in.Size()/part+1)
	if p, ok := in.(interface{ Prefetch(from, to int64) }); ok {
		p.Prefetch(0, in.Size()/2)
	}
	var tasks sync.WaitGroup
	for i := range errs {
		tasks.Go(func() {
			piece := all[min(i*part, len(all)):min((i+1)*part, len(all))]
			if n, err := in.ReadAt(piece, int64(i*part)); n < len(piece) {
				errs[i] = err
			}
		})
	}
	tasks.Wait()
	return all, errors.Join(errs...)
}

func TestServers(t *testing.T) {
	packed := func() []byte {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		_, _ = z.Write(content)
		_ = z.Close()
		return b.Bytes()
	}()
	for name, tt := range map[string]struct {
		before func(w http.ResponseWriter, r *http.Request, call int) bool
		want   string // expected error; "" if the read should succeed
	}{
		"sends ranges": {},
		"knows no ranges": {before: func(w http.ResponseWriter, r *http.Request, _ int) bool {
			r.Header.Del("Range")
			return false
		}},
		"knows neither ranges nor sizes": {before: func(w http.ResponseWriter, _ *http.Request, _ int) bool {
			w.(http.Flusher).Flush()
			_, _ = w.Write(content)
			return true
		}},
		"has no tags": {before: func(w http.ResponseWriter, _ *http.Request, _ int) bool {
			w.Header().Del("ETag")
			return false
		}},
		"has weak tags": {before: func(w http.ResponseWriter, r *http.Request, call int) bool {
			w.Header().Set("ETag", fmt.Sprintf(`W/"%d"`, call))
			return false
		}},
		"is busy at times": {before: func(w http.ResponseWriter, _ *http.Request, call int) bool {
			if call%3 == 1 {
				w.WriteHeader([]int{408, 429, 500, 502, 503, 504}[call/3%6])
			}
			return call%3 == 1
		}},
		"breaks off": {before: func(w http.ResponseWriter, r *http.Request, call int) bool {
			if call%2 == 0 {
				http.ServeContent(&brokenWriter{w, 300_000}, r, "t.csv", time.Unix(1e9, 0), bytes.NewReader(content))
				panic(http.ErrAbortHandler)
			}
			return false
		}},
		"breaks off and knows no ranges": {before: func(w http.ResponseWriter, r *http.Request, call int) bool {
			r.Header.Del("Range")
			if call < 4 {
				http.ServeContent(&brokenWriter{w, call * 1_000_000}, r, "t.csv", time.Unix(1e9, 0),
					bytes.NewReader(content))
				panic(http.ErrAbortHandler)
			}
			return false
		}},
		"breaks off within the first bytes": {before: func(w http.ResponseWriter, r *http.Request, call int) bool {
			if call < 3 {
				http.ServeContent(&brokenWriter{w, 100 * call}, r, "t.csv", time.Unix(1e9, 0), bytes.NewReader(content))
				w.(http.Flusher).Flush()
				panic(http.ErrAbortHandler)
			}
			return false
		}},
		"does not report the size": {want: "the server sent only part of the file",
			before: func(w http.ResponseWriter, _ *http.Request, _ int) bool {
				w.Header().Set("Content-Range", "bytes 0-99/*")
				w.WriteHeader(http.StatusPartialContent)
				_, _ = w.Write(content[:100])
				return true
			}},
		"has another file now": {want: external.ErrChanged.Error(),
			before: func(w http.ResponseWriter, _ *http.Request, call int) bool {
				w.Header().Set("ETag", strconv.Quote(fmt.Sprint(call > 2)))
				return false
			}},
		"has another file now and knows no conditions": {want: external.ErrChanged.Error(),
			before: func(w http.ResponseWriter, r *http.Request, call int) bool {
				w.Header().Set("ETag", strconv.Quote(fmt.Sprint(call > 2)))
				r.Header.Del("If-Match")
				return false
			}},
		"sends another part": {want: "a different byte range",
			before: func(w http.ResponseWriter, r *http.Request, call int) bool {
				if call > 1 {
					r.Header.Set("Range", "bytes=5-99")
					w.Header().Set("Retry-After", "0")
				}
				return false
			}},
		"packs what it sends": {before: func(w http.ResponseWriter, r *http.Request, _ int) bool {
			w.Header().Set("Content-Encoding", "gzip")
			_, _ = w.Write(packed)
			return true
		}},
		"has it packed": {before: func(w http.ResponseWriter, r *http.Request, _ int) bool {
			w.Header().Set("Content-Encoding", "gzip")
			http.ServeContent(w, r, "t.csv", time.Unix(1e9, 0), bytes.NewReader(packed))
			return true
		}},
		"has no such file":   {want: "returned 404 Not Found", before: refuse(http.StatusNotFound)},
		"wants a login":      {want: "returned 401 Unauthorized", before: refuse(http.StatusUnauthorized)},
		"refuses in words":   {want: `returned 403 Forbidden: "too old"`, before: refuse(http.StatusForbidden)},
		"asks for an hour":   {want: "returned 503 Service Unavailable", before: refuse(http.StatusServiceUnavailable)},
		"leads to itself":    {want: "stopped after 10 redirects", before: redirectTo("/t.csv?password=hidden")},
		"leads to a mailbox": {want: "unsupported protocol scheme", before: redirectTo("mailto:a@example.org")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address := serve(t, tt.before).URL + "/t.csv?password=hidden"
			got, err := readAll(t, address)
			if kind := compress.Detect(got[:min(4, len(got))]); kind != "" {
				z, stop, openErr := compress.Reader(bytes.NewReader(got), kind, 1)
				if openErr != nil {
					t.Fatal(openErr)
				}
				defer stop()
				got, err = io.ReadAll(z)
			}
			if tt.want == "" && (err != nil || !bytes.Equal(got, content)) {
				t.Errorf("%d bytes, %v", len(got), err)
			}
			if tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("%v, want %s", err, tt.want)
			}
			if err != nil && strings.Contains(err.Error(), "hidden") {
				t.Errorf("the message has the password: %v", err)
			}
		})
	}
}

func refuse(code int) func(http.ResponseWriter, *http.Request, int) bool {
	return func(w http.ResponseWriter, _ *http.Request, _ int) bool {
		w.Header().Set("Retry-After", "3600")
		text := ""
		if code == http.StatusForbidden {
			text = "too old"
		}
		http.Error(w, text, code)
		return true
	}
}

func redirectTo(address string) func(http.ResponseWriter, *http.Request, int) bool {
	return func(w http.ResponseWriter, r *http.Request, _ int) bool {
		http.Redirect(w, r, address, http.StatusFound)
		return true
	}
}

// brokenWriter truncates the body after a given number of bytes.
type brokenWriter struct {
	http.ResponseWriter
	left int
}

func (w *brokenWriter) Write(b []byte) (int, error) {
	if len(b) > w.left {
		b = b[:w.left]
	}
	n, err := w.ResponseWriter.Write(b)
	if w.left -= n; w.left == 0 && err == nil {
		err = io.ErrShortWrite
	}
	return n, err
}

func TestEmptyFile(t *testing.T) {
	for name, ranges := range map[string]bool{"with ranges": true, "without": false} {
		s := serve(t, func(w http.ResponseWriter, r *http.Request, _ int) bool {
			if ranges {
				w.Header().Set("Content-Range", "bytes */0")
				w.WriteHeader(http.StatusRequestedRangeNotSatisfiable)
			}
			return true
		})
		if got, err := readAll(t, s.URL); len(got) > 0 || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// When a signed redirect target expires, the original URL is requested again.
func TestExpiredSignature(t *testing.T) {
	for _, status := range []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusGone} {
		var signatures atomic.Int64
		s := serve(t, func(w http.ResponseWriter, r *http.Request, call int) bool {
			if r.URL.Path == "/t.csv" {
				http.Redirect(w, r, fmt.Sprint("/signed?n=", signatures.Add(1)), http.StatusFound)
				return true
			}
			if r.URL.Query().Get("n") == "1" && call > 3 {
				w.WriteHeader(status)
				return true
			}
			return false
		})
		got, err := readAll(t, s.URL+"/t.csv")
		if err != nil || !bytes.Equal(got, content) || signatures.Load() < 2 {
			t.Errorf("status %d: %d bytes, %v, after %d signatures", status, len(got), err, signatures.Load())
		}
	}
}

func TestMissingFileIsNotExist(t *testing.T) {
	if _, err := readAll(t, serve(t, refuse(http.StatusNotFound)).URL); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

func TestPinnedVersion(t *testing.T) {
	s, c := serve(t, nil), newClient(external.Access{Getenv: noSecrets})
	f, err := c.Open(t.Context(), s.URL, "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Open(t.Context(), s.URL, f.Version); err != nil {
		t.Error(err)
	}
	if _, err := c.Open(t.Context(), s.URL, tagPrefix+`"other"`); !errors.Is(err, external.ErrChanged) {
		t.Error(err)
	}
}

// TestRedirects checks that nine redirects are followed but ten are not, and that CheckAddress, if
// set, is called for every redirect.
func TestRedirects(t *testing.T) {
	for _, n := range []int{0, 1, 9, 10} {
		s := serve(t, func(w http.ResponseWriter, r *http.Request, _ int) bool {
			at, _ := strconv.Atoi(strings.TrimPrefix(r.URL.Path, "/"))
			if at < n {
				http.Redirect(w, r, fmt.Sprint("/", at+1), http.StatusFound)
			}
			return at < n
		})
		errForbidden, checked, last := errors.New("forbidden"), 0, fmt.Sprint(s.URL, "/", n)
		for name, check := range map[string]func(string) error{
			"not checked": nil,
			"checked":     func(address string) error { checked++; return nil },
			"forbidden": func(address string) error {
				if address == last {
					return errForbidden
				}
				return nil
			},
		} {
			f, err := newClient(external.Access{Getenv: noSecrets, CheckAddress: check}).Open(t.Context(),
				s.URL+"/0", "")
			switch {
			case n == 10:
				if err == nil || !strings.Contains(err.Error(), "stopped after 10 redirects") {
					t.Errorf("%d redirects, %s: %v", n, name, err)
				}
			case name == "forbidden" && n > 0:
				if !errors.Is(err, errForbidden) {
					t.Errorf("%d redirects, %s: %v", n, name, err)
				}
			case err != nil || f.Size != int64(len(content)):
				t.Errorf("%d redirects, %s: %v", n, name, err)
			}
		}
		if checked != min(n, 9) {
			t.Errorf("%d of %d redirects are checked", checked, n)
		}
	}
}
