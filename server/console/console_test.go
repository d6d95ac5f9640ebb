package console_test

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/server/console"
)

// get returns the response to a GET request. The header argument holds alternating names and
// values.
func get(t *testing.T, h http.Handler, path string, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// TestPolicy checks that the page can run only its own scripts and that each response has a unique
// nonce.
func TestPolicy(t *testing.T) {
	h := console.Handler()
	nonces := map[string]bool{}
	for range 2 {
		answer := get(t, h, "/")
		body, policy := answer.Body.String(), answer.Header().Get("Content-Security-Policy")
		nonce := regexp.MustCompile(`'nonce-(\w+)'`).FindStringSubmatch(policy)
		if nonce == nil || !strings.Contains(body, nonce[1]) || nonces[nonce[1]] {
			t.Fatalf("the page has no nonce of its own: %s", policy)
		}
		nonces[nonce[1]] = true
		if strings.Contains(policy, "unsafe") || !strings.Contains(policy, "frame-ancestors 'none'") ||
			strings.Contains(body, "<style") || regexp.MustCompile(`<script[^>]*>[^<]`).MatchString(body) {
			t.Errorf("the policy allows too much, or the page needs more: %s", policy)
		}
	}
}

// TestParts checks that every asset referenced by the page exists, is compressed and is cacheable.
func TestParts(t *testing.T) {
	h := console.Handler()
	page := get(t, h, "/").Body.String()
	parts := regexp.MustCompile(`/assets/[\w.]+`).FindAllString(page, -1)
	if len(parts) < 2 {
		t.Fatalf("the page has no parts: %s", page)
	}
	packed := 0
	for _, part := range parts {
		answer := get(t, h, part, "Accept-Encoding", "gzip")
		if answer.Code != http.StatusOK || answer.Header().Get("Content-Encoding") != "gzip" ||
			answer.Header().Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s: status %d, %v", part, answer.Code, answer.Header())
		}
		packed += answer.Body.Len()
		again := get(t, h, part, "Accept-Encoding", "gzip", "If-None-Match", answer.Header().Get("ETag"))
		if again.Code != http.StatusNotModified {
			t.Errorf("%s is sent again, with status %d", part, again.Code)
		}
	}
	if packed > 300<<10 {
		t.Errorf("the console has %d KB, which takes long on a phone", packed>>10)
	}
	if answer := get(t, h, "/assets/index.html"); answer.Code != http.StatusNotFound {
		t.Errorf("the page is also sent without a policy")
	}
}
