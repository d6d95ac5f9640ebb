// Package console serves the web console. The console is a client of the HTTP API and has no
// privileges beyond those of its user.
package console

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"embed"
	"fmt"
	"hash/crc32"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"
)

//go:embed assets
var assets embed.FS // built from the web directory by `make console`

// Handler returns a handler that serves the page at / and its assets under /assets/.
func Handler() http.Handler {
	h := &handler{compressed: map[string][]byte{}}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", h.servePage)
	mux.HandleFunc("GET /assets/{name}", h.serveAsset)
	return mux
}

type handler struct {
	mu         sync.Mutex
	compressed map[string][]byte // gzipped assets by name, filled on first request
}

// policy is the Content Security Policy. It allows scripts and requests only from the same origin,
// and forbids converting strings to HTML. The nonce is for the styles that the editor injects.
const policy = "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-%s'; img-src 'self'; " +
	"connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// servePage sends the page with a new nonce.
func (*handler) servePage(w http.ResponseWriter, _ *http.Request) {
	page, err := assets.ReadFile("assets/index.html")
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	nonce := rand.Text()
	setSafety(w.Header())
	w.Header().Set("Content-Security-Policy", fmt.Sprintf(policy, nonce))
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	// an error means that the browser disconnected
	_, _ = w.Write(bytes.Replace(page, []byte("NONCE"), []byte(nonce), 1))
}

// mediaTypes maps asset extensions to media types, because the system's MIME table may differ.
var mediaTypes = map[string]string{
	".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8", ".svg": "image/svg+xml",
	".txt": "text/plain; charset=utf-8",
}

// serveAsset serves an asset. Browsers cache it and revalidate it by ETag.
func (h *handler) serveAsset(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	mediaType := mediaTypes[path.Ext(name)]
	data, err := assets.ReadFile("assets/" + name)
	if err != nil || mediaType == "" {
		http.NotFound(w, r)
		return
	}
	setSafety(w.Header())
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("Vary", "Accept-Encoding")
	tag := fmt.Sprintf("%08x", crc32.ChecksumIEEE(data))
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		if data, err = h.compress(name, data); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		tag += "-gzip"
		w.Header().Set("Content-Encoding", "gzip")
	}
	w.Header().Set("ETag", `"`+tag+`"`)
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(data))
}

// compress returns the gzipped asset, caching the result.
func (h *handler) compress(name string, data []byte) ([]byte, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if packed, ok := h.compressed[name]; ok {
		return packed, nil
	}
	var to bytes.Buffer
	z := gzip.NewWriter(&to)
	if _, err := z.Write(data); err != nil {
		return nil, err
	}
	if err := z.Close(); err != nil {
		return nil, err
	}
	h.compressed[name] = to.Bytes()
	return to.Bytes(), nil
}

func setSafety(h http.Header) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}
