// Package objectstore implements an in-memory object store for tests. It supports the subset of the
// S3 API that rainsql uses and can inject failures. A make target runs the same tests against a
// real S3 server.
package objectstore

import (
	"bytes"
	"cmp"
	"crypto/md5" //nolint:gosec // ETags are MD5 hashes
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// A Server is an in-memory object store. Its buckets are defined implicitly by the names of its
// objects. It is safe for concurrent use.
type Server struct {
	URL string
	// Before, if set, can modify a request or respond to it directly. If it returns dropAnswer, the
	// request is executed but the response is dropped.
	Before func(w http.ResponseWriter, r *http.Request) (answered, dropAnswer bool)
	// PageKeys is the number of keys in each page of a listing. The default is 1000.
	PageKeys int
	// IgnoreConditions makes writes ignore If-Match and If-None-Match, as some stores do.
	IgnoreConditions bool
	// PlainKeys makes listings ignore the request to URL-encode keys, as some stores do.
	PlainKeys bool

	mu      sync.Mutex
	objects map[string]object         // keyed by BUCKET/KEY
	uploads map[string]map[int][]byte // parts by upload ID and part number
	made    int
}

type object struct {
	data     []byte
	header   http.Header // metadata
	modified time.Time
}

func (o object) tag() string {
	sum := md5.Sum(o.data) //nolint:gosec // ETags are MD5 hashes
	return `"` + hex.EncodeToString(sum[:]) + `"`
}

// Start starts a server that is closed when the test ends.
func Start(t testing.TB) *Server {
	s := &Server{PageKeys: 1000, objects: map[string]object{}, uploads: map[string]map[int][]byte{}}
	h := httptest.NewServer(s)
	t.Cleanup(h.Close)
	s.URL = h.URL
	return s
}

// Getenv returns the value of an environment variable that configures clients for this server.
func (s *Server) Getenv(name string) string {
	return map[string]string{
		"AWS_ENDPOINT_URL": s.URL, "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "secret-of-test",
	}[name]
}

// Put stores an object.
func (s *Server) Put(name, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[name] = object{data: []byte(text), modified: time.Now()}
}

// Objects returns the contents of all objects whose names start with the given prefix, keyed by
// name.
func (s *Server) Objects(below string) map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := map[string]string{}
	for name, o := range s.objects {
		if strings.HasPrefix(name, below) {
			found[name] = string(o.data)
		}
	}
	return found
}

// Uploads returns the number of multipart uploads that have been neither completed nor aborted.
func (s *Server) Uploads() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.uploads)
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if s.Before != nil {
		answered, drop := s.Before(w, r)
		if answered {
			return
		}
		if drop {
			s.serve(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
	}
	s.serve(w, r)
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	if !strings.HasPrefix(r.Header.Get("Authorization"), "AWS4-HMAC-SHA256 Credential=test/") {
		refuse(w, http.StatusForbidden, "AccessDenied")
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	name, query := strings.TrimPrefix(r.URL.Path, "/"), r.URL.Query()
	id := query.Get("uploadId")
	switch {
	case name == "" && r.Method == http.MethodGet:
		buckets := map[string]bool{}
		for name := range s.objects {
			buckets[name[:strings.IndexByte(name, '/')]] = true
		}
		text := ""
		for _, bucket := range slices.Sorted(maps.Keys(buckets)) {
			text += "<Bucket><Name>" + bucket + "</Name></Bucket>"
		}
		answer(w, "<ListAllMyBucketsResult><Buckets>"+text+"</Buckets></ListAllMyBucketsResult>")
	case query.Get("list-type") == "2":
		s.list(w, strings.TrimSuffix(name, "/"), query)
	case r.Method == http.MethodGet, r.Method == http.MethodHead:
		s.get(w, r, name)
	case query.Has("uploads"):
		s.made++
		id = strconv.Itoa(s.made)
		s.uploads[id] = map[int][]byte{0: []byte(r.Header.Get("X-Amz-Meta-Rainsql-Writer"))}
		answer(w, "<InitiateMultipartUploadResult><UploadId>"+id+"</UploadId></InitiateMultipartUploadResult>")
	case id != "" && s.uploads[id] == nil:
		refuse(w, http.StatusNotFound, "NoSuchUpload")
	case r.Method == http.MethodPut && id != "":
		number, _ := strconv.Atoi(query.Get("partNumber"))
		s.uploads[id][number] = body
		w.Header().Set("ETag", object{data: body}.tag())
	case r.Method == http.MethodPut:
		s.store(w, r, name, body, r.Header.Get("X-Amz-Meta-Rainsql-Writer"))
	case r.Method == http.MethodPost:
		parts := s.uploads[id]
		writer := string(parts[0])
		delete(parts, 0)
		var data []byte
		for _, number := range slices.Sorted(maps.Keys(parts)) {
			data = append(data, parts[number]...)
		}
		if s.store(w, r, name, data, writer) {
			delete(s.uploads, id)
			answer(w, "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>")
		}
	case r.Method == http.MethodDelete && id != "":
		delete(s.uploads, id)
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodDelete:
		delete(s.objects, name)
		w.WriteHeader(http.StatusNoContent)
	default:
		refuse(w, http.StatusNotImplemented, "NotImplemented")
	}
}

func (s *Server) store(w http.ResponseWriter, r *http.Request, name string, data []byte, writer string) bool {
	old, exists := s.objects[name]
	switch match := r.Header.Get("If-Match"); {
	case s.IgnoreConditions:
	case match != "" && !exists:
		refuse(w, http.StatusNotFound, "NoSuchKey")
		return false
	case match != "" && match != old.tag(), exists && r.Header.Get("If-None-Match") == "*":
		refuse(w, http.StatusPreconditionFailed, "PreconditionFailed")
		return false
	}
	s.objects[name] = object{data, http.Header{"X-Amz-Meta-Rainsql-Writer": {writer}}, time.Now()}
	return true
}

func (s *Server) get(w http.ResponseWriter, r *http.Request, name string) {
	o, ok := s.objects[name]
	if !ok {
		refuse(w, http.StatusNotFound, "NoSuchKey")
		return
	}
	maps.Copy(w.Header(), o.header)
	w.Header().Set("ETag", o.tag())
	http.ServeContent(w, r, "", o.modified, bytes.NewReader(o.data))
}

// list responds with one page of a bucket's keys.
func (s *Server) list(w http.ResponseWriter, bucket string, query url.Values) {
	type contents struct {
		Key, ETag    string
		Size         int
		LastModified time.Time
	}
	type commonPrefix struct{ Prefix string }
	type result struct {
		XMLName               xml.Name `xml:"ListBucketResult"`
		IsTruncated           bool
		CommonPrefixes        []commonPrefix
		NextContinuationToken string `xml:",omitempty"`
		EncodingType          string `xml:",omitempty"`
		Contents              []contents
	}
	page, encode, last := result{EncodingType: "url"}, url.QueryEscape, ""
	if s.PlainKeys {
		page.EncodingType, encode = "", func(key string) string { return key }
	}
	for _, name := range slices.Sorted(maps.Keys(s.objects)) {
		key, ok := strings.CutPrefix(name, bucket+"/")
		rest, wanted := strings.CutPrefix(key, query.Get("prefix"))
		if !ok || !wanted || key <= query.Get("continuation-token") {
			continue
		}
		if below, _, deeper := strings.Cut(rest, query.Get("delimiter")); deeper && query.Get("delimiter") != "" {
			if f := (commonPrefix{
				encode(query.Get("prefix") + below + query.Get("delimiter")),
			}); !slices.Contains(page.CommonPrefixes, f) {
				page.CommonPrefixes = append(page.CommonPrefixes, f)
			}
			continue
		}
		if len(page.Contents) == cmp.Or(s.PageKeys, 1000) {
			page.IsTruncated, page.NextContinuationToken = true, last
			break
		}
		o := s.objects[name]
		last = key
		page.Contents = append(page.Contents, contents{encode(key), o.tag(), len(o.data), o.modified})
	}
	text, _ := xml.Marshal(page)
	answer(w, string(text))
}

func answer(w http.ResponseWriter, text string) {
	w.Header().Set("Content-Type", "application/xml")
	_, _ = io.WriteString(w, text) // the client may have disconnected
}

func refuse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>as the test wants it.</Message></Error>", code)
}
