package main

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

// TestQueriesByHTTP checks that requests are limited by the token's role and are rejected once the
// token is revoked.
func TestQueriesByHTTP(t *testing.T) {
	t.Chdir(t.TempDir())
	makeCerts(t)
	s := startServer(t, "--certs", "certs/n1")
	addr := s.Addr()
	boss := func(args string) string {
		t.Helper()
		code, out, errs := invoke(t, "", append(strings.Fields(args), "--connect", addr, "--certs", "certs/boss")...)
		if code != 0 {
			t.Fatal(args, errs)
		}
		return strings.TrimSpace(out)
	}
	tokens := map[string]string{
		"reader": boss("token add reader --role read"), "writer": boss("token add writer --role write"),
		"stranger": "nobody-has-it", "": "",
	}
	send := func(who, method, path, body string) (int, string) {
		t.Helper()
		r, err := http.NewRequest(method, "http://"+s.HTTP()+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		if who == "writer" { // basic authentication, as with curl -u
			r.SetBasicAuth("any", tokens[who])
		} else if who != "" {
			r.Header.Set("Authorization", "Bearer "+tokens[who])
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, string(text)
	}
	ask := func(who, query string) (int, string) { return send(who, http.MethodPost, "/query", query) }
	for _, tt := range []struct {
		who, query string
		status     int
		want       string
	}{
		{"", "SELECT 1 AS x", http.StatusUnauthorized, "a token is required"},
		{"stranger", "SELECT 1 AS x", http.StatusForbidden, "not allowed"},
		{"writer", "SELECT 1 AS x INTO 'x.csv'", http.StatusOK, "wrote 1 row"},
		{"reader", "FROM 'x.csv'", http.StatusOK, `{"x":1}`},
		{"reader", "SELECT 1 AS x INTO 'y.csv'", http.StatusForbidden, "not allowed"},
		{"writer", "FROM 'x.csv' INTO './here.csv'", http.StatusBadRequest, "not allowed to access the server's disk"},
	} {
		if status, body := ask(tt.who, tt.query); status != tt.status || !strings.Contains(body, tt.want) {
			t.Errorf("%s: %s: %d, %s", tt.who, tt.query, status, body)
		}
	}
	for _, tt := range []struct {
		who, method, path string
		status            int
		want              string
	}{
		{"reader", http.MethodGet, "/cluster/nodes?format=csv", http.StatusOK, "name,id,state"},
		{"reader", http.MethodGet, "/cluster/jobs", http.StatusOK, "id,name,status"},
		{"", http.MethodGet, "/cluster/nodes", http.StatusUnauthorized, "a token is required"},
		{"reader", http.MethodPost, "/cluster/set?arg=log_level&arg=warn", http.StatusForbidden, "not allowed"},
		{"writer", http.MethodGet, "/cluster/drain?arg=n1", http.StatusMethodNotAllowed,
			"modifies the cluster; use POST"},
		{"reader", http.MethodGet, "/cluster/nodes?data=/etc", http.StatusBadRequest, "not allowed in HTTP requests"},
		{"reader", http.MethodGet, "/cluster/nodes?nope=1", http.StatusBadRequest, "unknown flag"},
		{"reader", http.MethodGet, "/cluster/backup?arg=/tmp/x", http.StatusNotFound, "unknown command"},
	} {
		if status, body := send(tt.who, tt.method, tt.path, ""); status != tt.status ||
			!strings.Contains(body, tt.want) {
			t.Errorf("%s: %s: %d, %s", tt.who, tt.path, status, body)
		}
	}
	boss("token rm reader")
	if status, body := ask("reader", "FROM 'x.csv'"); status != http.StatusForbidden {
		t.Errorf("a token that was removed: %d, %s", status, body)
	}
}
