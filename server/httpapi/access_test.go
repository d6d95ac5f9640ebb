package httpapi_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server/httpapi"
	"github.com/rainsql/rainsql/server/session"
)

func serveAccess(t *testing.T, access *session.LocalAccess) *httptest.Server {
	t.Helper()
	t.Chdir(t.TempDir())
	access.Engine = engine.New(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}})
	s := httptest.NewServer(httpapi.New(access))
	t.Cleanup(func() {
		s.Close()
		if err := access.Engine.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// respond sends a request and returns its status and body. The headers argument holds alternating
// names and values.
func respond(t *testing.T, method, at, body string, headers ...string) (int, string) {
	t.Helper()
	r, err := http.NewRequest(method, at, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host = r.Header.Get("Host")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

func TestRequestsOfBrowsers(t *testing.T) {
	at := serveAccess(t, &session.LocalAccess{}).URL
	const read, write, run = "SELECT 1", "SELECT 1 AS a INTO './out.csv'", "FROM range(1) TRANSFORM USING EXEC 'cat'"
	for _, tt := range []struct {
		method, query string
		headers       []string
		want          int
	}{
		{"GET", write, nil, 200}, // a request from a script
		{"GET", read, []string{"Host", "localhost:1"}, 200},
		{"GET", read, []string{"Host", "[::1]:1"}, 200},
		{"GET", read, []string{"Host", "0.0.0.0:1"}, 403},
		{"GET", read, []string{"Host", "192.0.2.1"}, 403},
		{"GET", read, []string{"Host", "localhost.example.org"}, 403},
		{"GET", read, []string{"Referer", "http://other.example/"}, 403},
		{"POST", read, []string{"Origin", "null"}, 403},
		{"POST", read, []string{"Origin", "http://localhost:1"}, 403},
		// a request from the console
		{"POST", write, []string{"Origin", at, "Referer", at + "/", "Sec-Fetch-Site", "same-origin"}, 200},
		// a link in an email
		{"GET", read, []string{"Sec-Fetch-Site", "none"}, 200},
		{"GET", write, []string{"Sec-Fetch-Site", "none"}, 403},
		{"GET", run, []string{"User-Agent", "Mozilla/5.0 (Macintosh)"}, 403},
		{"GET", "CREATE VIEW v AS SELECT 1", []string{"User-Agent", "Slackbot-LinkExpanding 1.0"}, 403},
		{"GET", "FROM range(1) TEE INTO './out.csv'", []string{"Accept", "image/*"}, 403},
	} {
		_ = os.Remove("out.csv") // the file may not exist
		status, text := respond(t, tt.method, at+"/query?q="+url.QueryEscape(tt.query), tt.query, tt.headers...)
		_, err := os.Stat("out.csv")
		if status != tt.want || (err == nil) != (tt.want == 200 && tt.query == write) {
			t.Errorf("%s %s with %q: %d %s; the file: %v", tt.method, tt.query, tt.headers, status, text, err)
		}
	}
}

func TestOtherUsers(t *testing.T) {
	isOwner := func(session.Credentials) bool { return false }
	private := serveAccess(t, &session.LocalAccess{IsOwner: isOwner}).URL
	shared := serveAccess(t, &session.LocalAccess{IsOwner: isOwner, Token: "secret"}).URL
	for _, tt := range []struct {
		at, token, query string
		status           int
		want             string
	}{
		{private, "", "SELECT 1", 401, "--token-file"},
		{private, "secret", "SELECT 1", 401, "--token-file"},
		{shared, "", "SELECT 1", 401, "a token is required"},
		{shared, "wrong", "SELECT 1", 403, "unknown"},
		{shared, "secret", "SELECT 1 AS a INTO 'a.csv'", 200, "wrote 1 row"},
		{shared, "secret", "FROM range(1) TRANSFORM USING EXEC 'cat'", 403, "only the user who started the server"},
	} {
		status, text := respond(t, "POST", tt.at+"/query", tt.query, "Authorization", "Bearer "+tt.token)
		if status != tt.status || !strings.Contains(text, tt.want) {
			t.Errorf("%+v: %d %s", tt, status, text)
		}
	}
}

// A request is rejected without waiting for its declared body.
func TestRefusalPrecedesBody(t *testing.T) {
	s := serveAccess(t, &session.LocalAccess{IsOwner: func(session.Credentials) bool { return false }})
	for _, route := range []string{
		"POST /query", "POST /format", "POST /describe", "POST /complete?cursor=0", "PUT /files/a",
	} {
		conn, err := net.Dial("tcp", s.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(30 * time.Second))
		if _, err := fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n",
			route); err != nil {
			t.Fatal(err)
		}
		if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, " 401 ") {
			t.Errorf("%s: %q, %v", route, line, err)
		}
		_ = conn.Close()
	}
}

func TestRequestsBeyondMemory(t *testing.T) {
	budget := op.NewMemory(4 << 20)
	s := serveAccess(t, &session.LocalAccess{Budget: budget})
	long, manyTokens := "SELECT 1"+strings.Repeat(" ", 8<<20), "SELECT ["+strings.Repeat("1,", 100_000)+"1]"
	for _, tt := range [][3]string{
		{"POST", "/query", long}, {"POST", "/describe", long}, {"POST", "/complete?cursor=0", long},
		{"POST", "/format", manyTokens},
	} {
		if status, text := respond(t, tt[0], s.URL+tt[1], tt[2]); status != 503 ||
			!strings.Contains(text, "out of memory") {
			t.Errorf("%s: %d %s", tt[1], status, text)
		}
	}
	if status, text := respond(t, "POST", s.URL+"/query", "SELECT 1"); status != 200 {
		t.Errorf("a small query afterwards: %d %s", status, text)
	}
	if s.Close(); budget.Used() != 0 {
		t.Errorf("%d bytes are still reserved", budget.Used())
	}
}
