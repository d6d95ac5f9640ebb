// Package console serves the page by which people look at a server in their browser. The page asks the HTTP API, and has no powers of its own.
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
var assets embed.FS // made by make console from the folder console

// Handler returns what serves the page at / and its parts below /assets/.
func Handler() http.Handler {
	h := &handler{packed: map[string][]byte{}}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", h.servePage)
	mux.HandleFunc("GET /assets/{name}", h.serveAsset)
	return mux
}

type handler struct {
	mu     sync.Mutex
	packed map[string][]byte // by name, packed when they are first asked for
}

// policy lets the page run its own script, and ask its own server. No text becomes HTML. The nonce is for the styles that the editor adds.
const policy = "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-%s'; img-src 'self'; connect-src 'self'; " +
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
	_, _ = w.Write(bytes.Replace(page, []byte("NONCE"), []byte(nonce), 1)) // a browser that is gone needs no page
}

// mediaTypes are those of the parts; the system's may differ.
var mediaTypes = map[string]string{".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8", ".svg": "image/svg+xml", ".txt": "text/plain; charset=utf-8"}

// serveAsset sends a part of the page. Browsers keep it, and ask whether it is still the same.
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
		if data, err = h.pack(name, data); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		tag += "-gzip"
		w.Header().Set("Content-Encoding", "gzip")
	}
	w.Header().Set("ETag", `"`+tag+`"`)
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(data))
}

// pack compresses a part once.
func (h *handler) pack(name string, data []byte) ([]byte, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if packed, ok := h.packed[name]; ok {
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
	h.packed[name] = to.Bytes()
	return to.Bytes(), nil
}

func setSafety(h http.Header) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}
